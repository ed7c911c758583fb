/**
 * The options `--copies` and `--ttl-ms` of the commands that write replicated data.
 * @module
 */
import { expected } from "@hearsay/terminal";
import type { Flags } from "../configuration/option-sources.ts";
import { wholeNumberFlag } from "./command.ts";

export const COPIES = [
  "--copies <nodes>",
  'wait until this many other replicas confirm the write, or "all" replicas',
] as const;

/** @throws UsageError */
export function copiesOf({ copies = "0" }: Flags): number | "all" {
  if (copies === "all") return copies;
  if (/^\d+$/u.test(String(copies))) return Number(copies);
  throw expected("--copies", 'a whole number of 0 or more, or "all"', String(copies));
}

/** The option for the time to live of a value or an element. */
export const TTL = [
  "--ttl-ms <ms>",
  "time in ms after which the entry expires on all nodes",
] as const;

/** @throws UsageError */
export function ttlOf(flags: Flags): number | undefined {
  return wholeNumberFlag(flags, "ttlMs", 1);
}

/** Returns the end of the sentence that confirms a write. */
export function copiesText({
  copies,
  unconfirmed = [],
}: {
  copies: number | "all";
  unconfirmed?: string[] | undefined;
}): string {
  if (unconfirmed.length > 0)
    return `, but not confirmed by ${unconfirmed.map((name) => JSON.stringify(name)).join(", ")}`;
  if (copies === "all") return ", confirmed by all reachable replicas";
  if (copies === 0) return "";
  return copies === 1
    ? ", confirmed by 1 other replica"
    : `, confirmed by ${copies} other replicas`;
}
