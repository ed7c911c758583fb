/**
 * The input of a diagnosis: what single nodes know, have received and have tried.
 *
 * All of it is plain data, so that it can come over HTTP, out of a simulator or out of a file.
 * @module
 */
import type { Address } from "../../../core/kernel/index.ts";

/** The input of `diagnose`. */
export interface Observations {
  /** One for each node that could be asked, at most one of a node. */
  readonly reports: readonly NodeReport[];
  /** Agents that were asked and did not answer in time. */
  readonly silent: readonly string[];
}

/** What one node knows. */
export interface NodeReport {
  readonly name: string;
  readonly address: Address;
  /** Uses TCP only, as its operator wants it. */
  readonly tcpOnly: boolean;
  /** All known members, with this node and those that died or left in the last 24 hours. */
  readonly members: readonly ReportedMember[];
  /** The results of its trials with alive, suspect and dead members, or with some of them. */
  readonly paths: readonly TriedPath[];
  /** Recent conflicts of two nodes with one name. */
  readonly conflicts: readonly ReportedConflict[];
  /** The senders of recently refused packets and streams, with reasons. */
  readonly refusals: readonly ReportedRefusal[];
  /** Times at which its own process stood still. */
  readonly pauses: readonly ReportedPause[];
  /** Maps whose snapshots the node cannot read or write at present. Absent in 0.1. */
  readonly snapshots?: readonly ReportedSnapshot[];
  /** Living members that it talks to only through a third one. Absent before 0.3. */
  readonly brokenLinks?: readonly { readonly member: string; readonly relay: string }[];
  /** Its own halts, and those of the members that it has asked. Absent before 0.3. */
  readonly halts?: readonly ReportedHalt[];
  /** Seeds that it has not been able to join, with the reasons. Absent before 0.3. */
  readonly seeds?: readonly ReportedSeed[];
  /** How far its clock is ahead of other holders of its maps, or behind if negative; 0 while that does no harm. */
  readonly clockOffMs?: number;
  /** How long its trials took. Absent before 0.3. */
  readonly examinedMs?: number;
}

export interface ReportedSeed {
  readonly address: string;
  /** As in the result of `join`, such as `refused`. */
  readonly reason: string;
  readonly detail?: string | undefined;
}

/** A ring that has halted at a member, or a job of which it knows no runner. Another side of a cut may still act. */
export interface ReportedHalt {
  /** The member that has reported it as a `trouble`. */
  readonly member: string;
  /** The jobs of a halted ring are not listed again. */
  readonly kind: "ring" | "job";
  /** Of the ring or the job. */
  readonly name: string;
  /** One word, such as `minority` or `olderMember`. */
  readonly why: string;
  /** The reason, for people to read. "This node" is `member`. */
  readonly words: string;
  /** What an operator can do. */
  readonly cure: string;
  /** Members whose return, or removal by `forceLeave`, would end it. */
  readonly missing: readonly string[];
  /** How long it has lasted. */
  readonly forMs: number;
}

export interface ReportedSnapshot {
  /** The map's name in the cluster; `*` for the list of all snapshots. */
  readonly map: string;
  readonly act: "read" | "write";
  /** The error of the disk or the store, such as `ENOSPC: no space left on device`. */
  readonly reason: string;
}

export interface ReportedMember {
  readonly name: string;
  readonly address: Address;
  readonly state: "alive" | "suspect" | "dead" | "left";
  /** Time in this state. */
  readonly agoMs?: number | undefined;
  /** Absent before 0.3. */
  readonly tags?: Readonly<Record<string, string>> | undefined;
  /** Of a member that has been dead too long for a trial of its path. */
  readonly port?: TriedPort | undefined;
  /** It has refused a request because it has another cluster name now. */
  readonly isInOtherCluster?: boolean | undefined;
}

/** What became of a TCP connection, on which nothing was sent. */
export type TriedPort = "open" | "refused" | "silent";

/** How many of some pings were answered. None are sent where there is no UDP on purpose. */
export interface TriedPings {
  readonly sent: number;
  readonly answered: number;
}

/** The result of a ping over TCP: how far it got. */
export type TriedStream =
  | "answered"
  /** The connection opened, and no answer came. */
  | "taken"
  /** Another node has this address, or does not understand the ping. */
  | "closed"
  | "malformed"
  | "undecryptable"
  | "refused"
  | "reset"
  /** Nothing at all came back. */
  | "silent";

/** Everything that a node has tried with one member. */
export interface TriedPath {
  readonly name: string;
  readonly address: Address;
  /** Small pings, as datagrams. */
  readonly packets: TriedPings;
  /** Pings in packets as large as the node ever sends. */
  readonly largePackets: TriedPings;
  /** The quickest answer to a small one. */
  readonly rttMs: number | undefined;
  readonly stream: TriedStream;
  /** Whether any datagram of the member has come meanwhile. */
  readonly heard: boolean;
  /** If large pings were lost: a size of packets that got through, or 0 if none did. Absent before 0.3. */
  readonly fittingBytes?: number | undefined;
}

export interface ReportedConflict {
  readonly name: string;
  /** The member's address in this node's list. */
  readonly address: Address;
  /** Where the other one claims to be. */
  readonly claimed: Address;
  readonly agoMs: number;
}

export interface ReportedRefusal {
  /** As in `stats().envelopeDrops`. */
  readonly reason: string;
  /** An IP address. */
  readonly from: string;
  /** The latest ports of that host. */
  readonly ports?: readonly number[] | undefined;
  readonly count: number;
  /** Time since the latest one. */
  readonly agoMs: number;
}

export interface ReportedPause {
  readonly ms: number;
  readonly agoMs: number;
}
