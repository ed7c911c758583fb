/**
 * Warns about a node that listens on the network without encryption.
 * @module
 */
import { addressHost } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { MAKE_SECRET } from "../options/secret.ts";
import type { UnencryptedNode } from "../host/clock.ts";
import { isLoopback } from "./network.ts";
import { toAddress } from "./socket-address.ts";
import { visibleInterfaces } from "./probes.ts";

const VARIABLES = ["HEARSAY_SECRET", "HEARSAY_SECRET_FILE"];

export function warnOfUnencrypted(node: UnencryptedNode): void {
  const { name, bound, hasOwnTransport, isIntended, hasKeys } = node;
  // A deployment that provides a secret expects encryption, regardless of the program's options.
  // For the agent, `HEARSAY_SECRET=false` means that there is no secret.
  const variable = VARIABLES.find((one) => process.env[one] && process.env[one] !== "false");
  if ((isIntended && variable === undefined) || isLoopback(bound)) return;
  // A custom transport may be an in-memory network, whose addresses are fictitious.
  if (hasOwnTransport && !isOnThisMachine(bound)) return;
  const although = variable === undefined ? "" : ` although ${variable} is set`;
  const risk = hasKeys
    ? "others can read its traffic"
    : "any process that reaches the port can join";
  const problem = `the node ${JSON.stringify(name)} listens on ${bound} without encryption${although}, so ${risk}`;
  const kind =
    variable === undefined ? { code: "HEARSAY_UNENCRYPTED" } : { code: "HEARSAY_SECRET_UNUSED" };
  const message = `${problem}. ${remedyOf(node, variable)}`;
  process.emitWarning(message, { type: "HearsayWarning", ...kind });
}

function remedyOf({ isIntended, hasKeys }: UnencryptedNode, variable: string | undefined): string {
  if (hasKeys) return "Remove `verifyOutgoing: false` once all members have the key";
  if (variable === undefined) {
    return `${MAKE_SECRET}, and give it to all nodes as the option \`secret\`. On a network that you trust, pass \`secret: false\`; for this machine alone, bind to 127.0.0.1`;
  }
  if (isIntended)
    return `Pass the secret as the option \`secret\` instead of false, or unset ${variable}`;
  return [
    "Pass the secret as the option `secret`, or bind to 127.0.0.1.",
    `A gossip node, or a node with a \`name\` and no \`discovery\`, does not read ${variable}.`,
    "If the `name` of createNode was meant for an adapter, pass it in the second argument: (undefined, { name }).",
  ].join(" ");
}

function isOnThisMachine(bound: Address): boolean {
  const own = Object.values(visibleInterfaces()).flatMap((infos = []) => infos);
  return ["0.0.0.0", "::", ...own.map(({ address }) => address)].some((ip) => {
    const address = toAddress(ip, 0);
    return address !== undefined && addressHost(address) === addressHost(bound);
  });
}
