/**
 * Checks that a node without the key has no effect on others.
 *
 *     datagram ──▶ our label? ──▶ encrypted with a key that we have? ──▶ accepted      otherwise always refused
 *
 * The checker computes this from the keys that each node was given, without envelopes and keyrings.
 * It also checks that no node knows of a member with which it never shared a key and a label, not
 * even through others.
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
  /** A packet that was wrongly accepted or refused. Reported at the end of the step. */
  #violation: string | undefined;
  /** Union-find: the nodes of one group share or shared a key and a label, perhaps through others. */
  readonly #parents = new Map<string, string>();
  /** Numbers of changes and of nodes when this was last computed. */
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
    // The event of a broken link has a `member` too, which is only a name.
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

  /** Joins the groups of all nodes that share a key and label now. */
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
 * Whether a node with these keys may read a datagram; `undefined` for a node without keys, which
 * cannot tell.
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
