/**
 * Reads and writes marks, which record the progress of each map's migration in the database. A mark
 * is a key in a hidden map that applications cannot open.
 * @see docs/protocols/durable-maps.md#migration
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
import { callDatabase } from "./calls.ts";
import type { DurableMap, Mark, Step } from "./state.ts";

/**
 * Whether a call for this mark may start, which requires that no such call is in flight and that
 * the node is not backing off after a database failure.
 */
export function isMarkIdle({ state }: Step, map: DurableMap, mark: Mark): boolean {
  return state.retryAt === NEVER && !map.markCalls.has(mark);
}

/** Reads a mark. The result is passed to `onMark`. */
export function readMark(step: Step, map: DurableMap, mark: Mark): void {
  const { name, opening } = map;
  map.markCalls.add(mark);
  const request = { method: "read", keys: [{ map: mark, key: name }] } as const;
  callDatabase(step, request, { type: "readMark", mark, map: name, opening });
}

/** Sets or deletes a mark. The result is passed to `onMark`. */
export function writeMark(step: Step, map: DurableMap, mark: Mark, isSet: boolean): void {
  const { name, opening } = map;
  map.markCalls.add(mark);
  const value = isSet ? Uint8Array.of(1) : undefined;
  const writes = [{ map: mark, key: name, writer: "", value, ttlMs: undefined }];
  callDatabase(step, { method: "write", writes }, { type: "writeMark", mark, map: name, opening });
}
