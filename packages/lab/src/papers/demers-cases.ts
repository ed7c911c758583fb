/**
 * Cases that check the claims of Demers et al. about rumor mongering and direct mail against
 * hearsay's state machines, in synchronous rounds.
 *
 * The equation s = e^(−(k+1)(1−s)) holds if each contact is evaluated and counted immediately, and
 * the counter is not reset as it is in table 1.
 * @see Demers et al. 1987, Epidemic algorithms for replicated database maintenance
 * @module
 */
import { DEMERS_TABLES } from "./demers-tables.ts";
import type { Estimate, PaperCase, PaperValue, Results } from "./paper-case.ts";

/** The number of nodes in tables 1 to 3 of Demers et al. */
const N = 1000;
const PULL = { n: N, direction: "pull" };

const OWN = "the paper has no number; the expected value was measured";

/** Estimates −ln s / m from the mean residue s and the mean traffic m of all runs. */
function exponent(results: Results): Estimate {
  const residue = results.mean("residue");
  const traffic = results.mean("traffic").value;
  const value = -Math.log(residue.value) / traffic;
  // A single run has no standard error, so estimate it by assuming that the rumor misses sites at
  // random.
  const error = Number.isNaN(residue.standardError)
    ? 1 / Math.sqrt(results.mean("missing").value)
    : residue.standardError / residue.value;
  return { value, standardError: error / traffic };
}

/** Solves s = e^(−(k+1)(1−s)) for the residue s, the fraction of sites that the rumor misses. */
function left(k: number): number {
  let s = 0.1;
  for (let i = 0; i < 200; i++) s = Math.exp(-(k + 1) * (1 - s));
  return s;
}

const AT_ONCE = { n: N, judged: "atOnce", resetOnNeed: false };

const EQUATION: readonly PaperCase[] = [1, 2, 3, 4, 5].flatMap((k) =>
  (["coin", "counter"] as const).map((interest) => ({
    id: `D4.${k}${interest === "coin" ? "c" : ""}`,
    claim: `Residue of the equation: push, feedback, ${interest}, judged at once, no reset, k = ${k}`,
    source: "§1.4, s = e^(−(k+1)(1−s))",
    experiment: "spread",
    variants: { all: { ...AT_ONCE, interest, k } },
    runs: 500,
    quickRuns: 5,
    values: [
      {
        what: "residue",
        ...(k <= 2 && { paper: k === 1 ? "20 %" : "6 %" }),
        expected: left(k),
        tolerance: 0.03 * left(k),
        ours: (results: Results) => results.mean("residue"),
      },
    ],
  })),
);

const EXPONENT: readonly PaperCase[] = (["blind", "feedback"] as const).flatMap((response) =>
  (["coin", "counter"] as const).flatMap((interest) =>
    [1, 2, 3, 4]
      // Without feedback and with k = 1, a node always stops after its first contact. That makes a
      // chain, not an epidemic.
      .filter((k) => response === "feedback" || k > 1)
      .map((k) => ({
        id: `D5.${response === "blind" ? "b" : "f"}${interest === "coin" ? "c" : "k"}${k}`,
        claim: `The residue is e^−m: push, ${response}, ${interest}, k = ${k}`,
        source: "§1.4",
        experiment: "spread",
        variants: { all: { n: 20_000, response, interest, k } },
        quickVariants: { all: { n: 5000, response, interest, k } },
        runs: 30,
        quickRuns: 1,
        values: [{ what: "−ln s / m", paper: "1", expected: 1, tolerance: 0.02, ours: exponent }],
      })),
  ),
);

const LIMITS = {
  push: { n: N, k: 3 },
  "push, limit 1": { n: N, k: 3, connectionLimit: 1 },
  "push, hunt 1": { n: N, k: 3, connectionLimit: 1, huntLimit: 1 },
  "push, hunt 4": { n: N, k: 3, connectionLimit: 1, huntLimit: 4 },
  "push, hunt 1000": { n: N, k: 3, connectionLimit: 1, huntLimit: 1000 },
  pull: { ...PULL, k: 3 },
  "pull, limit 1": { ...PULL, k: 3, connectionLimit: 1 },
  "pull, hunt 1": { ...PULL, k: 3, connectionLimit: 1, huntLimit: 1 },
  "pull, hunt 4": { ...PULL, k: 3, connectionLimit: 1, huntLimit: 4 },
  "pull, hunt 1000": { ...PULL, k: 3, connectionLimit: 1, huntLimit: 1000 },
};

function difference(
  results: Results,
  measure: string,
  one: keyof typeof LIMITS,
  other: keyof typeof LIMITS,
): Estimate {
  const [first, second] = [results.mean(measure, one), results.mean(measure, other)];
  const standardError = Math.hypot(first.standardError, second.standardError);
  return { value: first.value - second.value, standardError };
}

/** Expects that the residue of the variant `one` is at least that of the variant `other`. */
function above(one: keyof typeof LIMITS, other: keyof typeof LIMITS): PaperValue {
  return {
    what: `residue: ${one} − ${other}`,
    expected: 0,
    tolerance: 0,
    bound: "least",
    ours: (results) => difference(results, "residue", one, other),
  };
}

function apart(measure: string, what: string, tolerance: number): PaperValue {
  return {
    what,
    paper: "0",
    expected: 0,
    tolerance,
    ours: (results) => difference(results, measure, "push, hunt 1000", "pull, hunt 1000"),
  };
}

