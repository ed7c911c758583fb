/**
 * The URL of the agent's database. It may contain a password, so no message repeats it.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { parsePasted } from "../files/pasted-text.ts";
import { exposure, readSmallFile } from "../files/small-file.ts";

export interface DatabaseUrlSettings {
  readonly database?: string | undefined;
  readonly databaseFile?: string | undefined;
}

export interface DatabaseUrlSource {
  readonly url: string | undefined;
  /** Warnings for the operator. They never contain the URL. */
  readonly warnings: readonly string[];
}

export const DATABASE_URL_RULE =
  "a URL such as postgres://user:password@host:5432/name, with special characters of the password percent-encoded";

/**
 * Rejects a URL with an `@` after the host, which indicates a password with an unencoded `/`, `?`
 * or `#`. The driver's error messages would reveal parts of such a password.
 */
export function isDatabaseUrl(text: string): boolean {
  return /^postgres(?:ql)?:\/\/[^/?#]*(?:\/[^@?#]*)?(?:\?\w+=[^#]*)?$/u.test(text);
}

/** `--database` takes precedence over the file. @throws UsageError */
export function readDatabaseUrl({
  database,
  databaseFile,
}: DatabaseUrlSettings): DatabaseUrlSource {
  if (database !== undefined || databaseFile === undefined) return { url: database, warnings: [] };
  if (databaseFile.includes("://")) {
    throw new UsageError("--database-file: expected the path of a file, got a URL; use --database");
  }
  const content = readSmallFile("--database-file", databaseFile);
  if (content === undefined)
    throw new UsageError(`--database-file: ${databaseFile} does not exist`);
  const url = parsePasted(databaseFile, content.text, (text) => {
    const line = text.trim();
    if (isDatabaseUrl(line) && !line.includes("\n")) return line;
    throw new UsageError(`--database-file: expected ${DATABASE_URL_RULE} in ${databaseFile}`);
  });
  return { url, warnings: exposure(databaseFile, "the URL of the database", content) };
}
