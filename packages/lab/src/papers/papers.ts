/**
 * The papers and their cases, and the function that runs them.
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { merge } from "../experiments/experiment.ts";
import type { Experiment, Sample } from "../experiments/experiment.ts";
import { doRuns, findExperiment, seededRuns } from "../experiments/experiments.ts";
import type { Run, RunOptions } from "../experiments/experiments.ts";
import { AGGREGATION_CASES } from "./aggregation-cases.ts";
import { ANTI_ENTROPY_CASES } from "./anti-entropy-cases.ts";
import { DEMERS_CASES } from "./demers-cases.ts";
import { DETECTION_CASES } from "./detection-cases.ts";
import { HYPARVIEW_CASES } from "./hyparview-cases.ts";
import { LAWS_CASES } from "./laws-cases.ts";
import { LIFEGUARD_CASES } from "./lifeguard-cases.ts";
import { judge, Results } from "./paper-case.ts";
import type { CaseOutcome, PaperCase } from "./paper-case.ts";
import { PAPER_LESSONS } from "./paper-lessons.ts";
import type { PaperLesson } from "./paper-lessons.ts";
import { PLUMTREE_CASES } from "./plumtree-cases.ts";
import { SAMPLING_CASES } from "./sampling-cases.ts";
import { STATE_CASES } from "./state-cases.ts";
import { SWIM_CASES } from "./swim-cases.ts";

export interface Paper {
  readonly title: string;
  /** The protocol whose experiments the paper's cases run by default. */
  readonly protocol: string;
  readonly lessons: readonly PaperLesson[];
  readonly cases: readonly PaperCase[];
}

export const PAPERS: Readonly<Record<string, Paper>> = {
  swim: {
    title: "SWIM: Scalable Weakly-consistent Infection-style Process Group Membership (2002)",
    protocol: "swim",
    lessons: PAPER_LESSONS.swim,
    cases: SWIM_CASES,
  },
  lifeguard: {
    title: "Lifeguard: Local Health Awareness for More Accurate Failure Detection (2017)",
    protocol: "swim",
    lessons: PAPER_LESSONS.lifeguard,
    cases: LIFEGUARD_CASES,
  },
  hyparview: {
    title:
      "HyParView: a Membership Protocol for Reliable Gossip-Based Broadcast (2007), with flooding",
    protocol: "hyparview",
    lessons: PAPER_LESSONS.hyparview,
    cases: HYPARVIEW_CASES,
  },
  plumtree: {
    title: "Epidemic Broadcast Trees (2007): Plumtree over HyParView",
    protocol: "plumtree",
    lessons: PAPER_LESSONS.plumtree,
    cases: PLUMTREE_CASES,
  },
  sampling: {
    title: "Gossip-based Peer Sampling (2007), and Cyclon",
    protocol: "sampling",
    lessons: PAPER_LESSONS.sampling,
    cases: SAMPLING_CASES,
  },
  demers: {
    title: "Epidemic Algorithms for Replicated Database Maintenance (1987): rumors and mail",
    protocol: "rumor",
    lessons: PAPER_LESSONS.demers,
    cases: DEMERS_CASES,
  },
  aggregation: {
    title: "Gossip-based Aggregation in Large Dynamic Networks (2005), and push-sum (2003)",
    protocol: "aggregate",
    lessons: PAPER_LESSONS.aggregation,
    cases: AGGREGATION_CASES,
  },
  state: {
    title:
      "Shared state: phi accrual (2004), gossip-style failure detection (1998), death certificates (1987), reconciliation (2022), Scuttlebutt (2008)",
    protocol: "detection",
    lessons: PAPER_LESSONS.state,
    cases: [...DETECTION_CASES, ...ANTI_ENTROPY_CASES, ...STATE_CASES],
  },
  laws: {
    title: "Laws of infect and die",
    protocol: "rumor",
    lessons: PAPER_LESSONS.laws,
    cases: LAWS_CASES,
  },
};

export interface PaperOptions extends RunOptions {
  readonly quick: boolean;
  readonly seed: number;
  /** Called with the result of each case. */
  readonly onCase?: (outcome: CaseOutcome) => void;
}

/**
 * Runs the cases one after another, and the runs of each case in parallel on worker threads. After
 * an abort, the remaining cases are skipped.
 */
