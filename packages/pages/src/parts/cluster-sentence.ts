/**
 * Describes the state of a cluster in a one-line headline, which contains no names, and a line of
 * details.
 * @module
 */
import { figure, nameList } from "./amounts.ts";
import { duration } from "./duration.ts";

export type MemberState = "alive" | "suspect" | "dead" | "left";

export interface SentenceMember {
  readonly name: string;
  readonly state: MemberState;
  readonly tags: Readonly<Record<string, string>>;
  /** The time at which this state began, in milliseconds on the same clock as `now`. */
  readonly since: number;
}

export interface ClusterSentence {
  readonly tone: "well" | "suspect" | "dead";
  /**
   * The headline, such as `1 of 14 members is dead`. It changes only when a member's state changes.
   */
  readonly main: string;
  /** The details, such as `db-2 died 4 min ago.`, or an empty string if all members are alive. */
  readonly detail: string;
}

type Tagged = Pick<SentenceMember, "name" | "state" | "tags">;

export function clusterSentence(members: readonly SentenceMember[], now: number): ClusterSentence {
  const present = members.filter(({ state }) => state !== "left");
  const dead = present.filter(({ state }) => state === "dead");
  const suspect = present.filter(({ state }) => state === "suspect");
  const tone = dead.length > 0 ? "dead" : "suspect";
  const some = (dead.length > 0 ? dead : suspect).toSorted((a, b) => b.since - a.since);
  const [latest] = some;
  if (latest === undefined) return { tone: "well", main: allAlive(present.length), detail: "" };
  const isOne = some.length === 1;
  const main = `${figure(some.length)} of ${figure(present.length)} members ${isOne ? "is" : "are"} ${tone}`;
  const ago = `${duration(Math.max(0, now - latest.since))} ago`;
  const verb = tone === "dead" ? "died" : "became suspect";
  const tag = sharedTag(some, present);
  const sentences = isOne
    ? [`${latest.name} ${verb} ${ago}.`]
    : tag === undefined
      ? [`${namesOf(some)} ${verb}, the last ${ago}.`]
      : [`They all have ${tag.join("=")}.`, `The last ${verb} ${ago}.`];
  if (dead.length > 0 && suspect.length > 0) {
    sentences.push(
      `${figure(suspect.length)} more ${suspect.length === 1 ? "is" : "are"} suspect.`,
    );
  }
  return { tone, main, detail: sentences.join(" ") };
}

/**
 * Like `clusterSentence`, but for the view of another member, which reports only which members are
 * alive.
 */
export function viewSentence(members: readonly Tagged[]): ClusterSentence {
  const missing = members.filter(({ state }) => state !== "alive");
  const all = figure(members.length);
  if (missing.length === 0) return { tone: "well", main: `It sees all ${all} alive`, detail: "" };
  const main = `It sees ${figure(members.length - missing.length)} of ${all} alive`;
  const tag = sharedTag(missing, members);
  const detail = tag
    ? `The others all have ${tag.join("=")}.`
    : `It does not see ${namesOf(missing)}.`;
  return { tone: "dead", main, detail };
}

/**
 * Finds a tag that all members in `some` share and that is rare among the live members. The live
 * members with the tag must number less than half of `some`, and at least one live member must lack
 * the tag.
 */
export function sharedTag(
  some: readonly Tagged[],
  all: readonly Tagged[],
): readonly [key: string, value: string] | undefined {
  if (some.length < 2) return undefined;
  const alive = all.filter(({ state }) => state === "alive");
  let fewest = Math.min(Math.ceil(some.length / 2), alive.length);
  let best: readonly [string, string] | undefined;
  for (const [key, value] of Object.entries(some[0]?.tags ?? {})) {
    const hasIt = ({ tags }: Tagged): boolean => tags[key] === value;
    const liveCount = some.every(hasIt) ? alive.filter(hasIt).length : Infinity;
    if (liveCount < fewest) [fewest, best] = [liveCount, [key, value]];
  }
  return best;
}

function allAlive(count: number): string {
  if (count === 0) return "No members are known";
  if (count === 1) return "This is the only member";
  return count === 2 ? "Both members are alive" : `All ${figure(count)} members are alive`;
}

function namesOf(members: readonly Tagged[]): string {
  return nameList(members.map(({ name }) => name));
}
