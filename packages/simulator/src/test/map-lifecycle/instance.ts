/**
 * One process of a lifecycle history. It makes public calls, and records their outcomes.
 * @module
 */
import type { HearsayNode } from "../../../../hearsay/src/node/node.ts";
import type { ReplicatedMap } from "../../../../hearsay/src/gossip/maps/api/map.ts";
import type { VirtualCluster } from "../../programs/index.ts";
import type {
  LifecycleHistory,
  PublicCall,
  SeenDestruction,
  SeenError,
  SeenWrite,
} from "./history.ts";
import { LIVES_MS } from "./plan.ts";
import type { UpdateVerb, WriteVerb } from "./plan.ts";

const MAP_OPTIONS = {
  memory: {},
  quorum: { policy: "majority" },
  database: { durable: true },
} as const;
const DELIVERY_MS = 1000;
const WRITE_OPTIONS = {
  set: {},
  "set with a copy": { copies: 1 },
  "set everywhere": { copies: "all" },
  "set for seconds": { ttlMs: LIVES_MS["set for seconds"] },
  "set for minutes": { ttlMs: LIVES_MS["set for minutes"] },
  "set for hours": { ttlMs: LIVES_MS["set for hours"] },
} as const;

/** Changes each map that an instance opens, to show that a checker can fail. */
export type PlantedMapBug = (map: ReplicatedMap<number>, instance: string) => unknown;

/** A map between `node.map()` and `map.close()`. */
interface Handle {
  readonly map: ReplicatedMap<number>;
  /** What the watcher was told, including deletions. */
  readonly watched: Map<string, number | undefined>;
  /** The calls of `destroy()` that began while this replica was ready. */
  readonly witnessed: Set<SeenDestruction>;
  isReady: boolean;
  isClosed: boolean;
}

export class LifecycleInstance {
  readonly node: HearsayNode;
  readonly startedMs: number;
  state: "starting" | "running" | "left" | "closing" | "exited" = "starting";
  isObserved = true;
  /** Remains after `map.close()`, because programs also call closed maps. */
  #handle: Handle | undefined;
  /** Whether no member can take over what this instance writes from now on. */
  isStranded = false;
  #mapClose: PublicCall | undefined;
  #destruction: SeenDestruction | undefined;
  readonly #calls: PublicCall[] = [];
  readonly #cluster: VirtualCluster;
  readonly #history: LifecycleHistory;

  constructor(node: HearsayNode, cluster: VirtualCluster, history: LifecycleHistory) {
    this.node = node;
    this.startedMs = cluster.now();
    this.#cluster = cluster;
    this.#history = history;
    node.on("trouble", ({ error }) => {
      if (this.state === "exited" || !this.isObserved) return;
      history.troubles.push(error);
      if (error.code === "ERR_CLOCK") history.clockReportsMs.push(cluster.now());
      this.#log(`trouble ${describeSeenError(error)}`);
    });
  }

  /** The open map of an instance that is not shutting down. */
  get replica(): Handle | undefined {
    return this.state === "running" && this.#handle?.isClosed === false ? this.#handle : undefined;
  }

  /** Until `destroy()` settles, `node.map()` returns the object that the call is about to close. */
  get isDestroying(): boolean {
    return this.#destruction !== undefined;
  }

  async start(): Promise<void> {
    await this.#call("start", "", () => this.node.start()).settled;
    if (this.state === "starting") this.state = "running";
  }

  join(machine: string): void {
    this.#call("join", machine, async () => void (await this.node.join(machine)));
  }

