/**
 * Groups members by the value of a tag, sorts them for the table, and filters them by a search.
 * @module
 */
import type { MemberJson } from "../../../agent/src/answers/members.ts";

export interface Group {
  /** The value of the tag; `undefined` for members without this tag. */
  readonly value: string | undefined;
  readonly members: readonly MemberJson[];
}

/** The tags that users most often group by, the most common first. */
const USUAL = ["role", "service", "app", "zone", "az", "dc", "region", "env"];
/** This many groups fit on one screen. */
const MAX_GROUPS = 12;

const STATES: readonly MemberJson["state"][] = ["suspect", "dead", "alive", "left"];
const { compare } = new Intl.Collator(undefined, { numeric: true });

/** All tags that distinguish members, the most useful one first. */
export function groupingTags(members: readonly MemberJson[]): string[] {
  const values = new Map<string, { readonly all: Set<string>; count: number }>();
  for (const { tags } of members) {
    for (const [key, value] of Object.entries(tags)) {
      const seen = values.get(key) ?? { all: new Set<string>(), count: 0 };
      seen.all.add(value);
      seen.count++;
      values.set(key, seen);
    }
  }
  const rank = (key: string): number => {
    const usual = USUAL.indexOf(key);
    return usual < 0 ? USUAL.length : usual;
  };
  return [...values]
    .filter(([, { all, count }]) => all.size > 1 || count < members.length)
    .filter(([, { all }]) => all.size <= MAX_GROUPS && all.size < members.length)
    .map(([key]) => key)
    .toSorted((a, b) => rank(a) - rank(b) || compare(a, b));
}

export function groupBy(members: readonly MemberJson[], tag: string): Group[] {
  const groups = Map.groupBy(members, ({ tags }) =>
    Object.hasOwn(tags, tag) ? tags[tag] : undefined,
  );
  return [...groups]
    .map(([value, some]) => ({ value, members: some }))
    .toSorted(({ value: a }, { value: b }) => {
      return a === undefined ? 1 : b === undefined ? -1 : compare(a, b);
    });
}

/**
 * Returns the members whose name, address, state or tags contain every word of the search. Suspect
 * and dead members come first.
 */
export function findMembers(members: readonly MemberJson[], search: string): MemberJson[] {
  const words = search.toLowerCase().match(/\S+/gu) ?? [];
  return members
    .filter((member) => {
      const { name, address, state } = member;
      const text = words.length === 0 ? "" : [name, address, state, ...tagsOf(member)].join(" ");
      return words.every((word) => text.toLowerCase().includes(word));
    })
    .toSorted(
      (a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state) || compare(a.name, b.name),
    );
}

export function tagsOf({ tags }: MemberJson): string[] {
  return Object.entries(tags)
    .map(([key, value]) => `${key}=${value}`)
    .toSorted();
}
