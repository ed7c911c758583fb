/**
 * Cases that reproduce the results of van Renesse et al. on Scuttlebutt, and Cassandra's choice of
 * gossip targets.
 * @module
 */
import type { PaperCase } from "./paper-case.ts";

/**
 * As in van Renesse et al. 2008: 128 participants with 64 keys each, and 100 deltas in a message.
 */
const LOAD = { n: 128, keys: 64, deltas: 100 };
/**
 * The numbers of live members, dead members and seeds. They give each of Cassandra's rules a
 * probability that is well away from 0 and 1.
 */
const TARGETS = { live: 20, dead: 5, seeds: 3 };

export const STATE_CASES: readonly PaperCase[] = [
  {
    id: "SB1",
    claim: "Below capacity, each write reaches all nodes within seconds, and each node once",
    source: "van Renesse et al. 2008, section 5",
    protocol: "scuttlebutt",
    experiment: "load",
    variants: { "50 writes a second": { ...LOAD, updates: 50, seconds: 100, checked: 0 } },
    quickVariants: { "50 writes a second": { ...LOAD, updates: 50, seconds: 30, checked: 0 } },
    runs: 2,
    quickRuns: 1,
    values: [
      {
        what: "age of the oldest missing key, s",
        unit: "s",
        paper: "≤ 8",
        expected: 8,
        tolerance: 0,
        bound: "most",
        ours: (results) => results.most("maxStaleness"),
      },
      {
        what: "keys received twice",
        paper: "0",
        expected: 0,
        tolerance: 0,
        ours: (results) => results.sum(["redundant"]),
      },
      {
        what: "keys sent per write",
        paper: "n − 1",
        expected: 126.3,
        tolerance: 1.263,
        ours: (results) => results.mean("perUpdate"),
      },
    ],
  },
  {
    id: "SB3",
    claim: "Keys that do not fit in a message have higher versions than all keys in the message",
    source: "van Renesse et al. 2008, section 3: the invariant",
    protocol: "scuttlebutt",
    experiment: "load",
    variants: Object.fromEntries(
      (["fair", "breadth", "depth"] as const).map((order) => {
        const overload = { n: 32, keys: 16, deltas: 10, updates: 60, seconds: 60, checked: 1000 };
        return [order, { ...overload, order }];
      }),
    ),
    runs: 2,
    quickRuns: 1,
    values: (["fair", "breadth", "depth"] as const).map((order) => ({
      what: `violations under overload, ${order}`,
      paper: "0",
      expected: 0,
      tolerance: 0,
      ours: (results) => results.sum(["violations"], order),
    })),
  },
  {
    id: "CA1",
    claim: "A round includes a dead member with probability dead / (live + 1)",
    source: "Cassandra, gms.Gossiper: maybeGossipToUnreachableMember",
    protocol: "scuttlebutt",
    experiment: "targets",
    variants: { all: { ...TARGETS, rounds: 200_000 } },
    runs: 2,
    quickRuns: 1,
    values: [
      {
        what: "share of rounds with a dead member",
        paper: "5 / 21",
        expected: TARGETS.dead / (TARGETS.live + 1),
        tolerance: 0.004,
        ours: (results) => results.mean("toDead"),
      },
    ],
  },
  {
    id: "CA2",
    claim:
      "A round includes a seed with probability seeds / (live + dead), unless its first peer is a seed",
    source: "Cassandra, gms.Gossiper: maybeGossipToSeed",
    protocol: "scuttlebutt",
    experiment: "targets",
    variants: {
      "some live": { ...TARGETS, rounds: 200_000 },
      "few live": { live: 2, dead: 5, seeds: 2, rounds: 200_000 },
    },
    runs: 2,
    quickRuns: 1,
    values: [
      {
        what: "share of rounds with a seed, 20 live, 5 dead, 3 seeds",
        paper: "(1 − 3/20) · 3/25",
        expected: (1 - 3 / 20) * (3 / 25),
        tolerance: 0.003,
        ours: (results) => results.mean("toSeed", "some live"),
      },
      {
        what: "share of rounds with a seed if all living members are seeds",
        paper: "0",
        expected: 0,
        tolerance: 0,
        ours: (results) => results.mean("toSeed", "few live"),
      },
    ],
  },
];
