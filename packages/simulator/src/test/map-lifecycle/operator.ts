/**
 * Performs the steps of a lifecycle plan on a virtual cluster.
 *
 * The manual guarantees updates only under conditions, such as a surviving majority. A careful
 * operator skips the steps that would break those conditions, so the checkers need no exceptions.
 * @module
 */
import { VirtualCluster, VirtualDatabase } from "../../programs/index.ts";
import { errorAt } from "../clock-errors.ts";
import { transferBulkMap } from "./bulk-map.ts";
import { LifecycleHistory } from "./history.ts";
import { LifecycleInstance } from "./instance.ts";
import type { PlantedMapBug } from "./instance.ts";
import { CALM_MS, CLOCK_ERRORS_MS, isClockVerb } from "./plan.ts";
import type { LifecyclePlan, LifecycleStep, WriteVerb } from "./plan.ts";

/** The manual: a leader that stops answering is replaced within about 6 s. */
const FAILOVER_MS = 7000;
/** Longer than every timeout of a call, and than the detection of a crash. */
const TIMEOUT_MS = 90_000;
/** Enough to report a wrong clock, and to agree on a corrected time. */
const CLOCKS_MS = 25_000;
const POLL_MS = 250;
const FRESHNESS_MS = 3000;

export function runLifecycle(
  plan: LifecyclePlan,
  plant?: PlantedMapBug,
): Promise<LifecycleHistory> {
  return new Operator(plan, plant).run();
}

class Operator {
  readonly #plan: LifecyclePlan;
  readonly #plant: PlantedMapBug | undefined;
  readonly #cluster: VirtualCluster;
  readonly #database: VirtualDatabase | undefined;
  readonly #history: LifecycleHistory;
  /** The latest instance on each machine. */
  readonly #instances = new Map<string, LifecycleInstance>();
  /** When a replica was last opened or removed. */
  #changedMs = 0;
  #crashedMs = -Infinity;
  /** The machines on which the map has been ready. */
  readonly #formerReplicas = new Set<string>();
  /** When each machine closed its replica gracefully, unless it has opened the map again. */
  readonly #closedMs = new Map<string, number>();
  /** The manual: tokens can be refused if a closed map is continued without its last replicas. */
  #areTokensValid = true;

  constructor(plan: LifecyclePlan, plant: PlantedMapBug | undefined) {
    this.#plan = plan;
    this.#plant = plant;
    this.#history = new LifecycleHistory(plan);
    this.#cluster = new VirtualCluster({ seed: plan.seed, network: { latencyMs: plan.latencyMs } });
    if (plan.level !== "database") return;
    this.#database = new VirtualDatabase(this.#cluster);
    this.#database.delayMs = plan.databaseMs;
  }

  async run(): Promise<LifecycleHistory> {
    const play = async (): Promise<void> => {
      await this.#start(this.#plan.machines);
      for (const step of this.#plan.steps) {
        if (step.afterMs > 0) await this.#cluster.sleep(step.afterMs);
        for (const { node } of this.#ready) this.#formerReplicas.add(node.name);
        const result = this.#perform(step);
        // Steps without a delay share one synchronous block, as consecutive calls of a program do.
        if (result instanceof Promise) await result;
      }
      await this.#finish();
      await this.#fillLine();
    };
    await this.#cluster.run(play, { within: "30m" }).catch((cause: unknown) => {
      this.#history.troubles.push(new Error(`uncaught ${String(cause)}`, { cause }));
    });
    // Closing the cluster rejects the calls that never settled.
    for (const instance of this.#all) instance.isObserved = false;
    await this.#cluster.close();
    return this.#history;
  }

  get #all(): LifecycleInstance[] {
    return [...this.#instances.values()];
  }

