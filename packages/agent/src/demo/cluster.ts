/**
 * A cluster of real agents on this machine. The class starts and stops the agents, injects faults,
 * and keeps the model up to date.
 *
 * Every child process is killed by its own pid: by `end`, by `endNow` when there is no time to
 * wait, or by the reaper if the demo process itself has died.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { AggregateJson } from "../answers/aggregates.ts";
import { AgentClient } from "../client/agent-client.ts";
import { DEMO_NODES } from "../configuration/options.ts";
import type { Environment } from "@hearsay/terminal";
import { AgentProcess } from "./agent-process.ts";
import type { Ending } from "./agent-process.ts";
import { DEMO_TOPIC, Greetings } from "./greetings.ts";
import { DEMO_MAP, mapText, SharedMap } from "./shared-map.ts";
import { DEMO_KEY, SharedState, stateText } from "./shared-state.ts";
import type { Processes } from "./shared-state.ts";
import type { DemoModel, DemoNode } from "./model.ts";
import { memoryText } from "./sentences.ts";
import { Watcher } from "./watcher.ts";

export interface ClusterOptions {
  readonly model: DemoModel;
  readonly env: Environment;
  /** Called when the model has changed. */
  readonly onUpdate: () => void;
}

interface Running {
  readonly process: AgentProcess;
  watcher: Watcher | undefined;
}

/**
 * The number of processes that start concurrently: enough to be quick, few enough for two cores.
 */
const STARTING_TOGETHER = 4;
/**
 * The number of seeds for a new node. It gets several because one or two may just have been killed.
 */
const SEEDS = 3;
/**
 * How long a leave may take before the process is killed. It exceeds the agent's own timeout of 8
 * s.
 */
const LEAVE_TIMEOUT_MS = 12_000;

const GONE: ReadonlySet<DemoNode["process"]> = new Set(["left", "killed", "failed"]);

const REAPER = fileURLToPath(new URL("./reaper.js", import.meta.url));

export class Cluster {
  readonly greetings: Greetings = new Greetings();
  readonly map: SharedMap = new SharedMap();
  readonly state: SharedState = new SharedState();
  readonly #options: ClusterOptions;
  readonly #running = new Map<string, Running>();
  readonly #reaper: ChildProcess;
  #nextNumber = 1;
  #memory: { readonly result: AggregateJson; readonly from: string } | undefined;
  #ending = false;
  /** The nodes on one side of the partition. The set is empty if there is no partition. */
  #island: ReadonlySet<string> = new Set();

