/**
 * Manages the keys of a running agent, both in the node and in the keyring file that survives a
 * restart.
 *
 * The node returns only fingerprints, so this class keeps the keys themselves in order to write
 * them to the file. All other code identifies a key by its fingerprint, except when it installs a
 * new key.
 * @module
 */
import { HearsayError } from "hearsay";
import type { KeyView, NodeKeys } from "hearsay";
import { ApiError } from "../server/errors.ts";
import { fingerprintOf } from "../../secrets/key-text.ts";
import { setUntried, writeKeyring } from "../../secrets/keyring-file.ts";

/** The part of a node's key management that the agent uses. */
export type NodeKeyring = Pick<NodeKeys, "install" | "list" | "remove" | "use">;

const KEYS_OF_SECRET =
  'the keys come from the secret, so a restart would undo this change. Change the secret instead (HEARSAY_SECRET or --secret-file): deploy "new,old" everywhere, then "new"';

export class AgentKeys {
  readonly #node: NodeKeyring;
  readonly #file: string | undefined;
  readonly #hasSecret: boolean;
  /** The keys in base64, indexed by fingerprint. */
  readonly #texts: Map<string, string>;

  /**
   * @param keys the keys that the node already has
   * @param file the keyring file; without a file, changes are lost at the next start
   * @param hasSecret whether the node derives its keys from a secret
   */
  constructor(node: NodeKeyring, keys: readonly string[] = [], file?: string, hasSecret = false) {
    this.#hasSecret = hasSecret;
    this.#node = node;
    this.#file = file;
    this.#texts = new Map(keys.map((key) => [fingerprintOf(key), key]));
  }

  /**
   * Records that a key has decrypted another member's packet. After that, keys from options no
   * longer replace the keys in the file.
   */
  confirm(): void {
    if (this.#file !== undefined) setUntried(this.#file, false);
  }

  /** Lists the keys, with the primary key first. */
  list(): KeyView[] {
    return this.#node.list();
  }

  /**
   * @param key the key in base64
   * @throws HearsayError `ERR_KEY`, ApiError `ERR_KEYRING_FILE`
   */
  install(key: string): void {
    this.#node.install(key);
    const fingerprint = fingerprintOf(key);
    if (this.#texts.has(fingerprint)) return;
    this.#texts.set(fingerprint, key);
    this.#keep(() => {
      this.#node.remove(key);
      this.#texts.delete(fingerprint);
    });
  }

  /** @throws HearsayError `ERR_KEY`, ApiError `ERR_NOT_FOUND` or `ERR_KEYRING_FILE` */
  use(fingerprint: string): void {
    const before = this.#node.list().find(({ primary }) => primary);
    if (this.#hasSecret && before?.fingerprint === fingerprint) return;
    this.#node.use(this.#text(fingerprint));
    this.#keep(() => this.#node.use(this.#text(before?.fingerprint ?? fingerprint)));
  }

  /** @throws HearsayError `ERR_KEY`, ApiError `ERR_NOT_FOUND` or `ERR_KEYRING_FILE` */
  remove(fingerprint: string): void {
    const key = this.#text(fingerprint);
    this.#node.remove(key);
    this.#texts.delete(fingerprint);
    this.#keep(() => {
      this.#node.install(key);
      this.#texts.set(fingerprint, key);
    });
  }

  #text(fingerprint: string): string {
    const text = this.#texts.get(fingerprint);
    if (text !== undefined) return text;
    if (this.#hasSecret) throw new HearsayError("ERR_KEY", KEYS_OF_SECRET, { option: "secret" });
    if (this.#node.list().length === 0) {
      throw new HearsayError(
        "ERR_KEY",
        "there is no keyring to modify, because the agent runs without --encrypt",
      );
    }
    throw new ApiError("ERR_NOT_FOUND", `no key with the fingerprint ${fingerprint} is installed`);
  }

  /**
   * Writes the keyring file, and undoes the change if that fails, because losing a key at the next
   * start would lock the node out of its cluster.
   */
  #keep(undo: () => void): void {
    if (this.#file === undefined) return;
    try {
      const keys = this.#node.list().map(({ fingerprint }) => this.#text(fingerprint));
      writeKeyring(this.#file, keys);
      setUntried(this.#file, false);
    } catch (error) {
      undo();
      const message = `nothing was changed: cannot write the keyring (${(error as Error).message})`;
      throw new ApiError("ERR_KEYRING_FILE", message);
    }
  }
}