export async function runPaper(
  paper: Paper,
  cases: readonly PaperCase[],
  options: PaperOptions,
): Promise<CaseOutcome[]> {
  const outcomes: CaseOutcome[] = [];
  /** Cases that need the same runs share them. */
  const done = new Map<string, Sample>();
  for (const paperCase of cases) {
    const samples = await runCase(paper.protocol, paperCase, options, done);
    if (samples === undefined) break;
    const results = new Results(samples);
    const verdicts = paperCase.values.map((value) => judge(value, results, options.quick));
    const experiment = experimentOf(paper.protocol, paperCase);
    const runs = runsOf(paperCase, options.quick);
    const size = caseSize(paperCase, options.quick);
    const outcome = { paperCase, experiment, results, runs, size, verdicts };
    outcomes.push(outcome);
    options.onCase?.(outcome);
  }
  return outcomes;
}

/** Identifies the runs of a case. Cases share the runs whose keys are equal. */
export function runKeys(
  { protocol }: Paper,
  paperCase: PaperCase,
  options: Pick<PaperOptions, "quick" | "seed">,
): string[] {
  return wantedRuns(protocol, paperCase, options).map(({ run }) => keyOf(run));
}

/** The size at which a case runs, such as `1 run, 1,000 nodes instead of 10,000`. */
export function caseSize(paperCase: PaperCase, quick: boolean): string {
  const runs = runsOf(paperCase, quick);
  const count = runs === 1 ? "1 run" : `${runs} runs`;
  const [used, full] = [variantsOf(paperCase, quick), paperCase.variants];
  if (isDeepStrictEqual(used, full)) return count;
  const [nodes, fullNodes] = [maxNodes(used), maxNodes(full)];
  return `${count}, ${nodes === fullNodes ? "reduced workload" : `${nodes} nodes instead of ${fullNodes}`}`;
}

function maxNodes(variants: PaperCase["variants"]): string {
  const sizes = Object.values(variants)
    .flat()
    .map((set) => ("n" in set ? Number(set.n) : 0));
  return Math.max(...sizes).toLocaleString("en-US");
}

interface WantedRun {
  readonly variant: string;
  readonly run: Run;
}

function wantedRuns(
  ofPaper: string,
  paperCase: PaperCase,
  options: Pick<PaperOptions, "quick" | "seed">,
): WantedRun[] {
  const { protocol = ofPaper, experiment } = paperCase;
  const runs = runsOf(paperCase, options.quick);
  return Object.entries(variantsOf(paperCase, options.quick)).flatMap(([variant, parameters]) => {
    const sets: readonly object[] = Array.isArray(parameters) ? parameters : [parameters];
    return sets.flatMap((set, index) => {
      const seed = options.seed + index * runs;
      const several = seededRuns({ protocol, experiment, parameters: set }, runs, seed);
      return several.map((run) => ({ variant, run }));
    });
  });
}

function variantsOf({ variants, quickVariants }: PaperCase, quick: boolean): PaperCase["variants"] {
  return quick ? (quickVariants ?? variants) : variants;
}

async function runCase(
  ofPaper: string,
  paperCase: PaperCase,
  options: PaperOptions,
  done: Map<string, Sample>,
): Promise<Map<string, Sample> | undefined> {
  const wanted = wantedRuns(ofPaper, paperCase, options);
  const missing = wanted.map(({ run }) => run).filter((run) => !done.has(keyOf(run)));
  const samples = await doRuns(missing, options);
  for (const [index, sample] of samples.entries()) {
    if (sample === undefined) return undefined;
    done.set(keyOf(missing[index] as Run), sample);
  }
  const results = new Map<string, Sample>();
  for (const variant of Object.keys(variantsOf(paperCase, options.quick))) {
    const own = wanted.filter((one) => one.variant === variant);
    results.set(variant, merge(own.map(({ run }) => done.get(keyOf(run)) as Sample)));
  }
  return results;
}

function experimentOf(ofPaper: string, { protocol, experiment }: PaperCase): Experiment {
  const found = findExperiment(protocol ?? ofPaper, experiment);
  if (found === undefined) throw new Error(`BUG: no experiment ${protocol} ${experiment}`);
  return found;
}

function runsOf({ runs, quickRuns }: PaperCase, quick: boolean): number {
  return quick ? quickRuns : runs;
}

function keyOf(run: Run): string {
  return JSON.stringify(run);
}
