/**
 * Compare-and-swap and atomic addition: the requests to the leader of a map, and the leader's
 * decision. Values are sent as base64.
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
  /** If set, an answer to a write is the pair of the result and the key's rows: `carried-rows.ts`. */
  readonly rows?: string | undefined;
}

/** A request to replace the values of a key, provided that they still equal `before`. */
export interface CompareAndSwap extends OfKey {
  readonly before: readonly string[];
  /** The new value, or `undefined` to delete the key. */
  readonly after?: string | undefined;
  /**
   * If set, the request writes nothing. `take` reads the values and locks the key for the caller,
   * `none` only reads the values, and `pass` releases the lock. The lock is called a _turn_: see
   * `update-turns.ts`.
   */
  readonly turn?: "take" | "none" | "pass" | undefined;
  /**
   * Whether the call is `map.take`, which must not return a value that may already have been taken.
   */
  readonly isTake?: boolean | undefined;
  /** Whether the caller has already locked the key in this update, and did not write in time. */
  readonly isSlow?: boolean | undefined;
}

/** A request to add to the number stored under a key. */
export interface ValueAddition extends OfKey {
  readonly amount: number;
}

export type AskedUpdate = CompareAndSwap | ValueAddition;

/**
 * The answer to a compare-and-swap. If `isDone` is false, the key is now locked for the caller.
 */
export interface SwapResult {
  readonly isDone: boolean;
  readonly values: readonly string[];
}

export interface UpdateOutcome {
  readonly answer: SwapResult | number;
  /**
   * Whether the key must be written. An unchanged value is written too, because the write renews or
   * clears its time to live.
   */
  readonly isWrite: boolean;
  readonly value: Uint8Array | undefined;
}

/**
 * @param known the values of the key, latest first
 * @throws Error if the value to add to is not an integer, or the request is invalid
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

/** @throws Error */
export function updatedBytes(text: string, slab?: Slab): Uint8Array {
  const bytes = decodeBase64In(slab, text);
  if (bytes === undefined) throw new Error("the value of an update is not base64");
  return bytes;
}
