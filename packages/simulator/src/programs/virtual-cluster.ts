/**
 * A cluster in which ordinary programs run, in virtual time. Minutes take milliseconds, and a seed decides everything.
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
 * Its nodes are of the class that `createNode` of `hearsay` returns. Time passes only while `run`, `sleep` or `until`
 * waits.
 * @see docs/testing.md
 * @module
 */
import { HearsayError, optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Discovery, Rng } from "../../../hearsay/src/core/kernel/index.ts";
import { HearsayNode, resolveNodeOptions } from "../../../hearsay/src/api/index.ts";
import type { NodeOptions, Ports } from "../../../hearsay/src/api/index.ts";
import { HostClock } from "../world/host-clock.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { rngOfSeed } from "../time/seed.ts";
import { Fleet } from "../world/fleet.ts";
import type { WorldLinks } from "../world/world-links.ts";
import { EventLoop } from "../world/event-loop.ts";
import { HostedProgram } from "./hosted-program.ts";
import { virtualPorts } from "./ports.ts";
import { Runs } from "./runs.ts";
import { Story } from "./story.ts";
import { msOf, signedMsOf } from "./times.ts";
import type { VirtualDisk } from "./virtual-disk.ts";
import { VirtualPlatform } from "./virtual-platform.ts";

/** Options of `VirtualCluster`. */
export interface VirtualClusterOptions {
  /** Whole number in `0..2**32-1`. The same seed and the same program give the same run. @default 1 */
  readonly seed?: number;
  /** Latency, loss and other properties of the network. @default 1 ms from node to node, nothing is lost */
  readonly network?: NetworkOptions;
  /** Ms since 1970 that wall clocks show at the beginning. @default 1700000000000 */
  readonly wallMs?: number;
  /**
   * Makes each node on its virtual platform, such as one of another release of hearsay.
   * @default a node of this release
   */
  readonly makeNode?: MakeNode;
}

/**
 * Makes a node from its options, and from the platform on which it will run. Returns `undefined`
 * for a node of this release.
 */
export type MakeNode = (options: NodeOptions, ports: Ports) => HearsayNode | undefined;

/** A node, or its name. */
export type NodeOrName = string | { readonly name: string };

/** Code of an application which runs beside a node. It runs again after each restart of the node. */
export type Program = (node: HearsayNode, platform: VirtualPlatform) => unknown;

/** Options of a node whose name the cluster sets. */
export type CommonOptions = Omit<NodeOptions, "name">;

/** Options of `run` and `until`. */
export interface WaitOptions {
  /** Virtual time after which the wait fails. */
  readonly within?: number | string;
}

/** The latest process of a host. */
interface Launch {
  readonly node: HearsayNode;
  readonly options: NodeOptions;
  readonly program: Program | undefined;
}

/** Longer than any timeout of a node, and over soon if a test hangs. */
const RUN_WITHIN = "10m";
const UNTIL_WITHIN = "1m";
/** Virtual time between two checks of a condition. Finer than any interval of a node. */
const POLL_MS = 10;
/** Nodes of a formed cluster that the others join through. Two of them can fail. */
const SEEDS = 3;

