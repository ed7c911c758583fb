/**
 * Performs a plan on a virtual cluster, ends all faults, gives the service the time that the manual
 * states, and reads every feature once more. Beyond the plan, the operator acts only where the
 * manual says that a user must.
 * @see docs/campaigns.md#plans
 * @module
 */
import { clockErrorMs } from "../conditions/clocks.ts";
import { Conditions } from "../conditions/conditions.ts";
import { REPAIR_MS } from "../conditions/copies.ts";
import { firstMachines, isStatic, seedMachines } from "../plan/plan.ts";
import type { Plan } from "../plan/plan.ts";
import { workloadsOf } from "../workloads/index.ts";
import type { App } from "./app.ts";
import { FAULT_KINDS, Faults } from "./faults.ts";
import type { History, Instance } from "./history.ts";
import { addressOf, Machines } from "./machines.ts";
import type { Plant } from "./machines.ts";
import type { Workload } from "./workload.ts";

const PROBE_MS = 250;
/** A deployment continues after this time, even if an instance is not ready or has not exited. */
const AWAIT_MS = 45_000;
/** No recovery that the manual describes takes longer. */
const RECOVERY_MS = 240_000;
/** Longer than the timeout of every call. */
const CALLS_MS = 22_000;
/** The time for the last writes to spread, and for late duplicates to arrive. */
const AFTERMATH_MS = 4000;

export interface Run {
  readonly history: History;
  readonly given: Conditions;
  readonly workloads: ReadonlyMap<string, Workload>;
}

export async function runPlan(plan: Plan, plant?: Plant): Promise<Run> {
  const machines = new Machines(plan.service, plant);
  const { cluster, history } = machines;
  if (plan.service.release === "previous" || plan.steps.includes("roll back")) {
    await machines.loadPrevious();
  }
  const operator = new Operator(machines);
  await cluster
    .run(() => operator.perform(plan.steps), { within: "3h" })
    .catch((error: unknown) => history.uncaught.push(String((error as Error).stack ?? error)));
  history.endMs = cluster.now();
  await cluster.close();
  return { history, given: operator.given(), workloads: operator.workloads };
}

class Operator {
  readonly workloads: ReadonlyMap<string, Workload>;
  readonly #machines: Machines;
  readonly #history: History;
  readonly #faults: Faults;
  /** The machines whose processes open their rings at the start, in a service with `late=1`. */
  readonly #opened = new Set<string>();
  #hasTraffic: boolean;
  #conditions: Conditions | undefined;
  #conditionsMs = -1;

