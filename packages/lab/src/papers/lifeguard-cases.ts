/**
 * Cases that reproduce the results of the Lifeguard paper for plain SWIM, for each of Lifeguard's
 * three parts, and for all parts together.
 * @see Dadgar, Phillips, Currey 2017
 * @module
 */
import { CONFIGURATIONS } from "../experiments/configurations.ts";
import type { ConfigurationName } from "../experiments/configurations.ts";
import type { Estimate, PaperCase, PaperValue, Results } from "./paper-case.ts";

const LIFEGUARD = CONFIGURATIONS.lifeguard.membership;
/** α = 5 and β = 6, as in the paper. memberlist's own default for α is 4. */
const ALPHA_5 = { ...LIFEGUARD, suspicionMult: 5 };
const SWIM_5 = { ...CONFIGURATIONS.swim.membership, suspicionMult: 5 };

const TRUNCATED =
  "memberlist and hearsay truncate log₁₀ n to three decimals, which gives α·β·T' × 0.0007 less at n = 128";
const TIMES: readonly [string, number, number][] = [
  ["63.22", 63_216, 63_210],
  ["36.88", 36_876, 36_872],
  ["21.47", 21_468, 21_466],
  ["10.54", 10_536, 10_535],
];

/**
 * Returns a grid of short and long anomalies that affect few or many members. Only long anomalies
 * cause false positives. Quick mode uses a single grid point whose results are near the mean of the
 * grid.
 */
function grid(name: ConfigurationName, quick: boolean): readonly object[] {
  const downs = quick ? [32_768] : [8192, 32_768];
  const ups = quick ? [16] : [16, 16_384];
  const counts = quick ? [4] : [4, 16];
  const membership = { ...CONFIGURATIONS[name].membership, suspicionMult: 5 };
  const shared = { n: 128, membership, trouble: "block", inStep: true, seconds: 120 };
  return downs.flatMap((down) =>
    ups.flatMap((up) =>
      counts.map((troubled) => {
        const spans = { downMs: [down, down], upMs: [up, up] };
        return Object.assign({ troubled }, spans, shared);
      }),
    ),
  );
}

function grids(quick: boolean): Record<string, readonly object[]> {
  const names: readonly ConfigurationName[] = ["swim", "probe", "suspicion", "buddy", "lifeguard"];
  return Object.fromEntries(names.map((name) => [CONFIGURATIONS[name].title, grid(name, quick)]));
}

const BLOCKED =
  "in the paper, the prober of a blocked process hangs in its first send, which gives one suspicion per anomaly. hearsay's prober continues, and suspects one member per second";
const FALSE_POSITIVES = ["atHealthy", "atSick"];