export class VirtualCluster {
  readonly #fleet: Fleet;
  readonly #runs: Runs;
  readonly #rng: Rng;
  readonly #hosted = new Map<string, HostedProgram>();
  readonly #launches = new Map<string, Launch>();
  readonly #story: Story;
  /** The test's own clock and timers, which no fault changes. */
  readonly #test: VirtualPlatform;
  readonly #makeNode: MakeNode | undefined;
  #processes = 0;
  /** Stands for every `discovery` that is given as text. */
  readonly #all: Discovery = {
    name: "the virtual cluster",
    isRegistry: true,
    find: () => this.#fleet.hosts.filter(({ alive }) => alive).map(({ address }) => address),
  };

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: VirtualClusterOptions = {}) {
    const { seed = 1, network, wallMs, makeNode } = options;
    this.#makeNode = makeNode;
    this.#rng = rngOfSeed(seed);
    const fleet = new Fleet({
      rng: this.#rng.fork(),
      network,
      originMs: wallMs,
      ran: () => this.#runs.ran(),
      received: ({ index }, content) => this.#story.received(index, content),
      unknownName,
    });
    this.#fleet = fleet;
    this.#runs = new Runs(fleet.timeline);
    this.#story = new Story(fleet.timeline, () => fleet.hosts);
    const loop = new EventLoop(fleet, new HostClock());
    this.#test = new VirtualPlatform(loop, this.#rng.fork());
  }

  /**
   * Creates a node on a virtual machine that has the node's name. `start` opens virtual sockets. After `stop` or `kill`,
   * the next node of this name gets the same machine, with its address, clocks and disk. Seeds may be names of nodes. A
   * `discovery` that is a text, such as `"auto"`, finds all nodes that run.
   * @throws HearsayError `ERR_STATE` while a node of this name runs, and whatever `createNode` throws
   */
  createNode<Metadata = unknown>(options: NodeOptions<Metadata>): HearsayNode<Metadata> {
    const isPlatforms = typeof options?.discovery === "string";
    const resolved = resolveNodeOptions(
      isPlatforms ? { ...options, discovery: this.#all } : options,
    );
    const { name } = resolved;
    if (resolved.transport !== undefined) {
      throw optionError("transport", "none: a virtual cluster brings its own", resolved.transport);
    }
    const hosted = this.#hosted.get(name) ?? new HostedProgram(name, this.#fleet);
    this.#hosted.set(name, hosted);
    if (hosted.host.alive) {
      throw new HearsayError("ERR_STATE", `node ${name} is running: stop or kill it first`);
    }
    const run = ++this.#processes;
    const ports = virtualPorts(hosted, hosted.boot(), this.#rng.fork(), run, this.#fleet);
    // What a handler throws ends the test, unless the application listens for it.
    const unheard = ({ cause }: HearsayError): void => this.#runs.fail(cause);
    const made = this.#makeNode?.(options as NodeOptions, { ...ports, unheard });
    const node = made ?? new HearsayNode<Metadata>(resolved, { ...ports, unheard });
    this.#launches.set(name, {
      node: node as HearsayNode,
      options: options as NodeOptions,
      program: undefined,
    });
    this.#story.follow(node as HearsayNode);
    return node as HearsayNode<Metadata>;
  }

  /** Creates and starts a node, and runs a program beside it. If the program throws, the test's `run` rejects. */
  async launch(options: NodeOptions, program?: Program): Promise<HearsayNode> {
    const node = this.createNode(options);
    this.#launches.set(node.name, { node, options, program });
    await this.run(() => node.start());
    if (program !== undefined) this.#execute(node, program);
    return node;
  }

  /**
   * Launches a node for each name, and waits until all nodes see each other.
   * @param options the same for all, or a function of the name @default the first three nodes are the seeds of all
   */
  form<const Names extends readonly string[]>(
    names: Names,
    options: CommonOptions | ((name: string) => CommonOptions) = {},
    program?: Program,
  ): Promise<{ -readonly [Place in keyof Names]: HearsayNode }> {
    const seeds = names.slice(0, SEEDS);
    return this.run(async () => {
      const starts = names.map((name) => {
        const own = typeof options === "function" ? options(name) : options;
        return this.launch(
          { ...(own.discovery === undefined && { seeds }), ...own, name },
          program,
        );
      });
      const nodes = await Promise.all(starts);
      await this.until(() => nodes.every((node) => aliveTo(node) >= names.length));
      return nodes as { -readonly [Place in keyof Names]: HearsayNode };
    });
  }

  /**
   * Runs a program. Whenever the program waits, time passes.
   * @throws HearsayError `ERR_STALLED` if the program waits for something that does not happen within 10 virtual
   *   minutes, or within the time that is given
   */
  run<T>(program: () => T | Promise<T>, { within = RUN_WITHIN }: WaitOptions = {}): Promise<T> {
    if (typeof program !== "function") {
      throw optionError("program", "a function; `sleep` lets time pass", program);
    }
    return this.#runs.run(program, msOf(within, "within"));
  }

  /** Lets time pass: ms, or a time such as `"30s"`. */
  sleep(time: number | string): Promise<void> {
    return this.#runs.run(() => this.#test.sleep(time), msOf(time) + POLL_MS);
  }

  /**
   * Lets time pass until a condition holds.
   * @throws HearsayError `ERR_TIMEOUT` if it does not within a minute, or within the time that is given
   */
  async until(
    condition: () => boolean,
    { within = UNTIL_WITHIN }: WaitOptions = {},
  ): Promise<void> {
    const end = this.now() + msOf(within, "within");
    while (!isMet(condition)) {
      if (this.now() >= end) {
        throw new HearsayError("ERR_TIMEOUT", `not within ${String(within)}: ${String(condition)}`);
      }
      await this.sleep(POLL_MS);
    }
  }

  /** Calls back later; the returned function cancels that. No fault changes this timer. */
  setTimeout(callback: () => void, time: number | string): () => void {
    return this.#test.setTimeout(callback, time);
  }

  /** Virtual ms since the beginning. */
  now(): number {
    return this.#test.now();
  }

  /** Ms since 1970, by a correct clock. */
  wallMs(): number {
    return this.#test.wallMs();
  }

  /** A number in `[0, 1)`, the same for the same seed. */
  random(): number {
    return this.#test.random();
  }

  /** The node of this name that runs, or ran last. @throws HearsayError `ERR_OPTION` */
  node(name: string): HearsayNode {
    return this.#launchOf(name).node;
  }

  /** All nodes that run. */
  get nodes(): HearsayNode[] {
    const running = [...this.#launches.values()].filter(({ node }) => {
      return this.#fleet.get(node.name).alive;
    });
    return running.map(({ node }) => node);
  }

  /**
   * Ends a node's process as `kill -9` does. The other nodes have to detect that. Open promises of the node reject with
   * `ERR_STATE`, and its program does not go on.
   */
  async kill(target: NodeOrName): Promise<void> {
    const { node } = this.#launchOf(target);
    this.#story.log("test", `kill ${node.name}`);
    this.#hostedOf(target).kill();
    // Nothing of the process runs any more: this only settles promises, and the cluster need not wait for that.
    node.stop().catch((error: unknown) => this.#runs.fail(error));
  }

  /**
   * Starts a node again with the same options, program and disk. If it runs, it is killed first.
   * @returns the new node; the old one stays stopped
   */
  async restart(target: NodeOrName): Promise<HearsayNode> {
    const { node, options, program } = this.#launchOf(target);
    if (this.#fleet.get(node.name).alive) await this.kill(target);
    this.#story.log("test", `restart ${node.name}`);
    return this.launch(options, program);
  }

  /** Stops a node's process as SIGSTOP does, until `resume` or for a time. */
  pause(target: NodeOrName, time?: number | string): void {
    const host = this.#fleet.get(nameOf(target));
    const { loop } = host;
    this.#story.log("test", `pause ${host.name}`);
    host.pause();
    if (time !== undefined) this.setTimeout(() => loop.resume(), time);
  }

  /** As SIGCONT. */
  resume(target: NodeOrName): void {
    const host = this.#fleet.get(nameOf(target));
    this.#story.log("test", `resume ${host.name}`);
    host.resume();
  }

  /** Makes each callback of a node's process take so long, as on an overloaded machine; 0 ends that. */
  slow(target: NodeOrName, time: number | string): void {
    this.#fleet.get(nameOf(target)).loop.slow(msOf(time));
  }

  /** Sets a node's wall clock forward, or back: `"-1h"`. */
  stepClock(target: NodeOrName, time: number | string): void {
    const { name, clock } = this.#fleet.get(nameOf(target));
    this.#story.log("test", `clock ${name} ${time}`);
    clock.jump(signedMsOf(time));
  }

  /** Makes a node's clocks fast by a share such as 0.01, or slow if it is negative. */
  drift(target: NodeOrName, share: number): void {
    this.#fleet.get(nameOf(target)).drift(share);
  }

  /** The disk of a node's machine, with its faults. */
  disk(target: NodeOrName): VirtualDisk {
    return this.#hostedOf(target).disk;
  }

  /** Cuts groups of nodes off from each other. A node in no group reaches all. */
  partition(...groups: readonly (readonly NodeOrName[])[]): void {
    const names = groups.map((group) => group.map(nameOf));
    this.#story.log("test", `partition ${names.map((group) => group.join(" ")).join(" | ")}`);
    this.links.partition(names);
  }

  /** Ends partitions and cuts. Streams then deliver what they have held back. */
  repair(): void {
    this.#story.log("test", "repair");
    this.links.repair();
  }

  /** Ends all faults of the network, the disks and the clocks' pace, and resumes paused nodes. Killed nodes stay down. */
  calm(): void {
    this.#story.log("test", "calm");
    this.#fleet.calm();
    for (const { disk } of this.#hosted.values()) disk.mend();
  }

  /** All faults of the network: one-way cuts, loss, latency, bandwidth and others, by the names of nodes. */
  get links(): WorldLinks {
    return this.#fleet.links;
  }

  /** The history of members and faults, a line each. Print it when a test fails. */
  get story(): string {
    return this.#story.text;
  }

  /** A checksum of all that nodes have received, and when. Two runs of one seed have the same. */
  get fingerprint(): string {
    return this.#story.fingerprint;
  }

  #hostedOf(target: NodeOrName): HostedProgram {
    return this.#hosted.get(this.#launchOf(target).node.name) as HostedProgram;
  }

  #launchOf(target: NodeOrName): Launch {
    const launch = this.#launches.get(nameOf(target));
    if (launch === undefined) throw unknownName(nameOf(target));
    return launch;
  }

  /** Runs the code of an application until it ends or its process does. */
  #execute(node: HearsayNode, program: Program): void {
    const { loop } = this.#fleet.get(node.name);
    const platform = new VirtualPlatform(loop, this.#rng.fork());
    const outcome = (async () => program(node, platform))();
    outcome.catch((error: unknown) => {
      if (!loop.isEnded) this.#runs.fail(error);
    });
  }
}

function nameOf(target: NodeOrName): string {
  return typeof target === "string" ? target : target.name;
}

function unknownName(name: string): HearsayError {
  return optionError("name", "the name of a node of this cluster", name);
}

function aliveTo(node: HearsayNode): number {
  return node.members().filter(({ state }) => state === "alive").length;
}

/** @throws HearsayError `ERR_OPTION`, also for an async function: its promise would count as true */
function isMet(condition: () => boolean): boolean {
  if (typeof condition !== "function") throw optionError("condition", "a function", condition);
  const answer: unknown = condition();
  if (answer instanceof Promise) {
    throw optionError("condition", "a function that returns true or false", "a promise");
  }
  return Boolean(answer);
}
