/**
 * Compare-and-swap and atomic addition: the requests to the leader of a map, and the leader's decision. Values travel in base64.
 * @module
 */
import { decodeBase64In, encodeBase64, encodeUtf8 } from "../../../core/codec/index.ts";
import type { Slab } from "../../../core/kernel/index.ts";
import { sumOf } from "../../../gossip/maps/protocol/index.ts";

interface OfKey {
  readonly store: string;
  readonly key: string;
  readonly ttlMs?: number | undefined;
  /** The caller's policy. */
  readonly rule?: string | undefined;
}

/** @internal Replaces the values of a key, if they are still those of `before`. */
export interface CompareAndSwap extends OfKey {
  readonly before: readonly string[];
  /** `undefined` deletes the key. */
  readonly after?: string | undefined;
  /** It only asks for the values, with the turn or without, or gives the turn back. */
  readonly turn?: "take" | "none" | "pass" | undefined;
  /** The call is `map.take`, which must not get a value that may have been taken already. */
  readonly isTake?: boolean | undefined;
  /** The caller has lost a turn already. */
  readonly isSlow?: boolean | undefined;
}

/** Adds to a number. */
export interface ValueAddition extends OfKey {
  readonly amount: number;
}

/** @internal */
export type AskedUpdate = CompareAndSwap | ValueAddition;

/** @internal The answer to a compare-and-swap. If it is not done, the caller has the turn. */
export interface SwapResult {
  readonly isDone: boolean;
  readonly values: readonly string[];
}

/** @internal */
export interface UpdateOutcome {
  readonly answer: SwapResult | number;
  /** Whether the key must be written. A value that stays the same is written too: that renews or clears its time to live. */
  readonly isWrite: boolean;
  readonly value: Uint8Array | undefined;
}

/**
 * @internal
 * @param known the values of the key, the latest first
 * @throws Error if there is no whole number to add to, or the request is invalid
 */
export function decideUpdate(asked: AskedUpdate, known: readonly Uint8Array[]): UpdateOutcome {
  if ("amount" in asked) {
    const sum = sumOf(asked.key, known[0], asked.amount);
    return { answer: sum, isWrite: true, value: encodeUtf8(String(sum)) };
  }
  const { before, after, turn } = asked;
  const values = known.map((value) => encodeBase64(value));
  const isSame = values.length === before.length && values.every((text, i) => text === before[i]);
  if (turn !== undefined || !isSame) {
    return { answer: { isDone: turn === "none", values }, isWrite: false, value: undefined };
  }
  const answer = { isDone: true, values: after === undefined ? [] : [after] };
  const value = after === undefined ? undefined : updatedBytes(after);
  return { answer, isWrite: value !== undefined || known.length > 0, value };
}

/**
 * @internal
 * @throws Error
 */
export function updatedBytes(text: string, slab?: Slab): Uint8Array {
  const bytes = decodeBase64In(slab, text);
  if (bytes === undefined) throw new Error("the value of an update is not base64");
  return bytes;
}
