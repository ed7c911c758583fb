/**
 * Reads the secret of every kind of node from `HEARSAY_SECRET` or `HEARSAY_SECRET_FILE`.
 * @module
 */
import fs from "node:fs";
import { HearsayError } from "../../core/kernel/index.ts";
import type { WireOptions } from "../options/encryption-options.ts";
import { secretsIn } from "../options/secret.ts";
import { fileText } from "./file-text.ts";
import type { Variables } from "./probes.ts";
import type { ServiceFailure } from "./services/service-failure.ts";
import { systemCode } from "./socket-error.ts";

/**
 * The size in bytes of the file that `HEARSAY_SECRET_FILE` names. The agent has the same limit. A
 * larger file is refused with `ERR_KEY`.
 */
const MAX_SECRET_FILE_BYTES = 64 * 1024;

/**
 * The options `secret` and `encryption` take precedence over the variables.
 * @throws HearsayError `ERR_KEY`
 */
export function withSecret<Options extends WireOptions>(options: Options, env: Variables): Options {
  if (options.secret !== undefined || options.encryption !== undefined) return options;
  const secret = secretOf(env);
  return secret === undefined ? options : { ...options, secret };
}

/** In `HEARSAY_SECRET` and in the agent's `--secret`, the text `false` means `secret: false`. */
export function secretSetting(text: string | undefined): string | false | undefined {
  return text === "false" ? false : text;
}

/**
 * Refuses an empty `HEARSAY_SECRET`, because the deployment has probably failed to set the secret.
 */
function secretOf(env: Variables): string | false | undefined {
  const path = env["HEARSAY_SECRET_FILE"];
  const given = env["HEARSAY_SECRET"];
  if (secretSetting(given) === false) return false;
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
