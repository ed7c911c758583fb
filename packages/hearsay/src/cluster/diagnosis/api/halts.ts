/**
 * The findings for halted rings and for jobs without a runner. There is one finding for each cause,
 * however many members and rings it stops.
 *
 * A member knows only its own side of a partition. A finding therefore says where the halt was
 * observed, and never claims that the ring or job has stopped everywhere.
 * @module
 */
import type { Finding } from "./finding.ts";
import { groupBy, isLive } from "./groups.ts";
import type { NodeReport, ReportedHalt } from "./report.ts";
import { namesOf, shellWord, time } from "./format.ts";

/** Halts that have the same cause. The first element has the most detail. */
type Alike = [ReportedHalt, ...ReportedHalt[]];

export function haltFindings(reports: readonly NodeReport[]): Finding[] {
  const all = reports.flatMap(({ halts }) => halts).toSorted(byKnowledge);
  const byName = groupBy(all, ({ kind, name }) => `${kind} ${name}`);
  const byCause = groupBy(byName, ([{ kind, why, missing, words }]) => {
    return JSON.stringify(missing.length > 0 ? [kind, ...missing.toSorted()] : [kind, why, words]);
  });
  const seen = reports.flatMap(({ members }) => members).filter(isLive);
  const live = new Set(seen.map(({ name }) => name));
  return byCause.map((halts) => findingOf(halts.flat() as Alike, live));
}

/**
 * Sorts halts that name the missing members first. Their reporter knows more than a member that is
 * merely waiting for that reporter.
 */
function byKnowledge(a: ReportedHalt, b: ReportedHalt): number {
  return Math.sign(b.missing.length) - Math.sign(a.missing.length) || b.forMs - a.forMs;
}

function findingOf(halts: Alike, live: ReadonlySet<string>): Finding {
  const [first] = halts;
  const { kind, member, words, forMs } = first;
  const about = [...new Set(halts.map((halt) => halt.member))].toSorted();
  const names = [...new Set(halts.map(({ name }) => name))].toSorted();
  const subject = `The ${kind}${names.length > 1 ? "s" : ""} ${namesOf(names)} ${names.length > 1 ? "have" : "has"}`;
  const state = kind === "ring" ? "been halted at" : "had no known runner at";
  const reason = words.replaceAll("this node", () => member);
  return {
    code: kind === "ring" ? "ring-halted" : "job-halted",
    about,
    sentence: `${subject} ${state} ${namesOf(about)}, for ${time(forMs)}: ${reason}.`,
    cure: remedyOf(first, live),
  };
}

function remedyOf({ member, missing, cure }: ReportedHalt, live: ReadonlySet<string>): string {
  if (missing.length === 0) return `${cure}.`;
  const alive = missing.filter((name) => live.has(name));
  if (alive.length > 0) {
    return `A node still sees ${namesOf(alive)} as alive. Check the network between ${member} and these members, and whether their processes hang. Do not remove a running member, because two sides could then act.`;
  }
  return (
    `Bring ${namesOf(missing)} back. Members that are only partitioned may be acting on their side, so repair the network. Only if ` +
    `their processes have exited and will not return, run \`hearsay force-leave ${missing.map(shellWord).join(" ")}\`.`
  );
}
