/**
 * The options that `HEARSAY_*` variables give to a node with `discovery`. The program's own options go first.
 * @module
 */
import { HearsayError, optionError } from "../../core/kernel/index.ts";
import { secretsIn } from "../../api/index.ts";
import type { NodeOptions } from "../../api/index.ts";
import { fs } from "../builtins.ts";
import { systemCode } from "../socket-error.ts";
import type { Variables } from "./platforms.ts";

const TEXTS = ["name", "bind", "advertise", "cluster", "preset"] as const;

/** @throws HearsayError `ERR_OPTION`, `ERR_KEY` */
export function withVariables<Options extends Partial<NodeOptions<never>>>(
  options: Options,
  env: Variables,
): Options {
  const read: Record<string, unknown> = {};
  for (const option of TEXTS) {
    const value = env[`HEARSAY_${option.toUpperCase()}`];
    if (value && options[option] === undefined) read[option] = value;
  }
  const tcpOnly = env["HEARSAY_TCP_ONLY"];
  if (tcpOnly && options.tcpOnly === undefined) {
    if (!/^(?:true|false|1|0)$/u.test(tcpOnly)) {
      throw optionError("HEARSAY_TCP_ONLY", "true or false", tcpOnly);
    }
    read["tcpOnly"] = tcpOnly === "true" || tcpOnly === "1";
  }
  const needsSecret = options.secret === undefined && options.encryption === undefined;
  const secret = needsSecret ? secretOf(env) : undefined;
  return { ...options, ...read, ...(secret !== undefined && { secret }) };
}

/** An empty variable is refused: a deployment has probably failed to set the secret. */
function secretOf(env: Variables): string | undefined {
  const path = env["HEARSAY_SECRET_FILE"];
  const given = env["HEARSAY_SECRET"];
  const secret = given ?? (path ? readSecret(path) : undefined);
  const variable = given === undefined ? "HEARSAY_SECRET_FILE" : "HEARSAY_SECRET";
  if (secret !== undefined) secretsIn(secret, variable);
  return secret;
}

function readSecret(path: string): string {
  try {
    return fs().readFileSync(path, "utf8");
  } catch (cause) {
    const [option, expected] = [
      "HEARSAY_SECRET_FILE",
      "the path of a file that this user can read",
    ];
    const message = `${option}: expected ${expected}, got ${systemCode(cause)}`;
    throw new HearsayError("ERR_KEY", message, { option, expected });
  }
}
