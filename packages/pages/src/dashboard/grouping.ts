/**
 * Members in groups by the value of a tag.
 * @module
 */
import type { MemberJson } from "../../../agent/src/http/member-json.ts";

export interface Group {
  /** The value of the tag; `undefined` for members without this tag, or if there is only one group. */
  readonly value: string | undefined;
  readonly members: readonly MemberJson[];
}

/** Tags that most people group by, the most usual one first. */
const USUAL = ["role", "service", "app", "zone", "dc", "region", "env"];
const MOST_GROUPS = 20;

/** All tags that distinguish members, the most useful one first. */
export function groupingTags(members: readonly MemberJson[]): string[] {
  const values = new Map<string, Map<string, number>>();
  for (const { tags } of members) {
    for (const [key, value] of Object.entries(tags)) {
      const counts = values.get(key) ?? new Map<string, number>();
      values.set(key, counts.set(value, (counts.get(value) ?? 0) + 1));
    }
  }
  const rank = (key: string): number => {
    const usual = USUAL.indexOf(key);
    return usual < 0 ? USUAL.length : usual;
  };
  return [...values]
    .filter(([, counts]) => counts.size <= MOST_GROUPS && counts.size < members.length)
    .map(([key]) => key)
    .toSorted((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1));
}

export function groupBy(members: readonly MemberJson[], tag: string | undefined): Group[] {
  const byName = members.toSorted((a, b) =>
    a.name.localeCompare(b.name, undefined, { numeric: true }),
  );
  if (tag === undefined) return [{ value: undefined, members: byName }];
  const groups = new Map<string | undefined, MemberJson[]>();
  for (const member of byName) {
    const value = Object.hasOwn(member.tags, tag) ? member.tags[tag] : undefined;
    const group = groups.get(value);
    if (group === undefined) groups.set(value, [member]);
    else group.push(member);
  }
  const last = "\u{10FFFF}";
  return [...groups]
    .map(([value, some]) => ({ value, members: some }))
    .toSorted((a, b) => ((a.value ?? last) < (b.value ?? last) ? -1 : 1));
}
