/**
 * Executes the commands of a scenario in order.
 *
 *     const runner = new ScenarioRunner();
 *     runner.run({ number: 1, text: "cluster a b c preset=local seed=7" });
 *     runner.run({ number: 2, text: "run 5s" });    returns the events of the nodes as lines
 *     runner.cluster                                gives direct access to the cluster
 *
 * The command `cluster` forms the cluster and waits until its parts are ready. The scenario begins
 * only then: times count from that moment, and earlier events are omitted. Incarnations are small
 * numbers, because the wall clock of a scenario starts at second 1.
 * @module
 */
import { addressHost, assertNever, HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";
import type { NodeInput } from "../../../hearsay/src/core/composition/index.ts";
import type { PartChecker } from "../checkers/checker.ts";
import { Cluster } from "../cluster/cluster.ts";
import type { NodeEnvelopes } from "../world/node-spec.ts";
import { Secrets } from "../secrets/secrets.ts";
import { optionNames } from "../option-tables.ts";
import type { ClusterCommand, LookCommand, ScenarioCommand } from "./scenario-command.ts";
import { parseCommand } from "./scenario-parser.ts";
import { isCommand, ScenarioError } from "./scenario-text.ts";
import type { ScenarioBlock, ScenarioLine } from "./scenario-text.ts";
import { applyCommand } from "./scenario-faults.ts";
import { ScenarioParts } from "./scenario-parts.ts";
import type { ScenarioQuestion } from "./scenario-parts.ts";
import { sentence, tagsText } from "../cluster/transcript.ts";
import type { WireMode } from "../network/udp.ts";
import type { TraceOptions } from "../world/trace.ts";
import type { WorldEvent, WorldOptions, WorldSend } from "../world/world-options.ts";

/** A `WireMode`, or `sealed`, which encrypts the bytes even if the scenario has no key. */
export type StoryWire = WireMode | "sealed";

/** Options for running a scenario. */
export interface ScenarioOptions {
  /** How packets are transported, unless the scenario encrypts them. @default "bytes" */
  readonly wire?: StoryWire;
  /** The envelopes of packets and streams, as in `WorldOptions`. */
  readonly envelopes?: (node: string) => NodeEnvelopes;
  /** The tracing options, as in `WorldOptions`. With a trace, each node has its own peer table. */
  readonly trace?: TraceOptions;
  /** Whether all nodes share one peer table, or each node has its own. */
  readonly peers?: Exclude<WorldOptions["peers"], undefined>;
  /**
   * An observer that sees everything, starting before the first node starts.
   * @default no observer
   */
  readonly watch?: ScenarioWatch;
}

const SCENARIO_OPTIONS = optionNames<ScenarioOptions>({
  wire: "objects, bytes or sealed",
  envelopes: "a function",
  trace: "an object",
  peers: "shared or each",
  watch: "an object",
});

/** An observer, such as `Watch`. If it throws, the scenario stops. */
export interface ScenarioWatch {
  began(cluster: Cluster): void;
  started(node: string): void;
  event(event: WorldEvent): void;
  step(node: string, input: NodeInput["type"]): void;
  /** Called for every packet and connection that a node initiates. */
  sent?(sent: WorldSend): void;
  /** Adds checkers for the protocols that the nodes run in addition to membership. */
  carries?(checkers: readonly PartChecker[]): void;
  /** Reports a violated guarantee, with the node, a description and the checker. */
  broken?(node: string, message: string, checker: string): void;
  /** Called after the scenario has waited for all nodes, or the given nodes, to agree. */
  waited(agreed: boolean, ms: number, among: readonly string[] | undefined): void;
}

/** The name of the key that `sealed` uses if the scenario has no key of its own. */
const FIRST_KEY = "k1";
/**
 * The time within which the nodes of the command `cluster` must find each other. It allows two
 * state exchanges with the preset `lan`.
 */
const FORMATION_MS = 60_000;
/** The time between two checks of whether the parts of all nodes are ready. */
const READY_STEP_MS = 10;
/** The width of the timestamp at the start of each output line. */
const TIME_WIDTH = 6;

export class ScenarioRunner {
  readonly #options: ScenarioOptions;
  #cluster: Cluster | undefined;
  /** The features that the nodes have in addition to membership. */
  #parts: ScenarioParts | undefined;
  #startedAt = 0;
  /** The number of events that have already been returned. */
  #reportedEvents = 0;

  constructor(options: ScenarioOptions = {}) {
    SCENARIO_OPTIONS.resolve(options);
    this.#options = options;
  }

  /** The cluster; `undefined` before the command `cluster`. */
  get cluster(): Cluster | undefined {
    return this.#cluster;
  }

  /** When the scenario began, in the world's virtual time. */
  get startedAt(): number {
    return this.#startedAt;
  }

  /**
   * Executes one line. Returns the events of the nodes, followed by the result of the command.
   * @throws ScenarioError
   */
  run(line: ScenarioLine): string[] {
    return this.obey(parseCommand(line), line.number);
  }

  /**
   * Executes one command. `line` is the line number for error messages.
   * @throws ScenarioError
   */
  obey(command: ScenarioCommand, line: number): string[] {
    try {
      if (command.type === "cluster") {
        this.#form(command);
        return [];
      }
      if (this.#cluster === undefined) throw new ScenarioError(line, "begin with a cluster");
      const output = this.#obey(command, this.#cluster);
      return [...this.#newEvents(this.#cluster), ...output];
    } catch (error) {
      if (!(error instanceof HearsayError) || error instanceof ScenarioError) throw error;
      throw new ScenarioError(line, error.message, error);
    }
  }

  #form(command: ClusterCommand): void {
    const { names, seed, latencyMs, loss, seeds, options: settings } = command;
    const parts = new ScenarioParts(command);
    this.#parts = parts;
    const membership = Object.fromEntries(
      [...settings].map(([key, value]) => [key, membershipValue(key, value)]),
    );
    const { watch, wire = "bytes", ...options } = this.#options;
    const key = command.key || (wire === "sealed" ? FIRST_KEY : "");
    const secrets = new Secrets(key, command.label ?? "");
    const cluster = new Cluster({
      ...options,
      ...(options.envelopes === undefined && { secrets }),
      wire: secrets.isEnabled || wire === "sealed" ? "bytes" : wire,
      seed,
      network: { latencyMs, loss },
      membership,
      seeds,
      degradation: command.degradation === true,
      epochSeconds: 1,
      tenants: (context, own, node) => parts.tenants(node, context, own),
      keep: (node) => parts.maps?.kept(node),
      tear: (kept) => torn(kept as Uint8Array | undefined),
      onStart: (node, kept) => {
        parts.started(node, kept as Uint8Array | undefined);
        watch?.started(node);
      },
      onEvent: (event) => {
        parts.event(event, (message, checker) => {
          watch?.broken?.(event.node, message, checker);
        });
        watch?.event(event);
      },
      ...(watch !== undefined && {
        onStep: (node, input) => watch.step(node, input),
        ...(watch.sent !== undefined && { onSend: (sent: WorldSend) => watch.sent?.(sent) }),
      }),
    });
    parts.began(cluster.world);
    watch?.carries?.(parts.checkers);
    watch?.began(cluster);
    cluster.form(names);
    if (!cluster.runUntilAgreed(FORMATION_MS)) {
      const message = `the nodes did not form a cluster within ${FORMATION_MS}ms`;
      throw new HearsayError("ERR_STATE", message);
    }
    // With a single node or heavy loss, a scenario may begin although a part is not ready.
    const end = cluster.world.now + FORMATION_MS;
    const isReady = (): boolean => names.every((name) => parts.isReady(name));
    while (!(isReady() && cluster.agreed) && cluster.world.now < end)
      cluster.world.run(READY_STEP_MS);
    this.#cluster = cluster;
    this.#startedAt = cluster.world.now;
    this.#reportedEvents = cluster.world.events.length;
  }

  #obey(command: Exclude<ScenarioCommand, ClusterCommand>, cluster: Cluster): string[] {
    const { world } = cluster;
    switch (command.type) {
      case "run":
        world.run(command.ms);
        return [];
      case "runUntilAgreed": {
        const began = world.now;
        const { maxMs, among } = command;
        const agreed = cluster.runUntilAgreed(maxMs, among);
        this.#options.watch?.waited(agreed, world.now - began, among);
        return [
          agreed ? `agreed at ${this.#time(world.now)}` : `not agreed at ${this.#time(world.now)}`,
        ];
      }
      case "members":
      case "agree":
      case "counts":
        return inspect(command, cluster);
      case "topics":
      case "maps":
      case "state":
      case "judgements":
      case "aggregates":
        return this.#ask(command.type, cluster);
      default:
        applyCommand(command, cluster, this.#parts as ScenarioParts);
        if (command.type === "leave") for (const name of command.names) this.#parts?.left(name);
        return [];
    }
  }

  #ask(question: ScenarioQuestion, cluster: Cluster): string[] {
    const report = (message: string, checker: string): void =>
      this.#options.watch?.broken?.("somebody", message, checker);
    return this.#parts?.ask(question, cluster, report) ?? [];
  }

  /** The events of the nodes since the last call. */
  #newEvents({ world }: Cluster): string[] {
    // Addresses are matched by host only, because streams come from ephemeral ports.
    const names = new Map(
      world.names.flatMap((name) => [
        [addressHost(world.addressOf(name)), name],
        [addressHost(world.seenAs(name)), name],
      ]),
    );
    const nameOf = (address: Address): string => names.get(addressHost(address)) ?? address;
    const width = Math.max(...world.names.map((name) => name.length));
    const lines = world.events.slice(this.#reportedEvents).flatMap((entry) => {
      const text = sentence(entry, nameOf);
      if (text === undefined) return [];
      const time = String(Math.round(entry.at - this.#startedAt)).padStart(TIME_WIDTH);
      return [`${time}ms  ${entry.node.padEnd(width)}  ${text}`];
    });
    this.#reportedEvents = world.events.length;
    return lines;
  }

  #time(at: number): string {
    return `${Math.round(at - this.#startedAt)}ms`;
  }
}

