/**
 * Runs one trial of a program: starts its nodes, injects faults, and then checks the outcome.
 *
 *     form ─▶ faults, in order ─▶ the faults end ─▶ all nodes run and see each other ─▶ check
 *             └──────────────────────── always, every 100 ms ───────────────────────────────┘
 *
 * @module
 */
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { VirtualCluster } from "../programs/index.ts";
import type { CommonOptions, MakeNode, Program, VirtualClusterOptions } from "../programs/index.ts";
import { parseCommand } from "../scenario/scenario-parser.ts";
import { isCommand, ScenarioError } from "../scenario/scenario-text.ts";
import type { ScenarioLine } from "../scenario/scenario-text.ts";
import { checkLiteral, optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";
import { parseTrialCommand } from "./trial-command.ts";
import { TrialNodes } from "./trial-nodes.ts";
import { catchingUncaught } from "./uncaught-errors.ts";
import type { ClusterTimeline } from "../timeline/cluster-timeline.ts";

/** A program or protocol to test, and the conditions that it must satisfy. */
export interface Trial<Metadata = unknown, Tenants extends readonly Tenant[] = readonly Tenant[]> {
  /**
   * The options of every node, such as `tenants` with your own protocol, or a function that returns
   * the options for a node's name.
   */
  readonly options?:
    | CommonOptions<Metadata, Tenants>
    | ((name: string) => CommonOptions<Metadata, Tenants>);
  /**
   * Called with the names of the initial nodes before the first node starts. Create a
   * `VirtualArbiter` here.
   */
  readonly begin?: (cluster: VirtualCluster<Metadata, Tenants>, names: readonly string[]) => void;
  /** The application. It runs on every node, and runs again after each restart. */
  readonly program?: Program<Metadata, Tenants>;
  /** Latency, loss and other properties of the network before the first fault. */
  readonly network?: NetworkOptions;
  /** Creates nodes of other releases of hearsay. @default all nodes use this release */
  readonly makeNode?: MakeNode;
  /**
   * Whether the global timers, clocks and `Math.random` are virtual in programs, as in
   * `VirtualCluster`.
   * @default false
   */
  readonly globals?: boolean;
  /**
   * Called for each line in the list of faults, so that you can add your own commands. `usual`
   * executes a built-in command.
   * @default calls `usual`
   */
  readonly obey?: (
    line: string,
    cluster: VirtualCluster<Metadata, Tenants>,
    usual: () => Promise<void>,
  ) => unknown;
  /** Whether nodes that are down are restarted after the last fault. @default true */
  readonly revives?: boolean;
  /** Checks an invariant, and throws if it is violated. Called every 100 ms, even during faults. */
  readonly always?: (cluster: VirtualCluster<Metadata, Tenants>) => void;
  /**
   * Checks the outcome after the last fault, and throws if it is wrong. It can wait with
   * `await cluster.until(…)`.
   */
  readonly check?: (cluster: VirtualCluster<Metadata, Tenants>) => unknown;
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
  /** The phase in which the error was thrown. */
  readonly phase: TrialPhase;
  /**
   * The node whose program, handler, timer or protocol threw the error, or that did not find the
   * other nodes. It is `undefined` if the trial's own code, such as `check`, threw the error.
   */
  readonly node?: string | undefined;
  readonly virtualMs: number;
  /** What happened in the trial. */
  readonly timeline: ClusterTimeline;
  /** The text of the `timeline` without what the option `trace` adds. */
  readonly story: string;
  /** A checksum of everything that the nodes received. */
  readonly fingerprint: string;
}

const RUN_OPTIONS = optionNames<Pick<VirtualClusterOptions, "trace">>({
  trace: "true, false or an object",
});

/** The phase of a trial. `program` also covers a failure to form the initial cluster. */
export type TrialPhase = "program" | "always" | "reunion" | "check";

/** The interval of `always`, which equals the gossip interval of the `local` preset. */
const ALWAYS_MS = 100;
/**
 * The time that the nodes get to find each other after the faults. It is enough for a stream to
 * recover from packet loss, and for several reconnection attempts.
 */
const REUNION_MS = 600_000;
/** The limit on the virtual time of a whole trial. It serves only to end a trial that hangs. */
const WITHIN = "24h";

/**
 * Runs a trial with a list of faults, such as the list in a `TrialError`.
 * @param options `trace` adds all messages and events to the report's `timeline`
 * @throws ScenarioError for a command that cannot be parsed or executed
 */
export async function runTrial<
  Metadata = unknown,
  const Tenants extends readonly Tenant[] = readonly Tenant[],
>(
  trial: Trial<Metadata, Tenants>,
  faults: string,
  options: Pick<VirtualClusterOptions, "trace"> = {},
): Promise<TrialReport> {
  RUN_OPTIONS.resolve(options);
  checkLiteral(TRIAL_OPTIONS, trial as Trial);
  const { names, seed, lines } = readFaults(faults);
  const { network, makeNode, globals = false } = trial;
  const cluster = new VirtualCluster<Metadata, Tenants>({
    seed,
    globals,
    ...options,
    ...(network !== undefined && { network }),
    ...(makeNode !== undefined && { makeNode }),
  });
  const nodes = new TrialNodes(cluster, trial.options, trial.program as Program | undefined);
  let phase: TrialPhase = "program";
  const checkAlways = (): void => {
    const before = phase;
    phase = "always";
    trial.always?.(cluster);
    phase = before;
    cluster.setTimeout(checkAlways, ALWAYS_MS);
  };
  let failure: Pick<TrialReport, "error" | "node" | "phase"> | undefined;
  const fail = (error: unknown): void => {
    failure ??= { error, node: cluster.log.failure(error), phase };
  };
  const run = (): Promise<void> =>
    cluster.run(
      async () => {
        trial.begin?.(cluster, names);
        await nodes.form(names);
        checkAlways();
        for (const line of lines) {
          const usual = (): Promise<void> => nodes.obey(parseTrialCommand(line), line.number);
          if (trial.obey !== undefined && !isBuiltIn(line)) {
            cluster.log.fault("command", line.text);
          }
          await (trial.obey === undefined ? usual() : trial.obey(line.text, cluster, usual));
        }
        cluster.calm();
        if (trial.revives !== false) await nodes.reviveAll();
        phase = "reunion";
        await reunite(cluster);
        phase = "check";
        await trial.check?.(cluster);
      },
      { within: WITHIN },
    );
  await catchingUncaught(
    (error) => void (failure === undefined && cluster.failUncaught(error) && fail(error)),
    () => run().catch(fail),
  );
  const { timeline, story, fingerprint } = cluster;
  const report = { phase, ...failure, virtualMs: cluster.now(), timeline, story, fingerprint };
  if (globals) await cluster.close();
  if (failure?.error instanceof ScenarioError) throw failure.error;
  return report;
}

/** @throws HearsayError `ERR_TIMEOUT`, which names a node that has not found the others */
async function reunite(cluster: VirtualCluster): Promise<void> {
  const stray = (): HearsayNode | undefined => {
    const { nodes } = cluster;
    return nodes.find((node) => aliveTo(node).length !== nodes.length);
  };
  const end = cluster.now() + REUNION_MS;
  try {
    await cluster.until(() => stray() === undefined, { within: REUNION_MS });
  } catch (cause) {
    const node = stray();
    if (node === undefined || cluster.now() < end) throw cause;
    const running = cluster.nodes.map(({ name }) => name).join(", ");
    const message = `${node.name} sees ${aliveTo(node).join(", ")} alive, but ${running} are running`;
    const error = new HearsayError("ERR_TIMEOUT", message, { cause });
    cluster.log.failure(error, node.name);
    throw error;
  }
}

function aliveTo(node: HearsayNode): string[] {
  return node.members().flatMap(({ name, state }) => (state === "alive" ? name : []));
}

function isBuiltIn(line: ScenarioLine): boolean {
  try {
    parseTrialCommand(line);
    return true;
  } catch {
    return false;
  }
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
