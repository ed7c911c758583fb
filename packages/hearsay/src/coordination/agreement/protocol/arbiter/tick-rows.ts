/**
 * Decides whether a node with a database may claim a tick just by inserting the tick's row.
 *
 * Nodes without the database agree on ticks through the ring, and never see a row. As long as such
 * nodes may have run a tick, the other nodes need the ring's grant before they claim the row. The
 * leader stores the last time when that was the case in the arbiter's record (`sharedAt`). This
 * also informs nodes that start later, and clusters that share only the database. A record without
 * `sharedAt` was written by a leader that does not claim rows.
 * @see docs/protocols/rings.md#ticks-as-rows
 * @module
 */
import type { Instant } from "../../../../core/kernel/index.ts";
import { readLeaderRecord } from "./arbiter-calls.ts";
import type { ClusterState } from "../cluster-state.ts";
import type { LeaderRecord, RingState, RingStep } from "../ring-state.ts";
import { TICK_MEMORY_FACTOR } from "../grants/tick-retention.ts";

/**
 * How a tick is claimed. `unknown` means that the ring has no record or has ended, so an election
 * must first show which other nodes use the ring's name.
 */
export type TickRoute = "row" | "ringThenRow" | "unknown";

export interface TickCall {
  readonly askedAt: Instant;
  readonly ttlMs: number;
}

/** @param value the arbiter's record, read after the call began */
export function tickRouteOf(
  ring: Readonly<RingState>,
  cluster: ClusterState,
  value: string | undefined,
  { askedAt, ttlMs }: TickCall,
): TickRoute {
  const record = value === undefined ? undefined : readLeaderRecord(value);
  const wallMs = ring.wallOrigin + askedAt;
  const sharedAt = lastSharedAt(ring, cluster, record, wallMs);
  if (wallMs - sharedAt < TICK_MEMORY_FACTOR * ttlMs) return "ringThenRow";
  return record === undefined || record.seats.length === 0 ? "unknown" : "row";
}

/**
 * Whether a node that has not opened the ring yet may claim a row. That requires that the last
 * leader claimed rows, and has recorded no recent member that did not. `wallMs` is the time when
 * the call began.
 */
export function isRowRecorded(
  cluster: ClusterState,
  value: string | undefined,
  wallMs: number,
  ttlMs: number,
): boolean {
  const record = value === undefined ? undefined : readLeaderRecord(value);
  if (typeof record?.sharedAt !== "number" || cluster.hasMemberWithoutDatabase) return false;
  return record.seats.length > 0 && wallMs - record.sharedAt >= TICK_MEMORY_FACTOR * ttlMs;
}

/** Returns the fields that a node adds to its next record if the node claims ticks as rows. */
export function recordSharing({ ring, cluster, now }: RingStep): Pick<LeaderRecord, "sharedAt"> {
  if (!ring.claimsRows) return {};
  const wallMs = ring.wallOrigin + now;
  return { sharedAt: Math.floor(lastSharedAt(ring, cluster, ring.arbitration.leader, wallMs)) };
}

function lastSharedAt(
  { role, memory }: Readonly<RingState>,
  cluster: ClusterState,
  record: LeaderRecord | undefined,
  wallMs: number,
): number {
  const followers = [...(role.lead?.followers.values() ?? [])];
  if (followers.some(({ settings }) => settings.isEligible && settings.claimsRows !== true))
    return wallMs;
  // A member without the database may not open the ring until its tick is due.
  if (cluster.hasMemberWithoutDatabase) return wallMs;
  const recorded = record === undefined ? 0 : record.sharedAt;
  return typeof recorded === "number" ? Math.max(recorded, memory.otherPolicyAt ?? 0) : wallMs;
}
