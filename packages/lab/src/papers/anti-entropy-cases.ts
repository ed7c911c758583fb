/**
 * Cases that reproduce the results of Demers et al. on death certificates, and known values for
 * Merkle trees and range-based reconciliation.
 * @module
 */
import { STRATEGIES } from "hearsay/internal";
import type { PaperCase, PaperValue } from "./paper-case.ts";

const OWN =
  "the rule is the paper's; the expected value comes from an independent implementation of that rule";

const SETS = { protocol: "reconcile", experiment: "reconcile" } as const;

/** Returns the parameters for two replicas of `n` keys, one of which lacks `differing` keys. */
function sets(differing: number, parameters: object, n = 100_000): object {
  return { n, differing, ...parameters };
}

/** The numbers of differing keys. They are powers of ten, to show how the cost grows. */
const COUNTS = [1, 10, 100, 1000] as const;
/** The number of keys in a quick run, which is a tenth of the number in a full run. */
const QUICK_KEYS = 10_000;
const countName = (count: number): string => `${count} differ`;
/**
 * The relative tolerance for each of `COUNTS`. When few keys differ, the cost depends on how many
 * of them happen to fall into the same range.
 */
const TOLERANCES = [0, 0.15, 0.08, 0.05] as const;
const QUICK_TOLERANCES = [0, 0.2, 0.12, 0.08] as const;

/**
 * Returns the expected number of checksums per difference when 1, 10, 100 and 1000 keys differ.
 * `values` are for 100,000 keys, and `quick` for 10,000 keys.
 */
function each(values: readonly number[], quick: readonly number[], leeway = 1): PaperValue[] {
  return COUNTS.map((count, i) => {
    const [expected, ofQuick] = [values[i] as number, quick[i] as number];
    return {
      what: `sums per difference, ${countName(count)}`,
      expected,
      tolerance: leeway * expected * (TOLERANCES[i] as number),
      quick: { expected: ofQuick, tolerance: ofQuick * (QUICK_TOLERANCES[i] as number) },
      why: OWN,
      ours: (results) => results.mean("sumsEach", countName(count)),
    };
  });
}

function perDifference(
  id: string,
  claim: string,
  source: string,
  parameters: object,
  values: readonly PaperValue[],
): PaperCase {
  const variantsOf = (n: number): Record<string, object> =>
    Object.fromEntries(COUNTS.map((count) => [countName(count), sets(count, parameters, n)]));
  const [variants, quickVariants] = [variantsOf(100_000), variantsOf(QUICK_KEYS)];
  return { id, claim, source, ...SETS, variants, quickVariants, runs: 5, quickRuns: 1, values };
}

function certificates(
  id: string,
  claim: string,
  parameters: object,
  values: readonly (readonly [what: string, measure: string, expected: number])[],
): PaperCase {
  return {
    id,
    claim,
    source: "Demers et al. 1987, §2",
    protocol: "anti-entropy",
    experiment: "certificates",
    variants: { all: parameters },
    runs: 50,
    quickRuns: 5,
    values: values.map(([what, measure, expected]) => ({
      what: `nodes with ${what}, ${expected === 0 ? "most" : "least"}`,
      expected,
      tolerance: 0,
      ours: (results) => (expected === 0 ? results.most(measure) : results.least(measure)),
    })),
  };
}

const ALL_WAYS: Readonly<Record<string, object>> = Object.fromEntries(
  STRATEGIES.flatMap((strategy) =>
    (["push", "pull", "pushPull"] as const).map((direction) => [
      `${strategy}, ${direction}`,
      { n: 50, changes: 20, loss: 0.33, cycles: 500, strategy, direction },
    ]),
  ),
);

const SPREADS: readonly PaperCase[] = [
  {
    id: "AE1",
    claim:
      "Every strategy delivers all changes in every direction, with a third of the messages lost",
    source: "Demers et al. 1987, §1.3",
    protocol: "anti-entropy",
    experiment: "spread",
    variants: ALL_WAYS,
    runs: 10,
    quickRuns: 1,
    values: [
      {
        what: "missing changes, worst strategy and direction",
        expected: 0,
        tolerance: 0,
        ours: (results) =>
          Object.keys(ALL_WAYS)
            .map((way) => results.most("residue", way))
            .reduce((worst, one) => Math.max(worst, one)),
      },
    ],
  },
];

