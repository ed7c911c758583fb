/**
 * Checks that no combination of key and nonce is used for encryption twice, on any node and across
 * restarts. With AES-GCM, a single reuse reveals plaintext and allows forgeries.
 *
 * The checker compares whole keys and nonces. A false alarm would need two derived keys that are
 * equal in all eight words of `virtualHash`, which has two independent multipliers.
 * @module
 */
import type { Cluster } from "../cluster/cluster.ts";
import type { Checker } from "./checker.ts";

export class Nonces implements Checker {
  readonly name = "nonces";
  looks = 0;
  /** For each key, its nonces and the nodes that have used them. */
  readonly #used = new Map<string, Map<string, string>>();
  #violation: string | undefined;

  began(cluster: Cluster): void {
    if (!cluster.hasSecrets) return;
    cluster.secrets.onEncrypted = (node, key, nonce) => this.encrypted(node, key, nonce);
  }

  encrypted(node: string, key: string, nonce: Uint8Array): void {
    this.looks++;
    const users = this.#used.get(key) ?? new Map<string, string>();
    this.#used.set(key, users);
    const text = String.fromCharCode(...nonce);
    const earlier = users.get(text);
    if (earlier === undefined) users.set(text, node);
    else this.#violation ??= `reuses a key and a nonce that ${earlier} has used`;
  }

  step(): string | undefined {
    return this.#violation;
  }
}
