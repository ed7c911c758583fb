/**
 * Sends changes to the listed holders of their store: one copy for each, in sessions, along the multicast tree.
 *
 *     writer ──▶ holder ──▶ the holders of its part of the ring
 *        └─────▶ gateway ──▶ the holders of another zone
 *
 * Nothing waits for an answer. A holder that has failed before passes nothing on, and comparisons repair what a fault has cost.
 * @module
 */
import { later, NEVER } from "../kernel/index.ts";
import type { Instant, PeerId, SessionInput } from "../kernel/index.ts";
import { EVERY_ZONE } from "../multicast/index.ts";
import type { Branch } from "../multicast/index.ts";
import type { ChangeSender } from "./change-sender.ts";
import { HeldChanges } from "./held-changes.ts";
import type { SavedHeldChanges } from "./held-changes.ts";
import type { ListedHolders } from "./listed-holders.ts";
import type { Moment } from "./moment.ts";
import type { WantedCopies } from "./store.ts";
import { NO_TICKET } from "./wire.ts";
import type { Change } from "./wire.ts";

/** A change that was sent before this node knew all holders. */
type EarlyChange = readonly [delta: Uint8Array, holders: number];

interface EarlyChanges {
  readonly changes: EarlyChange[];
  bytes: number;
}

export interface SavedChangeTree {
  readonly held: SavedHeldChanges;
  readonly doubted: readonly (readonly [peer: PeerId, until: Instant])[];
  readonly early: readonly (readonly [store: string, changes: readonly EarlyChange[]])[];
}

/** Bytes of changes of one store that are sent again when its holders are known. Further ones reach them by comparison. */
const MAX_EARLY_BYTES: number = 1 << 20;
/** A holder whose process has ended is listed until it is declared dead. It is dialed at most once in this time. */
const REDIAL_MS = 1000;

export class ChangeTree {
  readonly #holders: ListedHolders;
  readonly #sender: ChangeSender;
  /** Holders that have failed and have sent nothing since, each with the time until which it gets no change. */
  readonly #doubted = new Map<PeerId, Instant>();
  readonly #early = new Map<string, EarlyChanges>();
  readonly #held = new HeldChanges();

  constructor(holders: ListedHolders, sender: ChangeSender) {
    this.#holders = holders;
    this.#sender = sender;
  }

  get deadline(): Instant {
    return this.#held.deadline;
  }

  /** The stores that have kept changes. */
  get early(): Iterable<string> {
    return this.#early.keys();
  }

  /**
   * Sends a change of this node. Those in other zones are the first that are asked to confirm it. Returns the receivers, each with
   * whether it was asked.
   */
  start(
    store: string,
    delta: Uint8Array,
    wanted: WantedCopies | undefined,
    moment: Moment,
  ): Map<PeerId, boolean> {
    const told = new Map<PeerId, boolean>();
    let missing = wanted?.isLast === true ? Infinity : (wanted?.copies ?? 0);
    const isAwaited = missing > 0 && missing !== Infinity;
    const mayHold = isAwaited && this.#held.mayHold(delta, moment.now);
    if (!mayHold) this.release(moment);
    for (const { peer, reach } of this.#branches(store, EVERY_ZONE, moment)) {
      const ticket = missing > 0 && wanted !== undefined ? wanted.ticket : NO_TICKET;
      const change: Change = { type: "change", store, delta, reach, ticket };
      if (mayHold && missing <= 0) this.#held.add(peer, change, moment.now);
      else if (!this.#sender.post(change, peer, moment)) continue;
      told.set(peer, missing > 0);
      if (!this.#doubted.has(peer)) missing--;
    }
    return told;
  }

  /** Sends the changes that were held. */
  release(moment: Moment): void {
    if (this.#held.deadline === NEVER) return;
    for (const [peer, change] of this.#held.take()) {
      if (this.#holders.lists(peer)) this.#sender.post(change, peer, moment);
    }
  }

  /** Passes a change on to the holders within its reach. */
  relay({ store, delta, reach: own }: Change, moment: Moment): void {
    if (own === 0) return;
    for (const { peer, reach } of this.#branches(store, own, moment)) {
      this.#sender.post({ type: "change", store, delta, reach, ticket: NO_TICKET }, peer, moment);
    }
  }

  /** All holders, in the order in which they are asked for a copy. */
  candidates(store: string): PeerId[] {
    const byRank: PeerId[][] = [[], [], [], []];
    for (const peer of this.#holders.treeOf(store).successors(Infinity)) {
      byRank[2 * Number(this.#doubted.has(peer)) + Number(this.#holders.isNear(peer))]?.push(peer);
    }
    return byRank.flat();
  }

  /** Keeps a change until `resend`. */
  keep(store: string, delta: Uint8Array): void {
    const early = this.#early.get(store) ?? { changes: [], bytes: 0 };
    this.#early.set(store, early);
    if (early.bytes + delta.length > MAX_EARLY_BYTES) return;
    early.bytes += delta.length;
    early.changes.push([delta, this.#holders.of(store).length]);
  }

  /** The holders of a store are known now. Sends the kept changes that some of them have missed. */
  resend(store: string, moment: Moment): void {
    const { length } = this.#holders.of(store);
    for (const [delta, holders] of this.#early.get(store)?.changes ?? []) {
      if (holders < length) this.start(store, delta, undefined, moment);
    }
    this.#early.delete(store);
  }

  closed(store: string): void {
    this.#early.delete(store);
  }

  /** A holder is slow, or has refused a change. It still gets changes, but no other holder depends on it. */
  doubt(peer: PeerId, now: Instant): void {
    if (!this.#doubted.has(peer)) this.#doubted.set(peer, now);
  }

  /** A peer has sent a message, or is gone. */
  forget(peer: PeerId): void {
    this.#doubted.delete(peer);
  }

  handleSession(input: SessionInput, now: Instant): void {
    if (input.type !== "sessionDown" || input.reason !== "refused") return;
    this.#doubted.set(input.peer, later(now, REDIAL_MS));
  }

  save(): SavedChangeTree {
    const early = Array.from(this.#early, ([store, { changes }]) => [store, [...changes]] as const);
    return { held: this.#held.save(), doubted: [...this.#doubted], early };
  }

  restore({ held, doubted, early }: SavedChangeTree): void {
    this.#held.restore(held);
    for (const [peer, until] of doubted) this.#doubted.set(peer, until);
    for (const [store, changes] of early) {
      const bytes = changes.reduce((sum, [delta]) => sum + delta.length, 0);
      this.#early.set(store, { changes: [...changes], bytes });
    }
  }

  /** The branches of the tree, where the next holder takes over the part of one that is doubted or full. */
  #branches(store: string, reach: number, { now }: Moment): readonly Branch[] {
    const tree = this.#holders.treeOf(store);
    const usual = tree.branches(reach);
    const isWeak = ({ peer }: Branch): boolean =>
      this.#doubted.has(peer) || this.#sender.isFull(peer);
    if (!usual.some(isWeak)) return usual;
    const branches: Branch[] = [];
    for (const first of usual) {
      let branch: Branch | undefined = first;
      for (; branch !== undefined && isWeak(branch); branch = tree.substitute(branch)) {
        if ((this.#doubted.get(branch.peer) ?? now) <= now) branches.push({ ...branch, reach: 0 });
      }
      if (branch !== undefined) branches.push(branch);
    }
    return branches;
  }
}
