/**
 * The input of a diagnosis: each node's view of the cluster, and the results of its tests. Reports
 * are plain data, so that they can come from the HTTP API, the simulator or a file.
 * @module
 */
import type { Address } from "../../../core/kernel/index.ts";
import type { ReportedCapacity } from "./capacities.ts";
import type { ReportedRefusal, ReportedPause } from "../../../runtime/driver/recent-troubles.ts";
import type { TriedPort } from "../../../runtime/driver/driver.ts";

/** The input of `diagnose`. */
export interface Observations {
  /** One report for each node that responded. */
  readonly reports: readonly NodeReport[];
  /** Agents that were asked and did not answer in time. */
  readonly silent: readonly string[];
}

/** One node's view of the cluster, and the results of its connection tests. */
export interface NodeReport {
  readonly name: string;
  readonly address: Address;
  /** Whether the node is configured to use only TCP. */
  readonly tcpOnly: boolean;
  /** All known members, including this node and members that died or left in the last 24 hours. */
  readonly members: readonly ReportedMember[];
  /**
   * The results of testing the paths to alive, suspect and dead members, or to a sample of them.
   */
  readonly paths: readonly TriedPath[];
  /** Recent name conflicts. */
  readonly conflicts: readonly ReportedConflict[];
  /** The senders of recently refused packets and streams, with reasons. */
  readonly refusals: readonly ReportedRefusal[];
  /** Recent pauses of the node's process. */
  readonly pauses: readonly ReportedPause[];
  /** Maps whose snapshots the node currently cannot read or write. */
  readonly snapshots: readonly ReportedSnapshot[];
  /** Live members that the node reaches only through a relay. */
  readonly brokenLinks: readonly { readonly member: string; readonly relay: string }[];
  /** The node's own halts, and the halts of the members that it asked. */
  readonly halts: readonly ReportedHalt[];
  /**
   * The jobs that keep failing on the node, or on the members that it asked. Absent if there are
   * none.
   */
  readonly failingJobs?: readonly ReportedJob[] | undefined;
  /** Seeds that the node could not join, with the reasons. */
  readonly seeds: readonly ReportedSeed[];
  /**
   * How far the node's clock is ahead of the other replicas of its maps, or behind if negative. It
   * is 0 while the difference is harmless.
   */
  readonly clockOffMs: number;
  /**
   * The degraded members, including those that died during the examination. Absent if there are
   * none.
   */
  readonly degraded?:
    | readonly { readonly name: string; readonly reason: string; readonly isAvoided: boolean }[]
    | undefined;
  /** The capacities that are at least 80% full. Absent if there are none. */
  readonly nearlyFull?: readonly ReportedCapacity[] | undefined;
  /** The local problems of the node and of the members that it asked. Absent if there are none. */
  readonly conditions?: readonly ReportedCondition[] | undefined;
  /** How long the path tests took. */
  readonly examinedMs: number;
}

/** A local problem that a member reports about itself. */
export interface ReportedCondition {
  readonly member: string;
  /**
   * The kind of problem: `database`, `replica`, `snapshots`, `dropped`, `slow`, `size` or
   * `cluster`. Later versions may add kinds.
   */
  readonly kind: string;
  /**
   * The name of the map for the kinds `replica` and `snapshots`, and of the feature for `size`. For
   * `cluster`, it is the cluster name or an empty string.
   */
  readonly name?: string | undefined;
  /** The latest error, the reason why the replica is behind, or the size and its limit. */
  readonly detail?: string | undefined;
  /** Set if the condition may be too old to matter. */
  readonly isNote?: boolean | undefined;
}

export interface ReportedSeed {
  readonly address: string;
  /** Why the join failed, as in the result of `join`; for example `refused`. */
  readonly reason: string;
  readonly detail?: string | undefined;
}

/**
 * A ring that has halted on a member, or a job without a known runner. The other side of a
 * partition may still be working.
 */
export interface ReportedHalt {
  /** The member that reported the halt in a `trouble` event. */
  readonly member: string;
  /** Whether a ring or a job has halted. The jobs of a halted ring are not reported separately. */
  readonly kind: "ring" | "job";
  /** The name of the ring or job. */
  readonly name: string;
  /** A short code for the reason, such as `minority` or `noLease`. */
  readonly why: string;
  /** The reason as an English sentence, in which "this node" means `member`. */
  readonly words: string;
  /** What an operator can do to restore service. */
  readonly cure: string;
  /** Members whose return, or removal by `forceLeave`, would end the halt. */
  readonly missing: readonly string[];
  /** How long the halt has lasted. */
  readonly forMs: number;
}

/** A job that keeps failing on a member. */
export interface ReportedJob {
  readonly member: string;
  readonly name: string;
  /** The number of consecutive failures. */
  readonly count: number;
  /** The message of the last error. */
  readonly message: string;
}

export interface ReportedSnapshot {
  /** The map's name in the cluster, or `*` for the list of all snapshots. */
  readonly map: string;
  readonly act: "read" | "write";
  /** The error of the disk or the store, such as `ENOSPC: no space left on device`. */
  readonly reason: string;
}

export interface ReportedMember {
  readonly name: string;
  readonly address: Address;
  readonly state: "alive" | "suspect" | "dead" | "left";
  /** How long the member has been in this state. */
  readonly agoMs: number;
  /** The member's tags. */
  readonly tags: Readonly<Record<string, string>>;
  /**
   * The result of connecting to the member's port, if the member has been dead too long for a full
   * path test.
   */
  readonly port?: TriedPort | undefined;
  /** Whether the member refused a request because it now has a different cluster name. */
  readonly isInOtherCluster?: boolean | undefined;
}

/** How many pings were sent and answered. No pings are sent if UDP is disabled. */
export interface TriedPings {
  readonly sent: number;
  readonly answered: number;
}

/** The result of a ping over TCP. */
export type TriedStream =
  | "answered"
  /** The connection was accepted, but the ping got no answer. */
  | "taken"
  /** Another node has this address, or does not understand the ping. */
  | "closed"
  | "malformed"
  | "undecryptable"
  | "refused"
  | "reset"
  /** The connection attempt got no response. */
  | "silent";

/** The results of testing the path to one member. */
export interface TriedPath {
  readonly name: string;
  readonly address: Address;
  /** The results of small pings over UDP. */
  readonly packets: TriedPings;
  /** The results of pings in packets of the node's maximum size. */
  readonly largePackets: TriedPings;
  /** The shortest round-trip time of a small ping. */
  readonly rttMs: number | undefined;
  readonly stream: TriedStream;
  /** Whether any datagram arrived from the member during the test. */
  readonly heard: boolean;
  /** A packet size that got through, or 0 if none did. It is set only if large pings were lost. */
  readonly fittingBytes?: number | undefined;
  /** Set if small TCP segments reach the member, but large segments do not. */
  readonly isStalled?: boolean | undefined;
}

export interface ReportedConflict {
  readonly name: string;
  /** The member's address in this node's list. */
  readonly address: Address;
  /** The address of the other node that claims the name. */
  readonly claimed: Address;
  readonly agoMs: number;
}
