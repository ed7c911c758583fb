/**
 * Sends changes to the listed replicas of their store. Each replica gets one copy, in a session,
 * along the multicast tree.
 *
 *     writer ──▶ replica ──▶ the replicas of its part of the ring
 *        └─────▶ gateway ──▶ the replicas of another zone
 *
 * Delivery is not acknowledged. A replica that has been unreliable is not used as a relay, and
 * anti-entropy rounds repair lost changes.
 *
 * While a program awaits a sequence of writes, the changes for replicas that need not confirm them
 * are delayed and batched. The program then waits for one system call instead of one for each
 * replica, and the other replicas merge one delta for many changes.
 *
 *     to the replica that confirms   │ │ │ │ │ │ │ │ │ │ │ │
 *     to the other replicas          │       ║       ║       ║
 * @module
 */
import { later, LazyMap, NEVER, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId, SessionInput } from "../../core/kernel/index.ts";
import { EVERY_ZONE } from "../../core/multicast/index.ts";
import type { Branch } from "../../core/multicast/index.ts";
import type { ChangeSender } from "./change-sender.ts";
import type { HostedStores } from "./hosted-stores.ts";
import type { InputContext } from "./input-context.ts";
import type { ListedReplicas } from "./replicas.ts";
import type { Change } from "./messages.ts";
import type { AntiEntropyParts } from "./parts.ts";
import type { WantedCopies } from "./store.ts";
import { NO_TICKET } from "./wire.ts";

/** A change that was sent before this node knew all replicas. */
type EarlyChange = readonly [delta: Uint8Array, replicas: number];

interface EarlyChanges {
  readonly changes: EarlyChange[];
  bytes: number;
}

/** Changes of one store for the same receivers. */
interface Batch {
  readonly store: string;
  readonly branches: readonly Branch[];
  readonly deltas: Uint8Array[];
  bytes: number;
}

/**
 * The maximum size, in bytes, of one store's changes that are sent again once its replicas are
 * known. Further changes reach the replicas through anti-entropy. The limit is a quarter of
 * `MAX_POSTED_BYTES`.
 */
const MAX_EARLY_BYTES: number = 1 << 20;
/**
 * A replica whose process has exited stays listed until it is declared dead. This node tries to
 * connect to it at most once in this interval.
 */
const REDIAL_MS = RESPONSE_MS;
/**
 * Writes that follow each other within this time are delayed and batched. The value is several
 * round trips in a data centre.
 */
const FREQUENT_MS = 4;
/**
 * The longest time for which a change is delayed. It is half of the 20 ms within which a write
 * reaches every replica.
 */
const HOLD_MS = 10;
/**
 * A larger change is not delayed, because it is worth a system call of its own. The value is about
 * the size of a packet.
 */
const HELD_BYTES = 2048;
/**
 * A batch that has reached this size accepts no further change. The value is far below the size
 * limit of a frame.
 */
const BATCH_BYTES = 16_384;

export class ChangeTree {
  /** The time at which the delayed changes are sent. */
  deadline: Instant = NEVER;
  readonly #replicas: ListedReplicas;
  readonly #stores: HostedStores;
  readonly #sender: ChangeSender;
  /**
   * The replicas that have failed and have sent nothing since, each with the time until which no
   * change is sent to it.
   */
  private readonly unreliable = new LazyMap<PeerId, Instant>();
  /** The changes that were sent before the replicas of their store were known, by store. */
  readonly early: Map<string, EarlyChanges> = new LazyMap();
  private readonly held: Batch[] = [];
  /** The time of the last write that waited for copies. */
  private awaitedAt = -Infinity;

  constructor({ replicas, stores }: AntiEntropyParts, sender: ChangeSender) {
    this.#stores = stores;
    this.#replicas = replicas;
    this.#sender = sender;
  }

