/**
 * The ticks in an arbiter's record. A tick is committed only when the record lists it, so the node
 * that takes over the record inherits the ticks, even from a cluster that has crashed or that the
 * node has never met.
 * @see docs/protocols/agreement.md#ticks-in-the-record
 * @module
 */
import { encodeUtf8 } from "../../../../core/codec/index.ts";
import { DAY_MS, later } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { toAsciiJson } from "./arbiter-calls.ts";
import { MAX_CLAIM_KEY_BYTES, MAX_RECORDED_TICK_BYTES } from "../limits.ts";
import type { Grant } from "../replicated-state.ts";
import type { LeaderRecord, RecordedTicks, RingStep } from "../ring-state.ts";
import { keepTicks, limitMemory, memoryMsOf, takenTick, ticksOf } from "../grants/tick-memory.ts";
import { isExpendable, retentionMs } from "../grants/tick-retention.ts";

const PREFIX = "tick:";
/**
 * The maximum number of bytes that a record needs for one voter id, or for the JSON key and
 * brackets of one `ttlMs`.
 */
const ENTRY_BYTES = 16;

/**
 * Returns the newest ticks of the replicated state that fit into a record with the given number of
 * voters. Expendable ticks come last, and a record without them still covers the waiting calls.
 */
export function recordTicks(step: RingStep, voters: number): RecordedTicks {
  const { ring, now } = step;
  const all = ticksOf(ring.replicated);
  if (all.length === 0) return { memoryMs: memoryMsOf(step) };
  const wallMs = Math.floor(ring.wallOrigin + now);
  const ticks: Record<string, string[]> = {};
  let capacity = MAX_RECORDED_TICK_BYTES - voters * ENTRY_BYTES;
  const needed: Grant[] = [];
  const expendable: Grant[] = [];
  for (const tick of all.toReversed()) (isExpendable(step, tick) ? expendable : needed).push(tick);
  for (const [i, { key, ttlMs }] of needed.concat(expendable).entries()) {
    const name = key.slice(PREFIX.length);
    capacity -= toAsciiJson(name).length + (ttlMs in ticks ? 1 : ENTRY_BYTES);
    if (capacity < 0 && i < needed.length) return { wallMs, ticks };
    if (capacity < 0) break;
    (ticks[ttlMs] ??= []).push(name);
  }
  return { memoryMs: memoryMsOf(step), wallMs, ticks };
}

/**
 * Inherits the ticks of a record that this node has taken over without being listed in it.
 * @param seenAt the time when this node first saw that record
 */
export function inheritRecord(
  step: RingStep,
  record: LeaderRecord | undefined,
  seenAt: Instant,
): void {
  const { ring, now } = step;
  // The record comes from an external store, so the type of every field is checked.
  const { memoryMs, wallMs, ticks } = record?.memory ?? {};
  const ageMs = typeof wallMs === "number" ? ring.wallOrigin + now - wallMs : 0;
  for (const [ttl, names] of Object.entries(ticks ?? {})) {
    const ttlMs = Number(ttl);
    if (!isDuration(ttlMs) || ttlMs > DAY_MS || ageMs > retentionMs({ ttlMs })) continue;
    const oldestFirst = Array.isArray(names) ? names.filter(isName).toReversed() : [];
    keepTicks(
      step,
      oldestFirst.map((name) => takenTick(PREFIX + name, ttlMs)),
    );
  }
  // The tick memory needs a limit only if another ring with this name may have run ticks
  // (`heldUnder`), or during a migration to a database, when a call also depends on the time before
  // it began.
  if (ring.memory.heldUnder === "" && !(ring.claimsRows && isDuration(memoryMs))) return;
  limitMemory(step, isDuration(memoryMs) ? later(seenAt, -memoryMs) : now);
}

function isDuration(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}

function isName(value: unknown): boolean {
  return typeof value === "string" && encodeUtf8(value).length <= MAX_CLAIM_KEY_BYTES;
}