const DEATH_CASES: readonly PaperCase[] = [
  certificates("D12.i", "An active death certificate deletes old copies", { awayCycles: 15 }, [
    ["the entry before the deletion", "had", 30],
    ["the entry while the one old copy is away", "hidden", 1],
    ["the entry in the end", "back", 0],
  ]),
  certificates(
    "D12.ii",
    "An old copy reactivates a dormant certificate at the retention sites, which then deletes the copy everywhere",
    { awayCycles: 50 },
    [
      ["the entry in the end", "back", 0],
      ["a young certificate again", "active", 30],
    ],
  ),
  certificates(
    "D12.iii",
    "A reactivated certificate does not delete values written after the deletion",
    { awayCycles: 50, reinstate: true },
    [
      ["the old copy in the end", "back", 0],
      ["the later value", "reinstated", 30],
    ],
  ),
  certificates(
    "D12.iv",
    "When the retention sites also forget the certificate, a deleted entry returns",
    {
      awayCycles: 110,
    },
    [
      ["a dormant certificate", "dormant", 0],
      ["the entry in the end", "back", 30],
    ],
  ),
  certificates(
    "D12.v",
    "Without retention sites a deleted entry returns as soon as all nodes have forgotten the certificate",
    {
      awayCycles: 50,
      retentionSites: 0,
    },
    [["the entry in the end", "back", 30]],
  ),
];

const SET_CASES: readonly PaperCase[] = [
  perDifference(
    "R4",
    "Ranges split into 16, and listed below 32 entries, 100,000 keys",
    "Meyer 2022",
    { strategy: "ranges", branching: 16, listed: 32 },
    each([49, 30, 15.8, 4.3], [49, 29.9, 16, 3.95]),
  ),
  {
    id: "R4.m",
    claim: "The same: messages until the differences are known",
    source: "Meyer 2022",
    ...SETS,
    variants: { all: sets(100, { strategy: "ranges", branching: 16, listed: 32 }) },
    runs: 5,
    quickRuns: 1,
    values: [
      {
        what: "messages",
        expected: 5,
        tolerance: 0,
        ours: (results) => results.mean("found"),
      },
    ],
  },
  perDifference(
    "R4.2",
    "Ranges halved down to single entries: more messages, fewer sums",
    "Meyer 2022",
    { strategy: "ranges", branching: 2, listed: 1 },
    // The tolerance is doubled. Only one replica lacks keys here, so it switches to listing entries
    // a little sooner.
    each([33, 26.5, 20, 13.3], [29, 21, 14.2, 7.39], 2),
  ),
  perDifference(
    "R5",
    "A binary Merkle tree over 100,000 keys: two sums per level and the root, 2·15 + 1 for one difference",
    "DeCandia et al. 2007 (Dynamo), §4.7",
    { strategy: "merkle", fanOut: 2 },
    each([31, 23.6, 16.9, 10.4], [25, 17.6, 11, 4.74]),
  ),
  perDifference(
    "R5.16",
    "The same with 16 children per node: fewer messages, more sums",
    "DeCandia et al. 2007 (Dynamo), §4.7",
    { strategy: "merkle", fanOut: 16 },
    each([57, 38, 24, 11.4], [49, 29.9, 15.9, 4.27]),
  ),
  {
    id: "R7",
    claim: "If nothing differs, one message with one checksum is enough",
    source: "Meyer 2022",
    ...SETS,
    variants: {
      ranges: sets(0, { strategy: "ranges" }),
      merkle: sets(0, { strategy: "merkle" }),
    },
    runs: 1,
    quickRuns: 1,
    values: (["ranges", "merkle"] as const).flatMap((variant) =>
      (["messages", "sums"] as const).map((measure) => ({
        what: `${variant}: ${measure}`,
        expected: 1,
        tolerance: 0,
        ours: (results) => results.mean(measure, variant),
      })),
    ),
  },
];

export const ANTI_ENTROPY_CASES: readonly PaperCase[] = [...SPREADS, ...DEATH_CASES, ...SET_CASES];