export const LIFEGUARD_CASES: readonly PaperCase[] = [
  {
    id: "L1",
    claim: "Duration of a suspicion after c confirmations, n = 128, α = 5, β = 6, K = 3",
    source: "§III.B",
    experiment: "suspicion",
    variants: Object.fromEntries(
      TIMES.map((_, confirmations) => [
        `c = ${confirmations}`,
        { n: 128, confirmations, membership: ALPHA_5 },
      ]),
    ),
    runs: 1,
    quickRuns: 1,
    values: TIMES.flatMap(([printed, exact, truncated], c) => {
      const ours = (results: Results): number => results.most("ms", `c = ${c}`);
      return [
        {
          what: `c = ${c}, s`,
          paper: printed,
          expected: exact / 1000,
          tolerance: 0.01,
          ours: (results: Results) => ours(results) / 1000,
        },
        {
          what: `c = ${c}, as memberlist computes it, ms`,
          expected: truncated,
          tolerance: 1,
          why: TRUNCATED,
          ours,
        },
      ];
    }),
  },
  {
    id: "L2",
    claim: "Time from a crash to the first and the last declaration, 128 members, no anomalies",
    source: "§V.F, the tuning chart; the median of about 12.4 s is from memory",
    experiment: "crash",
    variants: {
      SWIM: { n: 128, membership: SWIM_5, crashes: 25 },
      Lifeguard: { n: 128, membership: ALPHA_5, crashes: 25 },
      "Lifeguard, α = 4": { n: 128, membership: { ...LIFEGUARD, suspicionMult: 4 }, crashes: 25 },
      "Lifeguard, α = 2": { n: 128, membership: { ...LIFEGUARD, suspicionMult: 2 }, crashes: 25 },
    },
    runs: 8,
    quickRuns: 1,
    values: [
      {
        what: "SWIM, first, median, s",
        paper: "12.4",
        expected: 12.2,
        tolerance: 0.4,
        ours: seconds("firstMs", "SWIM"),
      },
      {
        what: "SWIM, all, median, s",
        expected: 12.6,
        tolerance: 0.4,
        ours: seconds("fullMs", "SWIM"),
      },
      {
        what: "Lifeguard, first, median, s",
        expected: 12.2,
        tolerance: 0.4,
        ours: seconds("firstMs", "Lifeguard"),
      },
      {
        what: "Lifeguard, all, median, s",
        expected: 12.6,
        tolerance: 0.4,
        ours: seconds("fullMs", "Lifeguard"),
      },
      {
        what: "Lifeguard, all, p99, s",
        expected: 17.5,
        tolerance: 0,
        bound: "most",
        ours: (results) => results.p99("fullMs", "Lifeguard") / 1000,
      },
      {
        what: "α = 4, all, % of SWIM with α = 5",
        paper: "84.5",
        expected: 84.5,
        tolerance: 4,
        ours: ofSwim("Lifeguard, α = 4"),
      },
      {
        what: "α = 2, all, % of SWIM with α = 5",
        paper: "57",
        expected: 50,
        tolerance: 4,
        why: "the formula gives 5.9 s of 12.5 s; the paper's chart includes stopped and blocked members",
        ours: ofSwim("Lifeguard, α = 2"),
      },
      {
        what: "share of members which never learned of it",
        expected: 0,
        tolerance: 0,
        ours: (results) => results.sum(["missed"], "Lifeguard"),
      },
    ],
  },
  {
    id: "L4",
    claim: "False positives in % of SWIM's, 128 members, some of them repeatedly blocked",
    source: "§V.D, table IV",
    experiment: "anomalies",
    variants: grids(false),
    quickVariants: grids(true),
    runs: 1,
    quickRuns: 1,
    values: [
      falsePositives("LHA-Probe", "67.7", 40),
      falsePositives("LHA-Suspicion", "3.0", 8),
      falsePositives("Buddy", "94.1", 105),
      falsePositives("Lifeguard", "1.5", 4),
      {
        what: "Lifeguard, in % of LHA-Suspicion's",
        paper: "51",
        expected: 100,
        tolerance: 0,
        bound: "most",
        ours: (results) => results.percent(FALSE_POSITIVES, "Lifeguard", "LHA-Suspicion"),
      },
    ],
  },
  {
    id: "L5",
    claim: "Messages in % of SWIM's, in the same runs",
    source: "§V.E, table of message load",
    experiment: "anomalies",
    variants: grids(false),
    quickVariants: grids(true),
    runs: 1,
    quickRuns: 1,
    values: [
      messages("LHA-Probe", "98.5", 81),
      messages("LHA-Suspicion", "111.3", 130),
      messages("Buddy", "100.1"),
      messages("Lifeguard", "110.6"),
    ],
  },
  {
    id: "L6",
    claim: "Local health slows a member's probes, has a maximum, and recovers step by step",
    source: "§III.A",
    experiment: "health",
    variants: {
      "S = 8": { membership: { ...LIFEGUARD, awarenessMaxMultiplier: 9 }, cutSeconds: 90 },
      "memberlist's": { membership: LIFEGUARD, cutSeconds: 90 },
      "no nacks": { membership: { ...LIFEGUARD, nacks: false }, cutSeconds: 90 },
    },
    runs: 1,
    quickRuns: 1,
    values: [
      exactly("worst local health, S = 8", "8", 8, "worst", "S = 8"),
      exactly("longest probe interval, ms", "9000", 9000, "intervalMs", "S = 8"),
      exactly("longest probe timeout, ms", "4500", 4500, "timeoutMs", "S = 8"),
      exactly(
        "increase after a failed probe that expects no nacks",
        "1",
        1,
        "firstFailure",
        "no nacks",
      ),
      exactly("largest decrease after a successful probe", "1", 1, "largestStepBack", "S = 8"),
      {
        ...exactly("worst local health by default", "8", 7, "worst", "memberlist's"),
        why: "awarenessMaxMultiplier 8 has memberlist's meaning: the maximum is 7; the paper's maximum of 8 needs 9",
      },
      {
        ...exactly(
          "increase after a failed probe with three missing nacks",
          "1",
          3,
          "firstFailure",
          "S = 8",
        ),
        why: "hearsay counts each missing nack, like memberlist; the paper adds one for the probe",
      },
    ],
  },
];

function seconds(measure: string, variant: string): (results: Results) => Estimate {
  return (results) => {
    const { value, standardError } = results.median(measure, variant);
    return { value: value / 1000, standardError: standardError / 1000 };
  };
}

function ofSwim(variant: string): (results: Results) => Estimate {
  return (results) => {
    const own = results.median("fullMs", variant);
    const swim = results.median("fullMs", "SWIM");
    const value = (100 * own.value) / swim.value;
    const errors = (own.standardError / own.value) ** 2 + (swim.standardError / swim.value) ** 2;
    return { value, standardError: value * Math.sqrt(errors) };
  };
}

function falsePositives(variant: string, paper: string, max: number): PaperValue {
  return {
    what: `${variant}, %`,
    paper,
    expected: max,
    tolerance: 0,
    bound: "most",
    why: BLOCKED,
    ours: (results) => results.percent(FALSE_POSITIVES, variant, "SWIM"),
  };
}

/** @param expected the expected value, if it differs from the paper's value */
function messages(variant: string, paper: string, expected?: number): PaperValue {
  return {
    what: `${variant}, %`,
    paper,
    expected: expected ?? Number(paper),
    // Neighbouring cells of the grid differ by this much.
    tolerance: 15,
    ...(expected !== undefined && { why: BLOCKED }),
    ours: (results) => results.percent(["messages"], variant, "SWIM"),
  };
}

function exactly(
  what: string,
  paper: string,
  expected: number,
  measure: string,
  variant: string,
): PaperValue {
  return { what, paper, expected, tolerance: 0, ours: (results) => results.most(measure, variant) };
}
