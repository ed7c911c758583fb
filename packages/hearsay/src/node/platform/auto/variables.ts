/**
 * Reads options from the `HEARSAY_*` environment variables. The program's own options take
 * precedence.
 * @module
 */
import { optionError } from "../../../core/kernel/index.ts";
import type { NodeOptions } from "../../options/node-options.ts";
import type { Variables } from "../../../runtime/platform/probes.ts";
import { withSecret } from "../../../runtime/platform/secret-variables.ts";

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
  return withSecret({ ...options, ...read }, env);
}