  constructor(machines: Machines) {
    this.#machines = machines;
    this.#history = machines.history;
    this.#faults = new Faults(machines);
    this.#hasTraffic = this.#history.service.requestMs > 0;
    this.workloads = workloadsOf(this.#history, this.given);
  }

  readonly given = (): Conditions => {
    const now = this.#history.now();
    if (this.#conditionsMs !== now) this.#conditions = new Conditions(this.#history);
    this.#conditionsMs = now;
    return this.#conditions as Conditions;
  };

  async perform(steps: readonly string[]): Promise<void> {
    const first = firstMachines(this.#history.service);
    this.#probe();
    this.#sendRequests();
    // A plan that begins with `start m1` starts its first instances itself.
    if (/^start m1\b/u.test(steps[0] ?? "")) {
      const [, ...together] = (steps[0] as string).split(" ");
      const later = seedMachines(this.#history.service).filter((it) => !together.includes(it));
      for (const machine of later) this.#machines.silence(machine);
    } else await this.#step(`start ${first.join(" ")}`);
    for (const step of steps) await this.#step(step);
    await this.#recover();
    await this.#finish();
  }

  async #step(line: string): Promise<void> {
    const { cluster } = this.#machines;
    const [, text = "", forMs = Infinity] = /^(.*?)(?: for (\d+))?$/u.exec(line) ?? [];
    const [verb = "", ...words] = text.split(" ").flatMap((word) => this.#resolve(word));
    const named = words.filter((word) => /^[mj]\d+$/u.test(word));
    const details = words.filter((word) => !named.includes(word));
    if (verb === "run") return cluster.sleep(Number(details[0]));
    if (line.includes("leader") && named.length === 0) return;
    this.#history.note("operator", line);
    if (FAULT_KINDS.includes(verb)) return this.#faults.begin(verb, named, details, Number(forMs));
    switch (verb) {
      case "repair":
        return this.#faults.end(({ kind }) => ["partition", "cut", "offline"].includes(kind));
      case "calm":
        return this.#faults.end(() => true);
      case "upgrade":
      case "roll":
        this.#machines.release = verb === "upgrade" ? "current" : "previous";
        return;
      case "await":
        return this.#await(named, details[0] === "ready", Math.min(Number(forMs), AWAIT_MS));
      case "move": {
        const [from = "", to = ""] = named;
        return this.#moveDisk(from, to);
      }
      default:
        // The processes of one step start or end at the same instant.
        await Promise.all(named.map(async (machine) => this.#act(verb, machine, details)));
    }
  }

  /** `leader` stands for the machine that leads most rings. */
  #resolve(word: string): string[] {
    if (word !== "leader") return [word];
    const leads = ({ node }: App): number =>
      node.rings?.().filter(({ coordinator }) => coordinator === node.name).length ?? 0;
    const leaders = this.#machines.staying.filter(leads).toSorted((a, b) => leads(b) - leads(a));
    return leaders.slice(0, 1).map(({ instance }) => instance.machine);
  }

  #act(verb: string, machine: string, details: readonly string[]): unknown {
    const machines = this.#machines;
    const instance = machines.running(machine);
    const app = instance && machines.apps.get(instance);
    switch (verb) {
      case "start":
        return instance ?? this.#start(machine);
      case "restart":
        if (instance !== undefined) this.#crash(instance, "kill");
        return this.#start(machine);
      case "kill":
      case "vanish":
      case "lose":
        return instance && this.#crash(instance, verb);
      case "close":
      case "leave":
      case "stop":
        return app && machines.close(app, verb);
      case "delete":
        return instance ?? this.#delete(machine);
      case "wipe":
        return instance ?? this.#wipe(machine);
      case "remove":
        return instance ?? this.#remove(machines.instances.get(machine)?.name);
      case "open":
        this.#opened.add(machine);
        return app?.soon(() =>
          this.workloads.forEach((it) => app.instance.survives && app.open(it)),
        );
      case "call":
        return app?.soon(() => app.act(details[0] as string, details.slice(1)));
      default:
        throw new Error(`"${verb}" is no step of a plan`);
    }
  }

  async #start(machine: string): Promise<void> {
    const { service } = this.#history;
    const isLate = service.late > 0 && !this.#opened.has(machine);
    const workloads = [...this.workloads.values()].filter(
      ({ usesRings }) => !(isLate && usesRings),
    );
    const started = this.#machines.start(machine, async (app) => {
      if (service.find === "join" && machine !== "m1") await joinFirst(app);
      await app.start(workloads);
      if (this.#hasTraffic) app.serve();
    });
    this.#faults.apply();
    await started;
  }

  #crash(instance: Instance, how: string): void {
    const { machine } = instance;
    // A lost host sends no FIN, so its links go first.
    if (how === "lose") this.#faults.begin("partition", [machine], [], 1);
    this.#machines.exit(instance, how);
    this.#faults.end(({ kind, machines }) => kind === "pause" && machines.join() === machine);
  }

  /** The machine of a process that has exited disappears, so that its address is silent. */
  #delete(machine: string): void {
    if (!this.#machines.instances.has(machine)) return;
    this.#machines.silence(machine);
    void this.#machines.cluster.vanish(machine);
  }

  #wipe(machine: string): void {
    if (!this.#machines.instances.has(machine)) return;
    this.#machines.cluster.disk(machine).replace();
    this.#history.interventions.push({ what: `wipe ${machine}`, atMs: this.#history.now() });
  }

  /** A volume moves to a new machine, on which a process starts. */
  async #moveDisk(from: string, to: string): Promise<void> {
    const { cluster, instances } = this.#machines;
    if (!instances.has(from) || this.#machines.running(from) || instances.has(to)) return;
    const files = cluster.disk(from).copy();
    this.#wipe(from);
    const started = this.#start(to);
    cluster.disk(to).replace(files);
    await started;
  }

  /** Calls `forceLeave` for a member whose process has exited. */
  #remove(name: string | undefined, app = this.#machines.staying[0]): void {
    if (name === undefined || app === undefined) return;
    if (this.#history.instances.some((it) => it.name === name && it.exitMs === Infinity)) return;
    if (app.node.member(name)?.state === "alive") return;
    this.#history.interventions.push({ what: "forceLeave", atMs: this.#history.now() });
    app.soon(() => app.call(`node.forceLeave(${name})`, () => app.node.forceLeave(name)));
  }

  async #await(named: readonly string[], isReadiness: boolean, withinMs: number): Promise<void> {
    const isDone = (machine: string): boolean => {
      const instance = this.#machines.running(machine);
      return instance === undefined || (isReadiness && instance.readyMs < Infinity);
    };
    await this.#until(() => named.every(isDone), withinMs, 50);
  }

