/**
 * The state of a cluster in one sentence: the first line of the page, and the title of its tab.
 * @module
 */
import { duration } from "./duration.ts";

export type MemberState = "alive" | "suspect" | "dead" | "left";

export interface SentenceMember {
  readonly name: string;
  readonly state: MemberState;
  /** When this state began, in ms on the clock of `now`. */
  readonly since: number;
}

export interface ClusterSentence {
  readonly tone: "well" | "suspect" | "dead";
  /** Such as `1 of 14 members is dead`. */
  readonly main: string;
  /** Such as `db-2 died 4 min ago`; empty if all members are alive. */
  readonly detail: string;
  /** Without times, for the title of the tab and for screen readers: changes only with a state. */
  readonly short: string;
}

/** Number of names in the sentence. For the others, it has only their number. */
const NAMES = 3;

export function clusterSentence(members: readonly SentenceMember[], now: number): ClusterSentence {
  const present = members.filter(({ state }) => state !== "left");
  const dead = present.filter(({ state }) => state === "dead");
  const suspect = present.filter(({ state }) => state === "suspect");
  const [first] = present;
  if (dead.length > 0) {
    const suspected = suspect.length === 0 ? "" : `; ${suspect.length} more under suspicion`;
    const main = `${share(dead, present)} dead`;
    const detail = `${timedNames(dead, now, "died", "ago")}${suspected}`;
    return { tone: "dead", main, detail, short: `${main}: ${names(dead)}${suspected}` };
  }
  if (suspect.length > 0) {
    const main = `${share(suspect, present)} under suspicion`;
    const detail = timedNames(suspect, now, "for", "");
    return { tone: "suspect", main, detail, short: `${main}: ${names(suspect)}` };
  }
  const main = allAlive(present.length, first?.name ?? "");
  return { tone: "well", main, detail: "", short: main };
}

/** The same for the view of another member, which only reports which members are alive. */
export function viewSentence(
  observer: string,
  members: readonly Pick<SentenceMember, "name" | "state">[],
): Pick<ClusterSentence, "tone" | "main" | "detail"> {
  const missing = members.filter(({ state }) => state !== "alive");
  if (missing.length === 0) {
    return {
      tone: "well",
      main: `${observer} sees all ${members.length} members alive`,
      detail: "",
    };
  }
  const count = members.length - missing.length;
  const main = `${observer} sees ${count} of ${members.length} members alive`;
  return { tone: "dead", main, detail: `not ${list(missing, ({ name }) => name)}` };
}

function allAlive(count: number, first: string): string {
  if (count === 0) return "No members are known";
  if (count === 1) return `${first} is the only member`;
  return count === 2 ? "Both members are alive" : `All ${count} members are alive`;
}

function share(some: readonly unknown[], all: readonly unknown[]): string {
  return `${some.length} of ${all.length} members ${some.length === 1 ? "is" : "are"}`;
}

/** `db-2 died 4 min ago, web-3 2 hours ago and 1 other`, the latest first. */
function timedNames(
  members: readonly SentenceMember[],
  now: number,
  before: string,
  after: string,
): string {
  return list(latestFirst(members), ({ name, since }, i) => {
    const time = duration(Math.max(0, now - since));
    return [name, i === 0 ? before : "", time, after].filter((word) => word !== "").join(" ");
  });
}

function names(members: readonly SentenceMember[]): string {
  return list(latestFirst(members), ({ name }) => name);
}

function latestFirst(members: readonly SentenceMember[]): readonly SentenceMember[] {
  return members.toSorted((a, b) => b.since - a.since);
}

function list<M>(members: readonly M[], words: (member: M, i: number) => string): string {
  const told = members.slice(0, NAMES).map(words);
  const others = members.length - told.length;
  if (others > 0) told.push(`${others} ${others === 1 ? "other" : "others"}`);
  const last = told.pop() ?? "";
  return told.length === 0 ? last : `${told.join(", ")} and ${last}`;
}
