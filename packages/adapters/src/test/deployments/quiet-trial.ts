/** One run of a deployment without a fault, under a busy application. It returns everything that the instances have reported. */
import type { HearsayNode } from "hearsay";
import { VirtualCluster, VirtualDatabase, VirtualDeployment } from "hearsay/sim";
import type { VirtualPlatform } from "hearsay/internal";
import { rngOfSeed } from "../../../../simulator/src/time/seed.ts";
import { SESSION_OPTIONS, Sessions } from "../../sessions/sessions.ts";
import { connect, serverOn } from "../../socket.io/test/servers.ts";
import { virtualProgram } from "../cluster.ts";

const LATENCIES_MS: [number, number][] = [
  [0.1, 0.3],
  [1, 1],
  [0.2, 5],
  [5, 30],
];
/** The longest time between the signals to instances that stop together, or between a start and the next signal. */
const SPREADS_MS = [0, 5, 20, 100, 1000];
const ROOMS = ["tea", "coffee", "juice"];
/** Races happen where members come and go, so the pause between requests starts short at those moments, and then doubles. */
const PAUSE_MS = { min: 1, max: 1000 };

export function quietPlanOf(seed: number) {
  const rng = rngOfSeed(seed);
  const pick = <T>(items: readonly T[]): T => items[rng.below(items.length)]!;
  const plan = {
    size: pick([1, 2, 3, 5]),
    hasDatabase: seed % 2 === 0,
    /** With a database, `"prompt"` stands for the database's registry. */
    discovery: pick(["prompt", "prompt", "late", "stale"] as const),
    reportsExits: pick([true, false]),
    latencyMs: pick(LATENCIES_MS),
    start: pick(["together", "slowly"] as const),
    spreadMs: pick(SPREADS_MS),
    /** Whether old instances are stopped when a new process listens, and not when its session store is ready. */
    isHasty: pick([true, false]),
    closesServer: pick([true, false]),
  };
  // Without data in memory, old instances wait for no successor, which could then find only exited instances in a stale list.
  return plan.hasDatabase && plan.discovery === "stale" ? { ...plan, isHasty: false } : plan;
}

export type QuietPlan = ReturnType<typeof quietPlanOf>;

class QuietTrial {
  readonly cluster: VirtualCluster;
  readonly reports: string[] = [];
  readonly calls = { sessions: 0, events: 0 };
  readonly #plan: QuietPlan;
  readonly #deployment: VirtualDeployment;
  readonly #stores = new Map<string, Sessions>();
  readonly #loggedOut = new Set<string>();
  readonly #ids: string[] = [];