  /**
   * @param sources the instances with a ready replica
   * @param keptKeys returns the keys that the cluster must have at that moment
   */
  open(
    sources: readonly LifecycleInstance[],
    keptKeys: () => string[],
    plant?: PlantedMapBug,
  ): void {
    const map = this.node.map<number>("data", MAP_OPTIONS[this.#history.plan.level]);
    plant?.(map, this.node.name);
    const handle: Handle = {
      map,
      watched: new Map(map),
      witnessed: new Set(),
      isReady: false,
      isClosed: false,
    };
    this.#handle = handle;
    const { writes, arrivedMs, loadedMs } = this.#history;
    map.watch(({ key, value }) => {
      (handle.isReady ? arrivedMs : loadedMs).set(key, this.#cluster.now());
      handle.watched.set(key, value);
    });
    const replicas = sources.map(({ replica }) => replica as Handle);
    // A node that serves its snapshot to others is a ready replica already, with writes in flight.
    // A write that only another snapshot had begins to spread when it is restored, not at its call.
    const beforeMs = this.#cluster.now() - (this.#history.plan.diskMs ? DELIVERY_MS : 0);
    const isServing = handle.watched.size > 0;
    const keys = writes.flatMap(({ key, call }) => {
      // A write can be restored before ready(), and a serving node has made its copy earlier.
      if (isServing && (loadedMs.get(key) ?? -Infinity) > beforeMs) return [];
      return (arrivedMs.get(key) ?? call.calledMs) <= beforeMs ? key : [];
    });
    const common = keys.filter((key) => replicas.every((replica) => replica.map.has(key)));
    // Opening a map that is still closing keeps the replica, so nothing is copied.
    const isCopied = this.#mapClose?.outcome !== "pending";
    const { call } = this.#call("ready", "", async () => {
      await map.ready();
      handle.isReady = true;
      if (!isCopied || this.replica !== handle) return;
      const available = sources.some(({ replica }, i) => replica === replicas[i]) ? common : [];
      this.#history.readyCopies.push({ call, contents: new Map(map), available, kept: keptKeys() });
    });
  }

  closeMap(): void {
    const handle = this.#handle as Handle;
    handle.isClosed = true;
    this.#mapClose = this.#call("map.close", "", () => handle.map.close()).call;
  }

  /** @param witnesses the instances with a ready replica */
  async destroyMap(witnesses: readonly LifecycleInstance[]): Promise<void> {
    const handle = this.#handle as Handle;
    const { writes, destructions } = this.#history;
    const earlier = writes.filter(({ call }) => call.outcome === "resolved");
    const seen = earlier.filter((write) => this.has(write));
    const { call, settled } = this.#call("destroy", "", () => handle.map.destroy());
    const destruction = { call, earlier, seen, isOrphaned: false };
    destructions.push(destruction);
    for (const { replica } of witnesses) replica?.witnessed.add(destruction);
    handle.isClosed = true;
    this.#destruction = destruction;
    await settled;
    this.#endDestruction();
    if (call.outcome !== "rejected" || this.state !== "running") return;
    call.wasOpen = true;
    this.closeMap();
  }

  #endDestruction(): void {
    if (this.#destruction === undefined) return;
    this.#destruction.end = { atMs: this.#cluster.now(), writes: this.#history.writes.length };
    this.#destruction = undefined;
  }

  /** Returns whether there was a map, and a key to delete. */
  write(verb: WriteVerb, id: number): boolean {
    if (this.#handle === undefined) return false;
    const { map, watched } = this.#handle;
    const { writes } = this.#history;
    const visible = writes.filter(({ key }) => watched.get(key) !== undefined);
    const key = verb === "delete" ? visible[id % visible.length]?.key : `k${id}`;
    if (key === undefined) return false;
    const { call } = this.#call(verb, key, () => {
      return verb === "delete" ? map.delete(key) : map.set(key, id, WRITE_OPTIONS[verb]);
    });
    writes.push({
      key,
      value: verb === "delete" ? undefined : id,
      lifeMs: verb in LIVES_MS ? LIVES_MS[verb as keyof typeof LIVES_MS] : Infinity,
      call,
      isOrphaned: this.isStranded,
    });
    return true;
  }

  /** Returns whether there was a map that has this method. */
  update(f: UpdateVerb, id: number): boolean {
    const map = this.#handle?.map;
    if (map === undefined || (f === "take" && this.#history.plan.level === "memory")) return false;
    const [key, value] = f === "add" ? ["sum", 1] : ["token", id];
    const update = { key, f, value, seen: null as number | null };
    const { call } = this.#call(f, key, async () => {
      if (f !== "update") return (update.seen = (await map[f](key)) ?? 0);
      await map.update(key, (old = 0) => ((update.seen = old), value));
      return { from: update.seen, to: value };
    });
    this.#history.updates.push(Object.assign(update, { call }));
    return true;
  }

  has({ key, value }: SeenWrite): boolean {
    const watched = this.replica?.watched;
    return watched?.has(key) === true && watched.get(key) === value;
  }

  leave(): void {
    this.state = "left";
    this.isStranded = true;
    this.#call("leave", "", () => this.node.leave());
  }

  async shutDown(method: "close" | "stop"): Promise<void> {
    this.state = "closing";
    await this.#call(method, "", () => this.node[method]()).settled;
    await this.#cluster.sleep(1);
    this.#exit();
  }

  kill(): void {
    this.#log("is killed");
    for (const call of this.#calls) if (call.outcome === "pending") call.outcome = "killed";
    this.#exit();
  }

  #exit(): void {
    if (this.state === "exited") return;
    this.state = "exited";
    this.#endDestruction();
    void this.#cluster.kill(this.node.name);
  }

  #call(
    method: string,
    argument: string,
    perform: () => Promise<unknown>,
  ): { call: PublicCall; settled: Promise<void> } {
    const calledMs = this.#cluster.now();
    const call: PublicCall = { instance: this.node.name, method, calledMs, outcome: "pending" };
    const label = `#${this.#history.calls.push(call)} ${method}(${argument})`;
    const handle = this.#handle;
    this.#calls.push(call);
    this.#log(label);
    const settle = (result: string, error?: SeenError): void => {
      if (call.outcome === "killed" || !this.isObserved) return;
      call.outcome = error === undefined ? "resolved" : "rejected";
      call.settledMs = this.#cluster.now();
      call.wasOpen = handle !== undefined && this.replica === handle;
      if (error !== undefined) call.error = error;
      this.#log(`  ${label} -> ${result}`);
    };
    const settled = perform().then(
      (result) => settle(JSON.stringify(result) ?? "ok"),
      (error: SeenError) => settle(describeSeenError(error), error),
    );
    return { call, settled };
  }

  #log(text: string): void {
    this.#history.log.push(
      `${this.#cluster.now().toFixed(0).padStart(6)} ${this.node.name} ${text}`,
    );
  }
}

export function describeSeenError({ code, name, message, mayHaveRun }: SeenError): string {
  return `${code ?? name}${mayHaveRun === undefined ? "" : ` (mayHaveRun: ${mayHaveRun})`}: ${message}`;
}