/** Returns the first half of a file, as an interrupted write would leave it. */
function torn(kept: Uint8Array | undefined): Uint8Array | undefined {
  return kept?.subarray(0, kept.length >> 1);
}

/**
 * An object that executes single lines of a scenario, and returns the output that is printed below
 * each line.
 */
export type LineRunner = Pick<ScenarioRunner, "run">;

/** Executes blocks of commands, and returns the output of each block. */
export function runBlocks(blocks: readonly ScenarioBlock[], runner: LineRunner): string[][] {
  if (!blocks.some(({ lines }) => lines.some(isCommand))) {
    throw new ScenarioError(1, "begin with a cluster, such as cluster a b c seed=7");
  }
  return blocks.map(({ lines }) => {
    const output = lines.filter(isCommand).flatMap((line) => runner.run(line));
    return output.length === 0 ? ["ok"] : output;
  });
}

function inspect(
  command: Exclude<LookCommand, { type: ScenarioQuestion }>,
  cluster: Cluster,
): string[] {
  switch (command.type) {
    case "members":
      return members(cluster, command.name);
    case "agree":
      return agreement(cluster);
    case "counts":
      return counts(cluster);
    default:
      return assertNever(command);
  }
}

function members(cluster: Cluster, name: string): string[] {
  // This call comes first, because it throws if the name is unknown.
  cluster.world.machine(name);
  const views = cluster.members(name);
  const degraded = new Set(cluster.degraded(name));
  const width = Math.max(...views.map((view) => view.name.length));
  return views.map((view) => {
    const { state, incarnation } = view;
    const note = degraded.has(view.name) ? "  degraded" : "";
    const line = `${view.name.padEnd(width)}  ${state.padEnd(7)}  incarnation ${incarnation}${note}`;
    return view.tags.size === 0 ? line : `${line}  ${tagsText(view)}`;
  });
}

function agreement(cluster: Cluster): string[] {
  const { live } = cluster;
  const lines = cluster.disagreements().map(({ about, opinions }) => {
    const texts = opinions.map(({ sees, nodes }) => `${sees} to ${nodes.join(" ")}`);
    return `${about} is ${texts.join("; ")}`;
  });
  return lines.length === 0 ? [`${live.length} live nodes agree: ${live.join(" ")}`] : lines;
}

/** Lists each kind of fault that has occurred, with its count. */
function counts({ faultCounts }: Cluster): string[] {
  const fired = Object.entries(faultCounts).filter(([, count]) => count > 0);
  return [fired.map(([fault, count]) => `${fault} ${count}`).join("  ")];
}

function membershipValue(key: string, text: string): string | number | boolean {
  if (key === "preset") return text;
  return text === "true" || text === "false" ? text === "true" : Number(text);
}