const ENDLESS = { k: 0, untilAll: true };

function endless(
  id: string,
  direction: "push" | "pull" | "pushpull",
  values: readonly (readonly [
    what: string,
    measure: string,
    expected: number,
    tolerance: number,
  ])[],
): PaperCase {
  return {
    id,
    claim: `One update spread by anti-entropy alone (an endless rumor), ${direction}`,
    source: "§1.3",
    experiment: "spread",
    variants: { all: { n: N, direction, ...ENDLESS } },
    runs: 300,
    quickRuns: 8,
    values: values.map(([what, measure, expected, tolerance]) => ({
      what,
      unit: "cycles",
      expected,
      tolerance,
      quick: { expected, tolerance: 4 * tolerance },
      why: OWN,
      ours: (results) => results.mean(measure),
    })),
  };
}

export const DEMERS_CASES: readonly PaperCase[] = [
  ...DEMERS_TABLES,
  ...EQUATION,
  ...EXPONENT,
  {
    id: "D6",
    claim: "A limit of one connection per cycle helps push and harms pull; hunting repairs pull",
    source: "§1.4",
    experiment: "spread",
    variants: LIMITS,
    runs: 300,
    quickRuns: 4,
    values: [
      above("push", "push, limit 1"),
      above("pull, limit 1", "pull"),
      above("push, limit 1", "push, hunt 1"),
      above("push, hunt 1", "push, hunt 4"),
      above("pull, limit 1", "pull, hunt 1"),
      above("pull, hunt 1", "pull, hunt 4"),
      apart("traffic", "traffic: push − pull, unlimited hunting", 0.05),
      apart("lastCycles", "last delay: the same difference", 0.4),
      apart("residue", "residue: the same difference", 0.0004),
    ],
  },
  endless("D7.push", "push", [
    ["last delay", "lastCycles", 17.96, 0.3],
    ["mean delay", "averageCycles", 10.06, 0.1],
  ]),
  endless("D7.pull", "pull", [
    ["last delay", "lastCycles", 13.76, 0.35],
    ["mean delay", "averageCycles", 10.04, 0.3],
  ]),
  endless("D7.both", "pushpull", [
    ["last delay", "lastCycles", 9.16, 0.15],
    ["mean delay", "averageCycles", 6.41, 0.1],
  ]),
  {
    id: "D8",
    claim: "Push reaches all nodes in log₂ n + ln n + O(1) cycles",
    source: "§1.3, after Pittel",
    experiment: "spread",
    variants: { thousand: { n: 1000, ...ENDLESS }, more: { n: 10_000, ...ENDLESS } },
    runs: 100,
    quickRuns: 4,
    values: (
      [
        ["thousand", 1000],
        ["more", 10_000],
      ] as const
    ).map(([variant, n]) => ({
      what: `n = ${n}: cycles beyond log₂ n + ln n`,
      unit: "cycles",
      expected: 1.1,
      tolerance: 0.4,
      why: OWN,
      ours: (results) => {
        const { value, standardError } = results.mean("lastCycles", variant);
        return { value: value - Math.log2(n) - Math.log(n), standardError };
      },
    })),
  },
  {
    id: "D9",
    claim:
      "When a share p lacks the update, the next cycle leaves p·e^−(1−p) with push and p² with pull, n = 100,000",
    source: "§1.3",
    experiment: "spread",
    variants: {
      push: { n: 100_000, direction: "push", ...ENDLESS },
      pull: { n: 100_000, direction: "pull", ...ENDLESS },
      both: { n: 100_000, direction: "pushpull", ...ENDLESS },
    },
    quickVariants: {
      push: { n: 10_000, direction: "push", ...ENDLESS },
      pull: { n: 10_000, direction: "pull", ...ENDLESS },
      both: { n: 10_000, direction: "pushpull", ...ENDLESS },
    },
    runs: 10,
    quickRuns: 1,
    values: (["push", "pull", "both"] as const).map((variant) => ({
      what: `${variant}: measured / predicted, from p = 0.1 on`,
      paper: "1",
      expected: 1,
      tolerance: 0.05,
      ours: (results) => {
        const law = results.sum(["tailLaw"], variant);
        // The standard error assumes that each of the few remaining sites is missed at random.
        return { value: results.sum(["tail"], variant) / law, standardError: 1 / Math.sqrt(law) };
      },
    })),
  },
  ...[0.01, 0.05, 0.2].map((loss): PaperCase => ({
    id: `D11.${100 * loss}`,
    claim: `Direct mail does not repeat lost messages: ${100 * loss} % loss, n = 1000`,
    source: "§1.2",
    protocol: "mail",
    experiment: "spread",
    variants: { all: { n: N, loss } },
    runs: 200,
    quickRuns: 20,
    values: [
      {
        what: "nodes without the update",
        expected: 999 * loss,
        tolerance: 0.01,
        ours: (results) => results.mean("missing"),
      },
    ],
  })),
  {
    id: "D13",
    claim: "Rare anti-entropy completes rumors that stop early (k = 1)",
    source: "§1.5",
    experiment: "spread",
    variants: { all: { n: N, k: 1, repairMs: 1000 } },
    runs: 100,
    quickRuns: 2,
    values: [
      {
        what: "residue",
        paper: "0",
        expected: 0,
        tolerance: 0,
        ours: (results) => results.most("residue"),
      },
    ],
  },
];
