/**
 * Builds a node's report from its member list and the results of its path tests.
 * @module
 */
import type { Address, Instant } from "../../../core/kernel/index.ts";
import type { RecentTroubles } from "../../../runtime/driver/recent-troubles.ts";
import type { NodeReport, ReportedMember, TriedPath, TriedPings, TriedStream } from "./report.ts";

/** The parts of a node's membership state machine that a report needs. */
export interface ReportedMembership {
  readonly local: Pick<ReportedMember, "name" | "address">;
  /** Whether the node uses TCP only. */
  readonly streamsOnly: boolean;
  member(name: string): Pick<ReportedMember, "address"> | undefined;
  /** Returns the recent conflicts in which two nodes claimed the same name. */
  conflicts(): readonly {
    readonly name: string;
    readonly claimed: Address;
    readonly at: Instant;
  }[];
}

/** The result of a path test, as the membership protocol reports it. */
export interface PathTrial {
  readonly name: string;
  readonly address: Address;
  readonly packets: TriedPings;
  readonly largePackets: TriedPings;
  readonly rttMs: number | undefined;
  readonly stream: TriedStream | "notTried" | "timedOut" | "overLimit" | "stopped";
  readonly heard: boolean;
}

/** A member, as the membership protocol lists it. */
interface KnownMember extends Pick<ReportedMember, "name" | "address" | "state"> {
  readonly stateChangedAt: Instant;
  readonly tags: ReadonlyMap<string, string>;
}

const USUAL_EXAMINATION_MS = 10_000;

/**
 * Reports what the membership protocol knows. A whole node replaces the fields about its other
 * features, and the duration of the tests.
 */
export function reportOf(
  membership: ReportedMembership,
  troubles: Pick<RecentTroubles, "refusals" | "pauses">,
  trials: readonly PathTrial[],
  /** The members as they were when the path tests began. */
  members: readonly KnownMember[],
  now: Instant,
): NodeReport {
  const { name, address } = membership.local;
  return {
    name,
    address,
    tcpOnly: membership.streamsOnly,
    members: members.map((member) => {
      const agoMs = Math.max(0, now - member.stateChangedAt);
      const tags = Object.fromEntries(member.tags);
      return { name: member.name, address: member.address, state: member.state, agoMs, tags };
    }),
    paths: trials.map(pathOf).toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    conflicts: membership.conflicts().flatMap(({ name: other, claimed, at }) => {
      const member = membership.member(other);
      if (member === undefined || member.address === claimed) return [];
      return [{ name: other, address: member.address, claimed, agoMs: now - at }];
    }),
    refusals: troubles.refusals(now),
    pauses: troubles.pauses(now),
    snapshots: [],
    brokenLinks: [],
    halts: [],
    seeds: [],
    clockOffMs: 0,
    examinedMs: USUAL_EXAMINATION_MS,
  };
}

function pathOf({
  name,
  address,
  packets,
  largePackets,
  rttMs,
  stream,
  heard,
}: PathTrial): TriedPath {
  return { name, address, packets, largePackets, rttMs, stream: streamOf(stream), heard };
}

function streamOf(stream: PathTrial["stream"]): TriedStream {
  switch (stream) {
    case "notTried":
    case "timedOut":
    case "overLimit":
    case "stopped":
      return "silent";
    default:
      return stream;
  }
}
