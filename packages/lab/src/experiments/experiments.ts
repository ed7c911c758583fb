/**
 * All experiments by protocol, and the function that runs them. Worker threads load this module,
 * too.
 * @module
 */
import { HearsayError } from "hearsay/kernel";
import { CommandError } from "@hearsay/terminal";
import { reportProgress, withSimulationProgress } from "../workers/parts.ts";
import type { PartListener } from "../workers/parts.ts";
import { moduleBeside, runJobs } from "../workers/pool.ts";
import type { Work } from "../workers/pool.ts";
import type { Experiment, Sample } from "./experiment.ts";
import { isProtocol } from "./protocols.ts";
import type { Protocol } from "./protocols.ts";
import { AVERAGING } from "./aggregation/averaging.ts";
import { PUSH_SUM } from "./aggregation/push-sum.ts";
import { CERTIFICATES } from "./anti-entropy/certificates.ts";
import { RECONCILE_EXPERIMENTS } from "./anti-entropy/reconcile.ts";
import { SPREAD } from "./anti-entropy/spread.ts";
import { COMPARISON } from "./broadcast/comparison.ts";
import { DETECTOR_ANOMALIES, DETECTOR_LIFE } from "./detection/life.ts";
import { PHI_EXPERIMENTS } from "./detection/phi.ts";
import { ROUNDS } from "./detection/rounds.ts";
import { FLOOD_EXPERIMENTS } from "./flood/flood.ts";
import { HYPARVIEW_EXPERIMENTS } from "./hyparview/hyparview.ts";
import { PLUMTREE_EXPERIMENTS } from "./plumtree/plumtree.ts";
import { SAMPLING_EXPERIMENTS } from "./sampling/sampling.ts";
import { MAIL_EXPERIMENTS } from "./rumor/mail.ts";
import { RUMOR_EXPERIMENTS } from "./rumor/rumor.ts";
import { SCUTTLEBUTT } from "./state/scuttlebutt.ts";
import { TARGETS } from "./state/targets.ts";
import { SWIM_EXPERIMENTS } from "./swim/index.ts";

export const EXPERIMENTS: Readonly<Record<Protocol, readonly Experiment[]>> = {
  swim: SWIM_EXPERIMENTS,
  hyparview: HYPARVIEW_EXPERIMENTS,
  broadcast: [COMPARISON] as never,
  plumtree: PLUMTREE_EXPERIMENTS,
  flood: FLOOD_EXPERIMENTS,
  sampling: SAMPLING_EXPERIMENTS,
  rumor: RUMOR_EXPERIMENTS,
  mail: MAIL_EXPERIMENTS,
  aggregate: [AVERAGING, PUSH_SUM] as never,
  "anti-entropy": [SPREAD, CERTIFICATES] as never,
  reconcile: RECONCILE_EXPERIMENTS,
  scuttlebutt: [SCUTTLEBUTT, TARGETS] as never,
  phi: PHI_EXPERIMENTS,
  detection: [ROUNDS, DETECTOR_LIFE, DETECTOR_ANOMALIES] as never,
};

/** The description of one run, as plain data that can be sent to a worker thread. */
export interface Run {
  readonly protocol: string;
  readonly experiment: string;
  /** The parameters of the run. Missing parameters take their defaults. */
  readonly parameters: object;
  readonly seed: number;
}

export interface RunOptions {
  readonly workers?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onRun?: ((run: Run, sample: Sample) => void) | undefined;
  readonly onPart?: PartListener | undefined;
}

export function findExperiment(protocol: string, name: string): Experiment | undefined {
  if (!isProtocol(protocol)) return undefined;
  return EXPERIMENTS[protocol].find((experiment) => experiment.name === name);
}

/**
 * Executes the runs on worker threads. The samples are returned in the order of the runs, with
 * `undefined` for each run that had not finished when the signal aborted.
 */
export async function doRuns(
  runs: readonly Run[],
  options: RunOptions = {},
): Promise<(Sample | undefined)[]> {
  const { workers, signal, onRun, onPart } = options;
  const outcomes = await runJobs(WORK, runs, {
    workers,
    signal,
    onPart,
    onResult: (outcome, run) => {
      if ("failure" in outcome) throw new CommandError(outcome.failure);
      onRun?.(run, outcome.sample);
    },
  });
  return outcomes.map((outcome) =>
    outcome !== undefined && "sample" in outcome ? outcome.sample : undefined,
  );
}

/** Returns `count` runs with consecutive seeds, starting at `seed`. */
export function seededRuns(run: Omit<Run, "seed">, count: number, seed: number): Run[] {
  return Array.from({ length: count }, (_, i) => ({ ...run, seed: seed + i }));
}

/**
 * The result of a run in a worker thread. Errors lose their class when they cross threads, so
 * errors that the user caused are sent as data.
 */
type Outcome = { readonly sample: Sample } | { readonly failure: string };

export default function doRun({ protocol, experiment: name, parameters, seed }: Run): Outcome {
  const experiment = findExperiment(protocol, name);
  if (experiment === undefined) throw new Error(`BUG: no experiment ${protocol} ${name}`);
  try {
    const all = { ...experiment.defaults, ...parameters };
    return { sample: withSimulationProgress(() => experiment.run(all, seed)) };
  } catch (error) {
    if (error instanceof CommandError || error instanceof HearsayError) {
      return { failure: error.message };
    }
    throw error;
  } finally {
    reportProgress(0);
  }
}

const WORK: Work<Run, Outcome> = {
  module: moduleBeside(import.meta.url, "experiments"),
  run: doRun,
};
