/**
 * What the database records about the migration of each map, as keys of hidden maps that no program can open.
 * @see docs/protocols/durable-maps.md#migration
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
import { callDatabase } from "./calls.ts";
import type { DurableMap, Mark, Step } from "./state.ts";

/** Whether a call for this mark may start: none is in flight, and the database is not pausing after a failure. */
export function isMarkIdle({ state }: Step, map: DurableMap, mark: Mark): boolean {
  return state.retryAt === NEVER && !map.markCalls.has(mark);
}

/** `onMark` follows. */
export function readMark(step: Step, map: DurableMap, mark: Mark): void {
  const { name, opening } = map;
  map.markCalls.add(mark);
  const request = { method: "read", keys: [{ map: mark, key: name }] } as const;
  callDatabase(step, request, { type: "readMark", mark, map: name, opening });
}

/** Sets or deletes a mark. `onMark` follows. */
export function writeMark(step: Step, map: DurableMap, mark: Mark, isSet: boolean): void {
  const { name, opening } = map;
  map.markCalls.add(mark);
  const value = isSet ? Uint8Array.of(1) : undefined;
  const writes = [{ map: mark, key: name, writer: "", value, ttlMs: undefined }];
  callDatabase(step, { method: "write", writes }, { type: "writeMark", mark, map: name, opening });
}
