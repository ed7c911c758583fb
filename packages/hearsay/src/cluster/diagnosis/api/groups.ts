/**
 * Finds the traits that members have in common: a tag, a machine or a subnet.
 * @module
 */
import { parseIp, splitHostPort } from "../../../core/kernel/index.ts";
import type { ReportedMember } from "./report.ts";

/** Cache of the traits of each member, since all groups are compared with the same live members. */
const known = /* @__PURE__ */ new WeakMap<ReportedMember, string[]>();

/** Groups items by key. The groups are in the order in which their keys first appear. */
export function groupBy<T>(all: readonly T[], keyOf: (one: T) => unknown): [T, ...T[]][] {
  return [...Map.groupBy(all, (one) => keyOf(one)).values()] as [T, ...T[]][];
}

export function isLive({ state }: ReportedMember): boolean {
  return state === "alive" || state === "suspect";
}

export function hostOf({ address }: { readonly address: string }): string {
  return splitHostPort(address)?.host ?? address;
}

/**
 * Returns the trait, such as `az=1b`, that distinguishes most members of `some` from `others`, and
 * how many members of `some` have it. It prefers the trait that is most frequent in `some`, and
 * then the one that is rarest in `others`.
 */
export function traitOf(
  some: readonly ReportedMember[],
  others: readonly ReportedMember[],
): { readonly label: string; readonly count: number } | undefined {
  const common = [...counted(some)].filter(([, count]) => count > 1 && 2 * count > some.length);
  if (common.length === 0) return undefined;
  const elsewhere = counted(others);
  // A trait that also occurs in `others` may be a coincidence. It then counts only if at least five
  // members of `some`, and less than a third of `others`, have it.
  const [best] = common
    .map(([label, count]) => ({ label, count, also: elsewhere.get(label) ?? 0 }))
    .filter(({ count, also }) => also === 0 || (count > 4 && 3 * also < others.length))
    .toSorted((a, b) => b.count - a.count || a.also - b.also);
  return best;
}

function counted(members: readonly ReportedMember[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const member of members) {
    if (!known.has(member)) known.set(member, traitsOf(member));
    for (const trait of known.get(member) ?? []) counts.set(trait, (counts.get(trait) ?? 0) + 1);
  }
  return counts;
}

/**
 * Lists tags first, and smaller networks before larger ones, because the first of several equally
 * good traits is the one that is reported.
 */
function traitsOf(member: ReportedMember): string[] {
  const host = hostOf(member);
  const ip = [...(parseIp(host) ?? [])];
  const word = (at: number): string => ((ip[at] ?? 0) * 256 + (ip[at + 1] ?? 0)).toString(16);
  const nets =
    ip.length === 4
      ? [`${ip.slice(0, 3).join(".")}.0/24`, `${ip[0]}.${ip[1]}.0.0/16`]
      : [`${[0, 2, 4, 6].map(word).join(":")}::/64`];
  return [
    ...Object.entries(member.tags).map(([key, value]) => `${key}=${value}`),
    `the host ${host}`,
    ...nets.map((net) => `an address in ${net}`),
  ];
}
