/**
 * The findings for problems that members report about themselves: their database, replicas, disk,
 * queues and speed, and features that involve too many members.
 * @module
 */
import { oversizeRemedy } from "./fan-outs.ts";
import type { Finding } from "./finding.ts";
import { namesOf } from "./format.ts";
import { groupBy } from "./groups.ts";
import type { ReportedCondition } from "./report.ts";

/** The state and the remedy for each reason in `stats().replicasBehind`. */
const REPLICAS = new Map<string | undefined, readonly [state: string, cure: string]>([
  [
    "full",
    [
      "has no room for the writes of other members",
      "Delete keys, or raise `maps.maxBytes` and `maps.limits` there to those of the other members.",
    ],
  ],
  ["stale", ["has not caught up with the database", "Check the member's database connection."]],
  [
    "loading",
    [
      "has been loading for over a minute",
      "Check that the member reaches another replica over TCP, or the database for a durable map.",
    ],
  ],
]);

export const SNAPSHOTS_REMEDY =
  "Free some disk space, let the process read and write the `--snapshots` directory, and give each process its own directory. The node retries automatically. Until then, these maps are lost if all nodes exit.";

/** Returns one finding for each cause, however many members report it. */
export function conditionFindings(all: readonly ReportedCondition[]): Finding[] {
  const causeOf = ({ kind, name, detail, isNote = false }: ReportedCondition): string =>
    JSON.stringify([kind, isNote, kind === "replica" && detail, kind === "size" && name]);
  return groupBy(all, causeOf).flatMap((alike) => findingOf(alike) ?? []);
}

function findingOf(
  alike: readonly [ReportedCondition, ...ReportedCondition[]],
): Finding | undefined {
  const about = [...new Set(alike.map(({ member }) => member))].toSorted();
  if (alike[0].kind === "cluster") return clusterFinding(alike, about);
  const maps = [...new Set(alike.flatMap(({ name }) => name ?? []))].toSorted();
  const finding = describe(alike[0], namesOf(about), namesOf(maps));
  return finding && { ...finding, about, ...(alike[0].isNote && { isNote: true as const }) };
}

function clusterFinding(all: readonly ReportedCondition[], about: string[]): Finding {
  const parts = groupBy(all, ({ name = "" }) => name).map((alike) => {
    const members = namesOf([...new Set(alike.map(({ member }) => member))].toSorted());
    return `${alike[0].name ? JSON.stringify(alike[0].name) : "none"} on ${members}`;
  });
  return {
    code: "cluster-differs",
    about,
    sentence: `Members with a database have different cluster names: ${parts.toSorted().join("; ")}.`,
    cure: "Restart them with the `--cluster`, or the option `cluster`, under which your data was written. Until then, they use different rows of the database: they share no durable maps, a lock or job can have two holders, and a tick can run twice.",
  };
}

function describe(
  { kind, name = "", detail, isNote }: ReportedCondition,
  members: string,
  maps: string,
): Omit<Finding, "about"> | undefined {
  switch (kind) {
    case "database":
      return {
        code: "database-failing",
        sentence: `Calls to the database have failed on ${members} in the last 30 s: ${detail}.`,
        cure: "Check that the database is running and reachable, and that no lock or missing standby stalls it. Durable writes, sessions, jobs, locks and ticks need the database, and resume by themselves.",
      };
    case "replica": {
      const [state, remedy] = REPLICAS.get(detail) ?? [`is behind (${detail})`, "See its log."];
      return {
        code: "replica-behind",
        sentence: `The replica of ${maps} on ${members} ${state}.`,
        cure: `${remedy} Until then, reads on that member may miss writes.`,
      };
    }
    case "snapshots":
      return {
        code: "snapshots-fail",
        sentence: `The snapshots of ${maps} fail on ${members}: ${detail}.`,
        cure: SNAPSHOTS_REMEDY,
      };
    case "dropped":
      return {
        code: "messages-dropped",
        sentence: `${members} dropped messages from a full queue${isNote ? " at an unknown time" : " in the last ten minutes"}.`,
        cure: "Messages are sent faster than the members can receive them. Publish less, or combine small messages into larger ones.",
      };
    case "slow":
      return {
        code: "member-slow",
        sentence: `The probes of ${members} have been slow or unanswered for over a minute.`,
        cure: "The machine is too slow or overloaded, or its network loses packets. Check its CPU load and its network.",
      };
    case "size":
      return {
        code: "too-many-members",
        sentence: `On ${members}, ${detail}.`,
        cure: `${oversizeRemedy(name)}. Nothing is refused, but the load grows with each member.`,
      };
    default:
      return undefined;
  }
}