  constructor(options: ClusterOptions) {
    this.#options = options;
    this.#reaper = spawn(process.execPath, [REAPER], {
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
    });
    this.#reaper.unref();
    for (const part of [this.#reaper, this.#reaper.stdin]) part?.on("error", () => {});
  }

  /**
   * Starts `count` nodes: first a single node, and then the others, which join it.
   * @throws Error if a node fails to start
   */
  async form(count: number): Promise<void> {
    await this.#start(this.#add());
    const others = Array.from({ length: count - 1 }, () => this.#add());
    const queue = others.values();
    const worker = async (): Promise<void> => {
      for (const node of queue) await this.#start(node);
    };
    await Promise.all(Array.from({ length: STARTING_TOGETHER }, worker));
  }

  /** One line each for the shared aggregate, state and map. */
  get shared(): readonly string[] {
    const memory =
      this.#memory === undefined ? [] : [memoryText(this.#memory.result, this.#memory.from)];
    const observers = this.#options.model.running.map(({ name }) => name);
    const map = this.map.isEmpty ? [] : [mapText(this.map, observers)];
    const state = observers.length === 0 ? [] : [stateText(this.state, this.processes)];
    return [...memory, ...state, ...map];
  }

  get processes(): Processes {
    const { nodes, running } = this.#options.model;
    const gone = nodes.filter(({ process }) => GONE.has(process)).map(({ name }) => name);
    return { running: new Map(running.map(({ name, pid }) => [name, pid])), gone };
  }

  /** Starts one more node. Returns `undefined` if the cluster already has the maximum size. */
  startAnother(): DemoNode | undefined {
    if (this.#options.model.nodes.length >= DEMO_NODES.most) return undefined;
    const node = this.#add();
    void this.#start(node).catch(() => {});
    return node;
  }

  /** Restarts a node in a new process, with the same name and address. */
  restart(node: DemoNode): boolean {
    if (this.#running.has(node.name)) return false;
    node.beliefs.clear();
    void this.#start(node).catch(() => {});
    return true;
  }

  kill(node: DemoNode): boolean {
    if (!this.#signal(node, "SIGKILL")) return false;
    this.#set(node, "killed");
    return true;
  }

  /** Windows has no SIGSTOP. */
  get canPause(): boolean {
    return process.platform !== "win32";
  }

  pause(node: DemoNode): boolean {
    if (!this.canPause) return false;
    if (node.process !== "running" || !this.#signal(node, "SIGSTOP")) return false;
    this.#set(node, "paused");
    return true;
  }

  resume(node: DemoNode): boolean {
    if (node.process !== "paused" || !this.#signal(node, "SIGCONT")) return false;
    this.#set(node, "running");
    return true;
  }

  get isPartitioned(): boolean {
    return this.#island.size > 0;
  }

  /** Partitions the network into two halves. */
  cut(): void {
    const { running } = this.#options.model;
    this.#island = new Set(running.slice(Math.ceil(running.length / 2)).map(({ name }) => name));
    this.#orderCuts();
  }

  heal(): void {
    this.#island = new Set();
    this.#orderCuts();
  }

  /** Publishes a greeting from this node to all nodes. */
  greet(node: DemoNode): boolean {
    if (node.process !== "running" || node.http === undefined) return false;
    const listeners = this.#options.model.running.map(({ name }) => name);
    const { text } = this.greetings.begin(node.name, listeners);
    const client = new AgentClient(node.http);
    // If the publish fails, the node is shown as gone, and its message counts as not received.
    client.publish(DEMO_TOPIC, Buffer.from(text)).catch(() => {});
    return true;
  }

  /** Sets this node's key in the shared map. The write is acknowledged once another node has it. */
  write(node: DemoNode): number | undefined {
    if (node.process !== "running" || node.http === undefined) return undefined;
    const value = this.map.next();
    const done = (): void => {
      this.map.acknowledge(node.name, value);
      this.#options.onUpdate();
    };
    // A failure is ignored, because an unacknowledged write carries no guarantee.
    new AgentClient(node.http)
      .writeKey(DEMO_MAP, node.name, value, { copies: 1, conflict: undefined })
      .then(done, () => {});
    return value;
  }

  /** Asks a running node to leave. This uses HTTP, because SIGTERM kills a process on Windows. */
  leave(node: DemoNode): boolean {
    if (node.process !== "running" || node.http === undefined) return false;
    // The exit status shows the result. An agent that misses the request is killed, and shown as
    // failed.
    new AgentClient(node.http).leave().catch(() => {});
    this.#set(node, "leaving");
    const bound = setTimeout(() => this.#signal(node, "SIGKILL"), LEAVE_TIMEOUT_MS);
    void this.#running.get(node.name)?.process.ended.then(() => clearTimeout(bound));
    return true;
  }

  /** Kills every process and waits until all of them have exited. */
  async end(): Promise<void> {
    const processes = [...this.#running.values()].map((running) => running.process);
    this.endNow();
    await Promise.all(processes.map((process) => process.ended));
    this.#reaper.stdin?.end();
  }

  /** Kills every process, paused ones too, without waiting. */
  endNow(): void {
    this.#ending = true;
    for (const { process, watcher } of this.#running.values()) {
      watcher?.stop();
      process.signal("SIGKILL");
    }
  }

  #orderCuts(): void {
    const { nodes } = this.#options.model;
    for (const node of nodes) {
      const isBeyond = ({ name }: DemoNode): boolean =>
        this.isPartitioned && this.#island.has(name) !== this.#island.has(node.name);
      const beyond = nodes.filter(isBeyond).flatMap(({ address }) => address ?? []);
      this.#running.get(node.name)?.process.cut(beyond);
    }
    this.#options.onUpdate();
  }

  #add(): DemoNode {
    return this.#options.model.add(`n${this.#nextNumber++}`);
  }

  async #start(node: DemoNode): Promise<void> {
    if (this.#ending) return;
    const { model, env } = this.#options;
    const seeds = model.running.filter(({ name }) => name !== node.name);
    const agent = new AgentProcess({
      name: node.name,
      bind: node.address ?? "127.0.0.1:0",
      join: seeds.slice(0, SEEDS).map(({ address }) => address ?? ""),
      env,
    });
    const running: Running = { process: agent, watcher: undefined };
    this.#running.set(node.name, running);
    if (agent.pid !== undefined) this.#reaper.stdin?.write(`+${agent.pid}\n`);
    node.pid = agent.pid;
    this.#set(node, "starting");
    void agent.ended.then((ending) => this.#onEnd(node, running, ending));
    const { address, http } = await agent.ready;
    node.address = address;
    node.http = http;
    if (this.isPartitioned) this.#orderCuts();
    if (node.process !== "starting" || this.#ending) return;
    running.watcher = new Watcher(http, {
      member: (member) => {
        model.observe(node.name, member);
        this.#options.onUpdate();
      },
      members: (members) => {
        model.observeAll(node.name, members);
        this.#options.onUpdate();
      },
      memory: (result) => {
        this.#memory = { result, from: node.name };
        this.#options.onUpdate();
      },
      greeting: (text) => {
        this.greetings.receive(node.name, text);
        this.#options.onUpdate();
      },
      change: (change) => {
        this.map.receive(node.name, change);
        this.#options.onUpdate();
      },
      stateChange: (change) => {
        this.state.receive(node.name, change);
        this.#options.onUpdate();
      },
    });
    // A failure is ignored: a node that exits before this write simply has no state.
    new AgentClient(http).setStateKey(DEMO_KEY, agent.pid).catch(() => {});
    this.#set(node, "running");
  }

  #onEnd(node: DemoNode, { process, watcher }: Running, { status, stderrTail }: Ending): void {
    watcher?.stop();
    this.#running.delete(node.name);
    if (process.pid !== undefined) this.#reaper.stdin?.write(`-${process.pid}\n`);
    if (node.process === "leaving" && status === 0) this.#set(node, "left");
    else if (node.process !== "killed") this.#set(node, "failed");
    if (node.process === "failed" && !this.#ending) node.stderrTail = stderrTail;
    node.pid = undefined;
    this.#options.onUpdate();
  }

  #signal(node: DemoNode, signal: NodeJS.Signals): boolean {
    return this.#running.get(node.name)?.process.signal(signal) ?? false;
  }

  #set(node: DemoNode, process: DemoNode["process"]): void {
    node.process = process;
    this.#options.onUpdate();
  }
}
