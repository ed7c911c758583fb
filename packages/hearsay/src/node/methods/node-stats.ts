/**
 * Collects the counters of a node from all of its components.
 * @module
 */
import type { NodeStats } from "../../core/composition/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { DegradedMember, MemberView } from "../../gossip/swim/index.ts";
import type { ChannelStats } from "../../cluster/channels/api/node-channels.ts";
import type { DriverStats } from "../../runtime/driver/driver.ts";
import type { ResolvedSerfOptions } from "../../gossip/serf/api/serf-options.ts";
import type { Lifecycle } from "../lifecycle/lifecycle.ts";
import { NO_SNAPSHOTS } from "../../cluster/maps/api/snapshots.ts";
import type { ReplicaBehind } from "../../cluster/maps/api/map-health.ts";
import type { SnapshotStats } from "../../cluster/maps/api/snapshots.ts";
import type { RequestStats } from "../../cluster/requests/api/node-requests.ts";
import type { JobStats } from "../../coordination/locks/api/singles.ts";
import type { Capacity } from "../../runtime/subsystem/capacity.ts";
import { LISTED_NAMES } from "../subsystems/capacities.ts";
import { NO_TRAFFIC } from "../../runtime/driver/no-traffic.ts";

/** The counters of a node since its start. */
export interface HearsayStats extends NodeStats, DriverStats {
  /** The number of members in each state, including this node. */
  readonly members: Readonly<Record<MemberView["state"], number>>;
  /**
   * The number of members that have died or left in the last 24 hours and no longer count in
   * `members`; see `members({ gone: true })`.
   */
  readonly gone: Readonly<Record<"dead" | "left", number>>;
  /** The result of `node.degraded()`. Absent if no member is degraded. */
  readonly degraded?: readonly DegradedMember[];
  /** The number of events that slow readers of `events()` have missed. */
  readonly missedEvents: number;
  /** The number of topic messages that could not be decoded. */
  readonly undecodable: number;
  /** The counters for the snapshots of maps. */
  readonly snapshots: SnapshotStats;
  /**
   * The number of open rings, and the number of those whose halt this node has reported in a
   * `trouble` event.
   */
  readonly rings: Readonly<Record<"open" | "halted", number>>;
  /** The counters for the jobs of `node.single`. */
  readonly jobs: JobStats;
  /**
   * The number of rings with a policy in which this node holds a lease, and the number in which it
   * does not.
   */
  readonly leases: Readonly<Record<"held" | "missing", number>>;
  /**
   * The number of open maps, sets and counters, and the number of those that are not `ready` yet.
   */
  readonly maps: Readonly<Record<"open" | "loading", number>>;
  /** The counters for requests between members. */
  readonly requests: RequestStats;
  /** The counters for reliable channels. */
  readonly channels: ChannelStats;
  /**
   * How much of each of the node's limits is in use, sorted with the fullest first. The list has up
   * to 16 maps or rings for each kind of limit. See docs/sizing.md.
   */
  readonly capacities?: readonly Capacity[];
  /** Up to 16 maps whose replicas on this node may lack writes. */
  readonly replicasBehind?: readonly ReplicaBehind[];
  /** The number of `trouble` events, by error code. */
  readonly troubles?: Readonly<Record<string, number>>;
  /**
   * Whether any SQL statement for durable maps, leases or the database's clean-up has failed in the
   * last 30 s.
   */
  readonly isDatabaseFailing?: boolean;
}

/** @internal */
export function statsOf(
  { running, subsystems, emitter }: Lifecycle,
  now: Instant,
  { isListed }: ResolvedSerfOptions,
): HearsayStats {
  const members = running?.membership.countByState() ?? { alive: 0, suspect: 0, dead: 0, left: 0 };
  const gone = { dead: 0, left: 0 };
  for (const member of running?.membership.gone(now) ?? []) {
    if (isListed(member, now)) gone[member.state === "dead" ? "dead" : "left"]++;
  }
  const degraded = running?.membership.degradedMembers() ?? [];
  subsystems.conditions.sample();
  const rings = subsystems.need("rings");
  const leased = running ? rings.views().filter(({ policy }) => policy !== "all") : [];
  const held = leased.filter(({ halt }) => halt === undefined).length;
  return {
    ...(running ? { ...running.machine.stats(), ...running.driver.stats() } : NO_TRAFFIC),
    members,
    gone,
    ...(degraded.length > 0 && { degraded }),
    missedEvents: emitter.missed,
    undecodable: subsystems.undecodable,
    snapshots: subsystems.maps?.snapshots?.stats ?? NO_SNAPSHOTS,
    rings: { open: rings.size, halted: running ? rings.halts().length : 0 },
    jobs: subsystems.need("singles").stats,
    leases: { held, missing: leased.length - held },
    maps: subsystems.maps?.stats ?? { open: 0, loading: 0 },
    requests: subsystems.requests?.stats ?? { made: 0, failed: 0, open: 0, received: 0 },
    channels: subsystems.need("channels").stats,
    capacities: subsystems.capacities.list(),
    replicasBehind: (running && subsystems.maps?.behind().slice(0, LISTED_NAMES)) ?? [],
    troubles: { ...emitter.troubles },
    isDatabaseFailing: subsystems.conditions.databaseError !== undefined,
  };
}
