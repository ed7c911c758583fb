/**
 * Members of 9fb040c and earlier do not announce their topics, and read no streams. While there are
 * any, this node publishes as they do: to all nodes, on the overlay
 * (`runtime/topics/peers-of-9fb040c.ts`).
 * @module
 */
import { HAS_DIRECTORY, later, NEVER, registeredChannel } from "../kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers } from "../kernel/index.ts";

/**
 * How long such a member still counts when it is gone: it may restart, or be behind a partition. A
 * minute for a restart, and ten for a partition.
 */
const AFTER_LEAVE_MS = 60_000;
const AFTER_FAILURE_MS = 600_000;

const PLUMTREE = registeredChannel("plumtree");

export type SavedSubscribersOf9fb040c = readonly [members: readonly PeerId[], deadline: Instant];

export class SubscribersOf9fb040c {
  /** Until then, such members that are gone still count. */
  deadline: Instant = NEVER;
  readonly #peers: Peers;
  readonly #members = new Set<PeerId>();

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  get mayExist(): boolean {
    return this.#members.size > 0 || this.deadline !== NEVER;
  }

  timeout(now: Instant): void {
    if (now >= this.deadline) this.deadline = NEVER;
  }

  onSignal(signal: NodeSignal, now: Instant): void {
    const { type, peer } = signal;
    if (type !== "peerUp" && type !== "peerDown" && type !== "channelsLearnt") return;
    const peers = this.#peers;
    const isOf9fb040c = (): boolean => {
      return peers.understands(peer, PLUMTREE) && !peers.understands(peer, HAS_DIRECTORY);
    };
    if (type !== "peerDown" && isOf9fb040c()) this.#members.add(peer);
    else if (this.#members.delete(peer)) {
      const hasFailed = signal.type === "peerDown" && signal.reason === "failed";
      const until = later(now, hasFailed ? AFTER_FAILURE_MS : AFTER_LEAVE_MS);
      if (this.deadline === NEVER || until > this.deadline) this.deadline = until;
    }
  }

  save(): SavedSubscribersOf9fb040c {
    return [[...this.#members], this.deadline];
  }

  restore([members, deadline]: SavedSubscribersOf9fb040c): void {
    for (const peer of members) this.#members.add(peer);
    this.deadline = deadline;
  }
}
