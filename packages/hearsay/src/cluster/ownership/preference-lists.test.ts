import { expect, test } from "vitest";
import { PreferenceLists } from "./preference-lists.ts";
import type { PlacedMember } from "./preference-lists.ts";
import { Rendezvous } from "./rendezvous.ts";

const KEYS = Array.from({ length: 200 }, (_, i) => `key-${i}`);
const BOTH = { keepFailed: true, spreadZones: true };
/** Each letter is the zone of one member. */
const LAYOUTS = ["x", "xy", "xxxx", "xxyyzz", "xxxxxxxyz", "xxxyy", "uvwxyz"];

function membersIn(zones: string, weights = 2): PlacedMember[] {
  return zones
    .split("")
    .map((zone, i) => ({ name: `${zone}${i}`, zone, weight: 1 + (i % weights) }));
}

function listsOf(members: PlacedMember[], ...failed: string[]): PreferenceLists {
  const live = members.map(({ name }) => name).filter((name) => !failed.includes(name));
  return new PreferenceLists(members, new Set(live));
}

const namesOf = (list: { name: string }[]) => list.map(({ name }) => name);

test.for([1, 2])("without zones, a list has the ring's order, with %i weights", (weights) => {
  const members = membersIn("xxyyzz", weights);
  const [lists, ring] = [listsOf(members), new Rendezvous(members)];
  for (const key of KEYS) expect(namesOf(lists.of(key, 4, {}))).toEqual(ring.owners(key, 4));
});

test.for(LAYOUTS)("a list starts with the owner, and has all the zones it can: %s", (zones) => {
  const members = membersIn(zones);
  const [lists, ring] = [listsOf(members), new Rendezvous(members)];
  for (const key of KEYS) {
    const list = lists.of(key, 3, BOTH);
    expect(list[0]?.name).toBe(ring.owner(key));
    expect(new Set(namesOf(list)).size).toBe(Math.min(3, zones.length));
    expect(new Set(list.map(({ zone }) => zone)).size).toBe(Math.min(3, new Set(zones).size));
  }
});

test.for(LAYOUTS)("a new member is the only member that enters a list: %s", (zones) => {
  const before = listsOf(membersIn(zones));
  for (const zone of "xyq") {
    const after = listsOf([...membersIn(zones), { name: "new", zone, weight: 1 }]);
    for (const key of KEYS) {
      const allowed = ["new", ...namesOf(before.of(key, 3, BOTH))];
      expect(allowed).toEqual(expect.arrayContaining(namesOf(after.of(key, 3, BOTH))));
    }
  }
});

test("each failed member keeps its place, and has a stand-in of its own that keeps the zones apart", () => {
  const members = membersIn("xxyyzz");
  const [healthy, lists] = [listsOf(members), listsOf(members, "x0", "y2")];
  for (const key of KEYS) {
    const list = lists.of(key, 3, BOTH);
    expect(namesOf(list)).toEqual(namesOf(healthy.of(key, 3, BOTH)));
    const serving = list.map(({ name, isLive, standIn }) => (isLive ? name : standIn));
    expect(serving.toSorted()).toEqual(["x1", "y3", expect.stringMatching(/^z/u)]);
  }
});

test("without spreadZones, the stand-in is the next live member", () => {
  const members = membersIn("xxyyzz");
  const line = new Rendezvous(members).owners("key", 6);
  const list = listsOf(members, line[1]!, line[3]!).of("key", 3, { keepFailed: true });
  expect(list.map(({ standIn }) => standIn)).toEqual([undefined, line[4], undefined]);
});

test("a failed member has no stand-in if no live member is left over, and no place without keepFailed", () => {
  const lists = listsOf(membersIn("xyz"), "x0");
  const failed = { name: "x0", zone: "x", isLive: false, standIn: undefined };
  expect(lists.of("key", 3, BOTH)).toContainEqual(failed);
  expect(namesOf(lists.of("key", 3, { spreadZones: true })).toSorted()).toEqual(["y1", "z2"]);
});
