/**
 * Selects the keys that a peer lacks within a budget, so that no owner starves another, and packs
 * them into packets.
 *
 *     pending   a ▮▮▮▮▮▮▮▮▮▮▮▮  b ▮  c ▮▮▮        budget: ▯▯▯▯▯▯
 *     fair      a ▮▮ b ▮ c ▮▮▮                    turns of some bytes: b and c are done, whatever a has
 *     breadth   a ▮▮ b ▮ c ▮▮▮                    turns of one key
 *     depth     a ▮▮▮▮▮▮                          the owner with most missing keys first
 *
 * The oldest keys of each owner go first, without gaps. A peer that may have missed forgotten
 * deletions needs the owner's whole state, in one piece.
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { StateConfig } from "./config.ts";
import type { OwnerState, StateEntry } from "./owner-state.ts";
import { deltaHeadSize, entrySize } from "./wire.ts";
import type { DeltaEntry, OwnerDelta } from "./wire.ts";

/** A peer has an owner's state up to the version `from`. */
export interface PeerLag {
  readonly state: OwnerState;
  readonly from: number;
}

export interface PackedDeltas {
  readonly packets: OwnerDelta[][];
  /** Whether the remaining keys are so many or so large that they need a stream. */
  readonly stream: boolean;
}

/**
 * Bytes of an owner in one turn of the order `fair`. A few small keys, and 32 turns in the default
 * budget.
 */
const QUANTUM_BYTES = 256;

/** An owner's pending keys, on their way into packets. */
interface OwnerQueue {
  readonly delta: OwnerDelta;
  readonly entries: readonly DeltaEntry[];
  readonly sizes: readonly number[];
  readonly headBytes: number;
  /** How many have been granted. */
  granted: number;
  /** The next key fits no packet. */
  isStuck: boolean;
  /** The next key does not fit the rest of the budget. */
  isOver: boolean;
}

/** Fills packets of `packetBytes` up to the budget. The first packet has `firstRoom` bytes left. */
export function packDeltas(
  lags: readonly PeerLag[],
  config: StateConfig,
  firstRoom: number,
  now: Instant,
): PackedDeltas {
  const { packetBytes, budgetBytes, streamBytes } = config;
  const maxBytes = packetBytes - MESSAGE_BYTES;
  const queues = lags.map((lag) => queueOf(lag, now));
  for (const queue of queues) queue.isStuck = !fitsAtAll(queue, maxBytes);
  const going = inOrder(
    queues.filter(({ isStuck }) => !isStuck),
    config,
  );
  grant(going, config, budgetBytes, maxBytes);
  let left = 0;
  for (const { sizes, granted } of queues) {
    for (let i = granted; i < sizes.length; i++) left += sizes[i] as number;
  }
  const stream = left > streamBytes || queues.some(({ isStuck }) => isStuck);
  return { packets: cut(going, firstRoom - MESSAGE_BYTES, maxBytes), stream };
}

/**
 * All missing keys of an owner in pieces of about `pieceBytes`, or its whole state in one piece.
 */
export function wholeDeltas(lag: PeerLag, pieceBytes: number, now: Instant): OwnerDelta[][] {
  const queue = queueOf(lag, now);
  queue.granted = queue.entries.length;
  if (queue.delta.whole) return [[{ ...queue.delta, entries: queue.entries }]];
  return cut([queue], pieceBytes, pieceBytes);
}

/** Bytes of a message around its deltas: prefix, lists, flags. Rounded up from the wire format. */
const MESSAGE_BYTES = 24;

function queueOf({ state, from }: PeerLag, now: Instant): OwnerQueue {
  const { owner, generation, version: upTo, floor } = state;
  const whole = state.needsWholeState(from);
  const entries = state.after(whole ? 0 : from).map((entry) => toDeltaEntry(entry, now));
  const delta = { owner, generation, from, upTo, floor, whole, entries: [] };
  const headBytes = deltaHeadSize(delta);
  const sizes = entries.map(entrySize);
  return { delta, entries, sizes, headBytes, granted: 0, isStuck: false, isOver: false };
}

function toDeltaEntry({ key, version, value, expiresAt }: StateEntry, now: Instant): DeltaEntry {
  const ttlMs = expiresAt === NEVER ? 0 : Math.max(1, Math.ceil(expiresAt - now));
  return { key, version, ttlMs, value };
}

