/**
 * One trial of a program: its nodes run, faults happen, and afterwards everything must be right.
 *
 *     form ─▶ faults, one after the other ─▶ the faults end ─▶ all nodes run and see each other ─▶ check
 *             └──────────────── always, every 100 ms ────────────────────────────────────────────┘
 *
 * @module
 */
import type { HearsayNode } from "../../../hearsay/src/api/index.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { VirtualCluster } from "../programs/index.ts";
import type { CommonOptions, MakeNode, Program } from "../programs/index.ts";
import { parseCommand } from "../scenario/scenario-parser.ts";
import { isCommand, ScenarioError } from "../scenario/scenario-text.ts";
import type { ScenarioLine } from "../scenario/scenario-text.ts";
import { checkLiteral, optionNames } from "../option-names.ts";
import type { OptionNames } from "../option-names.ts";
import { parseTrialCommand } from "./trial-command.ts";
import { TrialNodes } from "./trial-nodes.ts";

/** A program or a protocol, and what must hold of it. */
export interface Trial {
  /** Options of every node, such as `tenants` with a protocol of your own; or a function of the node's name. */
  readonly options?: CommonOptions | ((name: string) => CommonOptions);
  /** Called before the first node starts, with the names of those that will: the place to make a `VirtualArbiter`. */
  readonly begin?: (cluster: VirtualCluster, names: readonly string[]) => void;
  /** Runs beside every node, again after each restart. */
  readonly program?: Program;
  /** Latency, loss and other properties of the network before the first fault. */
  readonly network?: NetworkOptions;
  /** Makes nodes of other releases of hearsay. @default all are of this one */
  readonly makeNode?: MakeNode;
  /** Whether the global timers, clocks and `Math.random` are virtual in programs, as in `VirtualCluster`. @default false */
  readonly globals?: boolean;
  /**
   * Gets each line of the faults, for commands of your own. `usual` carries out one that trials know.
   * @default calls `usual`
   */
  readonly obey?: (line: string, cluster: VirtualCluster, usual: () => Promise<void>) => unknown;
  /** Whether nodes that are down start again after the faults. @default true */
  readonly revives?: boolean;
  /** Throws if something is wrong now. Called every 100 ms, also during faults. */
  readonly always?: (cluster: VirtualCluster) => void;
  /** Throws if something is wrong when the faults are over. It can wait: `await cluster.until(…)`. */
  readonly check?: (cluster: VirtualCluster) => unknown;
}

export const TRIAL_OPTIONS: OptionNames<Trial> = optionNames<Trial>({
  options: "an object or a function",
  network: "an object",
  globals: "true or false",
  revives: "true or false",
  begin: "a function",
  program: "a function",
  makeNode: "a function",
  obey: "a function",
  always: "a function",
  check: "a function",
});

/** The result of one trial. */
export interface TrialReport {
  /** The error that was thrown, if any. */
  readonly error?: unknown;
  /** The phase in which it was thrown. */
  readonly phase: TrialPhase;
  readonly virtualMs: number;
  /** What happened to the members, line by line. */
  readonly story: string;
  /** A checksum of all that the nodes received. */
  readonly fingerprint: string;
}

/** `program` includes that the nodes cannot find each other. */
export type TrialPhase = "program" | "always" | "reunion" | "check";

/** The gossip interval of `local`. */
const ALWAYS_MS = 100;
/** Enough for a stream that has lost packets, and for several reconnects. */
const REUNION = "10m";
/** Virtual time for the whole trial. It only ends a trial that hangs. */
const WITHIN = "24h";

/**
 * Runs a trial with a list of faults, such as one that a campaign has printed.
 * @throws ScenarioError for a command that cannot be read or carried out
 */
export async function runTrial(trial: Trial, faults: string): Promise<TrialReport> {
  checkLiteral(TRIAL_OPTIONS, trial);
  const { names, seed, lines } = readFaults(faults);
  const { network, makeNode, globals = false } = trial;
  const cluster = new VirtualCluster({
    seed,
    globals,
    ...(network !== undefined && { network }),
    ...(makeNode !== undefined && { makeNode }),
  });
  const nodes = new TrialNodes(cluster, trial.options, trial.program);
  let phase: TrialPhase = "program";
  const checkAlways = (): void => {
    const before = phase;
    phase = "always";
    trial.always?.(cluster);
    phase = before;
    cluster.setTimeout(checkAlways, ALWAYS_MS);
  };
  let failure: { readonly error: unknown } | undefined;
  try {
    await cluster.run(
      async () => {
        trial.begin?.(cluster, names);
        await nodes.form(names);
        checkAlways();
        for (const line of lines) {
          const usual = (): Promise<void> => nodes.obey(parseTrialCommand(line), line.number);
          await (trial.obey === undefined ? usual() : trial.obey(line.text, cluster, usual));
        }
        cluster.calm();
        if (trial.revives !== false) await nodes.reviveAll();
        phase = "reunion";
        await cluster.until(() => haveMet(cluster.nodes), { within: REUNION });
        phase = "check";
        await trial.check?.(cluster);
      },
      { within: WITHIN },
    );
  } catch (error) {
    failure = { error };
  }
  const { story, fingerprint } = cluster;
  const report = { ...failure, phase, virtualMs: cluster.now(), story, fingerprint };
  if (globals) await cluster.close();
  if (failure?.error instanceof ScenarioError) throw failure.error;
  return report;
}

function haveMet(nodes: readonly HearsayNode[]): boolean {
  return nodes.every((node) => {
    const alive = node.members().filter(({ state }) => state === "alive");
    return alive.length === nodes.length;
  });
}

interface Faults {
  readonly names: readonly string[];
  readonly seed: number;
  readonly lines: readonly ScenarioLine[];
}

function readFaults(text: string): Faults {
  const lines = text.split("\n").map((line, i) => ({ number: i + 1, text: line.trim() }));
  const [first, ...others] = lines.filter((line) => line.text !== "" && isCommand(line));
  const cluster = first && parseCommand(first);
  if (cluster?.type !== "cluster") {
    throw new ScenarioError(
      first?.number ?? 1,
      "begin with a cluster, such as cluster n1..n3 seed=7",
    );
  }
  const { names, seed } = cluster;
  return { names, seed, lines: others };
}
