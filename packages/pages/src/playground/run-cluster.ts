/**
 * Runs a scenario in the simulator and records the data for its picture: the packets, and the
 * member lists at each time.
 *
 *     scenario text ──▶ ScenarioRunner ──▶ packets, events, marks
 *
 * Times are in milliseconds since the start of the scenario. The same text produces the same run in
 * every browser and in `hearsay sim run`.
 * @module
 */
import { HearsayError } from "hearsay/kernel";
import type { MemberState } from "hearsay";
import { parseCommand, runScenarioWith, ScenarioRunner, sentence } from "hearsay/internal";
import type { ScenarioLine } from "hearsay/internal";
import type { WorldEvent, WorldSend } from "hearsay/sim";
import { Explanations } from "./explanations.ts";
import { networkAfter, NO_NETWORK } from "./network-state.ts";
import type { NetworkState } from "./network-state.ts";
import { commandLines, tooMuch } from "./scenario-lines.ts";
import type { RunSpan } from "./scenario-lines.ts";

export interface ScenarioPacket {
  readonly at: number;
  readonly from: string;
  readonly to: string;
  /**
   * The type of the packet's first message, such as `ping`, or `stream` for the opening of a
   * stream.
   */
  readonly kind: string;
  readonly bytes: number;
  lost: boolean;
}

/** A change in one node's view of another node. */
export interface ScenarioView {
  readonly at: number;
  readonly node: string;
  readonly about: string;
  readonly state: MemberState;
  /** The node's report, as in the results of a scenario. */
  readonly text: string;
}

/** The start of a node. */
export interface ScenarioStart {
  /**
   * The start time. It is 0 for the nodes of the scenario's first line, which already know each
   * other at that time.
   */
  readonly at: number;
  readonly node: string;
}

/** A command of the scenario that changes nodes or the network. */
export interface ScenarioMark {
  readonly at: number;
  readonly text: string;
  /** The nodes that are down after the command. */
  readonly down: readonly string[];
  readonly paused: readonly string[];
  /** The number of nodes that have been added so far. */
  readonly size: number;
  readonly network: NetworkState;
}

/** A node has declared itself degraded, or has recovered. */
interface ScenarioCondition {
  readonly at: number;
  /** All nodes that are degraded from then on. */
  readonly degraded: readonly string[];
}

export interface ClusterRun {
  readonly type: "cluster";
  readonly names: readonly string[];
  readonly packets: readonly ScenarioPacket[];
  /** The changes of views since the scenario started. */
  readonly views: readonly ScenarioView[];
  readonly starts: readonly ScenarioStart[];
  readonly marks: readonly ScenarioMark[];
  readonly conditions: readonly ScenarioCondition[];
  /** When each `run` command ran. */
  readonly spans: readonly RunSpan[];
  readonly endsAt: number;
  /** The scenario with the results below each block, as a file for `hearsay sim run`. */
  readonly file: string;
}

/**
 * The maximum number of nodes in a cluster of the playground, which keeps every packet in memory.
 * Larger scenarios are rejected and must be run on the command line.
 */
export const MAX_NODES = 500;
export const MAX_RUN_MS = 300_000;
const MAX_PACKETS = 400_000;

/** The network counters that increase when a datagram will not be delivered. */
const LOSSES = ["lost", "cut", "blocked", "overflowed", "oversized"];

/**
 * Explains, in sentences, in which state `observer` sees `about` at a time of the scenario, and
 * why.
 */
export type Explain = (at: number, observer: string, about: string) => string[];

/**
 * @throws HearsayError if a line cannot be parsed or executed, or exceeds the playground's limits
 */