  #probe(): void {
    for (const app of this.#machines.staying) for (const it of app.usages.values()) it.probe?.();
    this.#machines.cluster.setTimeout(() => this.#probe(), PROBE_MS);
  }

  /** A load balancer sends each request to a random instance that serves. */
  #sendRequests(): void {
    if (!this.#hasTraffic) return;
    const { cluster, staying } = this.#machines;
    const serving = staying.filter(({ instance }) => instance.readyMs < Infinity);
    const app = serving[Math.floor(cluster.random() * serving.length)];
    app?.soon(() => app.serve());
    const nextMs = 2 * this.#history.service.requestMs * cluster.random();
    cluster.setTimeout(() => this.#sendRequests(), nextMs);
  }

  async #recover(): Promise<void> {
    const machines = this.#machines;
    const history = this.#history;
    const { service } = history;
    // Faults with a duration have their time, and the others end now.
    const lastMs = Math.max(0, ...history.faults.map(({ toMs }) => (toMs < Infinity ? toMs : 0)));
    await machines.cluster.sleep(Math.max(0, lastMs - history.now()));
    this.#faults.end(() => true);
    await this.#until(() => [...machines.apps.keys()].every((it) => it.survives), AWAIT_MS);
    await machines.cluster.sleep(10);
    await this.#await(
      [...machines.apps.keys()].flatMap((it) => (it.survives ? [] : it.machine)),
      false,
      AWAIT_MS,
    );
    history.note("operator", "the faults are over");
    for (const machine of machines.instances.keys()) {
      if (clockErrorMs(history, machine, history.now()) !== 0)
        await this.#step(`clock ${machine} 0`);
    }
    await this.#step(["start", ...this.#machinesToStart()].join(" "));
    if (service.late > 0) await this.#step(`open ${[...machines.instances.keys()].join(" ")}`);
    this.#hasTraffic = false;
    await this.#awaitRecovery();
    // A halt names the members of one view, and two views may be in force.
    for (let round = 0; round < 3 && (await this.#endHalts()); round++) await this.#awaitRecovery();
  }

  /** The manual: a seed must run, all disks must return, and `{ quorum }` needs its members. */
  #machinesToStart(): string[] {
    const { instances, staying } = this.#machines;
    const { service } = this.#history;
    const seeds = seedMachines(service);
    const running = new Set(staying.map(({ instance }) => instance.machine));
    // A gossip node that is not ready waits for a second seed.
    const isSeed = ({ instance: { machine, readyMs } }: App): boolean =>
      seeds.includes(machine) && (service.kind === "node" || readyMs < Infinity);
    const hasSeed = isStatic(service) ? staying.some(isSeed) : running.size > 0;
    const wanted = new Set([...running, ...(hasSeed ? [] : isStatic(service) ? seeds : ["m1"])]);
    if (service.kind === "gossip" && !wanted.values().some((it) => it.startsWith("m")))
      wanted.add("m1");
    for (const [machine, { isCrash }] of instances) {
      const hasFiles = this.#machines.cluster.disk(machine).files.length > 0;
      if (hasFiles && (isCrash || !hasSeed)) wanted.add(machine);
    }
    for (let i = 1; service.policy === "quorum" && wanted.size < service.quorum; i++) {
      wanted.add(`m${i}`);
    }
    return [...wanted.difference(running)];
  }

