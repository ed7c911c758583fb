/**
 * Reads the secret from which a cluster derives its key. The secret has the same form as in
 * programs that use the library.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { secretSetting } from "hearsay/internal";
import { exposure, readSmallFile } from "../files/small-file.ts";

export interface SecretSettings {
  readonly secret?: string | undefined;
  readonly secretFile?: string | undefined;
}

export interface SecretSource {
  readonly secret: string | false | undefined;
  /** Warnings for the operator. They never contain the secret. */
  readonly warnings: readonly string[];
}

/**
 * Reads the secret. `secret` takes precedence over `secretFile`, as it does in the library.
 * @throws UsageError
 */
export function readSecret({ secret, secretFile }: SecretSettings): SecretSource {
  if (secret !== undefined || secretFile === undefined) {
    return { secret: secretSetting(secret), warnings: [] };
  }
  const content = readSmallFile("--secret-file", secretFile);
  if (content === undefined) throw new UsageError(`--secret-file: ${secretFile} does not exist`);
  return { secret: content.text, warnings: exposure(secretFile, "the secret", content) };
}