export function runCluster(text: string): readonly [run: ClusterRun, explain: Explain] {
  const packets: ScenarioPacket[] = [];
  const marks: ScenarioMark[] = [];
  const conditions: ScenarioCondition[] = [];
  const spans: RunSpan[] = [];
  const names = new Map<string, string>();
  let losses = 0;
  /**
   * The nodes of the first line. `earlier` counts the events that occurred until they had all
   * joined.
   */
  let founders: readonly string[] = [];
  let earlier = 0;
  const explanations = new Explanations(() => runner.cluster);
  const settle = (): void => {
    const counts = runner.cluster?.world.counts as Readonly<Record<string, number>> | undefined;
    const total = LOSSES.reduce((sum, key) => sum + (counts?.[key] ?? 0), 0);
    const last = packets.at(-1);
    if (last !== undefined && total > losses) last.lost = true;
    losses = total;
  };
  const noteCondition = (node: string, isDegraded: boolean): void => {
    const before = conditions.at(-1)?.degraded ?? [];
    if (isDegraded === before.includes(node)) return;
    const degraded = isDegraded ? [...before, node] : before.filter((name) => name !== node);
    conditions.push({ at: passed(), degraded });
  };
  // A pause with a duration ends without a command.
  const noteResumed = (node: string): void => {
    const last = marks.at(-1);
    if (!last?.paused.includes(node) || runner.cluster?.world.isPaused(node)) return;
    const paused = last.paused.filter((name) => name !== node);
    marks.push({ ...last, at: passed(), text: `resume ${node}`, paused });
  };
  const runner: ScenarioRunner = new ScenarioRunner({
    wire: "objects",
    watch: {
      began: () => {},
      started: (node) => noteCondition(node, false),
      event: (entry) => {
        explanations.event(entry);
        const { node, event } = entry;
        if (event.type !== "degradedChanged") return;
        noteCondition(node, runner.cluster?.degraded(node).includes(node) === true);
      },
      step: (node) => {
        explanations.step(node);
        noteResumed(node);
      },
      waited: () => {},
      sent: ({ node, to, packet }: WorldSend) => {
        const world = runner.cluster?.world;
        if (world === undefined) return;
        settle();
        if (packets.length >= MAX_PACKETS) throw tooMuch(`${MAX_PACKETS} packets`);
        packets.push({
          at: world.now - runner.startedAt,
          from: node,
          to: names.get(to) ?? to,
          kind: packet?.first.message.type ?? "stream",
          bytes: packet?.size ?? 0,
          lost: false,
        });
      },
    },
  });
  // The rounding removes floating-point errors, so that a command after `run 4s` is at 4000.
  const passed = (): number =>
    Math.round(1e6 * ((runner.cluster?.world.now ?? 0) - runner.startedAt)) / 1e6;
  const carryOut = (line: ScenarioLine): string[] => {
    const from = passed();
    const output = runner.run(line);
    settle();
    const world = runner.cluster?.world;
    if (world === undefined) return output;
    if (founders.length === 0) {
      founders = [...world.names];
      earlier = world.events.length;
    }
    for (const name of world.names) names.set(world.addressOf(name), name);
    if (line.text.trimStart().startsWith("run")) {
      spans.push({ line: line.number, from, to: passed() });
    } else {
      marks.push({
        at: passed(),
        text: line.text,
        down: world.names.filter((name) => !world.isAlive(name)),
        paused: world.names.filter((name) => world.isPaused(name)),
        size: world.names.length,
        network: networkAfter(line, marks.at(-1)?.network ?? NO_NETWORK),
      });
    }
    return output;
  };
  // Limits are checked before anything runs.
  checkLimits(text);
  const file = runScenarioWith(text, { run: carryOut });
  const { cluster, startedAt } = runner;
  if (cluster === undefined) throw new HearsayError("ERR_OPTION", "begin with a cluster");
  const { world } = cluster;
  const events = world.events.slice(earlier);
  const run: ClusterRun = {
    type: "cluster",
    names: world.names,
    packets,
    views: events.flatMap((entry) => viewsIn(entry, startedAt, names)),
    starts: [
      ...founders.map((node) => ({ at: 0, node })),
      ...events
        .filter(({ event }) => event.type === "join" && "isSelf" in event)
        .map(({ at, node }) => ({ at: at - startedAt, node })),
    ],
    marks,
    conditions,
    spans,
    endsAt: passed(),
    file,
  };
  return [run, (at, observer, about) => explanations.explain(startedAt + at, observer, about)];
}

function viewsIn(
  entry: WorldEvent,
  startedAt: number,
  names: ReadonlyMap<string, string>,
): readonly ScenarioView[] {
  const { event, at, node } = entry;
  // The event for a broken link also has a `member` field, but that field holds only a name.
  if (!("member" in event) || typeof event.member !== "object") return [];
  const { name: about, state } = event.member as { name: string; state: MemberState };
  const text = sentence(entry, (address) => names.get(address) ?? address) ?? "";
  return [{ at: at - startedAt, node, about, state, text }];
}

function checkLimits(text: string): void {
  let ms = 0;
  for (const line of commandLines(text)) {
    const command = parseCommand(line);
    if (command.type === "cluster" && command.names.length > MAX_NODES)
      throw tooMuch(`${MAX_NODES} nodes`);
    if (command.type === "run") ms += command.ms;
    if (command.type === "runUntilAgreed") ms += command.maxMs;
    if (ms > MAX_RUN_MS) throw tooMuch(`${MAX_RUN_MS / 1000} s`);
  }
}

export interface Load {
  readonly nodes: number;
  /** The number of datagrams that one node sends per second. */
  readonly packets: number;
  readonly bytes: number;
}

/** Measures what a node sends in an idle cluster of this size. */
export function loadOf(nodes: number): Load {
  const runner = new ScenarioRunner({ wire: "objects" });
  const text = `cluster n1..n${nodes} preset=local seed=7 latency=5ms`;
  runner.run({ number: 1, text });
  const world = runner.cluster?.world;
  if (world === undefined) throw new Error("BUG: no cluster");
  // Wait until the updates about the joins have spread.
  world.run(10_000);
  const { datagrams, datagramBytes } = world.counts;
  const seconds = 10;
  world.run(seconds * 1000);
  const each = (more: number): number => more / nodes / seconds;
  return {
    nodes,
    packets: each(world.counts.datagrams - datagrams),
    bytes: each(world.counts.datagramBytes - datagramBytes),
  };
}
