/**
 * Where an agent's keys come from when it starts.
 *
 *     --keyring FILE, if it is there ─┐
 *     --encrypt KEY                   ├─▶ the first that there is
 *     --encrypt-file FILE            ─┘
 *
 * The keyring has the rotations, which options do not, so it wins, as with Consul and Nomad. If it is missing, the agent writes it
 * from the options. Until one of its keys has opened a packet, they may be wrong, and the options win.
 * @module
 */
import { removeDrafts } from "../files/replace-file.ts";
import { exposure } from "../files/small-file.ts";
import { CommandError, UsageError } from "@hearsay/terminal";
import { isUntried, readKeyList, readKeyring, setUntried, writeKeyring } from "./keyring-file.ts";
import type { KeyFile } from "./keyring-file.ts";

export interface KeySource {
  /** The primary first; none for an agent that does not encrypt. */
  readonly keys: readonly string[];
  /** A warning for the operator; never contains a key. */
  readonly warnings: readonly string[];
}

export interface KeySettings {
  /** In base64, the primary first. */
  readonly encrypt: readonly string[];
  readonly encryptFile?: string | undefined;
  readonly keyring?: string | undefined;
}

/** Reads the keys, and writes the keyring if it is due. @throws UsageError, CommandError */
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

/** What `readKeys` would return; no file is changed. @throws UsageError */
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

/** An option that names a key which is not in the keyring is out of date, or right and ignored: only the operator knows. */
function ignoredKeyWarnings(settings: KeySettings, keyring: string, kept: KeyFile): string[] {
  const [primary] = readable(() => givenKeys(settings).keys) ?? [];
  if (primary === undefined || kept.keys.includes(primary)) return [];
  return [
    `the keys in ${keyring} are used, and the key given by an option is not one of them; if the option is right, remove the file`,
  ];
}

/** A file of keys that is not used may be gone. */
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
