/**
 * Where an agent's keys come from when it starts.
 *
 *     --keyring FILE, if it exists ───┐
 *     --encrypt KEY                   ├─▶ the first that is available
 *     --encrypt-file FILE            ─┘
 *
 * The keyring file takes precedence, as in Consul and Nomad, because it records key rotations and
 * the options do not. If the file is missing, the agent creates it from the options. Until one of
 * the file's keys has decrypted a packet, those keys may be wrong, so the options take precedence.
 * @module
 */
import { removeDrafts } from "../files/replace-file.ts";
import { exposure } from "../files/small-file.ts";
import { CommandError, UsageError } from "@hearsay/terminal";
import { isUntried, readKeyList, readKeyring, setUntried, writeKeyring } from "./keyring-file.ts";
import type { KeyFile } from "./keyring-file.ts";

export interface KeySource {
  /** The keys, with the primary key first. The list is empty for an agent that does not encrypt. */
  readonly keys: readonly string[];
  /** Warnings for the operator. They never contain a key. */
  readonly warnings: readonly string[];
}

export interface KeySettings {
  /** The keys in base64, with the primary key first. */
  readonly encrypt: readonly string[];
  readonly encryptFile?: string | undefined;
  readonly keyring?: string | undefined;
}

/**
 * Reads the keys, and writes the keyring file if the keys came from the options.
 * @throws UsageError, CommandError
 */
export function readKeys(settings: KeySettings): KeySource {
  const { keyring } = settings;
  if (keyring === undefined) return previewKeys(settings);
  return withFile(keyring, () => {
    removeDrafts(keyring);
    const { source, isKept } = chooseKeys(settings);
    if (isKept) return source;
    setUntried(keyring, true);
    writeKeyring(keyring, source.keys);
    return source;
  });
}

/**
 * Returns what `readKeys` would return, without changing any file.
 * @throws UsageError
 */
export function previewKeys(settings: KeySettings): KeySource {
  return chooseKeys(settings).source;
}

function chooseKeys(settings: KeySettings): { source: KeySource; isKept: boolean } {
  const { encrypt, encryptFile, keyring } = settings;
  if (encrypt.length > 0 && encryptFile !== undefined) {
    throw new UsageError("--encrypt-file: expected either this option or --encrypt, got both");
  }
  if (keyring === undefined) return { source: givenKeys(settings), isKept: false };
  const kept = readKeyring(keyring);
  const isGiven = encrypt.length > 0 || encryptFile !== undefined;
  if (kept !== undefined && !(isGiven && isUntried(keyring))) {
    const ignored = isGiven ? ignoredKeyWarnings(settings, keyring, kept) : [];
    const warnings = [...ignored, ...exposure(keyring, "keys", kept)];
    return { source: { keys: kept.keys, warnings }, isKept: true };
  }
  if (isGiven) return { source: givenKeys(settings), isKept: false };
  const advice = "give the first key with --encrypt or --encrypt-file";
  throw new UsageError(`--keyring: ${keyring} does not exist; ${advice}`);
}

function givenKeys({ encrypt, encryptFile }: KeySettings): KeySource {
  if (encryptFile === undefined) return { keys: encrypt, warnings: [] };
  const list = readKeyList(encryptFile);
  return { keys: list.keys, warnings: exposure(encryptFile, "keys", list) };
}

/**
 * Warns if an option names a key that is not in the keyring. Only the operator knows whether the
 * option is outdated, or is correct and wrongly ignored.
 */
function ignoredKeyWarnings(settings: KeySettings, keyring: string, kept: KeyFile): string[] {
  const [primary] = readable(() => givenKeys(settings).keys) ?? [];
  if (primary === undefined || kept.keys.includes(primary)) return [];
  return [
    `the keys in ${keyring} are used, and the key given by an option is not one of them; if the option is right, remove the file`,
  ];
}

/** Ignores a read error, because a key file that is not used may have been deleted. */
function readable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

/** @throws CommandError for errors of the file system */
function withFile<T>(keyring: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    throw new CommandError(`--keyring: cannot write ${keyring}: ${(error as Error).message}`);
  }
}
