/**
 * Checks that a node without the key has no effect on other nodes.
 *
 *     datagram ──▶ our label? ──▶ encrypted with a key that we have? ──▶ accepted
 *                  any other datagram must be rejected
 *
 * The checker computes this from the keys that each node was given, independently of the envelopes
 * and keyrings. It also checks that no node knows a member with which it never shared a key and a
 * label, either directly or through other nodes.
 * @module
 */
import type { MembershipEvent } from "../../../hearsay/src/gossip/swim/index.ts";
import { TYPE_BYTE } from "../../../hearsay/src/core/codec/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { HeldSecrets } from "../secrets/node-secrets.ts";
import { sealedWith } from "../secrets/node-secrets.ts";
import type { WorldEvent } from "../world/world-options.ts";
import type { Checker } from "./checker.ts";

export class Keys implements Checker {
  readonly name = "keys";
  looks = 0;
  #cluster: Cluster | undefined;
  /**
   * The violation for a packet that was wrongly accepted. It is reported at the end of the step.
   */
  #violation: string | undefined;
  /**
   * A union-find structure. The nodes of a group have shared a key and a label at some time,
   * directly or through other nodes.
   */
  readonly #parents = new Map<string, string>();
  /**
   * The number of key and label changes plus the number of nodes, at the time when the groups were
   * last merged.
   */
  #state = 0;

  began(cluster: Cluster): void {
    this.#cluster = cluster;
    if (!cluster.hasSecrets) return;
    cluster.secrets.onOpened = (node, datagram, isOpened) => {
      const holding = cluster.secrets.holdingOf(node);
      const may = mayOpen(datagram, holding);
      if (may === undefined) return;
      this.looks++;
      if (isOpened && !may) this.#violation ??= "accepts a packet for which it has no key";
    };
  }

  started(node: string): void {
    if (!this.#parents.has(node)) this.#parents.set(node, node);
  }

  event({ node, event }: WorldEvent): string | undefined {
    const cluster = this.#cluster as Cluster;
    const { type, member } = event as MembershipEvent;
    // The event for a broken link also has a `member` field, but that field holds only a name.
    if (typeof member !== "object" || type === "conflict" || !cluster.hasSecrets) return undefined;
    this.#mergeGroups();
    this.looks++;
    const root = this.#rootOf(node);
    for (const one of this.#parents.keys()) {
      if (cluster.memberNameOf(one) === member.name && this.#rootOf(one) === root) return undefined;
    }
    return `reports the member ${member.name}, with which it never shared a key and a label`;
  }

  step(): string | undefined {
    return this.#violation;
  }

  /** Merges the groups of all nodes that currently share a key and a label. */
  #mergeGroups(): void {
    const { secrets } = this.#cluster as Cluster;
    const state = secrets.changes + this.#parents.size;
    if (this.#state === state) return;
    this.#state = state;
    const groups = new Map<string, string>();
    for (const node of this.#parents.keys()) {
      const { keys, label } = secrets.holdingOf(node);
      for (const key of keys.size === 0 ? ["no key"] : keys) {
        const group = `${label} ${key}`;
        const first = groups.get(group);
        if (first === undefined) groups.set(group, node);
        else this.#parents.set(this.#rootOf(node), this.#rootOf(first));
      }
    }
  }

  #rootOf(node: string): string {
    let root = node;
    for (let next = this.#parents.get(root); next !== undefined && next !== root;) {
      root = next;
      next = this.#parents.get(root);
    }
    return root;
  }
}

/**
 * Whether a node with these keys may read a datagram. Returns `undefined` for a node without keys,
 * because such a node cannot tell whether a datagram is encrypted.
 */
function mayOpen(datagram: Uint8Array, { keys, label }: HeldSecrets): boolean | undefined {
  const isLabelled = datagram[0] === TYPE_BYTE.label;
  if (isLabelled !== (label !== "")) return false;
  const head = isLabelled ? 2 + (datagram[1] ?? 0) : 0;
  const theirs = String.fromCharCode(...datagram.subarray(isLabelled ? 2 : 0, head));
  if (theirs !== label) return false;
  if (keys.size === 0) return undefined;
  return [...keys].some((key) => sealedWith(key, datagram.subarray(head), label));
}
