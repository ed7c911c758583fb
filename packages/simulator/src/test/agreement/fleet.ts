/**
 * The processes of a history of agreement: carries out the commands of its plan, and keeps the books on what each has suffered.
 * @module
 */
import type { HearsayNode } from "../../../../hearsay/src/node/node.ts";
import { VirtualArbiter } from "../../programs/index.ts";
import type { CommonOptions, Program } from "../../programs/index.ts";
import type { VirtualCluster, VirtualPlatform } from "../../programs/index.ts";
import { ScenarioError } from "../../scenario/scenario-text.ts";
import type { Counted, Memory } from "./census.ts";
import type { Setup } from "./setup.ts";

export interface Process extends Counted {
  readonly node: HearsayNode;
  readonly platform: VirtualPlatform;
  isEnding: boolean;
  isFinished: boolean;
  isWorker: boolean;
  /** From the command `reopen` until the rings of the job and of the locks are open again. */
  isReopening: boolean;
  /** Pauses and overloads whose end it has not seen yet. Meanwhile it cannot know that its lease has ended. */
  stalls: number;
  isSlow: boolean;
}

interface FleetDependencies {
  readonly program: Program;
  /** A process has ended, or stands still. */
  stopped(process: Process): void;
  closing(process: Process): void;
  exited(process: Process, isCrash: boolean): void;
  roleChanged(process: Process): void;
  open(process: Process): void;
  reopen(process: Process, closedMs: number): Promise<void>;
  /** A fault has ended, or a process starts on a used disk. */
  returned(): void;
  diskFailed(process: Process): void;
  diskErased(memory: Memory): void;
}

const SEEDS = 3;
/** Longer than a lease. */
const PAUSE_MS = 7000;
const ORDERLY =
  /^(?:run|bootstrap|calm|revive|leave|stop|close|kill|re\w+|add|open|role|weight|upgrade)\b(?<!repair)/u;
/** The faults that `repair` ends. */
const PARTITIONS = /^(?:partition|bridge|ring|isolate|cut|coordinator isolate)\b/u;
/** The commands that leave no fault of the network, a disk or the arbiter behind. */
const TRANSIENT = /^(?:pause|repair|drift|skew|coordinator)\b/u;

export class Fleet {
  /** By name, the processes that have not ended. */
  readonly running: Map<string, Process> = new Map();
  readonly retired: Set<string> = new Set();
  /** Whether only an operator has acted: no fault of network, clocks or disks. */
  isOrderly = true;
  hasKilled = false;
  isRevived = false;
  wasLossy = false;
  /** Whether a wall clock has been stepped or has drifted. */
  hasSkew = false;
  /** Whether wall clocks differ by more than the manual allows. */
  hasWrongClock = false;
  /** Whether new processes run an earlier release. */
  startsOld = false;
  /** The configured addresses of machines that no longer exist, until an operator removes them. */
  retiredAddresses: readonly string[];
  #isPartitioned = false;
  #hasLastingFault = false;
  readonly #setup: Setup;
  readonly #dependencies: FleetDependencies;
  readonly #memories = new Map<string, Memory>();
  readonly #names: Set<string>;
  /** The names that the command `open` has given. */
  readonly #opened = new Set<string>();
  #cluster: VirtualCluster | undefined;
  #arbiter: VirtualArbiter | undefined;

  constructor(setup: Setup, dependencies: FleetDependencies) {
    this.#setup = setup;
    this.#dependencies = dependencies;
    this.#names = new Set(Array.from({ length: setup.nodes }, (_, i) => `n${i + 1}`));
    const length = setup.start?.retired ?? 0;
    this.retiredAddresses = Array.from({ length }, (_, i) => `10.99.0.${i + 1}:7946`);
  }

  get cluster(): VirtualCluster {
    return this.#cluster as VirtualCluster;
  }