  /**
   * Sends a local change. Replicas in other zones are asked first to confirm it. Returns the
   * receivers, and whether each was asked to confirm.
   */
  start(
    store: string,
    delta: Uint8Array,
    wanted: WantedCopies | undefined,
    context: InputContext,
  ): Map<PeerId, boolean> {
    const notified = new Map<PeerId, boolean>();
    let missing = wanted?.copies ?? 0;
    const isAwaited = missing > 0;
    const isFrequent = isAwaited && context.now - this.awaitedAt < FREQUENT_MS;
    const mayHold = isFrequent && delta.length <= HELD_BYTES;
    if (isAwaited) this.awaitedAt = context.now;
    if (!mayHold) this.release(context);
    const held: Branch[] = [];
    for (const branch of this.#branches(store, EVERY_ZONE, context)) {
      const { peer, reach } = branch;
      const ticket = missing > 0 && wanted !== undefined ? wanted.ticket : NO_TICKET;
      const change: Change = { type: "change", store, delta, reach, ticket };
      if (mayHold && missing <= 0) held.push(branch);
      else if (!this.#sender.post(change, peer, context)) continue;
      notified.set(peer, missing > 0);
      if (!this.#mayBeSlow(peer)) missing--;
    }
    if (held.length > 0) this.#hold(store, held, delta, context.now);
    return notified;
  }

  /** Sends the batched changes. */
  release(context: InputContext): void {
    if (this.deadline === NEVER) return;
    this.deadline = NEVER;
    for (const { store, branches, deltas } of this.held.splice(0)) {
      const copies = deltas.length > 1 ? this.#stores.get(store)?.store.copies : undefined;
      const listed = branches.filter(({ peer }) => this.#replicas.lists(peer));
      for (const one of copies?.join?.(deltas) ?? deltas) this.#post(store, one, listed, context);
    }
  }

  /** Forwards a change to the replicas in the part of the ring that `reach` names. */
  relay({ store, delta, reach }: Change, context: InputContext): void {
    if (reach !== 0) this.#post(store, delta, this.#branches(store, reach, context), context);
  }

  /** Returns all replicas, in the order in which they are asked to confirm a change. */
  candidates(store: string): PeerId[] {
    const byRank: PeerId[][] = [[], [], [], []];
    for (const peer of this.#replicas.treeOf(store).successors(Infinity)) {
      byRank[2 * Number(this.#mayBeSlow(peer)) + Number(this.#replicas.isNear(peer))]?.push(peer);
    }
    return byRank.flat();
  }

  /** Keeps a change until `resend`. */
  keep(store: string, delta: Uint8Array): void {
    const early = this.early.get(store) ?? { changes: [], bytes: 0 };
    this.early.set(store, early);
    if (early.bytes + delta.length > MAX_EARLY_BYTES) return;
    early.bytes += delta.length;
    early.changes.push([delta, this.#replicas.of(store).length]);
  }

  /**
   * Resends the kept changes that some replicas have missed. It is called when the replicas of a
   * store have become known.
   */
  resend(store: string, context: InputContext): void {
    const { length } = this.#replicas.of(store);
    for (const [delta, replicas] of this.early.get(store)?.changes ?? []) {
      if (replicas < length) this.start(store, delta, undefined, context);
    }
    this.early.delete(store);
  }

  /**
   * Marks a replica that is slow or has refused a change. The replica still gets changes, but is
   * not used as a relay.
   */
  markUnreliable(peer: PeerId, now: Instant): void {
    if (!this.unreliable.has(peer)) this.unreliable.set(peer, now);
  }

  /** Clears the mark of `markUnreliable`, because the peer has sent a message or is gone. */
  forget(peer: PeerId): void {
    this.unreliable.delete(peer);
  }

  onSession(input: SessionInput, now: Instant): void {
    if (input.type !== "sessionDown" || input.reason !== "refused") return;
    this.unreliable.set(input.peer, later(now, REDIAL_MS));
  }

  /**
   * Returns whether a replica may be slow. Its confirmation counts, but a write also asks another
   * replica.
   */
  #mayBeSlow(peer: PeerId): boolean {
    return this.unreliable.has(peer) || this.#replicas.isDegraded(peer);
  }

  #hold(store: string, branches: readonly Branch[], delta: Uint8Array, now: Instant): void {
    if (this.held.length === 0) this.deadline = later(now, HOLD_MS);
    const batch = this.held.findLast((one) => one.store === store);
    if (batch !== undefined && batch.bytes < BATCH_BYTES && areSame(batch.branches, branches)) {
      batch.deltas.push(delta);
      batch.bytes += delta.length;
    } else this.held.push({ store, branches, deltas: [delta], bytes: delta.length });
  }

  #post(store: string, delta: Change["delta"], to: readonly Branch[], context: InputContext): void {
    for (const { peer, reach } of to) {
      this.#sender.post({ type: "change", store, delta, reach, ticket: NO_TICKET }, peer, context);
    }
  }

  /**
   * Returns the branches of the tree. If a relay is unreliable or its session is full, the next
   * replica takes over its part of the ring.
   */
  #branches(store: string, reach: number, { now }: InputContext): readonly Branch[] {
    const tree = this.#replicas.treeOf(store);
    const usual = tree.branches(reach);
    const isWeak = ({ peer }: Branch): boolean =>
      this.unreliable.has(peer) || this.#sender.isFull(peer);
    if (!usual.some(isWeak)) return usual;
    const branches: Branch[] = [];
    for (const first of usual) {
      let branch: Branch | undefined = first;
      for (; branch !== undefined && isWeak(branch); branch = tree.substitute(branch)) {
        if ((this.unreliable.get(branch.peer) ?? now) <= now)
          branches.push({ ...branch, reach: 0 });
      }
      if (branch !== undefined) branches.push(branch);
    }
    return branches;
  }
}

function areSame(a: readonly Branch[], b: readonly Branch[]): boolean {
  const isInB = ({ peer, reach }: Branch, i: number): boolean =>
    b[i]?.peer === peer && b[i].reach === reach;
  return a.length === b.length && a.every(isInB);
}