  async #awaitRecovery(): Promise<void> {
    const history = this.#history;
    const hasRecovered = (): boolean =>
      this.given().isSteady(history.now() - AFTERMATH_MS, history.now()) &&
      this.workloads.values().every((it) => it.hasRecovered?.() ?? true);
    await this.#until(hasRecovered, RECOVERY_MS, 2000);
  }

  /** Ends the halts that the manual leaves to an operator. Returns whether there was one. */
  async #endHalts(): Promise<boolean> {
    const machines = this.#machines;
    if (!this.workloads.values().some((it) => it.needsOperator?.())) return false;
    const haltsOf = ({ node }: App) => node.rings().flatMap(({ halt }) => halt ?? []);
    // A node reports a halt after about 15 s, and a new node waits 30 s for a silent address.
    const isKnown = (app: App) =>
      haltsOf(app).length === 0 || app.instance.hasReported("ERR_HALTED");
    await this.#until(() => machines.staying.every(isKnown), AWAIT_MS, 1000);
    const halted = machines.staying.filter((app) => haltsOf(app).length > 0);
    const said = halted
      .flatMap(haltsOf)
      .map(({ words }) => words)
      .join();
    const isNamed = (address: string): boolean => said.includes(address);
    for (const app of halted) {
      if (!isKnown(app)) this.#history.silentHalts.push(app.instance);
      for (const name of new Set(haltsOf(app).flatMap(({ missing }) => missing)))
        this.#remove(name, app);
    }
    const seeds = seedMachines(this.#history.service);
    await this.#step(["start", ...seeds.filter((it) => isNamed(addressOf(it)))].join(" "));
    if (machines.retired.some(isNamed)) {
      machines.retired = [];
      this.#history.interventions.push({ what: "unlist", atMs: this.#history.now() });
      await this.#step(`restart ${machines.staying.map((it) => it.instance.machine).join(" ")}`);
    }
    return halted.length > 0;
  }

  async #finish(): Promise<void> {
    const { cluster, staying, history } = this.#machines;
    history.note("operator", "the service has had its time to recover");
    for (const phase of ["finish", "read"] as const) {
      let open = staying.length;
      for (const app of staying) {
        const run = () => Promise.all(app.usages.values().map((usage) => usage[phase]?.()));
        app.soon(() => run().then(() => open--));
      }
      await this.#until(() => open === 0, 2 * CALLS_MS);
      const aftermathMs =
        history.service.kind === "gossip" ? REPAIR_MS + AFTERMATH_MS : AFTERMATH_MS;
      if (phase === "finish") await cluster.sleep(aftermathMs);
    }
  }

  /** Gives up silently, because the checkers report what has not happened. */
  async #until(isDone: () => boolean, withinMs: number, everyMs = 250): Promise<void> {
    for (let ms = 0; ms < withinMs && !isDone(); ms += everyMs) {
      await this.#machines.cluster.sleep(everyMs);
    }
  }
}

/** Joins the first machine, and tries again until it answers. */
async function joinFirst(app: App): Promise<void> {
  const join = () => app.node.join(addressOf("m1")).catch(() => undefined);
  while (app.instance.survives && (await join()) === undefined) await app.sleep(1000);
}
