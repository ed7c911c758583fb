/**
 * Cases for general laws of gossip that belong to no single paper. They are measured with rumor
 * mongering.
 *
 * In the "infect and die" model, each node that receives the rumor sends it once to f other nodes.
 * This corresponds to the options blind, counter, k = 1, and a fanout of f.
 * @see Kermarrec, Massoulié, Ganesh 2003, Probabilistic reliable dissemination in large-scale
 * systems
 * @module
 */
import type { PaperCase } from "./paper-case.ts";

/** The same number of nodes as in the cases from Demers et al. */
const N = 1000;
const DIE = { n: N, response: "blind", interest: "counter", k: 1 };
/**
 * The probability of reaching all nodes, for each fanout. The law holds only for infinitely many
 * nodes, so these values were measured with 1,000 nodes.
 */
const ALL: readonly (readonly [fanout: number, measured: number])[] = [
  [6, 0.076],
  [7, 0.412],
  [8, 0.711],
  [9, 0.884],
  [10, 0.955],
];
const LIMIT =
  "the law holds for infinite n; the expected value is for 1,000 nodes which choose f different others";

export const LAWS_CASES: readonly PaperCase[] = [
  ...ALL.map(([fanout, measured]): PaperCase => {
    const law = Math.exp(-N * Math.exp(-fanout));
    return {
      id: `R8.${fanout}`,
      claim: `Infect and die, fanout f = ${fanout}, n = 1000: probability e^(−n·e^−f) to reach all`,
      source: "§3, a fixed fanout",
      experiment: "spread",
      variants: { all: { ...DIE, fanout } },
      runs: 1000,
      quickRuns: 20,
      values: [
        {
          what: "share of runs which reach all",
          paper: law.toFixed(3),
          expected: measured,
          tolerance: 0.01,
          why: LIMIT,
          ours: (results) => results.share("complete", measured),
        },
      ],
    };
  }),
  ...[2, 3, 4].map((fanout): PaperCase => {
    let reached = 0.5;
    for (let i = 0; i < 200; i++) reached = 1 - Math.exp(-fanout * reached);
    return {
      id: `R8.g${fanout}`,
      claim: `Fanout ${fanout} reaches the giant component, r = 1 − e^(−f·r)`,
      source: "§3",
      experiment: "spread",
      variants: { all: { ...DIE, n: 10_000, fanout } },
      runs: 30,
      quickRuns: 1,
      values: [
        {
          what: "share reached",
          paper: reached.toFixed(3),
          expected: reached,
          tolerance: 0.004,
          quick: { expected: reached, tolerance: 0.02 },
          ours: (results) => {
            const { value, standardError } = results.mean("residue");
            return { value: 1 - value, standardError };
          },
        },
      ],
    };
  }),
];
