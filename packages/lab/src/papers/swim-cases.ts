/**
 * Cases that reproduce the results of the SWIM paper. All features that are not part of SWIM are
 * disabled.
 * @see Das, Gupta, Motivala 2002
 * @module
 */
import type { MembershipOptions } from "hearsay/membership";
import { CONFIGURATIONS } from "../experiments/configurations.ts";
import type { Estimate, PaperCase, Results } from "./paper-case.ts";

const SWIM = CONFIGURATIONS.swim.membership;
/**
 * With these options, only packet loss determines whether a probe fails, and only SWIM's own
 * messages are sent.
 */
const LONG_SUSPICION = { ...SWIM, suspicionMult: 64 };
/**
 * Updates are only piggybacked on pings and acks. Each node sends an update 8 times, or 12 times at
 * n = 100. That is enough for the paper's λ = 2, which calls for about 2 ln n times.
 */
const INFECTION = { ...SWIM, gossipNodes: 0 };
/**
 * The settings of figure 4: k = 1, T' = 2 s, a suspicion timeout of 15 periods, and 14
 * transmissions of each update. There are no state exchanges and no partition healing.
 */
const FIGURE_4: MembershipOptions = {
  ...INFECTION,
  probeIntervalMs: 2000,
  indirectChecks: 1,
  retransmitMult: 7,
  suspicionMult: 12,
  pushPullIntervalMs: 86_400_000,
};
/** The paper's formulas count protocol periods, so the latency must be negligible. */
const NEAR = { latencyMs: [1, 1] };

const PHASES =
  "the paper counts synchronous periods; members which started at random times rarely pause together";
const OURS =
  "the paper has a curve without numbers; the expected value was measured, and is close to x(t) = n/(1 + (n − 1)e^−(2 − 1/n)t)";

/** The group sizes of the paper's experiments, plus one larger size. */
const SIZES = [16, 28, 56, 100] as const;

