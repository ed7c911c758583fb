/**
 * Instances that all ask for the same tick every few seconds, each by its own wall clock.
 * @module
 */
import type { HearsayNode, NodeOptions, RingOptions } from "../../../hearsay/src/entry/index.ts";
import { VirtualArbiter } from "../programs/virtual-arbiter.ts";
import { VirtualCluster } from "../programs/virtual-cluster.ts";
import { VirtualDatabase } from "../programs/virtual-database.ts";
import type { VirtualClusterOptions } from "../programs/virtual-cluster.ts";

export type PolicyName = "all" | "majority" | "oldest" | "arbiter";

/** `database` is the node option; `databaseArbiter` is only its arbiter, as `postgresArbiter(pool)` is. */
export type SetUp = PolicyName | "database" | "databaseArbiter";

interface InstanceOptions extends Omit<NodeOptions, "name"> {
  /** How far its wall clock is behind, such as `"4m"`. */
  readonly behind?: string;
}

/** Does an operator's work for killed voters, because seeds cannot show that they are gone. */
export async function removeMissing(cluster: VirtualCluster): Promise<void> {
  await cluster.sleep("10s");
  for (const node of cluster.nodes) {
    const missing = node.rings().flatMap(({ halt }) => halt?.missing ?? []);
    for (const name of missing) await cluster.run(() => node.forceLeave(name));
  }
}

export class TickFleet {
  readonly cluster: VirtualCluster;
  readonly arbiter: VirtualArbiter;
  readonly database: VirtualDatabase;
  /** By key, the instances that ran the tick. */
  readonly runs: Map<string, string[]> = new Map();
  /** Keys that a `trouble` event has reported as skipped. */
  readonly skipped: Set<string> = new Set();
  readonly troubles: Set<string> = new Set();
  readonly #refused = new Set<string>();
  readonly #ending = new Set<string>();
  readonly #periodMs: number;

  constructor(options: VirtualClusterOptions, periodMs = 2000) {
    this.cluster = new VirtualCluster({ network: { latencyMs: [1, 5] }, ...options });
    this.arbiter = new VirtualArbiter(this.cluster);
    this.database = new VirtualDatabase(this.cluster);
    this.#periodMs = periodMs;
  }

  get repeated(): string[] {
    const twice = [...this.runs].filter(([, names]) => names.length > 1);
    return twice.map(([key, names]) => `${key} on ${names.join(" and ")}`);
  }

  /** Ticks that were refused, ran nowhere, and were not reported. */
  get lostSilently(): string[] {
    return [...this.#refused].filter((key) => !this.runs.has(key) && !this.skipped.has(key));
  }

  /** Starts instances together. By default, they join all that run. */
  async start(names: string[], setUp: SetUp, given: InstanceOptions = {}): Promise<void> {
    const { cluster } = this;
    const { behind, ...own } = given;
    const options = setUp === "database" ? { ...own, database: this.database } : own;
    const seeds = [...cluster.nodes.map(({ name }) => name), ...names];
    const found = options.discovery === undefined ? { seeds } : {};
    const launch = (name: string): Promise<HearsayNode> => {
      return cluster.launch({ name, ...found, ...options }, async (node, platform) => {
        if (behind !== undefined) cluster.stepClock(name, `-${behind}`);
        node.on("trouble", ({ error }) => {
          this.troubles.add(error.code);
          if (error.code !== "ERR_TICK_SKIPPED") return;
          for (const key of error.received as string[]) this.skipped.add(key);
        });
        const ringOptions = (): RingOptions => {
          if (setUp === "database") return {};
          if (setUp === "arbiter")
            return { policy: { arbiter: this.arbiter.client(node, platform) } };
          if (setUp !== "databaseArbiter") return { policy: setUp };
          return { policy: { arbiter: this.database.client(name).connect(undefined).arbiter } };
        };
        const ring = node.ring("cron", ringOptions());
        for (;;) {
          const slot = Math.floor(platform.wallMs() / this.#periodMs) + 1;
          await platform.sleep(slot * this.#periodMs - platform.wallMs());
          if (this.#ending.has(name)) return;
          const key = `bill:${slot}`;
          void ring.once(key).then((isMine) => this.#note(key, name, isMine));
        }
      });
    };
    await cluster.run(() => Promise.all(names.map(launch)));
  }

  async end(names: string[], how: "close" | "kill"): Promise<void> {
    const { cluster } = this;
    const end = async (name: string): Promise<void> => {
      this.#ending.add(name);
      if (how === "close") await cluster.node(name).close();
      await cluster.kill(name);
    };
    await cluster.run(() => Promise.all(names.map(end)));
  }

  /** Waits for a time, and up to one period more, so that faults hit every phase of a tick. */
  sleep(ms: number): Promise<void> {
    return this.cluster.sleep(ms + Math.floor(this.#periodMs * this.cluster.random()));
  }

  /** Rejects unless a further tick runs within this time. */
  async untilTickRuns(within = "40s"): Promise<void> {
    const { size } = this.runs;
    await this.cluster.until(() => this.runs.size > size, { within });
  }

  #note(key: string, name: string, isMine: boolean): void {
    if (isMine) this.runs.set(key, [...(this.runs.get(key) ?? []), name]);
    else if (!this.#ending.has(name)) this.#refused.add(key);
  }
}
