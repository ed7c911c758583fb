/**
 * Selects the keys that a peer lacks within a budget, so that no owner starves another, and packs
 * them into packets.
 *
 *     pending   a ▮▮▮▮▮▮▮▮▮▮▮▮  b ▮  c ▮▮▮    budget: ▯▯▯▯▯▯
 *     fair      a ▮▮ b ▮ c ▮▮▮                round-robin by bytes, so a cannot delay b and c
 *     breadth   a ▮▮ b ▮ c ▮▮▮                round-robin, one key at a time
 *     depth     a ▮▮▮▮▮▮                      the owner with the most missing keys goes first
 *
 * The oldest keys of each owner go first, without gaps. A peer that may have missed deletions whose
 * tombstones were garbage-collected needs the owner's whole state, in one piece.
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { StateConfig } from "./config.ts";
import type { OwnerState, StateEntry } from "./owner-state.ts";
import { toBytes } from "./stored-value.ts";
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
 * The bytes that an owner gets in each round of the `fair` order. The value fits a few small keys,
 * and allows 32 such shares in the default budget.
 */
const QUANTUM_BYTES = 256;

/** The pending keys of one owner while they are being selected and packed. */
interface OwnerQueue {
  readonly delta: OwnerDelta;
  readonly entries: readonly DeltaEntry[];
  readonly sizes: readonly number[];
  readonly headBytes: number;
  /** The number of entries that have been selected for sending. */
  granted: number;
  /** Whether the next key is too large for any packet. */
  isStuck: boolean;
  /** Whether the next key exceeds the remaining budget. */
  exceedsBudget: boolean;
}

/**
 * Fills packets of `packetBytes` up to the budget. The first packet has only `firstCapacity` bytes
 * free.
 */
export function packDeltas(
  lags: readonly PeerLag[],
  config: StateConfig,
  firstCapacity: number,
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
  return { packets: cut(going, firstCapacity - MESSAGE_BYTES, maxBytes), stream };
}

/**
 * Returns all missing keys of an owner in pieces of about `pieceBytes`, or the owner's whole state
 * in one piece.
 */
export function wholeDeltas(lag: PeerLag, pieceBytes: number, now: Instant): OwnerDelta[][] {
  const queue = queueOf(lag, now);
  queue.granted = queue.entries.length;
  if (queue.delta.whole) return [[{ ...queue.delta, entries: queue.entries }]];
  return cut([queue], pieceBytes, pieceBytes);
}

/** The size of a message without its deltas (prefix, list headers and flags), rounded up. */
const MESSAGE_BYTES = 24;

function queueOf({ state, from }: PeerLag, now: Instant): OwnerQueue {
  const { owner, generation, version: upTo, floor } = state;
  const whole = state.needsWholeState(from);
  const entries = state.after(whole ? 0 : from).map((entry) => toDeltaEntry(entry, now));
  const delta = { owner, generation, from, upTo, floor, whole, entries: [] };
  const headBytes = deltaHeadSize(delta);
  const sizes = entries.map(entrySize);
  return { delta, entries, sizes, headBytes, granted: 0, isStuck: false, exceedsBudget: false };
}

function toDeltaEntry({ key, version, value, expiresAt }: StateEntry, now: Instant): DeltaEntry {
  const ttlMs = expiresAt === NEVER ? 0 : Math.max(1, Math.ceil(expiresAt - now));
  return { key, version, ttlMs, value: toBytes(value) };
}

/**
 * Whether the next key fits into an empty packet. For a whole state, all keys must fit together.
 */
function fitsAtAll({ delta, sizes, headBytes, granted }: OwnerQueue, maxBytes: number): boolean {
  let bytes = headBytes + (sizes[granted] ?? 0);
  if (delta.whole) for (let i = 1; i < sizes.length; i++) bytes += sizes[i] as number;
  return bytes <= maxBytes;
}

function inOrder(queues: OwnerQueue[], { order }: StateConfig): OwnerQueue[] {
  if (order === "depth") return queues.toSorted((a, b) => b.sizes.length - a.sizes.length);
  if (order === "breadth") return queues;
  // Owners with few keys go first, because they finish in one round and need not wait for others.
  return queues.toSorted((a, b) => a.sizes.length - b.sizes.length);
}

/** The bytes and keys that remain available in this step. */
interface Budget {
  bytes: number;
  keys: number;
}

/** Decides how many keys of each owner are sent. */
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
    going = going.filter(({ granted, entries, isStuck, exceedsBudget }) => {
      return granted < entries.length && !isStuck && !exceedsBudget;
    });
  }
}

function takeTurn(queue: OwnerQueue, config: StateConfig, budget: Budget, maxBytes: number): void {
  const { sizes, delta, headBytes } = queue;
  let turnBytes = config.order === "fair" ? QUANTUM_BYTES : Infinity;
  let turnKeys = config.order === "breadth" ? 1 : Infinity;
  if (delta.whole) {
    const all = sizes.reduce((sum, size) => sum + size, 0);
    queue.exceedsBudget = all > budget.bytes || sizes.length > budget.keys;
    if (!queue.exceedsBudget) spend(queue, budget, all, sizes.length);
    return;
  }
  while (queue.granted < sizes.length && turnBytes > 0 && turnKeys > 0 && budget.keys > 0) {
    const size = sizes[queue.granted] as number;
    queue.isStuck = size + headBytes > maxBytes;
    queue.exceedsBudget = size > budget.bytes;
    if (queue.isStuck || queue.exceedsBudget) return;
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

/**
 * Puts the selected keys into packets, in order. An owner's keys may continue in the next packet.
 */
function cut(
  queues: readonly OwnerQueue[],
  firstCapacity: number,
  maxBytes: number,
): OwnerDelta[][] {
  const packets: OwnerDelta[][] = [];
  let packet: OwnerDelta[] = [];
  let remainingBytes = firstCapacity;
  const nextPacket = (): void => {
    packets.push(packet);
    packet = [];
    remainingBytes = maxBytes;
  };
  for (const { delta, entries, sizes, headBytes, granted } of queues) {
    const isAll = granted === entries.length;
    if (granted === 0 && !isAll) continue;
    let whole = headBytes;
    for (let i = 0; i < granted; i++) whole += sizes[i] as number;
    const first = delta.whole ? whole : headBytes + (sizes[0] ?? 0);
    if (remainingBytes < first) nextPacket();
    let from = delta.from;
    let taken: DeltaEntry[] = [];
    remainingBytes -= headBytes;
    for (let i = 0; i < granted; i++) {
      const size = sizes[i] as number;
      if (remainingBytes < size) {
        const upTo = (taken.at(-1) as DeltaEntry).version;
        packet.push({ ...delta, from, upTo, entries: taken });
        nextPacket();
        remainingBytes -= headBytes;
        from = upTo;
        taken = [];
      }
      taken.push(entries[i] as DeltaEntry);
      remainingBytes -= size;
    }
    const upTo = isAll ? delta.upTo : (taken.at(-1) as DeltaEntry).version;
    packet.push({ ...delta, from, upTo, entries: taken });
  }
  if (packet.length > 0) packets.push(packet);
  return packets;
}
