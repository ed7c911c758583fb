/**
 * Runs one set-up in virtual time, and measures it through the public API.
 * @see docs/internals/set-up-costs.md
 * @module
 */
import { Latch } from "../../../core/kernel/index.ts";
import type { Discovery } from "../../../core/kernel/index.ts";
import { VirtualCluster, VirtualDatabase } from "../../../../../simulator/src/programs/index.ts";
import { PagedList } from "../../../../../simulator/src/test/paged-list.ts";
import type { SetUp } from "./set-ups.ts";

/** Times are in milliseconds. `Infinity` is a call that has rejected, or has not ended in time. */
export interface Costs {
  readonly ready: number;
  readonly map: number;
  /** `undefined` for a gossip node, which has no jobs or locks. */
  readonly job: number | undefined;
  readonly lock: number | undefined;
  readonly close: number;
  readonly codes: readonly string[];
}

interface Instance {
  readonly node: Record<"start" | "ready" | "close", () => Promise<unknown>>;
  readonly map: {
    ready(): Promise<unknown>;
    set(key: string, value: boolean): Promise<unknown>;
  };
  readonly job?: () => Promise<unknown>;
  readonly lock?: () => Promise<unknown>;
}

/** How long each call may take. */
const LIMIT_MS = 60_000;
/** The age of a running cluster when a node joins it. */
const RUNNING_MS = 10_000;
const LAG_MS = { dns: 2000, kubernetes: 500 } as const;

/** @param runMs how long the measured nodes run at least before they close */
export function measure(setUp: SetUp, seed: number, runMs: number): Promise<Costs> {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.3, 3] } });
  return cluster.run(() => new Trial(cluster, setUp).run(runMs)).finally(() => cluster.close());
}

class Trial {
  readonly #cluster: VirtualCluster;
  readonly #setUp: SetUp;
  readonly #dead: readonly string[];
  readonly #hosts: readonly string[];
  readonly #list: PagedList;
  readonly #database: VirtualDatabase | undefined;
  /** Resolves when the job runs on any of the starting nodes. */
  readonly #jobRuns = new Latch();
  readonly #codes = new Set<string>();

  constructor(cluster: VirtualCluster, setUp: SetUp) {
    const { source, running = [], starting, refusing = [], silent = [] } = setUp;
    this.#cluster = cluster;
    this.#setUp = setUp;
    this.#dead = [...refusing, ...silent];
    this.#hosts = [...running, ...starting, ...this.#dead];
    this.#list = new PagedList(cluster, { lagMs: LAG_MS[source === "dns" ? "dns" : "kubernetes"] });
    this.#database = source === "postgres" ? new VirtualDatabase(cluster) : undefined;
  }

  async run(runMs: number): Promise<Costs> {
    const { kind, starting } = this.#setUp;
    await this.#prepare();
    this.#codes.clear();
    const instances = starting.map((name) => this.#create(name));
    const slowest = async (call: (instance: Instance) => Promise<unknown>): Promise<number> =>
      Math.max(...(await Promise.all(instances.map((one) => this.#time(call(one))))));
    const started = Promise.all(instances.map(({ node }) => node.start()));
    const [ready, map, job, lock] = await Promise.all([
      slowest(({ node }) => started.then(() => node.ready())),
      slowest((one) => started.then(() => one.map.ready())),
      kind === "createNode" ? slowest((one) => started.then(one.job)) : undefined,
      kind === "createNode" ? slowest((one) => started.then(one.lock)) : undefined,
      this.#cluster.sleep(runMs),
    ]);
    // A map with data gives `close()` something to hand over.
    await slowest((one) => one.map.set("dark-mode", true));
    const close = await slowest(({ node }) => node.close());
    return { ready, map, job, lock, close, codes: [...this.#codes] };
  }

  /** Leaves the dead hosts listed, and starts the running cluster. */
  async #prepare(): Promise<void> {
    const { running = [], silent = [] } = this.#setUp;
    const [cluster, database] = [this.#cluster, this.#database];
    for (const name of this.#dead) {
      const node = await cluster.launch({ name, ...(database && { database }) });
      await node.ready();
      await cluster.kill(name);
      this.#list.add(name);
    }
    if (silent.length > 0) cluster.links.isolate(silent);
    const instances = running.map((name) => this.#create(name));
    await Promise.all(instances.map(({ node }) => node.start()));
    await cluster.sleep(running.length > 0 ? RUNNING_MS : LAG_MS.dns);
  }

  #create(name: string): Instance {
    const options = { name, ...this.#sourceOf(name) };
    const onTrouble = ({ error }: { error: { code: string } }) => void this.#codes.add(error.code);
    this.#list.add(name);
    if (this.#setUp.kind === "createGossip") {
      const node = this.#cluster.createGossip(options);
      node.on("trouble", onTrouble);
      return { node, map: node.map<boolean>("flags") };
    }
    const database = this.#database;
    const node = this.#cluster.createNode({ ...options, ...(database && { database }) });
    node.on("trouble", onTrouble);
    if (database === undefined) node.ring("hearsay.locks", { policy: "majority" });
    const map = node.map<boolean>("flags", { durable: database !== undefined });
    const job = (): Promise<unknown> => {
      node.single("job", () => this.#jobRuns.resolve());
      return this.#jobRuns.wait();
    };
    return { node, map, job, lock: () => node.lock(name, () => {}) };
  }

  #sourceOf(name: string): { seeds?: string[]; discovery?: Discovery | string[] } {
    const { source, listed = this.#hosts, seedless = [] } = this.#setUp;
    const { provider } = this.#list;
    if (source === "seeds" && !seedless.includes(name)) return { seeds: [...listed] };
    if (source === "list") return { discovery: [...listed] };
    if (source === "dns") return { discovery: provider };
    if (source === "kubernetes") return { discovery: { ...provider, isExact: true } };
    return {};
  }

  #time(call: Promise<unknown>): Promise<number> {
    const cluster = this.#cluster;
    const startedAt = cluster.now();
    return new Promise((resolve) => {
      const fail = (): void => resolve(Infinity);
      const cancel = cluster.setTimeout(fail, LIMIT_MS);
      void call.then(() => resolve(cluster.now() - startedAt), fail).finally(cancel);
    });
  }
}
