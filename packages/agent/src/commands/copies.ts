/**
 * `--copies` and `--ttl-ms`, of the commands that write what the cluster shares.
 * @module
 */
import type { Flags } from "../configuration/option-sources.ts";
import { wholeNumberFlag } from "./command.ts";

export const COPIES = ["--copies <nodes>", "wait until this many other nodes have it"] as const;

/** @throws UsageError */
export function copiesOf(flags: Flags): number {
  return wholeNumberFlag(flags, "copies", 0) ?? 0;
}

/** For how long a value or an element stays. */
export const TTL = ["--ttl-ms <ms>", "time in ms after which it is gone, on all nodes"] as const;

/** @throws UsageError */
export function ttlOf(flags: Flags): number | undefined {
  return wholeNumberFlag(flags, "ttlMs", 1);
}

/** What follows the news that something is written. */
export function copiesWords(copies: number): string {
  if (copies === 0) return "";
  return copies === 1 ? ", and another node has it" : `, and ${copies} other nodes have it`;
}
