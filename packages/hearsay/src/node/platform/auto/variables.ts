/**
 * Reads options from the `HEARSAY_*` environment variables, for a node with the option `discovery`.
 * The program's own options take precedence.
 * @module
 */
import fs from "node:fs";
import { HearsayError, optionError } from "../../../core/kernel/index.ts";
import { secretsIn } from "../../../runtime/options/secret.ts";
import type { NodeOptions } from "../../options/node-options.ts";
import { fileText } from "../../../runtime/platform/file-text.ts";
import type { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";
import { systemCode } from "../../../runtime/platform/socket-error.ts";
import type { Variables } from "./platforms.ts";

/**
 * The size in bytes of the file that `HEARSAY_SECRET_FILE` names. The agent has the same limit. A
 * larger file is refused with `ERR_KEY`.
 */
const MAX_SECRET_FILE_BYTES = 64 * 1024;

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

/**
 * Refuses an empty `HEARSAY_SECRET`, because the deployment has probably failed to set the secret.
 */
function secretOf(env: Variables): string | undefined {
  const path = env["HEARSAY_SECRET_FILE"];
  const given = env["HEARSAY_SECRET"];
  if (given !== undefined) secretsIn(given, "HEARSAY_SECRET");
  if (given !== undefined || !path) return given;
  const secret = secretText(path, readSecret(path));
  secretsIn(secret, "HEARSAY_SECRET_FILE");
  return secret;
}

function secretText(path: string, bytes: Uint8Array): string {
  try {
    return fileText(bytes);
  } catch (error) {
    const option = "HEARSAY_SECRET_FILE";
    const { message, expected } = error as ServiceFailure;
    throw new HearsayError("ERR_KEY", `${option}: ${path}: ${message}`, { option, expected });
  }
}

/** A pipe or a device has no size and may have no end, so reading stops at the limit. */
function readSecret(path: string): Uint8Array {
  const bytes = new Uint8Array(MAX_SECRET_FILE_BYTES + 1);
  let length = 0;
  try {
    const descriptor = fs.openSync(path, "r");
    try {
      for (let count = 1; count > 0 && length < bytes.length; length += count) {
        count = fs.readSync(descriptor, bytes, length, bytes.length - length, null);
      }
    } finally {
      fs.closeSync(descriptor);
    }
  } catch (cause) {
    throw secretFileError("the path of a file that this user can read", systemCode(cause));
  }
  if (length < bytes.length) return bytes.subarray(0, length);
  throw secretFileError(`a file of at most ${MAX_SECRET_FILE_BYTES} bytes`, "a larger one");
}

function secretFileError(expected: string, received: string): HearsayError {
  const option = "HEARSAY_SECRET_FILE";
  const message = `${option}: expected ${expected}, got ${received}`;
  return new HearsayError("ERR_KEY", message, { option, expected });
}
