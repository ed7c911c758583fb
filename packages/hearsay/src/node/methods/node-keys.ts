/**
 * Implements `node.keys`, the encryption keys of a node. Changes take effect with the next packet.
 * They apply only to this node and are not saved, so pass the new keys as options at the next
 * start. A node with a `secret` refuses to install or remove keys; change the secret instead.
 * @see docs/internals/encryption.md
 * @module
 */
import type { Keyring, KeyInput, KeyView } from "../../core/codec/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import { checkKeysOfSecret } from "../../runtime/options/secret-keys.ts";

/**
 * The encryption keys of one node, available as `node.keys`. Changes take effect with the next
 * packet. They are not saved, so also pass the new keys as options at the next start.
 */
export class NodeKeys {
  readonly #keyring: Keyring | undefined;
  readonly #hasSecret: boolean;

  constructor(keyring: Keyring | undefined, hasSecret = false) {
    this.#hasSecret = hasSecret;
    this.#keyring = keyring;
  }

  /**
   * Returns the fingerprints of the keys, with the primary key first. The list is empty if the node
   * does not encrypt. The keys themselves are never returned.
   */
  list(): KeyView[] {
    return this.#keyring?.list() ?? [];
  }

  /**
   * Adds a key that the node can use for decryption. Installing a key twice is not an error.
   * @throws HearsayError `ERR_KEY` if the key is invalid, there are too many keys, encryption is
   *   off, or the node has a `secret`
   */
  install(key: KeyInput): void {
    this.#need("install", key).install(key);
  }

  /**
   * Makes a key the primary key, with which the node encrypts. Install the key on every node first.
   * @throws HearsayError `ERR_KEY` if the key is not installed
   */
  use(key: KeyInput): void {
    this.#need("use", key).use(key);
  }

  /**
   * Removes a key, so that the node no longer decrypts with it. Removing an unknown key is not an
   * error.
   * @throws HearsayError `ERR_KEY` if the key is the primary key or is derived from the `secret`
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
