/**
 * Cases that reproduce the results of Hayashibara et al. and of Cassandra on phi accrual, and of
 * van Renesse et al. on gossiped heartbeats.
 * @module
 */
import type { PaperCase, PaperValue } from "./paper-case.ts";

/**
 * The length of silence at which φ reaches each value in the normal model, with heartbeats every
 * 1000 ± 100 ms.
 */
const NORMAL: readonly (readonly [phi: number, ms: number])[] = [
  [1, 1128.2],
  [2, 1232.6],
  [3, 1309],
  [5, 1426.5],
  [8, 1561.2],
  [10, 1636.1],
  [12, 1703.4],
];
/**
 * The length of silence at which φ reaches each value in the exponential model. It is φ · ln 10
 * times the mean interval.
 */
const EXPONENTIAL: readonly (readonly [phi: number, paper: string])[] = [
  [5, "11.51"],
  [8, "18.42"],
  [12, "27.63"],
];
/** These sizes and loss rates are enough to show the growth, and keep the run short. */
const SIZES = [32, 64, 128, 256] as const;
const LOSSES = [0.1, 0.2, 0.5] as const;
const sizeName = (n: number): string => `n = ${n}`;
const lossName = (loss: number): string => `${Math.round(100 * loss)} % lost`;

/**
 * Expects a quantile of the number of rounds since a member's heartbeat last increased. The
 * tolerance is one round, because rare values can vary that much by chance.
 */
function age(measure: "p99" | "p999", variant: string, expected: number, why?: string): PaperValue {
  const share = measure === "p99" ? "99" : "99.9";
  return {
    what: `${share} % quantile, rounds, ${variant}`,
    unit: "rounds",
    expected,
    tolerance: 1,
    ...(why !== undefined && { why }),
    ours: (results) => results.mean(measure, variant),
  };
}

export const DETECTION_CASES: readonly PaperCase[] = [
  {
    id: "PH1",
    claim: "φ after a silence, heartbeat intervals normally distributed, 1000 ± 100 ms",
    source: "Hayashibara et al., section 3",
    protocol: "phi",
    experiment: "silence",
    variants: { normal: { model: "normal", meanMs: 1000, deviationMs: 100 } },
    runs: 1,
    quickRuns: 1,
    values: NORMAL.map(([phi, ms]) => ({
      what: `φ = ${phi} after, ms`,
      unit: "ms",
      paper: String(ms),
      expected: ms,
      tolerance: 0.1,
      ours: (results) => results.at("phi", phi, "silenceMs"),
    })),
  },
  {
    id: "PH2",
    claim: "A threshold of φ is wrong in 10^−φ of all intervals",
    source: "Hayashibara et al., section 3",
    protocol: "phi",
    experiment: "arrivals",
    variants: Object.fromEntries(
      [1, 2, 3].map((threshold) => {
        const options = { model: "normal", threshold, leastDeviationMs: 1 };
        return [`φ = ${threshold}`, { ...options, heartbeats: 500_000, warmUp: 1000 }];
      }),
    ),
    runs: 4,
    quickRuns: 1,
    values: (
      [
        [1, 0.1, 0.1002],
        [2, 0.01, 0.01015],
        [3, 0.001, 0.00106],
      ] as const
    ).map(([threshold, paper, expected]) => ({
      what: `share of wrong intervals, φ = ${threshold}`,
      paper: String(paper),
      expected,
      // The detector estimates the deviation from the last 1000 intervals instead of knowing it
      // exactly. Errors in that estimate can only increase the rate of mistakes.
      tolerance: 0.05 * expected + 1e-4,
      ours: (results) => results.mean("mistakes", `φ = ${threshold}`),
    })),
  },
  {
    id: "PH3",
    claim: "Cassandra's φ: silence / mean · log10 e",
    source: "Cassandra, gms.FailureDetector",
    protocol: "phi",
    experiment: "silence",
    variants: { exponential: { model: "exponential", meanMs: 1 } },
    runs: 1,
    quickRuns: 1,
    values: EXPONENTIAL.map(([phi, paper]) => ({
      what: `φ = ${phi} after, in mean intervals`,
      paper,
      expected: phi * Math.LN10,
      tolerance: 1e-6,
      ours: (results) => results.at("phi", phi, "silenceMs"),
    })),
  },
  {
    id: "HB1",
    claim:
      "With T_fail = 15 rounds, a living member is declared dead once in three million, n = 128, no loss",
    source: "van Renesse et al., section 4",
    protocol: "detection",
    experiment: "rounds",
    variants: { all: { detector: "heartbeat", n: 128, rounds: 200, failMs: 15_000 } },
    quickVariants: { all: { detector: "heartbeat", n: 128, rounds: 40, failMs: 15_000 } },
    runs: 1,
    quickRuns: 1,
    values: [
      {
        what: "members declared dead in 3,251,200 checks",
        expected: 1,
        tolerance: 0,
        bound: "most",
        ours: (results) => results.sum(["mistakes"]),
      },
    ],
  },
  {
    id: "HB2",
    claim: "The age of the newest known heartbeat grows with log n",
    source: "van Renesse et al., section 4",
    protocol: "detection",
    experiment: "rounds",
    variants: Object.fromEntries(
      SIZES.map((n) => [sizeName(n), { detector: "heartbeat", n, failMs: 60_000 }]),
    ),
    quickVariants: Object.fromEntries(
      SIZES.map((n) => [sizeName(n), { detector: "heartbeat", n, failMs: 60_000, rounds: 10 }]),
    ),
    runs: 2,
    quickRuns: 1,
    values: SIZES.flatMap((n, i) => [
      age("p99", sizeName(n), 6),
      age("p999", sizeName(n), [8, 8, 9, 9][i] as number),
    ]),
  },
  {
    id: "HB3",
    claim: "The same with loss, n = 128",
    source: "van Renesse et al., section 4",
    protocol: "detection",
    experiment: "rounds",
    variants: Object.fromEntries(
      LOSSES.map((loss) => [lossName(loss), { detector: "heartbeat", loss, failMs: 60_000 }]),
    ),
    quickVariants: Object.fromEntries(
      LOSSES.map((loss) => [
        lossName(loss),
        { detector: "heartbeat", loss, failMs: 60_000, rounds: 10 },
      ]),
    ),
    runs: 2,
    quickRuns: 1,
    values: LOSSES.map((loss, i) => age("p999", lossName(loss), [10, 11, 19][i] as number)),
  },
];
