/**
 * Cases that reproduce the results of Jelasity et al. on averaging, and of Kempe et al. on
 * push-sum.
 *
 * The convergence factor depends on the selector. It is 1/e for random pairs, and 1 / (2 √e) if
 * every node starts one exchange per cycle, in a new random order each time. Nodes with independent
 * timers keep the same order in every cycle, which converges faster.
 * @module
 */
import type { PaperCase, PaperValue, Results } from "./paper-case.ts";

/**
 * The number of nodes in a full run (`N`) and in a quick run (`FEW`). Both are chosen to limit the
 * running time.
 */
const N = 10_000;
const FEW = 1000;
type Variants = Readonly<Record<string, object>>;

/** Returns the same variants with the smaller size of a quick run. */
function few(variants: Variants): Variants {
  return Object.fromEntries(
    Object.entries(variants).map(([name, options]) => [name, { ...options, n: FEW }]),
  );
}

function factor(
  variant: string,
  paper: string,
  expected: number,
  tolerance: number,
  bound?: "most",
): PaperValue {
  const ours = (results: Results) => results.mean("factor", variant);
  // With few nodes the variance fluctuates more, so a quick run needs a wider tolerance.
  const quick = { expected, tolerance: tolerance + 0.02 };
  const limit = bound === undefined ? {} : { bound };
  return { what: `factor, ${variant}`, paper, expected, tolerance, ...limit, quick, ours };
}

const LINK_FAILURES = [0, 0.2, 0.4, 0.6, 0.8] as const;
const failureOf = (probability: number): string => `P = ${probability}`;

const A1: Variants = {
  pm: { n: N, selector: "pm" },
  rand: { n: N, selector: "rand" },
  each: { n: N },
  pmrand: { n: N, selector: "pmrand" },
};
const A2: Variants = { free: { n: N, hosting: "events", latencyMs: [0, 0] } };
const A3: Variants = { large: { n: 100_000 }, peak: { n: N, start: "peak" } };
const A4: Variants = { count: { n: N, cycles: 30 } };
const A5: Variants = Object.fromEntries(
  LINK_FAILURES.map((linkFailure) => [failureOf(linkFailure), { n: N, linkFailure }]),
);
const A6: Variants = { all: { n: N } };
const A7: Variants = { all: { n: N }, sum: { n: N, of: "sum" } };

export const AGGREGATION_CASES: readonly PaperCase[] = [
  {
    id: "A1",
    claim: "Each cycle multiplies the variance by E(2^−φ), which depends on the selector only",
    source: "Jelasity et al., section 3",
    experiment: "averaging",
    variants: A1,
    quickVariants: few(A1),
    runs: 20,
    quickRuns: 2,
    values: [
      factor("pm", "1/4", 0.25, 0.003),
      factor("rand", "1/e", 0.3679, 0.004),
      factor("each", "1/(2√e)", 0.3033, 0.003),
      factor("pmrand", "1/(2√e)", 0.3033, 0.003),
    ],
  },
  {
    id: "A2",
    claim: "Nodes without common rounds keep their order in every cycle",
    source: "Jelasity et al., section 3",
    experiment: "averaging",
    variants: A2,
    quickVariants: few(A2),
    runs: 20,
    quickRuns: 2,
    values: [
      {
        ...factor("free", "1/(2√e)", 0.294, 0.003),
        why: "a node's place in the order decides how often it takes part; with a fresh order in each cycle the factor is the paper's (A1)",
      },
    ],
  },
  {
    id: "A3",
    claim:
      "The factor is the same for ten times the nodes, and if one node starts with the whole sum",
    source: "Jelasity et al., section 4",
    experiment: "averaging",
    variants: A3,
    quickVariants: few(A3),
    runs: 5,
    quickRuns: 2,
    values: [factor("large", "1/(2√e)", 0.3033, 0.003), factor("peak", "1/(2√e)", 0.3033, 0.015)],
  },
  {
    id: "A4",
    claim: "COUNT is exact without loss",
    source: "Jelasity et al., section 5",
    experiment: "averaging",
    variants: A4,
    quickVariants: few(A4),
    runs: 5,
    quickRuns: 2,
    values: [
      {
        what: "counted",
        unit: "nodes",
        paper: "n",
        expected: N,
        tolerance: 1e-4 * N,
        quick: { expected: FEW, tolerance: 1e-4 * FEW },
        ours: (results) => results.mean("count"),
      },
      {
        what: "largest relative error of a node",
        paper: "0",
        expected: 1e-4,
        tolerance: 0,
        bound: "most",
        ours: (results) => results.most("countOff"),
      },
    ],
  },
  {
    id: "A5",
    claim:
      "If links fail with probability P, the factor is at most e^(P−1) and the mean stays exact",
    source: "Jelasity et al., section 6",
    experiment: "averaging",
    variants: A5,
    quickVariants: few(A5),
    runs: 10,
    quickRuns: 2,
    values: [
      ...LINK_FAILURES.map((probability): PaperValue => {
        const bound = Math.exp(probability - 1);
        return factor(failureOf(probability), `≤ ${bound.toFixed(4)}`, bound, 0, "most");
      }),
      {
        what: "change of the mean, P = 0.8",
        paper: "0",
        expected: 1e-9,
        tolerance: 0,
        bound: "most",
        ours: (results) => results.most("drift", failureOf(0.8)),
      },
    ],
  },
  {
    id: "A6",
    claim: "Push-sum halves the variance in each round, and converges in logarithmic time",
    source: "Kempe et al., section 2",
    experiment: "push-sum",
    variants: A6,
    quickVariants: few(A6),
    runs: 10,
    quickRuns: 2,
    values: [
      { ...factor("all", "1/2", 0.503, 0.015), what: "factor" },
      {
        what: "rounds until all are within 0.1 %",
        unit: "rounds",
        expected: 29,
        tolerance: 3,
        quick: { expected: 27, tolerance: 3 },
        ours: (results) => results.mean("thousandth"),
      },
    ],
  },
  {
    id: "A7",
    claim: "The total of sums and weights never changes (conservation of mass)",
    source: "Kempe et al., section 2",
    experiment: "push-sum",
    variants: A7,
    quickVariants: few(A7),
    runs: 10,
    quickRuns: 2,
    values: (["sumDrift", "weightDrift"] as const).flatMap((measure) =>
      ["all", "sum"].map((variant): PaperValue => ({
        what: `change of the ${measure === "sumDrift" ? "sum" : "weight"}, ${variant === "all" ? "mean" : "sum"}`,
        paper: "0",
        expected: 1e-9,
        tolerance: 0,
        bound: "most",
        ours: (results) => results.most(measure, variant),
      })),
    ),
  },
];
