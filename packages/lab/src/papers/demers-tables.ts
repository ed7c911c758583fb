/**
 * Cases that reproduce tables 1 to 3 of Demers et al.: the residue, the traffic and the delay of
 * rumor mongering for each k.
 *
 * Table 1 holds if a site evaluates its contacts by the state at the start of the cycle, resets its
 * counter after a useful contact, and counts at most one unnecessary contact per cycle. These are
 * the defaults.
 * @see Demers et al. 1987, Epidemic algorithms for replicated database maintenance
 * @module
 */
import type { Estimate, PaperCase, PaperValue, Results } from "./paper-case.ts";

/** The number of nodes in tables 1 to 3 of Demers et al. */
const N = 1000;
const FEEDBACK = { n: N };
const BLIND = { n: N, response: "blind", interest: "coin" };
const PULL = { n: N, direction: "pull" };

const AVERAGE =
  "with the paper's definition of the mean delay, no reading of its rules gives more than 10.1, though the paper has " +
  "11.0 to 12.8. The same definition reproduces table 3. The expected value is what the rules give";
interface Row {
  readonly k: number;
  readonly residue: readonly [printed: string, expected: number, tolerance: number];
  readonly traffic: readonly [printed: string, expected: number, tolerance: number];
  readonly last: readonly [printed: string, expected: number, tolerance: number];
}

function rowCase(
  table: number,
  options: object,
  row: Row,
  runs: readonly [full: number, quick: number],
  extra: readonly PaperValue[] = [],
): PaperCase {
  const { k, residue, traffic, last } = row;
  const value = (what: string, measure: string, cell: Row["last"], unit?: string): PaperValue => {
    const [paper, expected, tolerance] = cell;
    const ours = (results: Results): Estimate => results.mean(measure);
    // Widen the tolerance in quick mode, because its few runs often agree by chance, which makes
    // the standard error too small.
    const quick = { expected, tolerance: 3 * tolerance };
    return { what, paper, expected, tolerance, quick, ours, ...(unit !== undefined && { unit }) };
  };
  return {
    id: `D${table}.${k}`,
    claim: `${CLAIMS[table - 1]}, k = ${k}`,
    source: `table ${table}`,
    experiment: "spread",
    variants: { all: { ...options, k } },
    runs: runs[0],
    quickRuns: runs[1],
    values: [
      value("residue", "residue", residue),
      value("traffic", "traffic", traffic),
      value("last delay", "lastCycles", last, "cycles"),
      ...extra,
    ],
  };
}

const CLAIMS = ["Push, feedback, counter", "Push, blind, coin", "Pull, feedback, counter"] as const;

function averageOf(expected: number, tolerance: number, paper: string, why?: string): PaperValue {
  return {
    what: "mean delay",
    unit: "cycles",
    paper,
    expected,
    tolerance,
    ...(why !== undefined && { why }),
    ours: (results) => results.mean("averageCycles"),
  };
}

const TABLE_1: readonly (readonly [Row, average: number, printed: string])[] = [
  [
    {
      k: 1,
      residue: ["0.18", 0.176, 0.01],
      traffic: ["1.7", 1.74, 0.06],
      last: ["16.8", 16.8, 0.35],
    },
    9.8,
    "11.0",
  ],
  [
    {
      k: 2,
      residue: ["0.037", 0.037, 0.0015],
      traffic: ["3.3", 3.3, 0.06],
      last: ["16.9", 16.9, 0.35],
    },
    9.95,
    "12.1",
  ],
  [
    {
      k: 3,
      residue: ["0.011", 0.011, 0.001],
      traffic: ["4.5", 4.5, 0.06],
      last: ["17.4", 17.4, 0.35],
    },
    10.02,
    "12.5",
  ],
  [
    {
      k: 4,
      residue: ["0.0036", 0.0036, 0.0005],
      traffic: ["5.6", 5.6, 0.06],
      last: ["17.5", 17.5, 0.35],
    },
    10.05,
    "12.7",
  ],
  [
    {
      k: 5,
      residue: ["0.0012", 0.0012, 0.0003],
      traffic: ["6.7", 6.7, 0.06],
      last: ["17.7", 17.7, 0.35],
    },
    10.06,
    "12.8",
  ],
];

const TABLE_2: readonly Row[] = [
  { k: 1, residue: ["0.96", 0.96, 0.006], traffic: ["0.04", 0.04, 0.005], last: ["38", 38, 5] },
  { k: 2, residue: ["0.20", 0.2, 0.01], traffic: ["1.6", 1.6, 0.03], last: ["33", 33, 1.2] },
  { k: 3, residue: ["0.060", 0.06, 0.006], traffic: ["2.8", 2.8, 0.05], last: ["32", 32, 1.5] },
  { k: 4, residue: ["0.021", 0.021, 0.0025], traffic: ["3.9", 3.9, 0.06], last: ["32", 32, 1.4] },
  { k: 5, residue: ["0.008", 0.008, 0.0018], traffic: ["4.9", 4.9, 0.1], last: ["32", 32, 1.6] },
];

const TABLE_3: readonly (readonly [Row, printed: string, runs: number])[] = [
  [
    {
      k: 1,
      residue: ["0.031", 0.0313, 0.0015],
      traffic: ["2.7", 2.7, 0.03],
      last: ["17.6", 17.6, 0.35],
    },
    "9.97",
    1000,
  ],
  [
    {
      k: 2,
      residue: ["0.00058", 0.00058, 0.00012],
      traffic: ["4.5", 4.5, 0.03],
      last: ["15.4", 15.4, 0.35],
    },
    "10.07",
    1000,
  ],
  [
    {
      k: 3,
      residue: ["4.0e-6", 4e-6, 2e-5],
      traffic: ["6.1", 6.1, 0.03],
      last: ["14.0", 14, 0.35],
    },
    "10.08",
    5000,
  ],
];

export const DEMERS_TABLES: readonly PaperCase[] = [
  ...TABLE_1.map(([row, average, printed]) => {
    return rowCase(1, FEEDBACK, row, [500, 8], [averageOf(average, 0.08, printed, AVERAGE)]);
  }),
  ...TABLE_2.map((row) => rowCase(2, BLIND, row, [500, 8])),
  ...TABLE_3.map(([row, printed, runs]) => {
    return rowCase(3, PULL, row, [runs, 20], [averageOf(10.07, 0.25, printed)]);
  }),
];
