/**
 * Warns about `HEARSAY_*` variables that a node with a `name` and no `discovery` does not read. If
 * a new version started to read them, it would split a cluster in the middle of a rolling upgrade.
 * @module
 */
import { isLoopback } from "../../runtime/platform/network.ts";
import type { NodeOptions } from "../options/node-options.ts";

/** Each variable, with the options that would override it in any node. */
const OVERRIDDEN_BY: ReadonlyMap<string, readonly (keyof NodeOptions)[]> = new Map([
  ["HEARSAY_DISCOVERY", ["seeds"]],
  ["HEARSAY_JOIN", ["seeds"]],
  ["HEARSAY_SECRET", ["secret", "encryption"]],
  ["HEARSAY_SECRET_FILE", ["secret", "encryption"]],
  ["HEARSAY_CLUSTER", ["cluster"]],
  ["HEARSAY_BIND", ["bind", "transport"]],
  ["HEARSAY_ADVERTISE", ["advertise", "transport"]],
  ["HEARSAY_PRESET", ["preset"]],
  ["HEARSAY_TCP_ONLY", ["tcpOnly", "transport"]],
]);

/** A process with many nodes gets each warning once. */
const warned = new Set<string>();

/** The warning names the variables, and never their values. */
export function warnOfIgnoredVariables(options: NodeOptions): void {
  const ignored = [...OVERRIDDEN_BY].flatMap(([variable, overriding]) => {
    const isSet = !["", "false", "0"].includes(process.env[variable] ?? "");
    return isSet && overriding.every((option) => options[option] === undefined) ? [variable] : [];
  });
  // A node that is reachable over the network already emits the warning `HEARSAY_SECRET_UNUSED` for
  // an ignored secret.
  const isOnNetwork = options.transport !== undefined || !isLoopback(options.bind ?? "0.0.0.0");
  const hasOtherWarning = isOnNetwork && ignored.every((one) => one.startsWith("HEARSAY_SECRET"));
  const variables = ignored.join(", ");
  if (variables === "" || hasOtherWarning || warned.has(variables)) return;
  warned.add(variables);
  const message =
    `the node ${JSON.stringify(options.name)} ignores ${variables}, because it has the option \`name\` and no \`discovery\`. ` +
    "Remove the option `name` and set HEARSAY_NAME instead, or pass the values as options";
  process.emitWarning(message, { type: "HearsayWarning", code: "HEARSAY_VARIABLES_UNUSED" });
}
