/**
 * The size of the heap for long-lived data.
 * @module
 */
import v8 from "node:v8";
import workers from "node:worker_threads";
import type { HeapUser } from "../host/clock.ts";
import { VARIABLES } from "./probes.ts";

/** Each thread has its own heap, and its own instance of this module. */
export const HEAP_USERS: Set<HeapUser> = new Set();

const MIB = 1 << 20;
const OLD_SPACE_FLAG = /--max[-_]old[-_]space[-_]size=(\d+)/gu;

/**
 * Returns the limit of the old generation, in bytes. V8 reports only the sum of the old and the
 * young generation, and the young generation takes up to 192 MiB even if a flag makes the old
 * generation small.
 */
export function heapBytes(): number {
  const flags = `${VARIABLES["NODE_OPTIONS"] ?? ""} ${process.execArgv.join(" ")}`;
  const flagged = Number([...flags.matchAll(OLD_SPACE_FLAG)].at(-1)?.[1]);
  const oldMib = flagged || workers.resourceLimits?.maxOldGenerationSizeMb || Infinity;
  return Math.min(oldMib * MIB, v8.getHeapStatistics().heap_size_limit || Infinity);
}