  get #ready(): LifecycleInstance[] {
    return this.#all.filter(({ replica }) => replica?.isReady);
  }

  get #hasDisks(): boolean {
    return this.#plan.diskMs !== undefined;
  }

  get #areAllRunning(): boolean {
    return this.#all.every(({ state }) => state === "running");
  }

  /** Returns whether the step was possible. */
  #perform({ id, machine, verb }: LifecycleStep): boolean | Promise<boolean> {
    const instance = this.#instances.get(machine) as LifecycleInstance;
    const { machines } = this.#plan;
    if (isClockVerb(verb)) return this.#setClock(machine, CLOCK_ERRORS_MS[verb]);
    if (instance.state === "exited") {
      if (verb === "start" || verb === "open") void this.#start([machine]);
      return verb === "start";
    }
    switch (verb) {
      case "start":
        return instance.state === "left" && this.#shutDown(instance, "restart");
      case "open":
        return this.#canFindData(instance) && this.#open(instance);
      case "close map":
        return this.#closeMap(instance);
      case "close all maps":
        return this.#all.map((one) => this.#closeMap(one)).includes(true);
      case "reopen":
        return this.#closeMap(instance) && this.#canFindData(instance) && this.#open(instance);
      case "destroy":
      case "destroy and reuse":
        return this.#destroy(instance, verb === "destroy" ? undefined : id);
      case "join":
        instance.join(machines[id % machines.length] as string);
        return true;
      case "leave":
      case "close":
      case "restart":
        return this.#shutDown(instance, verb);
      case "stop":
      case "kill":
      case "kill and restart":
        return this.#crash(instance, verb);
      case "restart all":
      case "kill all":
        return this.#restartAll(verb === "kill all");
      case "take":
        if (this.#plan.isCareful && !this.#areTokensValid) return false;
        return this.#callerFor(instance, id).update(verb, id);
      case "add":
      case "update":
      case "latest":
        return this.#callerFor(instance, id).update(verb, id);
      default:
        return this.#write(this.#callerFor(instance, id), verb, id);
    }
  }

  #setClock(machine: string, errorMs: number): boolean {
    const { clockSteps, log } = this.#history;
    const [atMs, byMs] = [this.#cluster.now(), errorMs - errorAt(clockSteps, machine)];
    if (byMs === 0) return false;
    clockSteps.push({ machine, atMs, byMs });
    log.push(`${atMs.toFixed(0).padStart(6)} ${machine} has a clock error of ${errorMs} ms`);
    this.#cluster.stepClock(machine, byMs);
    return true;
  }

  /** Gives the instances a reason and the time to report their clocks, and then corrects them. */
  async #correctClocks(): Promise<void> {
    for (const [i, instance] of this.#all.entries()) instance.write("set for seconds", 2000 + i);
    await this.#cluster.sleep(CLOCKS_MS);
    this.#history.clocksDueMs = this.#cluster.now();
    await this.#cluster.sleep(1);
    for (const machine of this.#plan.machines) this.#setClock(machine, 0);
    await this.#cluster.sleep(CLOCKS_MS);
  }

  /** Most calls that would find no open map go to another instance, as behind a load balancer. */
  #callerFor(instance: LifecycleInstance, id: number): LifecycleInstance {
    if (instance.replica !== undefined || instance.state !== "running" || id % 4 === 0)
      return instance;
    return this.#all.find(({ replica }) => replica) ?? instance;
  }

  #write(instance: LifecycleInstance, verb: WriteVerb, id: number): boolean {
    if (!instance.write(verb, id)) return false;
    // An instance that is shutting down may have no successor.
    if (instance.replica === undefined) this.#noteOrphans(false);
    return true;
  }

  async #start(machines: readonly string[]): Promise<void> {
    const { diskMs, hasDiscovery, opensAtStart, line, machines: all } = this.#plan;
    const idle = machines.filter(
      (name) => (this.#instances.get(name)?.state ?? "exited") === "exited",
    );
    const started = idle.map((name) => {
      const node = this.#cluster.createNode({
        name,
        ...(hasDiscovery ? { discovery: "auto" } : { seeds: all }),
        ...(diskMs && { maps: { snapshots: "data" } }),
        ...(this.#database && { database: this.#database }),
      });
      this.#cluster.disk(name).delayMs = diskMs?.[all.indexOf(name)] ?? 1;
      if (name === line?.machine) this.#cluster.links.setLine(name, line.bitsPerSecond);
      const instance = new LifecycleInstance(node, this.#cluster, this.#history);
      this.#instances.set(name, instance);
      return instance;
    });
    await Promise.all(started.map((instance) => instance.start()));
    if (opensAtStart) for (const instance of started) this.#open(instance, idle);
  }

  /** @param together the machines that open the map in this step */
  #open(instance: LifecycleInstance, together: readonly string[] = []): boolean {
    if (instance.state !== "running" || instance.replica !== undefined) return false;
    if (instance.isDestroying) return false;
    // The data may be only on the disk of a machine that is down.
    if (this.#plan.isCareful && this.#ready.length === 0 && !this.#areAllRunning) return false;
    const { name } = instance.node;
    if (this.#ready.length === 0 && this.#lacksLastReplica(name, together)) {
      const isTaking = this.#history.calls.some(
        ({ method, outcome }) => method === "take" && outcome === "pending",
      );
      if (this.#plan.isCareful && isTaking) return false;
      this.#areTokensValid = false;
    }
    this.#closedMs.delete(name);
    instance.open(this.#ready, () => this.#keptKeys(), this.#plant);
    this.#changedMs = this.#cluster.now();
    return true;
  }

  /** A later crash could excuse the loss of a quiet map, so each copy in a calm cluster is checked. */
  #keptKeys(): string[] {
    const calmMs = this.#cluster.now() - CALM_MS / 2;
    if (!this.#areAllRunning || this.#all.some(({ startedMs }) => startedMs > calmMs)) return [];
    return this.#history.writes
      .filter(({ call, isOrphaned }) => !isOrphaned && call.calledMs <= calmMs)
      .map(({ key }) => key);
  }

  /** Replicas that close at about the same time can leave the ring in any order. */
  #lacksLastReplica(name: string, together: readonly string[]): boolean {
    if (this.#formerReplicas.size > 0 && !this.#formerReplicas.has(name)) return true;
    const sinceMs = (this.#closedMs.get(name) ?? -Infinity) - FAILOVER_MS;
    return [...this.#closedMs].some(
      ([other, closedMs]) => other !== name && !together.includes(other) && closedMs >= sinceMs,
    );
  }

  #noteClosing({ node, replica }: LifecycleInstance): void {
    if (replica !== undefined) this.#closedMs.set(node.name, this.#cluster.now());
  }

  /**
   * The manual: without a ready replica, the snapshots of running members count. An instance that has
   * started later than this instance is a member only once its join has arrived.
   */
  #canFindData({ node, startedMs }: LifecycleInstance): boolean {
    if (!this.#plan.isCareful || this.#ready.length > 0) return true;
    const alive = node.members().filter(({ state }) => state === "alive");
    const members = new Set(alive.map(({ name }) => name));
    return this.#all.every((other) => other.startedMs <= startedMs || members.has(other.node.name));
  }

  /** Whether the data stays available to every open replica without this instance. */
  #canRemove(instance: LifecycleInstance): boolean {
    if (!this.#plan.isCareful) return true;
    if (this.#needsMajority && this.#cluster.now() < this.#crashedMs + FAILOVER_MS) return false;
    if (this.#ready.some((other) => other !== instance)) return true;
    return this.#hasDisks && this.#all.every((other) => other === instance || !other.replica);
  }

  get #needsMajority(): boolean {
    return this.#plan.isCareful && this.#plan.level === "quorum" && !this.#hasDisks;
  }

  #canCloseMap(instance: LifecycleInstance): boolean {
    if (instance.replica === undefined) return false;
    return this.#canRemove(instance) || (this.#hasDisks && this.#areAllRunning);
  }

  /**
   * An instance without the map opens it for the call, and does not wait for `ready()`.
   * @param nextId the number that the instance writes to the same name as soon as the call settles
   */
  #destroy(instance: LifecycleInstance, nextId: number | undefined): boolean {
    if (this.#canFindData(instance)) this.#open(instance);
    if (!this.#canCloseMap(instance)) return false;
    this.#noteClosing(instance);
    this.#changedMs = this.#cluster.now();
    void instance.destroyMap(this.#ready).then(() => {
      if (instance.state !== "running" || !instance.isObserved) return;
      this.#changedMs = this.#cluster.now();
      this.#closedMs.set(instance.node.name, this.#changedMs);
      if (nextId !== undefined && this.#canFindData(instance) && this.#open(instance))
        this.#write(instance, "set", nextId);
    });
    return true;
  }

  #closeMap(instance: LifecycleInstance): boolean {
    if (!this.#canCloseMap(instance)) return false;
    this.#noteClosing(instance);
    instance.closeMap();
    this.#changedMs = this.#cluster.now();
    return true;
  }

  #shutDown(instance: LifecycleInstance, verb: "leave" | "close" | "restart"): boolean {
    if (instance.state !== "left" && !this.#canRemove(instance)) return false;
    if (verb === "leave" && instance.state !== "running") return false;
    this.#noteClosing(instance);
    if (verb === "leave") instance.leave();
    else
      void instance
        .shutDown("close")
        .then(() => this.#start(verb === "restart" ? [instance.node.name] : []));
    this.#removed(false);
    return true;
  }

  async #crash(
    instance: LifecycleInstance,
    verb: "stop" | "kill" | "kill and restart",
  ): Promise<boolean> {
    if (this.#needsMajority) {
      if (this.#ready.length < 3) return false;
      await this.#wait(() => this.#cluster.now() >= this.#changedMs + FAILOVER_MS);
    }
    if (instance.state === "exited" || !this.#canRemove(instance)) return false;
    if (verb === "stop") void instance.shutDown("stop");
    else instance.kill();
    this.#removed(true);
    if (verb === "kill and restart") void this.#start([instance.node.name]);
    return true;
  }

  async #restartAll(isCrash: boolean): Promise<boolean> {
    const { isCareful, machines } = this.#plan;
    if (isCareful && !this.#hasDisks) return false;
    const exits = this.#all
      .filter(({ state }) => state !== "exited")
      .map(async (instance) => {
        if (!isCrash) this.#noteClosing(instance);
        await (isCrash ? instance.kill() : instance.shutDown("close"));
        if (!isCareful) await this.#start([instance.node.name]);
      });
    this.#removed(isCrash);
    if (isCareful) await Promise.all(exits).then(() => this.#start(machines));
    return true;
  }

  #removed(isCrash: boolean): void {
    this.#noteOrphans(isCrash);
    this.#changedMs = this.#cluster.now();
    if (isCrash) this.#crashedMs = this.#changedMs;
    this.#history.hasCrash ||= isCrash;
  }

  /**
   * A graceful exit transfers the writes to any other member, or saves them. A crash does neither,
   * but in a calm cluster a second replica has all writes except the latest.
   */
  #noteOrphans(isCrash: boolean): void {
    const all = this.#all;
    const now = this.#cluster.now();
    const running = all.filter(({ state }) => state === "running");
    // An instance that has just started may not be a member yet.
    const hasSuccessor = running.some((one) => one.replica || now - one.startedMs >= FAILOVER_MS);
    if (!isCrash && (this.#hasDisks || hasSuccessor)) return;
    if (!hasSuccessor && !this.#hasDisks)
      for (const one of all) one.isStranded ||= one.state === "closing";
    const isCalm =
      running.length === all.length - 1 &&
      now - this.#changedMs >= CALM_MS &&
      running.every(({ startedMs }) => now - startedMs >= CALM_MS / 2);
    for (const write of this.#history.writes) {
      if (isCalm && now - write.call.calledMs >= FRESHNESS_MS) continue;
      write.isOrphaned ||= !all.some((one) => one.has(write));
    }
    for (const destruction of this.#history.destructions) {
      const { end } = destruction;
      if (isCalm && end !== undefined && now - end.atMs >= FRESHNESS_MS) continue;
      destruction.isOrphaned ||= !all.some(({ replica }) => replica?.witnessed.has(destruction));
    }
  }

  /** Starts all machines, opens all replicas, and uses each replica once more. */
  async #finish(): Promise<void> {
    const history = this.#history;
    const isSettled = (): boolean => history.calls.every(({ outcome }) => outcome !== "pending");
    for (const instance of this.#all)
      if (instance.state === "left") this.#shutDown(instance, "close");
    await this.#wait(() =>
      this.#all.every(({ state }) => state === "running" || state === "exited"),
    );
    await this.#start(this.#plan.machines);
    for (const instance of this.#all) this.#open(instance);
    await this.#wait(isSettled);
    // An instance that was still destroying the map could not open it.
    if (this.#all.map((instance) => this.#open(instance)).includes(true))
      await this.#wait(isSettled);
    await this.#cluster.sleep(FAILOVER_MS);
    if (history.clockSteps.length > 0) await this.#correctClocks();
    history.steadyMs = this.#cluster.now();
    for (const [i, instance] of this.#all.entries()) {
      instance.write("set", 1000 + i);
      instance.update("add", 0);
      instance.update("latest", 0);
    }
    await this.#wait(isSettled);
    await this.#cluster.sleep(FRESHNESS_MS);
    history.readMs = this.#cluster.now();
    for (const { node, replica } of this.#all) {
      history.finalCopies.push({
        instance: node.name,
        contents: new Map(replica?.map),
        watched: new Map(replica?.watched),
      });
    }
  }

  async #fillLine(): Promise<void> {
    const { line } = this.#plan;
    const slow = this.#all.find(({ node }) => node.name === line?.machine);
    const other = this.#all.find((instance) => instance !== slow);
    if (line === undefined || slow === undefined || other === undefined) return;
    const transfer = await transferBulkMap(
      this.#cluster,
      line,
      [slow.node, other.node],
      this.#plant,
    );
    this.#history.transfers.push(transfer);
  }

  /** The checkers report what a wait that times out has left undone. */
  async #wait(isDone: () => boolean): Promise<void> {
    for (let ms = 0; ms < TIMEOUT_MS && !isDone(); ms += POLL_MS)
      await this.#cluster.sleep(POLL_MS);
  }
}
