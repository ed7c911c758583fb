/**
 * What the list of replicas does not say to a store that ends: members that are too new to be listed, and replicas that were declared
 * dead, but may only be cut off.
 * @module
 */
import type { Instant, NodeSignal, PeerId, Peers } from "../kernel/index.ts";

export interface SavedHolderChanges {
  readonly joined: readonly (readonly [peer: PeerId, at: Instant])[];
  readonly gone: readonly (readonly [member: string, at: Instant])[];
  readonly failedAt: number;
  readonly lost: readonly (readonly [store: string, at: Instant])[];
}

/**
 * The latest members count as new for this time. The directory holds a newcomer's declaration back
 * for up to 2 s.
 */
const NEWCOMERS = { count: 4, ms: 3000 } as const;
/** A dead replica is missed for this time. The default of `forgetAfterMs`. */
const MISSED_MS = 86_400_000;
/**
 * A replica may have been cut off for so long when it is declared dead. Longer than that takes with
 * the preset `lan`.
 */
const DETECTION_MS = 30_000;

export class HolderChanges {
  #joined: SavedHolderChanges["joined"] = [];
  /** Members that others may still list, the earliest first. */
  #gone = new Map<string, Instant>();
  #failedAt = -Infinity;
  /** When a store has lost a replica by a failure, unless it has got one since. */
  #lost = new Map<string, Instant>();

  newcomers(now: Instant): PeerId[] {
    return this.#joined.filter(([, at]) => now - at < NEWCOMERS.ms).map(([peer]) => peer);
  }

  /** The members that have joined last, however long ago; the latest first. */
  get latest(): PeerId[] {
    return this.#joined.map(([peer]) => peer).reverse();
  }

  hasGone(member: string): boolean {
    return this.#gone.has(member);
  }

  /** Whether a replica that may still live lacks a write of this time. */
  lacksWrite(store: string, wroteAt: number, now: Instant): boolean {
    const at = this.#lost.get(store);
    return at !== undefined && now - at < MISSED_MS && wroteAt > at - DETECTION_MS;
  }

  onSignal(signal: NodeSignal, peers: Peers, now: Instant): void {
    if (signal.type !== "peerUp" && signal.type !== "peerDown") return;
    const others = this.#joined.filter(([peer]) => peer !== signal.peer);
    if (signal.type === "peerUp") others.push([signal.peer, now]);
    else if (signal.reason === "failed") this.#failedAt = now;
    this.#joined = others.slice(-NEWCOMERS.count);
    const member = peers.nameOf(signal.peer);
    this.#gone.delete(member);
    if (signal.type === "peerDown") this.#gone.set(member, now);
    for (const [one, at] of this.#gone) {
      if (now - at < DETECTION_MS) break;
      this.#gone.delete(one);
    }
  }

  /** The directory reports the names of a dead member in the same input as its death. */
  onReplica(store: string, isOpen: boolean, now: Instant): void {
    if (isOpen) this.#lost.delete(store);
    else if (now === this.#failedAt && !this.#lost.has(store)) this.#lost.set(store, now);
  }

  closed(store: string): void {
    this.#lost.delete(store);
  }

  save(): SavedHolderChanges {
    return {
      joined: this.#joined,
      gone: [...this.#gone],
      failedAt: this.#failedAt,
      lost: [...this.#lost],
    };
  }

  restore({ joined, gone, failedAt, lost }: SavedHolderChanges): void {
    this.#joined = joined;
    this.#gone = new Map(gone);
    this.#failedAt = failedAt;
    this.#lost = new Map(lost);
  }
}
