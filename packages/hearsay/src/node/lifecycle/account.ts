/**
 * The account of a shutdown: the data that would end with this node.
 *
 * Invariant: a shutdown reports every map and message that no other member has confirmed, unless no
 * other instance can be running. `ACCOUNT` has a row for each subsystem, so a new subsystem does not
 * compile until it says what it can lose.
 * @module
 */
import type { Instant } from "../../core/kernel/index.ts";
import type { Unconfirmed } from "../../runtime/subsystem/subsystem.ts";
import { absentSinceOf } from "../subsystems/absent-instances.ts";
import type { MadeSubsystems } from "../subsystems/make-subsystems.ts";
import type { Subsystems } from "../subsystems/subsystems.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

type ShutdownNode = Pick<NodeSubsystemHost, "running"> & { readonly subsystems: Subsystems };

type Row = (node: ShutdownNode, absentSince: number) => readonly Unconfirmed[] | undefined;

/** Why a subsystem has nothing to report. */
type Exempt = "has no data" | "its data describes this process" | "its callers get the outcome";

const ACCOUNT: Readonly<Record<keyof MadeSubsystems, Row | Exempt>> = {
  maps: ({ subsystems }, since) => subsystems.maps?.unconfirmed(since < Infinity),
  topics: ({ subsystems }, since) => subsystems.topics?.unreceived(since),
  channels: "its callers get the outcome",
  requests: "its callers get the outcome",
  rowCalls: "its callers get the outcome",
  serf: "its callers get the outcome",
  // Votes, ticks and locks are committed before their calls resolve.
  groups: "its callers get the outcome",
  rings: "its callers get the outcome",
  singles: "its callers get the outcome",
  locks: "its callers get the outcome",
  aggregates: "its data describes this process",
  presence: "its data describes this process",
  state: "its data describes this process",
  clusterNames: "has no data",
  halts: "has no data",
  readiness: "has no data",
  sizeLimits: "has no data",
  work: "has no data",
  zoneSpellings: "has no data",
};

export function accountOf(node: ShutdownNode, now: Instant): Unconfirmed[] {
  const since = absentSinceOf(node, node.subsystems.readiness, now);
  return Object.values(ACCOUNT).flatMap((row) =>
    typeof row === "string" ? [] : (row(node, since) ?? []),
  );
}
