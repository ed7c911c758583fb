/**
 * The limits that ordinary use can reach, and the finding for a limit that is nearly reached.
 * @see docs/sizing.md
 * @module
 */
import type { Finding } from "./finding.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";

/** A capacity that is at least 80% full. */
export interface ReportedCapacity extends Capacity {
  readonly member: string;
}

const CLOSE_UNUSED = "Close those that the application no longer needs.";

/** The unit and the remedy for each kind of capacity. */
const KINDS = new Map<string, readonly [unit: string, remedy: string]>([
  ["memoryMapBytes", ["bytes for in-memory maps", "Delete keys, or raise `maps.maxBytes`."]],
  ["durableMapBytes", ["bytes for durable maps", "Delete keys, or raise `maps.maxBytes`."]],
  ["mapBytes", ["bytes in map", "Delete keys, or raise `maps.maxMapBytes`."]],
  ["mapKeys", ["keys in map", "Delete keys, or raise `maps.limits.maxEntries` on all nodes."]],
  ["ticks", ["remembered ticks in ring", "Lower `ttlMs`, use a database, or use several rings."]],
  [
    "claims",
    ["held or awaited locks, jobs and ticks in ring", "Limit concurrency, or use several rings."],
  ],
  ["stateKeys", ["keys in node.state", "Delete keys, or raise `state.maxKeys` on all nodes."]],
  [
    "stateBytes",
    ["bytes in node.state", "Delete keys, or raise `state.maxOwnerBytes` on all nodes."],
  ],
  ["presenceBytes", ["bytes for presence entries", "Untrack entries, or shorten their `meta`."]],
  ["jobs", ["jobs", "Stop the jobs that the application no longer needs."]],
  ["maps", ["open maps, sets and counters", CLOSE_UNUSED]],
  ["topics", ["open topics", CLOSE_UNUSED]],
  ["channels", ["open channels", CLOSE_UNUSED]],
  ["rings", ["open rings", CLOSE_UNUSED]],
  ["aggregates", ["aggregates", CLOSE_UNUSED]],
]);

/** The alert `HearsayNearlyFull` has the same threshold. */
export function isNearlyFull({ used, limit }: Capacity): boolean {
  return used / limit >= 0.8;
}

export function fullestFirst(a: Capacity, b: Capacity): number {
  return b.used / b.limit - a.used / a.limit;
}

/** Describes a capacity, for example as `80 of 100 keys in map "users" (80%)`. */
export function describeCapacity({ kind, name, used, limit }: Capacity): string {
  const unit = KINDS.get(kind)?.[0] ?? kind;
  const place = name === undefined ? "" : ` ${JSON.stringify(name)}`;
  return `${used} of ${limit} ${unit}${place} (${Math.floor((100 * used) / limit)}%)`;
}

/** The replicas of a map fill up together, so all members share one finding for each capacity. */
export function capacityFindings(all: readonly ReportedCapacity[]): Finding[] {
  const groups = new Map<string, { fullest: ReportedCapacity; members: Set<string> }>();
  for (const capacity of all.toSorted(fullestFirst)) {
    const key = `${capacity.kind} ${capacity.name}`;
    const group = groups.get(key) ?? { fullest: capacity, members: new Set<string>() };
    group.members.add(capacity.member);
    groups.set(key, group);
  }
  return Array.from(groups.values(), ({ fullest, members }) => {
    const others = members.size > 1 ? `, and ${members.size} members are near this limit` : "";
    const remedy = KINDS.get(fullest.kind)?.[1] ?? "See docs/sizing.md.";
    return {
      code: "nearly-full",
      about: [...members].toSorted(),
      sentence: `${fullest.member} uses ${describeCapacity(fullest)}${others}.`,
      cure: `${remedy} At the limit, calls fail with ERR_QUEUE_FULL.`,
    };
  });
}