  constructor(plan: QuietPlan, seed: number) {
    const { latencyMs, start, discovery, reportsExits, hasDatabase } = plan;
    this.#plan = plan;
    this.cluster = new VirtualCluster({ seed, network: { latencyMs } });
    const warn = (_: object, message: string): void => this.#report(`logged: ${message}`);
    const logger = { debug() {}, info() {}, warn, error: warn };
    this.#deployment = new VirtualDeployment(this.cluster, this.#serve.bind(this), {
      start,
      reportsExits,
      ...(!(hasDatabase && discovery === "prompt") && { discovery }),
      node: { logger, ...(hasDatabase && { database: new VirtualDatabase(this.cluster) }) },
    });
  }

  async deploy(): Promise<void> {
    const deployment = this.#deployment;
    const { size, discovery } = this.#plan;
    const roll = (): Promise<void> =>
      this.#pick([
        () => deployment.roll(),
        () => deployment.roll({ surge: size === 1 && discovery === "stale" }),
        () => deployment.blueGreen(),
      ])();
    const steps = [
      () => deployment.scale(size),
      roll,
      () => deployment.scale(size + this.#pick([1, 2])),
      () => this.#scaleDown(this.#pick([1, size])),
      () => this.#scaleDown(0),
      async () => {
        // While only exited instances are listed, a new instance cannot become ready, and says so.
        if (discovery === "stale") await this.cluster.sleep("30s");
        await deployment.scale(this.#pick([1, size]));
      },
      () => this.#scaleDown(0),
    ];
    for (const step of steps) {
      await step();
      await Promise.all(deployment.nodes.map(({ name }) => this.#stores.get(name)!.ready()));
      await this.cluster.sleep(this.#pick([0, 100, 2000, 12_000]));
    }
  }

  /** Unlike with `scale`, any instance may be stopped, and the signals arrive at different times. */
  async #scaleDown(count: number): Promise<void> {
    const { cluster } = this;
    const { nodes } = this.#deployment;
    const stop = async (node: HearsayNode): Promise<void> => {
      await cluster.sleep(this.#plan.spreadMs * cluster.random());
      await node.close();
      await cluster.kill(node.name);
    };
    while (count-- > 0) nodes.splice(nodes.indexOf(this.#pick(nodes)), 1);
    await Promise.all(nodes.map(stop));
  }

  async #serve(node: HearsayNode, platform: VirtualPlatform): Promise<void> {
    const { isHasty, spreadMs, closesServer } = this.#plan;
    node.on("trouble", ({ error }) =>
      this.#report(`${node.name}: ${error.code}: ${error.message}`),
    );
    const store = new Sessions(virtualProgram(node, platform), SESSION_OPTIONS.resolve({}));
    const io = serverOn(node);
    this.#stores.set(node.name, store);
    const pending = new Set<Promise<void>>();
    let client = connect(io, this.#pick(ROOMS));
    let isReady = false;
    let cancel: (() => void) | undefined;
    const request = (pauseMs: number): void => {
      cancel?.();
      cancel = platform.setTimeout(() => request(Math.min(2 * pauseMs, PAUSE_MS.max)), pauseMs);
      (platform.random() < 0.5 ? io : io.to(this.#pick(ROOMS))).emit("news", node.name);
      this.calls.events += client.got.splice(0).length;
      if (platform.random() < 0.3) {
        client.disconnect();
        client = connect(io, this.#pick(ROOMS));
      }
      if (!isReady) return;
      const call = this.#useSession(store).finally(() => pending.delete(call));
      pending.add(call);
    };
    const hurry = (): void => request(PAUSE_MS.min);
    const unsubscribes = [node.on("join", hurry), node.on("leave", hurry)];
    node.onClose("server", async () => {
      hurry();
      cancel?.();
      for (const unsubscribe of unsubscribes) unsubscribe();
      await Promise.all(pending);
      client.disconnect();
      if (closesServer) await io.of("/").adapter.close();
    });
    hurry();
    const ready = store.ready().then(() => void (isReady = true));
    await (isHasty ? Promise.race([ready, platform.sleep(spreadMs * platform.random())]) : ready);
  }

  async #useSession(store: Sessions): Promise<void> {
    const ids = this.#ids;
    const action = ids.length === 0 ? "login" : this.#pick(["login", "save", "read", "logout"]);
    if (action === "login") ids.push(`user ${ids.length}`);
    const id = action === "login" ? ids.at(-1)! : this.#pick(ids);
    if (action === "logout") this.#loggedOut.add(id);
    try {
      if (action === "read") await store.get(id);
      else if (action === "logout") await store.destroy(id);
      else await store.set(id, { at: this.cluster.now() });
      this.calls.sessions++;
    } catch (error) {
      // A logout refuses later saves of its id, also a first save that it has overtaken.
      const isGone = (error as { code?: string }).code === "ENOENT";
      if (action !== "logout" && isGone && this.#loggedOut.has(id)) return;
      this.#report(`${action} failed: ${String(error)}`);
    }
  }

  #report(text: string): void {
    this.reports.push(`${Math.round(this.cluster.now())} ms: ${text}`);
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.cluster.random() * items.length)]!;
  }
}

export async function runQuietly(plan: QuietPlan, seed: number) {
  const trial = new QuietTrial(plan, seed);
  const { cluster, reports, calls } = trial;
  try {
    await cluster.run(() => trial.deploy(), { within: "1h" });
    return { reports, calls, story: cluster.story };
  } finally {
    await cluster.close();
  }
}
