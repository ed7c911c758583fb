/**
 * A cluster in which ordinary programs run in virtual time. Simulated minutes take milliseconds,
 * and a seed determines every random decision.
 *
 *     const cluster = new VirtualCluster({ seed: 7 });
 *     await cluster.run(async () => {
 *       const [a, b] = await cluster.form(["a", "b"]);
 *       cluster.partition([a], [b]);
 *       await a.map("flags").set("dark-mode", true);
 *       await cluster.sleep("30s");
 *       cluster.repair();
 *       await cluster.until(() => b.map("flags").get("dark-mode") === true);
 *     });
 *
 * The nodes have the same class as those that `createNode` of `hearsay` returns. Time advances only
 * while `run`, `sleep` or `until` is waiting.
 * @see docs/testing.md
 * @module
 */
import { HearsayError, optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Database, Rng, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import { GossipNode } from "../../../hearsay/src/gossip/node/api/gossip.ts";
import { withProvider } from "../../../hearsay/src/gossip/node/api/gossip-discovery.ts";
import { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { noop } from "../../../hearsay/src/runtime/noop.ts";
import { resolveNodeOptions } from "../../../hearsay/src/node/options/resolve-options.ts";
import type { GossipOptions } from "../../../hearsay/src/gossip/node/api/gossip-options.ts";
import type { NodeOptions } from "../../../hearsay/src/node/options/node-options.ts";
import type { Ports } from "../../../hearsay/src/runtime/host/clock.ts";
import type { ResolvedNodeOptions } from "../../../hearsay/src/node/options/resolve-options.ts";
import type { SimulatedNodes } from "../../../hearsay/src/node/simulated-nodes.ts";
import { HostClock } from "../world/host-clock.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { around } from "../network/place.ts";
import { rngOfSeed } from "../time/seed.ts";
import { Fleet } from "../world/fleet.ts";
import type { WorldLinks } from "../world/world-links.ts";
import { EventLoop } from "../world/event-loop.ts";
import type { PauseOptions } from "../world/pause-options.ts";
import { optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";
import { bindTo } from "./globals/bound-node.ts";
import { installGlobals } from "./globals/virtual-globals.ts";
import { caller, runAs, whileRunning } from "./callers.ts";
import { HostedProgram } from "./hosted-program.ts";
import { LatestNode } from "./latest-node.ts";
import { seedOf, virtualPorts } from "./ports.ts";
import { ProcessClock } from "./process-clock.ts";
import { Runs } from "./runs.ts";
import { RunFingerprint } from "./run-fingerprint.ts";
import { ClusterTimeline, traceLimitOf } from "../timeline/cluster-timeline.ts";
import type { TimelineOptions } from "../timeline/cluster-timeline.ts";
import type { FaultType } from "../world/fault-types.ts";
import { NodeTracer } from "../timeline/node-tracer.ts";
import { MEMBERSHIP, MEMBERSHIP_EVENTS, TimelineLog } from "../timeline/timeline-log.ts";
import { Tracer } from "../timeline/tracer.ts";
import { msOf, signedMsOf } from "../scenario/times.ts";
import type { VirtualDisk } from "./virtual-disk.ts";
import { VirtualRegistry } from "./virtual-registry.ts";
import { VirtualPlatform } from "./virtual-platform.ts";

/** Options of `VirtualCluster`. */
export interface VirtualClusterOptions {
  /**
   * The random seed, a whole number in `0..2**32-1`. The same seed and the same program give the
   * same run.
   * @default 1
   */
  readonly seed?: number;
  /** Latency, loss and other properties of the network. @default a latency of 1 ms and no loss */
  readonly network?: NetworkOptions;
  /** The initial wall-clock time, in milliseconds since 1970. @default 1700000000000 */
  readonly wallMs?: number;
  /**
   * Creates each node on its virtual platform. Use it to run nodes of another release of hearsay.
   * If a node of 0.9 or earlier is killed, the test's calls of that node stay pending.
   * @default a node of this release
   */
  readonly makeNode?: MakeNode;
  /**
   * Whether each virtual machine has its own global timers, `Date`, `performance.now` and
   * `Math.random`, until `close()`. Code that runs outside the machines keeps the real globals.
   * Needs Node.js.
   * @default false
   */
  readonly globals?: boolean;
  /**
   * Whether the `timeline` also has all messages and the events of all protocols. A trace makes a
   * run slower, but never changes it.
   * @default false
   */
  readonly trace?: boolean | TimelineOptions;
}

export const VIRTUAL_CLUSTER_OPTIONS: OptionNames<VirtualClusterOptions> =
  optionNames<VirtualClusterOptions>({
    seed: "a whole number in 0..4294967295",
    network: "an object",
    wallMs: "milliseconds since 1970",
    makeNode: "a function",
    globals: "true or false",
    trace: "true, false or an object",
  });

/**
 * Creates a node from its options and the platform on which it will run. Return `undefined` to use
 * a node of this release.
 */
export type MakeNode = (options: NodeOptions, ports: Ports) => HearsayNode | undefined;

/** A node, or its name. */
export type NodeOrName = string | { readonly name: string };

/** The application code that runs with a node. It runs again after each restart of the node. */
export type Program<Metadata = unknown, Tenants extends readonly Tenant[] = readonly Tenant[]> = (
  node: HearsayNode<Metadata, Tenants>,
  platform: VirtualPlatform,
) => unknown;

/** Node options without `name`, which the cluster sets. */
export type CommonOptions<
  Metadata = unknown,
  Tenants extends readonly Tenant[] = readonly Tenant[],
> = Omit<NodeOptions<Metadata, Tenants>, "name">;

/** Options of `run` and `until`. */
export interface WaitOptions {
  /** The virtual time after which the wait fails. */
  readonly within?: number | string;
}

const WAIT_OPTIONS = optionNames<WaitOptions>({
  within: 'milliseconds, or a string such as "30s"',
});

/** How the latest process of a machine was started. */
type Launch =
  | { readonly options: NodeOptions; readonly program?: Program | undefined }
  | { readonly main: () => unknown };

/** A listener that is notified when a machine's process is killed or restarted. */
export interface ProcessWatcher {
  killed(): void;
  restarting(): void;
}

/** The property of a virtual node from which `@hearsay/adapters` takes its clocks and timers. */
const PLATFORM = Symbol.for("hearsay.platform");
/**
 * The default time limit of `run`. It is longer than any timeout of a node, but is reached quickly
 * if a test hangs.
 */
const RUN_WITHIN = "10m";
const UNTIL_WITHIN = "1m";
/**
 * The virtual time between two checks of a condition. It is shorter than any interval of a node.
 */
const POLL_MS = 10;
/** The number of seed nodes that `form` uses. With three seeds, two may fail. */
const SEEDS = 3;

/**
 * A simulated cluster of real hearsay nodes, with a virtual network, clocks and disks. Virtual time
 * advances only inside `run`, `sleep` and `until`, and the same seed always gives the same run.
 */
export class VirtualCluster<
  Metadata = unknown,
  Tenants extends readonly Tenant[] = readonly Tenant[],
> {
  readonly #fleet: Fleet;
  readonly #runs: Runs;
  readonly #rng: Rng;
  readonly #hosted = new Map<string, HostedProgram>();
  readonly #launches = new Map<string, Launch>();
  readonly #watchers = new Map<string, ProcessWatcher>();
  readonly #fingerprint = new RunFingerprint();
  readonly #log: TimelineLog;
  readonly #tracer: Tracer | undefined;
  /** The test's own clock and timers, which faults do not affect. */
  readonly #test: VirtualPlatform;
  readonly #testLoop: EventLoop;
  /** For each virtual database, a function that returns the client for a machine. */
  readonly #clients = new Map<Database | undefined, (machine: string) => Database>();
  readonly #makeNode: MakeNode | undefined;
  /** Restores the real globals. It is `undefined` without the option `globals`. */
  readonly #restoreGlobals: (() => void) | undefined;
  /** The machine of each node. A spawned program may give its node another name. */
  readonly #machines = new WeakMap<object, string>();
  #closing: Promise<void> | undefined;
  #nodesMade = 0;
  /** The virtual provider that replaces every `discovery` option that is a string. */
  readonly #registry: VirtualRegistry;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: VirtualClusterOptions = {}) {
    VIRTUAL_CLUSTER_OPTIONS.resolve(options);
    const { seed = 1, network, wallMs, makeNode, globals = false } = options;
    if (typeof globals !== "boolean") throw optionError("globals", "true or false", globals);
    this.#makeNode = makeNode;
    this.#rng = rngOfSeed(seed);
    const fleet: Fleet = new Fleet({
      rng: this.#rng.fork(),
      network,
      originMs: wallMs,
      ran: () => this.#runs.ran(),
      received: ({ index }, content) =>
        this.#fingerprint.received(index, content, fleet.timeline.now),
      onLinkFault: (type, words, nodes) => this.#log.fault(type, words, nodes),
      unknownName,
    });
    this.#fleet = fleet;
    this.#registry = new VirtualRegistry(fleet);
    this.#runs = new Runs(fleet.timeline);
    this.#log = new TimelineLog(
      { clock: fleet.timeline, names: () => fleet.names, nameAt: (at) => fleet.nameAt(at) },
      traceLimitOf(options.trace),
    );
    this.#tracer = this.#log.isTraced ? new Tracer(this.#log, fleet) : undefined;
    this.#testLoop = new EventLoop(fleet, new HostClock());
    this.#test = new VirtualPlatform(this.#testLoop, this.#rng.fork(), (text) =>
      this.#log.note(undefined, text),
    );
    this.#restoreGlobals = globals ? installGlobals() : undefined;
  }

  /**
   * Creates a node on a virtual machine with the same name, without starting it. After `stop` or
   * `kill`, the next node with this name reuses the machine's address, clocks and disk. Seeds may
   * be names of nodes. Any string as `discovery`, such as `"auto"`, selects a virtual provider that
   * lists all running nodes and reports killed processes to the nodes that can reach their
   * machines.
   * @throws HearsayError `ERR_STATE` if a node with this name is running, and any error of
   *   `createNode`
   */
  createNode<M = Metadata, const T extends readonly Tenant[] = Tenants>(
    options: NodeOptions<M, T>,
  ): HearsayNode<M, T> {
    const resolved = this.#resolve(options);
    const hosted = this.#boot(resolved.name, { options: options as NodeOptions });
    return this.#nodeOn(hosted, options as NodeOptions, resolved) as HearsayNode<M, T>;
  }

  /**
   * Creates a node of `hearsay/gossip` on a virtual machine with the same name, without starting
   * it. Seeds may be names of nodes, and a string as `discovery`, such as `"kubernetes"`, lists all
   * running nodes. To restart the node, `kill` it and create it again.
   * @throws HearsayError `ERR_STATE` if a node with this name is running, and any error of
   *   `createGossip`
   */
  createGossip<const T extends readonly Tenant[] = []>(
    options: GossipOptions<T> & { readonly name: string },
  ): GossipNode<T> {
    const name = options?.name;
    if (typeof name !== "string" || name === "") throw optionError("name", "a string", name);
    return this.#gossipOn(this.#boot(name, { main: noop }), options);
  }

  /**
   * Creates and starts a node, and runs `program` with it. Resolves when the node has started, and
   * does not wait for the program. If the program throws, the test's `run` rejects.
   */
  async launch<M = Metadata, const T extends readonly Tenant[] = Tenants>(
    options: NodeOptions<M, T>,
    program?: Program<M, T>,
  ): Promise<HearsayNode<M, T>> {
    let node: HearsayNode<M, T>;
    try {
      node = this.createNode(options);
    } catch (error) {
      this.#log.blame(error, options?.name);
      throw error;
    }
    const hosted = this.#hostedOf(node);
    this.#launches.set(hosted.host.name, { options, program } as Launch);
    await this.run(() => {
      const started = node.start();
      started.catch((error: unknown) => this.#log.blame(error, hosted.host.name));
      return started;
    });
    if (program !== undefined) {
      const platform = this.#platformOf(hosted, this.#rng.fork());
      this.#execute(hosted, () => program(node, platform));
    }
    return node;
  }

  /**
   * Starts a process on the machine `name`. The process calls `main` as soon as virtual time
   * advances. Inside `main`, `createNode()` and `sharedNode()` return virtual nodes, which by
   * default are named after their machine and discover each other. `createGossip()` returns a
   * virtual node, too. If `main` throws, the test's
   * `run` rejects.
   * @throws HearsayError `ERR_STATE` without the option `globals`, or if a node is running on
   *   this machine
   */
  spawn(name: string, main: () => unknown): void {
    if (typeof name !== "string" || name === "") throw optionError("name", "a string", name);
    if (typeof main !== "function") throw optionError("main", "a function", main);
    if (this.#restoreGlobals === undefined) {
      const message = "spawn() needs virtual globals: use new VirtualCluster({ globals: true })";
      throw new HearsayError("ERR_STATE", message);
    }
    const hosted = this.#boot(name, { main });
    hosted.host.loop.afterIo(() => this.#execute(hosted, main));
  }

  /** Kills all processes and restores the globals. No process can start afterwards. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  /** The same as `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Launches a node for each name, and waits until all nodes see each other. Without `discovery` or
   * `database`, the first three nodes are the seeds.
   * @param options the options of every node, or a function that returns the options for a name
   */
  form<
    const Names extends readonly string[],
    M = Metadata,
    const T extends readonly Tenant[] = Tenants,
  >(
    names: Names,
    options: CommonOptions<M, T> | ((name: string) => CommonOptions<M, T>) = {},
    program?: Program<M, T>,
  ): Promise<{ -readonly [Place in keyof Names]: HearsayNode<M, T> }> {
    const seeds = names.slice(0, SEEDS).map(seedOf);
    return this.run(async () => {
      const starts = names.map((name) => {
        const own = typeof options === "function" ? options(name) : options;
        const needsSeeds = own.discovery === undefined && own.database === undefined;
        return this.launch({ ...(needsSeeds && { seeds }), ...own, name }, program);
      });
      const nodes = await Promise.all(starts);
      await this.until(() => nodes.every((node) => aliveTo(node) >= names.length));
      return nodes as { -readonly [Place in keyof Names]: HearsayNode<M, T> };
    });
  }

  /**
   * Runs `program`, and advances virtual time whenever the program waits.
   * @throws HearsayError `ERR_STALLED` if the program has not finished after 10 virtual minutes,
   *   or after `options.within`
   */
  run<T>(program: () => T | Promise<T>, options: WaitOptions = {}): Promise<T> {
    if (typeof program !== "function") {
      throw optionError("program", "a function (to advance time, use sleep())", program);
    }
    return this.#runs.run(program, msOf(withinOf(options, RUN_WITHIN), "within"));
  }

  /**
   * Advances virtual time by a number of milliseconds, or by a duration such as `"30s"`. A program
   * that is killed meanwhile does not continue.
   */
  sleep(time: number | string): Promise<void> {
    const withinMs = msOf(time) + POLL_MS;
    const sleep = (): Promise<void> => this.#runs.run(() => this.#test.sleep(time), withinMs);
    const process = caller();
    return process === undefined ? sleep() : whileRunning(process, sleep);
  }

  /**
   * Advances virtual time until `condition` returns true.
   * @throws HearsayError `ERR_TIMEOUT` if the condition is still false after one virtual minute,
   *   or after `options.within`
   */
  async until(condition: () => boolean, options: WaitOptions = {}): Promise<void> {
    const within = withinOf(options, UNTIL_WITHIN);
    const end = this.now() + msOf(within, "within");
    while (!isMet(condition)) {
      if (this.now() >= end) {
        throw new HearsayError(
          "ERR_TIMEOUT",
          `the condition was not met within ${String(within)}: ${String(condition)}`,
        );
      }
      await this.sleep(POLL_MS);
    }
  }

  /**
   * Schedules a callback in virtual time, and returns a function that cancels it. Faults do not
   * affect this timer.
   */
  setTimeout(callback: () => void, time: number | string): () => void {
    return this.#test.setTimeout(callback, time);
  }

  /** The virtual milliseconds since the cluster was created. */
  now(): number {
    return this.#test.now();
  }

  /** The virtual wall-clock time in milliseconds since 1970, unaffected by clock faults. */
  wallMs(): number {
    return this.#test.wallMs();
  }

  /** Returns a random number in `[0, 1)`. The same seed gives the same sequence. */
  random(): number {
    return this.#test.random();
  }

  /**
   * Returns the running node with this name, or the last node that had the name.
   * @throws HearsayError `ERR_OPTION` for an unknown name; `ERR_STATE` if a spawned program has
   *   not created its node yet
   */
  node(name: string): HearsayNode<Metadata, Tenants> {
    const hosted = this.#hostedOf(name);
    if (hosted.latest !== undefined) return hosted.latest.node as HearsayNode<Metadata, Tenants>;
    if (hosted.runsGossip) throw runsGossip(name);
    const message = `the program on ${name} has not created a node: let time pass first, with sleep() or until()`;
    throw new HearsayError("ERR_STATE", message);
  }

  /** All running nodes, except those of `createGossip`. */
  get nodes(): HearsayNode<Metadata, Tenants>[] {
    const running = [...this.#hosted.values()].filter(({ host }) => host.alive);
    return running.flatMap(({ latest }) => latest?.node ?? []) as HearsayNode<Metadata, Tenants>[];
  }

  /**
   * Kills a node's process, as `kill -9` does. Its program runs no more code, not even `finally`
   * blocks or listeners, while the test's own calls of the node reject with `ERR_STATE`. The other
   * nodes notice the crash within a second, and their discovery provider may report the exit.
   */
  async kill(target: NodeOrName): Promise<void> {
    const hosted = this.#hostedOf(target);
    this.#fault("kill", hosted.host.name);
    this.#tracer?.killed(hosted.host.name);
    this.#watchers.get(hosted.host.name)?.killed();
    hosted.kill();
  }

  /**
   * Kills a node's process and removes its address, as the end of a container does. Dials are
   * refused for `refusedFor`, by default 50 ms. Then nothing answers, until a process listens at
   * that address again.
   */
  async vanish(target: NodeOrName, refusedFor?: number | string): Promise<void> {
    const { host } = this.#hostedOf(target);
    const afterMs = refusedFor === undefined ? undefined : msOf(refusedFor, "refusedFor");
    const killed = this.kill(target);
    this.#fault("vanish", host.name);
    host.vanish(afterMs);
    return killed;
  }

  /**
   * Restarts a TCP proxy in front of a node. Both ends of each of the node's connections see an
   * orderly close, and dials to and from the node are refused for `time`. Datagrams pass.
   */
  restartProxy(target: NodeOrName, time: number | string): void {
    const { host } = this.#hostedOf(target);
    host.restartProxy(msOf(time));
    this.#fault("restartProxy", host.name, `for ${time}`);
  }

  /**
   * Restarts a node with the same options, program and disk. A running node is killed first. For a
   * process from `spawn`, waits until the program has created its node.
   * @returns the new node; the old node stays stopped
   * @throws HearsayError `ERR_STATE` for a node of `hearsay/gossip`
   */
  restart<M = Metadata, T extends readonly Tenant[] = Tenants>(
    target: HearsayNode<M, T> | NodeOrName,
  ): Promise<HearsayNode<M, T>>;
  async restart(target: NodeOrName): Promise<unknown> {
    const hosted = this.#hostedOf(target);
    const { name, alive } = hosted.host;
    if (hosted.runsGossip) throw runsGossip(name);
    const launch = this.#launches.get(name) as Launch;
    if (alive) await this.kill(name);
    this.#fault("restart", name);
    this.#watchers.get(name)?.restarting();
    if ("options" in launch) return this.launch(launch.options, launch.program);
    this.spawn(name, launch.main);
    await this.until(() => hosted.latest !== undefined);
    return this.node(name);
  }

  /** Pauses a node's process, as SIGSTOP does, for the given time or until `resume`. */
  pause(target: NodeOrName, time?: number | string, options?: PauseOptions): void {
    const host = this.#hostedOf(target).host;
    const { loop } = host;
    host.pause(options);
    this.#fault("pause", host.name);
    if (time === undefined) return;
    this.setTimeout(() => {
      if (loop.isPaused) this.#fault("resume", host.name);
      loop.resume();
    }, time);
  }

  /** Resumes a paused process, as SIGCONT does. */
  resume(target: NodeOrName): void {
    const host = this.#hostedOf(target).host;
    this.#fault("resume", host.name);
    host.resume();
  }

  /**
   * Makes each callback in a node's process take the given time, as on an overloaded machine. 0
   * restores the normal speed.
   */
  slow(target: NodeOrName, time: number | string): void {
    this.#hostedOf(target).host.loop.slow(msOf(time));
    this.#fault("slow", this.#nameOf(target), time);
  }

  /**
   * Blocks a node's event loop for `time` in each period of `every`, by default half of the time.
   * The fault survives restarts, and a time of 0 clears it.
   */
  stall(target: NodeOrName, time: number | string, every?: number | string): void {
    const { host } = this.#hostedOf(target);
    host.stall(msOf(time), every === undefined ? undefined : msOf(every, "every"));
    this.#fault("stall", host.name, `for ${time}`);
  }

  /** Moves a node's wall clock forward or back, for example by `"-1h"`. */
  stepClock(target: NodeOrName, time: number | string): void {
    const { name, clock } = this.#hostedOf(target).host;
    clock.jump(signedMsOf(time));
    this.#fault("stepClock", name, time);
  }

  /**
   * Makes a node's clocks run fast by a fraction such as 0.01. A negative fraction makes them run
   * slow.
   */
  drift(target: NodeOrName, share: number): void {
    this.#hostedOf(target).host.drift(share);
    this.#fault("drift", this.#nameOf(target), share);
  }

  /** Returns the virtual disk of a node's machine, on which you can inject faults. */
  disk(target: NodeOrName): VirtualDisk {
    return this.#hostedOf(target).disk;
  }

  /**
   * Partitions the network so that the groups cannot reach each other. A node that is in no group
   * can still reach every node.
   */
  partition(...groups: readonly (readonly NodeOrName[])[]): void {
    if (!groups.every((group) => Array.isArray(group))) {
      throw optionError("groups", 'arrays of nodes, as in partition(["a"], ["b", "c"])', groups);
    }
    const names = groups.map((group) => group.map((target) => this.#nameOf(target)));
    this.links.partition(names);
  }

  /** Cuts a node off from all other nodes for `time` in each period of `every`, until `repair`. */
  flap(target: NodeOrName, time: number | string, every: number | string): void {
    const name = this.#nameOf(target);
    this.links.flap(around(name), msOf(time), msOf(every, "every"));
  }

  /** Heals partitions and restores cut links. TCP streams then deliver their buffered data. */
  repair(): void {
    this.links.repair();
  }

  /**
   * Clears all network faults, disk faults and clock drift, and resumes paused nodes. Killed nodes
   * stay down.
   */
  calm(): void {
    this.#fleet.calm();
    for (const { disk } of this.#hosted.values()) disk.mend();
  }

  /**
   * Injects network faults between named nodes: one-way cuts, loss, latency, bandwidth limits and
   * others.
   */
  get links(): WorldLinks {
    return this.#fleet.links;
  }

  /**
   * The faults, notes, membership events and failures so far, and with the option `trace` all
   * messages and events. Filter it and print it when a test fails.
   */
  get timeline(): ClusterTimeline {
    return new ClusterTimeline(this.#log);
  }

  /** The text of the `timeline` without what the option `trace` adds. */
  get story(): string {
    return String(
      this.timeline.filter(
        { kind: ["fault", "note", "failure"] },
        { kind: "event", protocol: MEMBERSHIP, type: MEMBERSHIP_EVENTS },
      ),
    );
  }

  /**
   * Adds a note of the test to the `timeline`. A program uses `platform.note`.
   * @throws HearsayError `ERR_OPTION`
   */
  note(text: string): void {
    this.#test.note(text);
  }

  /**
   * A checksum of everything that the nodes have received, and when. Two runs with the same seed
   * have the same fingerprint.
   */
  get fingerprint(): string {
    return this.#fingerprint.text;
  }

  /** @internal The entries of the `timeline`, to which a trial adds its own faults and failures. */
  get log(): TimelineLog {
    return this.#log;
  }

  /**
   * @internal Fails the run with an error that the calling code has not caught. Returns false if
   * that code belongs to a killed process.
   */
  failUncaught(error: unknown): boolean {
    const process = caller();
    if (process?.isEnded === true) return false;
    const host = this.#fleet.hosts.find(({ loop }) => loop === process);
    this.#fail(error, host?.name);
    return true;
  }

  /** @internal Makes each node with this `database` use the client of its machine. */
  adopt(database: Database, clientOf: (machine: string) => Database): void {
    this.#clients.set(database, clientOf);
  }

  /** @internal Notifies `watcher` of each `kill` and `restart` on this machine. */
  watch(machine: string, watcher: ProcessWatcher): void {
    this.#watchers.set(machine, watcher);
  }

  /**
   * @internal Returns the event loop of a machine's latest process, or the test's event loop if no
   * machine is given.
   */
  loopOf(machine: string | undefined): EventLoop {
    return machine === undefined ? this.#testLoop : this.#hostedOf(machine).host.loop;
  }

  #fail(error: unknown, machine: string | undefined, reason?: string): void {
    this.#log.failure(error, machine, reason);
    this.#runs.fail(error);
  }

  #fault(type: FaultType, machine: string, setting?: number | string): void {
    const words = setting === undefined ? `${type} ${machine}` : `${type} ${machine} ${setting}`;
    this.#log.fault(type, words, [machine]);
  }

  #platformOf({ host: { loop, name } }: HostedProgram, rng: Rng): VirtualPlatform {
    return new VirtualPlatform(loop, rng, (text) => this.#log.note(name, text));
  }

  #nameOf(target: NodeOrName): string {
    return typeof target === "string" ? target : (this.#machines.get(target) ?? target.name);
  }

  #hostedOf(target: NodeOrName): HostedProgram {
    const hosted = this.#hosted.get(this.#nameOf(target));
    if (hosted === undefined) throw unknownName(this.#nameOf(target));
    return hosted;
  }

  #resolve<M>(options: NodeOptions<M>, machine = options?.name): ResolvedNodeOptions {
    const isPlatforms = typeof options?.discovery === "string";
    const database = this.#clients.get(options?.database)?.(machine);
    const own = database === undefined ? options : { ...options, database };
    const resolved = resolveNodeOptions(
      isPlatforms ? { ...own, discovery: this.#registry.providerFor(machine) } : own,
    );
    refuseTransport(resolved.transport);
    return resolved as ResolvedNodeOptions;
  }

  /** Starts a process on a machine, and creates the machine if it does not exist. */
  #boot(name: string, launch: Launch): HostedProgram {
    if (this.#closing !== undefined) {
      throw new HearsayError("ERR_STATE", "the virtual cluster is closed: create a new one");
    }
    const hosted = this.#hosted.get(name) ?? new HostedProgram(name, this.#fleet, this.#log);
    this.#hosted.set(name, hosted);
    if (hosted.host.alive) throw stillRunning(name);
    this.#launches.set(name, launch);
    if (this.#restoreGlobals === undefined) hosted.boot();
    else {
      const nodes = this.#nodesOf(hosted, () => loop.isEnded);
      const loop: EventLoop = hosted.boot({ rng: this.#rng.fork(), nodes });
    }
    return hosted;
  }

  /**
   * Returns the implementations of hearsay's `createNode` and `sharedNode` for code inside a
   * simulated process.
   */
  #nodesOf(hosted: HostedProgram, isKilled: () => boolean): SimulatedNodes {
    const { name } = hosted.host;
    const checkAlive = (): void => {
      if (isKilled()) throw new HearsayError("ERR_STATE", `this process on ${name} was killed`);
    };
    const createNode = (given: Partial<NodeOptions>): HearsayNode => {
      checkAlive();
      if (hosted.host.alive) throw stillRunning(name);
      const findsAll = given.name === undefined && !given.seeds?.length && !given.database;
      const discovery = given.discovery ?? (findsAll ? "auto" : undefined);
      const options = { ...given, name: given.name ?? name, ...(discovery && { discovery }) };
      return this.#nodeOn(hosted, options, this.#resolve(options, name));
    };
    const sharedNode = (given?: Partial<NodeOptions>): HearsayNode => {
      checkAlive();
      if (hosted.latest?.active !== undefined) return hosted.latest.active;
      const node = createNode({ closeOnSignals: true, ...given });
      this.#execute(hosted, () => node.start());
      return node;
    };
    const createGossip: SimulatedNodes["createGossip"] = (options) => {
      checkAlive();
      if (hosted.host.alive) throw stillRunning(name);
      return this.#gossipOn(hosted, options);
    };
    return { createNode, createGossip, sharedNode };
  }

  #gossipOn<T extends readonly Tenant[]>(
    hosted: HostedProgram,
    options: GossipOptions<T>,
  ): GossipNode<T> {
    refuseTransport(options.transport);
    const { host, globals } = hosted;
    const provider = { ...this.#registry.providerFor(host.name), isRegistry: false };
    const virtual = withProvider(options, () => provider);
    const gossip = hosted.enter(() => new GossipNode(virtual, this.#portsOf(hosted, noop)));
    if (globals !== undefined) bindTo(globals, gossip);
    hosted.runsGossip = true;
    this.#machines.set(gossip, host.name);
    return gossip;
  }

  #portsOf(hosted: HostedProgram, onClosed: () => void): Ports {
    const { loop, name } = hosted.host;
    return {
      ...virtualPorts(hosted, loop, this.#rng.fork(), ++this.#nodesMade, this.#fleet, onClosed),
      clock: new ProcessClock(loop, (task) => this.#afterPromises(task)),
      // An exception from a handler fails the test, unless the application listens for such errors.
      unheard: ({ cause, message }) => this.#fail(cause, name, message),
      observer: this.#tracer && new NodeTracer(this.#tracer, name),
    };
  }

  /** Runs a task at the current virtual time when no microtask is left, even outside `run`. */
  #afterPromises(task: () => void): void {
    const turn = (): Promise<void> => new Promise((done) => this.#testLoop.afterIo(done));
    void this.#runs.run(turn, 0).then(task, task);
  }

  /** Creates a node in the latest process of a machine. */
  #nodeOn(hosted: HostedProgram, options: NodeOptions, resolved: ResolvedNodeOptions): HearsayNode {
    const { host } = hosted;
    const ports: Ports = this.#portsOf(hosted, () => latest.release());
    const node = this.#construct(hosted, options, resolved, ports);
    // Adapters use no random numbers, so sharing the generator does not change a run.
    Object.defineProperty(node, PLATFORM, { value: this.#platformOf(hosted, ports.rng) });
    const latest = new LatestNode(
      node,
      () => new HearsayNode(this.#resolve(options, host.name), ports),
    );
    hosted.latest = latest;
    this.#machines.set(node, host.name);
    this.#log.follow(node, host.name);
    return node;
  }

  /**
   * This method is separate from `#nodeOn`, because the closures of `#nodeOn` outlive the node and
   * would keep the resolved options in memory.
   */
  #construct(
    hosted: HostedProgram,
    options: NodeOptions,
    resolved: ResolvedNodeOptions,
    ports: Ports,
  ): HearsayNode {
    const { globals } = hosted;
    return hosted.enter(() => {
      // A node of another release needs the virtual provider too.
      const { discovery } = resolved;
      const given = typeof options.discovery === "string" ? { ...options, discovery } : options;
      const node = this.#makeNode?.(given, ports) ?? new HearsayNode(resolved, ports);
      if (globals !== undefined) bindTo(globals, node);
      return node;
    });
  }

  /** Runs the code of an application until it returns or its process is killed. */
  #execute(hosted: HostedProgram, code: () => unknown): void {
    const { loop } = hosted.host;
    hosted
      .enter(async () => code())
      .catch((error: unknown) => {
        if (!loop.isEnded) this.#fail(error, hosted.host.name);
      });
  }

  async #close(): Promise<void> {
    try {
      for (const hosted of this.#hosted.values()) {
        if (!hosted.host.loop.isEnded) hosted.kill();
      }
      // Let the promises that are already resolved continue before the globals are restored, so that
      // they start no real timers.
      await runAs(undefined, () => this.sleep(1));
    } finally {
      this.#restoreGlobals?.();
    }
  }
}

function withinOf(options: WaitOptions, byDefault: string): number | string {
  WAIT_OPTIONS.resolve(options);
  return options.within ?? byDefault;
}

function refuseTransport(transport: unknown): void {
  if (transport !== undefined) {
    throw optionError(
      "transport",
      "no transport, because a virtual cluster provides its own",
      transport,
    );
  }
}

function runsGossip(name: string): HearsayError {
  const message = `${name} runs a gossip node: keep the result of createGossip(). To restart it, call kill(), and then createGossip() or spawn()`;
  return new HearsayError("ERR_STATE", message);
}

function stillRunning(name: string): HearsayError {
  return new HearsayError("ERR_STATE", `node ${name} is running: stop or kill it first`);
}

function unknownName(name: string): HearsayError {
  return optionError("name", "the name of a node of this cluster", name);
}

function aliveTo(node: HearsayNode): number {
  return node.members().filter(({ state }) => state === "alive").length;
}

/**
 * @throws HearsayError `ERR_OPTION` if `condition` is not a function, or if it is an async
 * function, whose promise would count as true
 */
function isMet(condition: () => boolean): boolean {
  if (typeof condition !== "function") throw optionError("condition", "a function", condition);
  const answer: unknown = condition();
  if (answer instanceof Promise) {
    throw optionError("condition", "a function that returns true or false", "a promise");
  }
  return Boolean(answer);
}