  get arbiter(): VirtualArbiter {
    return (this.#arbiter ??= new VirtualArbiter(this.cluster));
  }

  /** Those that have not begun to end. */
  get staying(): Process[] {
    return [...this.running.values()].filter(({ isEnding }) => !isEnding);
  }

  /** Whether a fault may be silencing a running process. */
  get isDisturbed(): boolean {
    const isStalled = [...this.running.values()].some(({ stalls }) => stalls > 0);
    return isStalled || this.#isPartitioned || this.#hasLastingFault;
  }

  begin(cluster: VirtualCluster, names: readonly string[]): void {
    this.#cluster = cluster;
    for (const name of this.#names) if (!names.includes(name)) this.#names.delete(name);
  }

  options(name: string): CommonOptions {
    const { hasList, hasDisks, start } = this.#setup;
    const seeds = this.joins(name) ? [] : this.addressesOf(name);
    const discovery = hasList ? "auto" : start?.by === "list" ? seeds : undefined;
    return {
      ...(discovery === undefined ? { seeds } : { discovery, seeds: [] }),
      tags: { role: "worker" },
      ...(hasDisks && { maps: { snapshots: "data" } }),
    };
  }

  /** Whether a process finds the cluster with `node.join()`. */
  joins(name: string): boolean {
    const by = this.#setup.start?.by;
    return (by === "join" || by === "joinSeed") && name !== "n1";
  }

  opensAtStart(name: string): boolean {
    return this.#setup.late === undefined || this.isRevived || this.#opened.has(name);
  }

  /** Unless the setup fixes them, seeds are some nodes that should run, and some that do. */
  addressesOf(name: string): string[] {
    const { start } = this.#setup;
    if ((start?.by === "firstNode" || start?.by === "join") && name === "n1") return [];
    const names = [...this.#names];
    if (start !== undefined) return [...names.slice(0, start.count), ...this.retiredAddresses];
    const wanted = names.filter((one) => !this.retired.has(one));
    const ready = this.staying.map(({ node }) => node.name);
    return [...new Set([...wanted.slice(0, SEEDS), ...ready.slice(0, SEEDS)])];
  }

  /** Whether a process would get an answer or a refusal from an address. */
  connects(name: string, address: string): boolean {
    const isPaused = [name, address].some((one) => (this.running.get(one)?.stalls ?? 0) > 0);
    return !isPaused && this.#names.has(address) && this.cluster.links.connects(name, address);
  }

  /** As an operator: restarts all processes without the addresses of retired machines. */
  async removeRetiredAddresses(): Promise<void> {
    this.retiredAddresses = [];
    const names = [...this.running.keys()];
    for (const name of names) await this.#kill(name);
    for (const name of names) await this.#launch(name);
  }

  enter(node: HearsayNode, platform: VirtualPlatform): Process {
    const kept = this.#memories.get(node.name);
    // The manual promises updates on disk only at the quorum level.
    const { hasDisks, policy } = this.#setup;
    const isVolatile =
      !hasDisks || policy === "all" || policy === "arbiter" || policy === "default";
    const memory = kept?.isLost === false ? kept : { isLost: false, isVolatile };
    const states = { isEnding: false, isFinished: false, isWorker: true, stalls: 0, isSlow: false };
    const process = { name: node.name, node, platform, memory, isReopening: false, ...states };
    this.#memories.set(node.name, process.memory);
    this.running.set(node.name, process);
    return process;
  }

  async obey(line: string, usual: () => Promise<void>): Promise<void> {
    const [verb = "", ...words] = line.split(" ");
    const names = words.filter((word) => /^[nx]\d+$/u.test(word));
    const last = words.at(-1) ?? "";
    this.#note(line, verb);
    if (verb === "upgrade") return void (this.startsOld = false);
    if (verb === "arbiter") return this.#breakArbiter(words[0], names, Number(last));
    if (verb === "coordinator") return this.#strikeCoordinator(last);
    if (verb === "add") return this.#launch(last);
    if (verb === "revive") return this.#revive();
    const unknown = names.slice(0, verb === "replace" ? 1 : undefined);
    if (unknown.some((name) => !this.#names.has(name))) throw new ScenarioError(0, line);
    if (verb === "replace") return this.#replace(names[0] as string, last);
    if (verb === "calm") this.#calm();
    let isUsual = names.length === 0;
    for (const name of names) isUsual = !(await this.#befall(name, verb, last));
    if (isUsual) await usual();
  }

  #note(line: string, verb: string): void {
    this.wasLossy ||= verb === "loss";
    this.hasWrongClock ||= verb === "clock";
    this.hasSkew ||= verb === "clock" || verb === "drift" || verb === "skew";
    if ((verb === "calm" || verb === "repair") && this.isDisturbed) this.#dependencies.returned();
    if (verb === "calm") this.#isPartitioned = this.#hasLastingFault = false;
    if (ORDERLY.test(line)) return;
    this.isOrderly = false;
    if (line === "repair") this.#isPartitioned = false;
    else if (PARTITIONS.test(line)) this.#isPartitioned = true;
    else if (!TRANSIENT.test(line)) this.#hasLastingFault = true;
  }

  /** Returns whether the command is one of this file. */
  async #befall(name: string, verb: string, last: string): Promise<boolean> {
    const process = this.running.get(name);
    switch (verb) {
      case "leave":
      case "stop":
      case "close":
        if (process?.isEnding === false) this.#end(process, verb);
        return true;
      case "kill":
        await this.#kill(name);
        return true;
      case "restart":
      case "reinstall":
        await this.#kill(name);
        if (verb === "reinstall") this.#wipe(name);
        await this.#launch(name);
        return true;
      case "skew":
        this.cluster.stepClock(name, Number(last));
        return true;
      case "retire":
        this.retired.add(name);
        return true;
      case "open":
        this.#open(name);
        return true;
      case "remove":
        await this.#remove(name);
        return true;
      case "role":
      case "weight":
        if (process?.isEnding === false) this.setTag(process, verb, last);
        return true;
      case "reopen":
        if (process?.isReopening === false) this.#reopen(process, Number(last));
        return true;
      case "disk":
        if (process !== undefined && (last === "full" || last === "denied"))
          this.#dependencies.diskFailed(process);
        return false;
      case "pause":
      case "slow":
      case "stall":
        if (process !== undefined) this.#stall(process, verb !== "pause");
        return false;
      default:
        return false;
    }
  }

  setTag(process: Process, tag: string, value: string): void {
    const { node, platform } = process;
    if (tag === "role" && process.isWorker !== (value === "worker")) {
      process.isWorker = !process.isWorker;
      this.#dependencies.roleChanged(process);
    }
    platform.setTimeout(() => {
      if (process.isEnding) return;
      const tags = Object.fromEntries(node.member(node.name)?.tags ?? []);
      node.setTags({ ...tags, [tag]: value }).catch(() => {});
    }, 1);
  }

  /** The process does so itself, when it is not paused. */
  #end(process: Process, how: "leave" | "stop" | "close"): void {
    const { node, platform } = process;
    process.isEnding = true;
    this.#dependencies.closing(process);
    const end = async (): Promise<void> => {
      await node[how]().catch(() => {});
      await node.stop();
      this.#bury(process, false);
    };
    platform.setTimeout(() => void end(), 1);
  }

  #open(name: string): void {
    const process = this.running.get(name);
    if (process !== undefined && !this.#opened.has(name)) {
      process.platform.setTimeout(() => this.#dependencies.open(process), 1);
    }
    this.#opened.add(name);
  }

  async #remove(name: string): Promise<void> {
    const [operator] = this.staying;
    if (operator === undefined || this.running.has(name)) throw new ScenarioError(0, name);
    await this.cluster.until(() => operator.node.member(name)?.state !== "alive");
    await operator.node.forceLeave(name);
  }

  #reopen(process: Process, closedMs: number): void {
    process.isReopening = true;
    const reopen = async (): Promise<void> => {
      await this.#dependencies.reopen(process, closedMs);
      process.isReopening = false;
    };
    process.platform.setTimeout(() => void reopen(), 1);
  }

  async #kill(name: string): Promise<void> {
    const process = this.running.get(name);
    if (process === undefined) return;
    this.hasKilled ||= !process.isEnding;
    this.#bury(process, true);
    await this.cluster.kill(name);
  }

