/**
 * One process of a deployment, from its start to its exit.
 *
 *     start ──▶ the program resolves: ready ──▶ stop ──▶ exit
 *       └────────────────────────────────────────▲
 *
 * `cluster.kill` also counts as an exit, and `cluster.restart` gives the instance a new process.
 * @module
 */
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import type { NodeOptions } from "../../../hearsay/src/node/options/node-options.ts";
import type { Program, VirtualCluster, VirtualPlatform } from "../programs/index.ts";
import type { DeploymentSettings } from "./deployment-options.ts";

/**
 * The lifetime of one process in a deployment. Times are values of `cluster.now()`, and are
 * `Infinity` until the event happens. `cluster.restart` resets all fields after `startedAt`.
 */
export interface VirtualInstance {
  /** The name of the instance's node. */
  readonly name: string;
  readonly address: string;
  readonly startedAt: number;
  /** The time at which the instance's program resolved. */
  readonly readyAt: number;
  /** The time at which the deployment began to stop the process, or the test killed the process. */
  readonly stoppingAt: number;
  readonly exitedAt: number;
  /** Whether the process was killed before its node had closed. */
  readonly wasKilled: boolean;
}

/**
 * How long an instance may take to become ready. The value is below the default time limit of
 * `cluster.run`.
 */
const READY_WITHIN_MS = 300_000;

export class Instance implements VirtualInstance {
  readonly name: string;
  address = "";
  readonly startedAt: number;
  readyAt: number = Infinity;
  stoppingAt: number = Infinity;
  exitedAt: number = Infinity;
  wasKilled = false;
  readonly #cluster: VirtualCluster;
  #platform: VirtualPlatform | undefined;
  #onReady: (() => void) | undefined;
  #onKilled: (() => void) | undefined;
  /**
   * The exit time of each earlier process of this instance, keyed by the description of the
   * process.
   */
  readonly #earlierExits = new Map<string, number>();

  constructor(cluster: VirtualCluster, name: string) {
    this.#cluster = cluster;
    this.name = name;
    this.startedAt = cluster.now();
    cluster.watch(name, { killed: () => this.#killed(), restarting: () => this.#restarting() });
  }

  /** The description that identifies the latest process to discovery providers. */
  get process(): string {
    const restarts = this.#earlierExits.size;
    return restarts === 0 ? this.name : `${this.name}, restart ${restarts}`;
  }

  /**
   * Returns the exit time of the described process, or `undefined` if the process belongs to
   * another instance.
   */
  exitOf(description: string): number | undefined {
    return description === this.process ? this.exitedAt : this.#earlierExits.get(description);
  }

  /** Resolves when the node has started and the program has begun. */
  async launch(options: Omit<NodeOptions, "name">, program: Program): Promise<void> {
    await this.#cluster.launch({ ...options, name: this.name }, async (node, platform) => {
      this.address = node.address;
      this.#platform = platform;
      try {
        await program(node, platform);
      } catch (error) {
        // When a node closes during start-up, the promises that the program awaits are rejected.
        // That is not a failure of the program.
        if (this.stoppingAt === Infinity) throw error;
      }
      if (this.stoppingAt !== Infinity || this.#platform !== platform) return;
      this.readyAt = this.#cluster.now();
      this.#onReady?.();
    });
  }

  /** Waits until the instance is ready, and returns whether it became ready in time. */
  async isReadyWithin(ms: number): Promise<boolean> {
    if (this.readyAt === Infinity) await this.#within(ms, (done) => (this.#onReady = done));
    return this.readyAt !== Infinity;
  }

  /** @throws HearsayError `ERR_TIMEOUT` */
  async ready(): Promise<void> {
    if (await this.isReadyWithin(READY_WITHIN_MS)) return;
    const advice = this.wasKilled
      ? "The test killed it during start-up; call cluster.restart() to let the deployment continue"
      : "Its program must resolve when the instance can serve; do not await endless loops in it";
    const message = `instance ${this.name} is not ready after ${READY_WITHIN_MS} ms. ${advice}`;
    throw new HearsayError("ERR_TIMEOUT", message);
  }

  /** Resolves when the process has exited. */
  async stop({ end, grace }: DeploymentSettings): Promise<void> {
    if (this.exitedAt !== Infinity) return;
    this.stoppingAt = this.#cluster.now();
    const description = this.process;
    const platform = this.#platform;
    let isClosed = false;
    // A process whose program has not begun has no signal handler.
    if (end !== "sigkill" && platform !== undefined) {
      await this.#within(end === "sigterm" ? grace : Infinity, (done, fail) => {
        this.#onKilled = done;
        // A signal reaches a process through its event loop, so a paused process gets it late.
        platform.setTimeout(() => {
          const closed = this.#cluster.node(this.name).close();
          closed.then(() => (isClosed = true)).then(done, fail);
        }, 0);
      });
    }
    if (this.exitOf(description) !== Infinity) return;
    this.#exit(!isClosed);
    // The process exits when its node has closed, which also cancels the program's timers.
    await this.#cluster.kill(this.name);
  }

  #exit(wasKilled: boolean): void {
    this.wasKilled = wasKilled;
    this.exitedAt = this.#cluster.now();
    this.stoppingAt = Math.min(this.stoppingAt, this.exitedAt);
    this.#platform = undefined;
  }

  #killed(): void {
    if (this.exitedAt !== Infinity) return;
    this.#exit(true);
    this.#onKilled?.();
  }

  #restarting(): void {
    this.#killed();
    this.#earlierExits.set(this.process, this.exitedAt);
    this.readyAt = this.stoppingAt = this.exitedAt = Infinity;
    this.wasKilled = false;
  }

  #within(ms: number, wait: (done: () => void, fail: (error: unknown) => void) => void) {
    let cancel: (() => void) | undefined;
    return new Promise<void>((resolve, reject) => {
      if (ms < Infinity) cancel = this.#cluster.setTimeout(resolve, ms);
      wait(resolve, reject);
    }).finally(() => cancel?.());
  }
}