/** Whether the next key, or all of them for a whole state, fits a packet of its own. */
function fitsAtAll({ delta, sizes, headBytes, granted }: OwnerQueue, maxBytes: number): boolean {
  let bytes = headBytes + (sizes[granted] ?? 0);
  if (delta.whole) for (let i = 1; i < sizes.length; i++) bytes += sizes[i] as number;
  return bytes <= maxBytes;
}

function inOrder(queues: OwnerQueue[], { order }: StateConfig): OwnerQueue[] {
  if (order === "depth") return queues.toSorted((a, b) => b.sizes.length - a.sizes.length);
  if (order === "breadth") return queues;
  // An owner that is complete after one turn need not wait for the others.
  return queues.toSorted((a, b) => a.sizes.length - b.sizes.length);
}

/** What may still be granted. */
interface Budget {
  bytes: number;
  keys: number;
}

/** Decides how many keys of each owner go. */
function grant(
  queues: readonly OwnerQueue[],
  config: StateConfig,
  bytes: number,
  maxBytes: number,
): void {
  const budget: Budget = { bytes, keys: config.budgetKeys };
  let going = queues;
  while (going.length > 0 && budget.keys > 0) {
    for (const queue of going) takeTurn(queue, config, budget, maxBytes);
    going = going.filter(({ granted, entries, isStuck, isOver }) => {
      return granted < entries.length && !isStuck && !isOver;
    });
  }
}

function takeTurn(queue: OwnerQueue, config: StateConfig, budget: Budget, maxBytes: number): void {
  const { sizes, delta, headBytes } = queue;
  let turnBytes = config.order === "fair" ? QUANTUM_BYTES : Infinity;
  let turnKeys = config.order === "breadth" ? 1 : Infinity;
  if (delta.whole) {
    const all = sizes.reduce((sum, size) => sum + size, 0);
    queue.isOver = all > budget.bytes || sizes.length > budget.keys;
    if (!queue.isOver) spend(queue, budget, all, sizes.length);
    return;
  }
  while (queue.granted < sizes.length && turnBytes > 0 && turnKeys > 0 && budget.keys > 0) {
    const size = sizes[queue.granted] as number;
    queue.isStuck = size + headBytes > maxBytes;
    queue.isOver = size > budget.bytes;
    if (queue.isStuck || queue.isOver) return;
    spend(queue, budget, size, 1);
    turnBytes -= size;
    turnKeys--;
  }
}

function spend(queue: OwnerQueue, budget: Budget, bytes: number, keys: number): void {
  queue.granted += keys;
  budget.bytes -= bytes;
  budget.keys -= keys;
}

/** Puts the selected keys into packets, in order; an owner may continue in the next one. */
function cut(queues: readonly OwnerQueue[], firstRoom: number, maxBytes: number): OwnerDelta[][] {
  const packets: OwnerDelta[][] = [];
  let packet: OwnerDelta[] = [];
  let room = firstRoom;
  const nextPacket = (): void => {
    packets.push(packet);
    packet = [];
    room = maxBytes;
  };
  for (const { delta, entries, sizes, headBytes, granted } of queues) {
    const isAll = granted === entries.length;
    if (granted === 0 && !isAll) continue;
    let whole = headBytes;
    for (let i = 0; i < granted; i++) whole += sizes[i] as number;
    const first = delta.whole ? whole : headBytes + (sizes[0] ?? 0);
    if (room < first) nextPacket();
    let from = delta.from;
    let taken: DeltaEntry[] = [];
    room -= headBytes;
    for (let i = 0; i < granted; i++) {
      const size = sizes[i] as number;
      if (room < size) {
        const upTo = (taken.at(-1) as DeltaEntry).version;
        packet.push({ ...delta, from, upTo, entries: taken });
        nextPacket();
        room -= headBytes;
        from = upTo;
        taken = [];
      }
      taken.push(entries[i] as DeltaEntry);
      room -= size;
    }
    const upTo = isAll ? delta.upTo : (taken.at(-1) as DeltaEntry).version;
    packet.push({ ...delta, from, upTo, entries: taken });
  }
  if (packet.length > 0) packets.push(packet);
  return packets;
}
