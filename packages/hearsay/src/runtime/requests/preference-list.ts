/**
 * The preference list of a key: its owner and the members next in line. Only its start is read, because a long list costs more to sort.
 * @module
 */
import type { KeyLine } from "../../requests/index.ts";
import type { Ring } from "../ownership/ring.ts";

// One of the first few nearly always has the handler, and eight reads reach the limit.
const FIRST_COUNT = 4;
const GROWTH = 4;
/** Owners of a key that a request considers; the limit of `ring.owners`. */
const MAX_COUNT = 65_536;

/**
 * The owner of a key and those next in line, up to the first for which `isLast` holds.
 * @throws HearsayError as `ring.owners` does
 */
export function preferenceListOf(
  ring: Pick<Ring, "owners">,
  key: string,
  isLast: (member: string, rank: number) => boolean,
): KeyLine {
  for (let count = FIRST_COUNT, seen = 0; ; seen = count, count *= GROWTH) {
    const members = ring.owners(key, count);
    const last = members.findIndex((member, rank) => rank >= seen && isLast(member, rank));
    if (last !== -1) return { members: members.slice(0, last + 1), isWhole: false };
    if (members.length < count || count >= MAX_COUNT) return { members, isWhole: true };
  }
}
