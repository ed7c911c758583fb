import { expect, it } from "vitest";
import { clusterSentence } from "./cluster-sentence.ts";
import type { MemberState } from "./cluster-sentence.ts";

const NOW = 1e12;
const MIN = 60_000;
const LONG = "checkout-service-7d9f8b6c5d-x2k4q.eu-central-1.internal";

type Row = readonly [name: string, state: MemberState, agoMs: number, az?: string];

function reported(...members: readonly Row[]): string {
  const rows = members.map(([name, state, agoMs, az = name]) => {
    return { name, state, since: NOW - agoMs, tags: { env: "live", az } };
  });
  const { main, detail } = clusterSentence(rows, NOW);
  return detail === "" ? main : `${main} | ${detail}`;
}

const many = (count: number, state: MemberState, az?: string): Row[] =>
  Array.from({ length: count }, (_, i) => [`${LONG}${i}`, state, MIN + i, az ?? `${i}`]);

it.each([
  [reported(), "No members are known"],
  [reported(["a", "alive", 0]), "This is the only member"],
  [reported(["a", "alive", 0], ["b", "alive", 0], ["c", "left", 0]), "Both members are alive"],
  [
    reported(["a", "alive", 0], ["b", "dead", 4 * MIN], ["c", "suspect", 3000]),
    "1 of 3 members is dead | b died 4 min ago. 1 more is suspect.",
  ],
  [
    reported(
      ["a", "dead", 59_999],
      ["b", "dead", 120 * MIN],
      ["c", "dead", 5],
      ["d", "dead", 1e10],
    ),
    "4 of 4 members are dead | c, a, b and d died, the last 0 s ago.",
  ],
  // The clock of the agent may be a little behind.
  [
    reported(["a", "alive", 0], ["b", "suspect", -50]),
    "1 of 2 members is suspect | b became suspect 0 s ago.",
  ],
  [
    reported(...many(980, "alive", "1a"), ...many(20, "dead", "1b")),
    "20 of 1,000 members are dead | They all have az=1b. The last died 1 min ago.",
  ],
  // A tag that every member has explains nothing.
  [
    reported(...many(5, "alive"), ...many(20, "dead")),
    `20 of 25 members are dead | ${LONG}0 and 19 more died, the last 1 min ago.`,
  ],
])("%s", (actual, expected) => {
  expect(actual).toBe(expected);
});
