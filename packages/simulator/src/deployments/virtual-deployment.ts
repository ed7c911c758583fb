/**
 * Runs a program on several instances of a virtual cluster, and replaces the instances as
 * Kubernetes, Docker or PM2 would.
 *
 *     const program = (node) => node.map("flags").ready();
 *     const app = new VirtualDeployment(cluster, program, { end: "sigterm" });
 *     await app.scale(3);
 *     await app.roll();
 *
 * Every instance has a new name and an empty disk, and is ready when its program resolves. Each
 * method resolves when the old instances have exited and the new instances are ready. Await one
 * method before you call the next.
 * @see docs/testing.md#deployments
 * @module
 */
import { checkInteger, HearsayError, optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import type { Program, VirtualCluster } from "../programs/index.ts";
import { DEPLOYMENT_OPTIONS, MAX_INSTANCES, ROLL_OPTIONS } from "./deployment-options.ts";
import type { DeploymentOptions, DeploymentSettings, RollOptions } from "./deployment-options.ts";
import { Instance } from "./instance.ts";
import type { VirtualInstance } from "./instance.ts";
import { providerFor } from "./providers.ts";

type Range = readonly [lowMs: number, highMs: number];

/** The time from the start of a process to the start of its node. */
const BOOT_MS: Range = [100, 120];
const SLOW_GAP_MS: Range = [500, 2000];
/**
 * How long a process in a crash loop lives. Many of these processes do not finish their start-up.
 */
const CRASH_AFTER_MS: Range = [0, 3000];
/** PM2's `listen_timeout`. */
const RELOAD_WAIT_MS = 3000;
/**
 * The time limit of a whole operation. It is generous, because each wait has its own limit and a
 * large deployment has many waits.
 */
const WITHIN = "24h";

/**
 * Runs a program on several instances of a `VirtualCluster`, and replaces the instances as
 * Kubernetes, Docker or PM2 would. An instance is ready when its program resolves. Await each
 * method before you call the next.
 */
export class VirtualDeployment {
  readonly #cluster: VirtualCluster;
  readonly #program: Program;
  readonly #settings: DeploymentSettings;
  readonly #instances: Instance[] = [];
  /** Whether the nodes find each other through their option `database`. */
  readonly #usesDatabase: boolean;
  #isBusy = false;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(cluster: VirtualCluster, program: Program, options: DeploymentOptions = {}) {
    if (typeof program !== "function") throw optionError("program", "a function", program);
    this.#cluster = cluster;
    this.#program = program;
    this.#settings = DEPLOYMENT_OPTIONS.resolve(options);
    this.#usesDatabase = options.node?.database !== undefined && options.discovery === undefined;
  }

  /**
   * The nodes that a load balancer would use, which are those that are ready and not shutting down.
   * The oldest node comes first.
   */
  get nodes(): HearsayNode[] {
    const serving = this.#running.filter(({ readyAt }) => readyAt !== Infinity);
    return serving.map(({ name }) => this.#cluster.node(name));
  }

  /** All instances that have started so far, oldest first, including those that have exited. */
  get instances(): readonly VirtualInstance[] {
    return this.#instances;
  }

  /**
   * Starts instances, or stops the newest instances, until `count` are running.
   * @throws HearsayError `ERR_TIMEOUT` if an instance is not ready within five minutes. The other
   *   methods have the same limit.
   */
  scale(count: number): Promise<void> {
    return this.#operate(async (old) => {
      checkInteger("count", count, 0, MAX_INSTANCES);
      await (count > old.length ? this.#add(count - old.length) : this.#stop(old.slice(count)));
    });
  }

  /**
   * Performs a rolling deployment: replaces the instances in batches, starting with the oldest. The
   * options are `surge` and `batch`.
   */
  roll(options: RollOptions = {}): Promise<void> {
    return this.#operate(async (old) => {
      const { surge, batch = Math.ceil(old.length / 4) } = ROLL_OPTIONS.resolve(options);
      while (old.length > 0) {
        const replaced = old.splice(0, batch);
        if (surge) await this.#add(replaced.length);
        await this.#stop(replaced);
        if (!surge) await this.#add(replaced.length);
      }
    });
  }

  /**
   * Simulates the `Recreate` strategy of Kubernetes: stops all instances, and starts new instances
   * when the last old instance has exited.
   */
  recreate(): Promise<void> {
    return this.#operate(async (old) => {
      await this.#stop(old);
      await this.#add(old.length);
    });
  }

  /**
   * Simulates a power failure: kills all instances at once, regardless of the option `end`, and
   * starts new instances.
   */
  killAll(): Promise<void> {
    return this.#operate(async (old) => {
      await this.#stop(old, { ...this.#settings, end: "sigkill" });
      await this.#add(old.length);
    });
  }

  /**
   * Starts a second set of instances, and stops the whole first set when all new instances are
   * ready.
   */
  blueGreen(): Promise<void> {
    return this.#operate(async (old) => {
      await this.#add(old.length);
      await this.#stop(old);
    });
  }

  /**
   * Simulates a Kubernetes node drain: stops `count` random instances at once, by default half of
   * the instances, rounded up. Their replacements start at the same time.
   */
  drain(count?: number): Promise<void> {
    return this.#operate(async (old) => {
      const length = count ?? Math.ceil(old.length / 2);
      checkInteger("count", length, 0, old.length);
      const evicted = Array.from({ length }, () => this.#draw(old));
      await Promise.all([this.#stop(evicted), this.#add(length)]);
    });
  }

  /**
   * Stops one random instance and restarts it at the same address, `times` times. Every restarted
   * process except the last is stopped within 3 s, even if it is not ready.
   */
  crashLoop(times = 4): Promise<void> {
    return this.#operate(async (old) => {
      checkInteger("times", times, 1, MAX_INSTANCES);
      if (old.length === 0) return;
      let instance = await this.#restart(this.#draw(old));
      for (let i = 1; i < times; i++) {
        await this.#cluster.sleep(this.#between(CRASH_AFTER_MS));
        instance = await this.#restart(instance);
      }
      await instance.ready();
    });
  }

  /**
   * Restarts every instance at its address, as `pm2 restart all` does. No restart waits for
   * another; with `start: "slowly"` they begin 0.5 to 2 s apart.
   */
  restartAll(): Promise<void> {
    return this.#operate((old) => this.#spread(old, (instance) => this.#restart(instance)));
  }

  /**
   * Simulates `pm2 reload`: replaces one instance at a time. An old instance is stopped when its
   * replacement is ready, or after 3 s.
   */
  reload(): Promise<void> {
    return this.#operate(async (old) => {
      for (const instance of old) {
        await this.#cluster.sleep(this.#gapMs());
        await (await this.#start()).isReadyWithin(RELOAD_WAIT_MS);
        await instance.stop(this.#settings);
      }
      await Promise.all(this.#running.map((instance) => instance.ready()));
    });
  }

  get #running(): Instance[] {
    return this.#instances.filter(({ stoppingAt }) => stoppingAt === Infinity);
  }

  async #operate(operation: (running: Instance[]) => Promise<void>): Promise<void> {
    if (this.#isBusy) {
      const message = "another operation of this deployment is in progress; await it first";
      throw new HearsayError("ERR_STATE", message);
    }
    this.#isBusy = true;
    try {
      await this.#cluster.run(() => operation(this.#running), { within: WITHIN });
    } finally {
      this.#isBusy = false;
    }
  }

  #add(count: number): Promise<void> {
    return this.#spread(Array.from({ length: count }), () => this.#start());
  }

  /**
   * Starts an instance for each item, at the pace of the option `start`, and waits until all are
   * ready.
   */
  async #spread<T>(items: readonly T[], start: (item: T) => Promise<Instance>): Promise<void> {
    let delayMs = 0;
    const starts = items.map(async (item) => {
      delayMs += this.#gapMs();
      await this.#cluster.sleep(delayMs);
      await (await start(item)).ready();
    });
    await Promise.all(starts);
  }

  async #start(address?: string): Promise<Instance> {
    const cluster = this.#cluster;
    const { name, node } = this.#settings;
    await cluster.sleep(this.#between(BOOT_MS));
    const instance = new Instance(cluster, `${name}-${this.#instances.length + 1}`);
    this.#instances.push(instance);
    const discovery = this.#usesDatabase
      ? undefined
      : providerFor(this.#settings, instance, this.#instances, cluster);
    const bind = address === undefined ? {} : { bind: address };
    await instance.launch({ ...node, ...bind, discovery }, this.#program);
    return instance;
  }

  async #stop(instances: readonly Instance[], settings = this.#settings): Promise<void> {
    await Promise.all(instances.map((instance) => instance.stop(settings)));
  }

  async #restart(instance: Instance): Promise<Instance> {
    await instance.stop(this.#settings);
    return this.#start(instance.address);
  }

  #gapMs(): number {
    return this.#settings.start === "slowly" ? this.#between(SLOW_GAP_MS) : 0;
  }

  #between([lowMs, highMs]: Range): number {
    return lowMs + (highMs - lowMs) * this.#cluster.random();
  }

  /** Removes a random instance from the list. */
  #draw(instances: Instance[]): Instance {
    const index = Math.floor(this.#cluster.random() * instances.length);
    return instances.splice(index, 1)[0] as Instance;
  }
}
