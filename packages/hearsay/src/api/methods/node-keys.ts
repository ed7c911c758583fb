/**
 * `node.keys`: the encryption keys of a node. Changes take effect with the next packet; they are this node's
 * alone and are not kept: give the new keys as options at the next start. A node with a `secret` refuses
 * to install or remove keys: change the secret instead.
 * @see docs/encryption.md
 * @module
 */
import type { Keyring, KeyInput, KeyView } from "../../core/codec/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import { checkKeysOfSecret } from "./secret-keys.ts";

export class NodeKeys {
  readonly #keyring: Keyring | undefined;
  readonly #hasSecret: boolean;

  constructor(keyring: Keyring | undefined, hasSecret = false) {
    this.#hasSecret = hasSecret;
    this.#keyring = keyring;
  }

  /**
   * Fingerprints of the keys, the primary one first; none if the node does not encrypt. It never
   * returns the keys themselves.
   */
  list(): KeyView[] {
    return this.#keyring?.list() ?? [];
  }

  /**
   * Adds a key, which can decrypt from now on. Adding it again is no error.
   * @throws HearsayError `ERR_KEY` if the key is invalid, there are too many, encryption is off, or the node has a `secret`
   */
  install(key: KeyInput): void {
    this.#need("install", key).install(key);
  }

  /**
   * Encrypts with this key from now on. Install it on every node first.
   * @throws HearsayError `ERR_KEY` unless it is installed
   */
  use(key: KeyInput): void {
    this.#need("use", key).use(key);
  }

  /**
   * Removes a key, which then no longer decrypts. Removing an unknown one is no error.
   * @throws HearsayError `ERR_KEY` for the primary, and for a key of the `secret`
   */
  remove(key: KeyInput): void {
    this.#need("remove", key).remove(key);
  }

  #need(action: "install" | "use" | "remove", key: KeyInput): Keyring {
    if (this.#keyring !== undefined) {
      if (this.#hasSecret) checkKeysOfSecret(this.#keyring, action, key);
      return this.#keyring;
    }
    const expected = "a node that was created with the option encryption";
    throw new HearsayError("ERR_KEY", `no keyring to modify: expected ${expected}`, {
      option: "encryption",
      expected,
    });
  }
}