  #bury(process: Process, isCrash: boolean): void {
    if (process.isFinished) return;
    process.isFinished = process.isEnding = true;
    process.memory.isLost ||= process.memory.isVolatile;
    this.running.delete(process.node.name);
    this.#dependencies.exited(process, isCrash);
    this.#dependencies.stopped(process);
  }

  async #launch(name: string, files?: ReadonlyMap<string, Uint8Array>): Promise<void> {
    this.#names.add(name);
    this.retired.delete(name);
    const launched = this.cluster.launch(
      { ...this.options(name), name },
      this.#dependencies.program,
    );
    if (files !== undefined) this.cluster.disk(name).replace(files);
    if (this.cluster.disk(name).copy().size > 0) this.#dependencies.returned();
    await launched;
  }

  async #replace(name: string, heir: string): Promise<void> {
    await this.#kill(name);
    this.retired.add(name);
    const memory = this.#memories.get(name);
    if (memory !== undefined) this.#memories.set(heir, memory);
    this.#memories.delete(name);
    await this.#launch(heir, this.cluster.disk(name).copy());
  }

  async #strikeCoordinator(how: string): Promise<void> {
    const process = this.staying.find(({ node }) => {
      return node.rings().some((ring) => ring.name === "work" && ring.coordinator === node.name);
    });
    if (process === undefined) return;
    const { name } = process.node;
    await this.#befall(name, how, "");
    if (how === "isolate") this.cluster.links.isolate([name]);
    if (how === "pause") this.cluster.pause(name, PAUSE_MS);
  }

  #wipe(name: string): void {
    const memory = this.#memories.get(name);
    this.cluster.disk(name).replace();
    if (memory === undefined) return;
    memory.isLost = true;
    this.#dependencies.diskErased(memory);
  }

  #stall(process: Process, isSlow: boolean): void {
    if (isSlow && process.isSlow) return;
    process.stalls++;
    process.isSlow ||= isSlow;
    this.#dependencies.stopped(process);
    if (!isSlow) endStall(process);
  }

  #calm(): void {
    this.arbiter.mend();
    for (const process of this.running.values()) if (process.isSlow) endStall(process);
  }

  #breakArbiter(fault: string | undefined, names: readonly string[], ms: number): void {
    const { arbiter } = this;
    if (fault === "down") arbiter.isDown = true;
    else if (fault === "lossy") arbiter.losesAnswers = true;
    else if (fault === "slow") arbiter.delayMs = ms;
    else if (fault === "mended") arbiter.mend();
    for (const name of names) arbiter.cutOff.add(name);
  }

  async #revive(): Promise<void> {
    const { cluster, running, retired } = this;
    for (const name of running.keys()) if (!this.opensAtStart(name)) this.#open(name);
    this.isRevived = true;
    await cluster.until(() =>
      [...running.values()].every((one) => !one.isEnding && !one.isReopening),
    );
    // The process of a closed node exits. Without faults, the node's own notice must be enough.
    for (const name of this.isOrderly ? [] : retired) {
      if (!running.has(name)) await cluster.kill(name);
    }
    for (const name of this.#names) {
      if (!running.has(name) && !retired.has(name)) await this.#launch(name);
    }
    while (running.size < this.#setup.least) await this.#launch(`y${this.#names.size}`);
    if (this.#setup.hasList || this.#setup.start !== undefined) return;
    // Seeds are fixed here. In a deployment, a name in DNS would lead to the nodes of today.
    const [first = "", ...others] = running.keys();
    for (const name of others) {
      const node = cluster.node(name);
      if (node.member(first)?.state !== "alive") void node.join(first).catch(() => {});
    }
  }
}

/** Timers ring only when the process goes on, after those that are late. */
function endStall(process: Process): void {
  const { platform } = process;
  platform.setTimeout(() => platform.setTimeout(() => process.stalls--, 1), 1);
}
