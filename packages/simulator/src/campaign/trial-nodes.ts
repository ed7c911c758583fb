/**
 * Manages the nodes of a trial, and applies the trial's commands to them.
 * @module
 */
import { seedOf } from "../programs/ports.ts";
import type { VirtualCluster, CommonOptions, Program } from "../programs/index.ts";
import { changeLinks, isLinkChange } from "../scenario/link-changes.ts";
import type { ScenarioCommand } from "../scenario/scenario-command.ts";
import { ScenarioError } from "../scenario/scenario-text.ts";
import type { DiskCommand, DiskState } from "./trial-command.ts";

/**
 * The delay of a slow virtual disk, as on a busy machine. It lets other faults occur during a
 * write.
 */
const SLOW_DISK_MS = 2000;
/** The number of seed nodes, as in `VirtualCluster.form`. */
const SEEDS = 3;

export class TrialNodes {
  readonly #cluster: VirtualCluster;
  readonly #options: CommonOptions | ((name: string) => CommonOptions) | undefined;
  readonly #program: Program | undefined;
  #seeds: readonly string[] = [];
  readonly #names = new Set<string>();
  readonly #leaving: Promise<void>[] = [];

  constructor(
    cluster: VirtualCluster,
    options: CommonOptions | ((name: string) => CommonOptions) | undefined,
    program: Program | undefined,
  ) {
    this.#cluster = cluster;
    this.#options = options;
    this.#program = program;
  }

  async form(names: readonly string[]): Promise<void> {
    this.#seeds = names.slice(0, SEEDS).map(seedOf);
    for (const name of names) this.#names.add(name);
    await this.#cluster.form(names, (name) => this.#optionsOf(name), this.#program);
  }

  /** @throws ScenarioError for a command that is not supported for nodes that run programs */
  async obey(command: ScenarioCommand | DiskCommand, line: number): Promise<void> {
    const cluster = this.#cluster;
    if (command.type !== "disk" && isLinkChange(command)) {
      return changeLinks(command, cluster.links);
    }
    switch (command.type) {
      case "run":
        return cluster.sleep(command.ms);
      case "calm":
        return cluster.calm();
      case "add":
        for (const name of command.names) await this.#add(name, line);
        return;
      case "kill":
      case "vanish":
      case "proxy":
      case "restart":
      case "leave":
      case "pause":
      case "resume":
      case "slow":
      case "stall":
      case "clock":
      case "drift":
      case "disk":
        for (const name of command.names) {
          if (!this.#exists(name)) throw new ScenarioError(line, `there is no node ${name}`);
          await this.#applyToNode(name, command);
        }
        return;
      default:
        throw new ScenarioError(line, `the command ${command.type} is not available in a trial`);
    }
  }

  /** Starts all nodes that are down, after the faults. */
  async reviveAll(): Promise<void> {
    await Promise.all(this.#leaving);
    const running = new Set(this.#cluster.nodes.map(({ name }) => name));
    for (const name of this.#names) if (!running.has(name)) await this.#cluster.restart(name);
  }

  /** Asks the cluster instead of `#names`, because the trial may have launched the node itself. */
  #exists(name: string): boolean {
    try {
      return this.#cluster.node(name).name === name;
    } catch {
      return false;
    }
  }

  async #add(name: string, line: number): Promise<void> {
    if (this.#names.has(name)) throw new ScenarioError(line, `node ${name} already exists`);
    this.#names.add(name);
    this.#cluster.log.fault("add", `add ${name}`, [name]);
    await this.#cluster.launch({ ...this.#optionsOf(name), name }, this.#program);
  }

  async #applyToNode(name: string, command: NodeFault): Promise<void> {
    const cluster = this.#cluster;
    switch (command.type) {
      case "kill":
        return cluster.kill(name);
      case "vanish":
        return cluster.vanish(name);
      case "proxy":
        return cluster.restartProxy(name, command.forMs);
      case "restart":
        await cluster.restart(name);
        return;
      case "leave": {
        const node = cluster.node(name);
        if (!cluster.nodes.includes(node)) return;
        cluster.log.fault("leave", `leave ${name}`, [name]);
        // Do not wait, because a paused node leaves only after it resumes.
        this.#leaving.push(node.leave().then(() => node.stop(), ignore));
        return;
      }
      case "pause":
        return cluster.pause(name, command.forMs, {
          fullAcceptQueue: command.fullAcceptQueue === true,
        });
      case "resume":
        return cluster.resume(name);
      case "slow":
        return cluster.slow(name, command.ms);
      case "stall":
        return cluster.stall(name, command.forMs, command.everyMs);
      case "clock":
        return cluster.stepClock(name, command.ms);
      case "drift":
        return cluster.drift(name, command.share);
      case "disk":
        return this.#changeDisk(name, command.state);
    }
  }

  #changeDisk(name: string, state: DiskState): void {
    const disk = this.#cluster.disk(name);
    if (state === "full") disk.isFull = true;
    else if (state === "denied") disk.isDenied = true;
    else if (state === "slow") disk.delayMs = SLOW_DISK_MS;
    else if (state === "damaged") disk.damage();
    else if (state === "undone") disk.undo();
    else disk.mend();
  }

  #optionsOf(name: string): CommonOptions {
    const options = typeof this.#options === "function" ? this.#options(name) : this.#options;
    return { seeds: this.#seeds, ...options };
  }
}

/** Ignores the expected rejection of `leave()` when the node is killed while it leaves. */
function ignore(): void {}

type NodeFault =
  | DiskCommand
  | Extract<
      ScenarioCommand,
      {
        type:
          | "kill"
          | "vanish"
          | "proxy"
          | "restart"
          | "leave"
          | "pause"
          | "resume"
          | "slow"
          | "stall"
          | "clock"
          | "drift";
      }
    >;
