/**
 * The subscribers whose readers are far behind. Such a subscriber sends `readersBehind` directly to
 * each publisher from which messages arrive, so the number of relays does not matter.
 *
 * The message is a lease that the subscriber renews, so a paused subscriber cannot block a
 * publisher for long.
 * @module
 */
import { CONVERGENCE_MS, earlier, later, LazyMap, NEVER } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId } from "../../../core/kernel/index.ts";
import type { ReadersBehind } from "../../../gossip/topic/protocol/pace.ts";
import type { PubSubContext, ReadersMessage, StreamName } from "./wire.ts";

const LEASE_MS = CONVERGENCE_MS;

interface Lease {
  readonly isAll: boolean;
  readonly until: Instant;
}

export class SlowReaders {
  readonly #directory: DirectoryView;
  /** The topics whose readers on this node are behind, with the publishers that were told. */
  private readonly own = new LazyMap<string, { behind: ReadersBehind; told: Set<string> }>();
  /** The leases of the subscribers, for each topic on which this node publishes. */
  private readonly leases = new LazyMap<string, Map<PeerId, Lease>>();
  /** No lease expires before this time. */
  deadline: Instant = NEVER;

  constructor(directory: DirectoryView) {
    this.#directory = directory;
  }

  get hasLeases(): boolean {
    return this.leases.size > 0;
  }

  /** Starts, renews or ends the request of this node's readers. */
  setOwn(topic: string, behind: ReadersBehind, context: PubSubContext): void {
    const told = this.own.get(topic)?.told ?? new Set<string>();
    if (behind === "none") this.own.delete(topic);
    else this.own.set(topic, { behind, told });
    for (const origin of told) this.#tell(origin, topic, behind, context);
  }

  onBatch({ topic, origin }: StreamName, context: PubSubContext): void {
    const own = this.own.size === 0 ? undefined : this.own.get(topic);
    if (own === undefined || own.told.has(origin)) return;
    own.told.add(origin);
    this.#tell(origin, topic, own.behind, context);
  }

  onMessage({ topic, isAny, isAll }: ReadersMessage, peer: PeerId, now: Instant): void {
    if (!isAny) return this.#end(topic, peer);
    const leases = this.leases.get(topic) ?? new Map<PeerId, Lease>();
    const until = later(now, LEASE_MS);
    this.leases.set(topic, leases.set(peer, { isAll, until }));
    this.deadline = earlier(this.deadline, until);
  }

  /** Returns whether a lease has expired. */
  timeout(now: Instant): boolean {
    if (now < this.deadline) return false;
    let hasExpired = false;
    this.deadline = NEVER;
    for (const [topic, leases] of this.leases) {
      for (const [peer, { until }] of leases) {
        if (now < until) this.deadline = earlier(this.deadline, until);
        else this.#end(topic, peer);
        hasExpired ||= now >= until;
      }
    }
    return hasExpired;
  }

  forget(peer: PeerId): void {
    for (const topic of this.leases.keys()) this.#end(topic, peer);
  }

  /** Returns whether any reader of the topic, on any node, has asked this node to wait. */
  isAnyBehind(topic: string): boolean {
    return this.own.has(topic) || this.leases.has(topic);
  }

  /** Returns whether all readers of a subscriber are behind. */
  areAllBehind(topic: string, peer: PeerId): boolean {
    return this.leases.get(topic)?.get(peer)?.isAll === true;
  }

  areAllOwnBehind(topic: string): boolean {
    return this.own.get(topic)?.behind === "all";
  }

  #end(topic: string, peer: PeerId): void {
    const leases = this.leases.get(topic);
    if (leases?.delete(peer) === true && leases.size === 0) this.leases.delete(topic);
  }

  #tell(origin: string, topic: string, behind: ReadersBehind, { effects }: PubSubContext): void {
    const peer = this.#directory.member(origin);
    if (peer === undefined) return;
    const [isAny, isAll] = [behind !== "none", behind === "all"];
    effects.post(peer, { type: "readersBehind", topic, isAny, isAll });
  }
}