export const SWIM_CASES: readonly PaperCase[] = [
  {
    id: "S1",
    claim: "Periods until some member probes a given one, n = 100 (hearsay probes round robin)",
    source: "§3.1, e/(e − 1); 1.577 at n = 100",
    experiment: "order",
    variants: { all: { n: 100, membership: SWIM, ...NEAR, rounds: 200, instants: 40 } },
    runs: 4,
    quickRuns: 1,
    values: [
      {
        what: "first probe, counted in whole periods",
        paper: "1.577",
        expected: 1.577,
        tolerance: 0.06,
        ours: (results) => results.mean("firstPeriods"),
      },
    ],
  },
  {
    id: "S2",
    claim: "Time from a crash to the first suspicion, by size of the group, in random phases",
    source: "§3.1; §5, figure 3",
    experiment: "crash",
    variants: crashesIn({ crashes: 50 }),
    runs: 8,
    quickRuns: 2,
    values: SIZES.flatMap((n) => [
      {
        what: `crash to the first probe, T', n = ${n}`,
        paper: expectedPeriods(n).toFixed(3),
        expected: 1,
        tolerance: 0.06,
        why: PHASES,
        ours: (results: Results) => inPeriods(results.mean("firstPingMs", `n = ${n}`)),
      },
      {
        what: `crash to the first suspicion, T', n = ${n}`,
        expected: 2,
        tolerance: 0.06,
        ours: (results: Results) => inPeriods(results.mean("suspectMs", `n = ${n}`)),
      },
    ]),
  },
  {
    id: "S2b",
    claim: "The same in synchronous periods: all members probe at the same instants",
    source: "§3.1, 1/(1 − (1 − 1/(n − 1))^(n − 1)), near e/(e − 1); §5, figure 3",
    experiment: "crash",
    variants: crashesIn({ crashes: 50, inStep: true }),
    runs: 8,
    quickRuns: 2,
    values: SIZES.map((n) => ({
      what: `crash to the first suspicion, T', n = ${n}`,
      paper: expectedPeriods(n).toFixed(3),
      expected: expectedPeriods(n),
      tolerance: 0.06,
      ours: (results: Results) => inPeriods(results.mean("suspectMs", `n = ${n}`)),
    })),
  },
  {
    id: "S3",
    claim: "Round robin probes each member within 2n − 1 rounds, n = 56",
    source: "§4.3",
    experiment: "order",
    variants: { all: { n: 56, membership: SWIM, ...NEAR, rounds: 400, instants: 40 } },
    runs: 4,
    quickRuns: 1,
    values: [
      {
        what: "longest gap between two probes of a member, rounds",
        paper: "≤ 111",
        expected: 111,
        tolerance: 0,
        bound: "most",
        ours: (results) => results.most("gap"),
      },
      {
        what: "first probe, counted in whole periods",
        paper: "1.574 (e/(e − 1) at n = 56)",
        expected: 1.556,
        tolerance: 0.05,
        ours: (results) => results.mean("firstPeriods"),
      },
    ],
  },
  {
    id: "S4",
    claim: "Without failures, the load of a member does not depend on n",
    source: "§5.1, figure 2",
    experiment: "rest",
    variants: {
      "n = 16": { n: 16, membership: SWIM, seconds: 120 },
      "n = 56": { n: 56, membership: SWIM, seconds: 120 },
      "n = 128": { n: 128, membership: SWIM, seconds: 60 },
    },
    runs: 2,
    quickRuns: 1,
    values: ["n = 16", "n = 56", "n = 128"].flatMap((variant) => [
      {
        what: `messages sent per period, ${variant}`,
        paper: "2.0",
        expected: 2,
        tolerance: 0.02,
        ours: (results: Results) => results.mean("sentPerPeriod", variant),
      },
      {
        what: `messages received per period, ${variant}`,
        paper: "2.0",
        expected: 2,
        tolerance: 0.02,
        ours: (results: Results) => results.mean("receivedPerPeriod", variant),
      },
    ]),
  },
  {
    id: "S5",
    claim: "Probability that one round of probes finds a healthy member silent",
    source:
      "§3.1, (1 − q²)(1 − q⁴)^k; the paper's formula has one factor 1.58 more: it is per detection time",
    experiment: "verdicts",
    variants: Object.fromEntries(
      verdictSettings().map(({ loss, k }) => [
        verdictName(loss, k),
        { n: 32, loss, membership: { ...LONG_SUSPICION, indirectChecks: k }, rounds: 200 },
      ]),
    ),
    runs: 4,
    quickRuns: 1,
    values: verdictSettings().map(({ loss, k }) => {
      const q = 1 - loss;
      const expected = (1 - q ** 2) * (1 - q ** 4) ** k;
      return {
        what: verdictName(loss, k),
        paper: expected.toPrecision(3),
        expected,
        tolerance: 0,
        ours: (results) => results.share("failed", expected, verdictName(loss, k)),
      };
    }),
  },
  {
    id: "S6",
    claim:
      "An update that is only piggybacked on pings and acks reaches all members in O(log n) periods",
    source: "§4.1, §5.2",
    experiment: "news",
    variants: {
      "n = 16": { n: 16, membership: INFECTION, news: 20 },
      "n = 56": { n: 56, membership: INFECTION, news: 20 },
      "n = 100": { n: 100, membership: INFECTION, news: 20 },
    },
    runs: 4,
    quickRuns: 1,
    values: [
      ...[
        ["n = 16", 2.5],
        ["n = 56", 3.9],
        ["n = 100", 4.3],
      ].map(([variant, expected]) => ({
        what: `periods until all members have it, ${variant}`,
        expected: expected as number,
        tolerance: 0.4,
        why: OURS,
        ours: (results: Results) => results.mean("allPeriods", variant as string),
      })),
      {
        what: "share of news that reaches all members, n = 100",
        paper: "1 − n^−(2λ − 2)",
        expected: 1,
        tolerance: 0.01,
        ours: (results) => results.mean("reachedAll", "n = 100"),
      },
    ],
  },
  {
    id: "S7",
    claim: "Suspicion keeps the group together: 17 processes join one by one, with 10 % loss",
    source: "§5.3, figure 4 (one run)",
    experiment: "group",
    variants: {
      "SWIM + Inf + Susp": { membership: FIGURE_4 },
      "SWIM + Inf": { membership: { ...FIGURE_4, suspicion: false } },
      SWIM: { membership: { ...FIGURE_4, suspicion: false, piggyback: false } },
    },
    runs: 16,
    quickRuns: 4,
    values: [
      {
        what: "group size, SWIM + Inf + Susp",
        paper: "12",
        expected: 17,
        tolerance: 1,
        why: "in hearsay, a member that is wrongly declared dead learns of the declaration and refutes it",
        ours: (results) => results.mean("size", "SWIM + Inf + Susp"),
      },
      {
        what: "SWIM + Inf: smaller by",
        paper: "8",
        expected: 0.5,
        tolerance: 0,
        bound: "least",
        why: "the ranking is the paper's, but the differences are smaller because of refutations",
        ours: (results) => less(results, "SWIM + Inf + Susp", "SWIM + Inf"),
      },
      {
        what: "SWIM: smaller again by",
        paper: "2",
        expected: 0.5,
        tolerance: 0,
        bound: "least",
        why: "the ranking is the paper's, but the differences are smaller because of refutations",
        ours: (results) => less(results, "SWIM + Inf", "SWIM"),
      },
    ],
  },
];

function crashesIn(parameters: object): Record<string, object> {
  return Object.fromEntries(
    SIZES.map((n) => {
      const shared = { n, membership: SWIM, ...NEAR, until: "suspected" };
      return [`n = ${n}`, { ...shared, ...parameters }];
    }),
  );
}

/**
 * Returns the mean number of periods until some member probes a given member, if every member
 * chooses its target at random.
 */
function expectedPeriods(n: number): number {
  return 1 / (1 - (1 - 1 / (n - 1)) ** (n - 1));
}

function less(results: Results, larger: string, smaller: string): number {
  return results.mean("size", larger).value - results.mean("size", smaller).value;
}

function inPeriods({ value, standardError }: Estimate): Estimate {
  return { value: value / 1000, standardError: standardError / 1000 };
}

function verdictSettings(): readonly { loss: number; k: number }[] {
  const losses = [0.02, 0.1, 0.2];
  return losses.flatMap((loss) => [0, 1, 3].map((k) => ({ loss, k })));
}

function verdictName(loss: number, k: number): string {
  return `loss ${100 * loss} %, k = ${k}`;
}
