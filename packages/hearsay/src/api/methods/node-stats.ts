/**
 * The counters of a node, from all of its parts.
 * @module
 */
import type { NodeStats } from "../../core/composition/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { MemberView } from "../../protocols/membership/swim/index.ts";
import type { ChannelStats } from "../channels/node-channels.ts";
import type { DriverStats } from "../host/driver.ts";
import type { ResolvedSerfOptions } from "../serf/serf-options.ts";
import type { Lifecycle } from "../lifecycle/lifecycle.ts";
import { NO_SNAPSHOTS } from "../maps/index.ts";
import type { SnapshotStats } from "../maps/index.ts";
import type { RequestStats } from "../requests/node-requests.ts";
import type { JobStats } from "../locks/singles.ts";

/** Counters of a node since its start. */
export interface HearsayStats extends NodeStats, DriverStats {
  /** Members by state, this node included. */
  readonly members: Readonly<Record<MemberView["state"], number>>;
  /** Members that are no longer among those, and have died or left in the last 24 hours: see `members({ gone: true })`. */
  readonly gone: Readonly<Record<"dead" | "left", number>>;
  /** Events that readers of `events()` were too slow for. */
  readonly missedEvents: number;
  /** Messages on topics that their encoding did not read. */
  readonly undecodable: number;
  /** Snapshots of maps. */
  readonly snapshots: SnapshotStats;
  /** Rings that this node has open, and those of them whose halt it has reported as a `trouble`. */
  readonly rings: Readonly<Record<"open" | "halted", number>>;
  /** Jobs of `node.single`. */
  readonly jobs: JobStats;
  /** Rings with a policy: those in which this node may act now, and the others. */
  readonly leases: Readonly<Record<"held" | "missing", number>>;
  /** Maps, sets and counters that are open, and those of them that are not `ready` yet. */
  readonly maps: Readonly<Record<"open" | "loading", number>>;
  /** Requests between members. */
  readonly requests: RequestStats;
  /** Reliable channels. */
  readonly channels: ChannelStats;
}

const NO_TRAFFIC: NodeStats & DriverStats = {
  packetsSent: 0,
  packetsReceived: 0,
  bytesSent: 0,
  bytesReceived: 0,
  streamBytesSent: 0,
  streamBytesReceived: 0,
  totalBytesSent: 0,
  totalBytesReceived: 0,
  messagesReceived: 0,
  drops: {},
  queues: {},
  streams: 0,
  links: 0,
  envelopeDrops: {},
  lateWakeUps: 0,
  worstLatenessMs: 0,
};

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
  const rings = subsystems.need("rings");
  const leased = running ? rings.views().filter(({ policy }) => policy !== "all") : [];
  const held = leased.filter(({ halt }) => halt === undefined).length;
  return {
    ...(running ? { ...running.machine.stats(), ...running.driver.stats() } : NO_TRAFFIC),
    members,
    gone,
    missedEvents: emitter.missed,
    undecodable: subsystems.undecodable,
    snapshots: subsystems.maps?.snapshots?.stats ?? NO_SNAPSHOTS,
    rings: { open: rings.size, halted: running ? rings.halts().length : 0 },
    jobs: subsystems.need("singles").stats,
    leases: { held, missing: leased.length - held },
    maps: subsystems.maps?.stats ?? { open: 0, loading: 0 },
    requests: subsystems.requests?.stats ?? { made: 0, failed: 0, open: 0, received: 0 },
    channels: subsystems.need("channels").stats,
  };
}
