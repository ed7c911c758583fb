/**
 * Performs the steps of a plan on a virtual cluster, while requests arrive.
 * @see docs/campaigns.md#plans
 * @module
 */
import { Conditions } from "../conditions/conditions.ts";
import { firstMachines, seedMachines } from "../plan/plan.ts";
import { parseStep } from "../plan/step.ts";
import { workloadsOf } from "../workloads/index.ts";
import type { App } from "./app.ts";
import { Faults } from "./faults.ts";
import type { History, Instance } from "./history.ts";
import { addressOf } from "./machines.ts";
import type { Machines } from "./machines.ts";
import type { Workload } from "./workload.ts";

const PROBE_MS = 250;
/** A deployment continues after this time, even if an instance is not ready or has not exited. */
export const AWAIT_MS = 45_000;

export class Operator {
  readonly workloads: ReadonlyMap<string, Workload>;
  /** Whether requests arrive. */
  hasTraffic: boolean;
  readonly #machines: Machines;
  readonly #history: History;
  readonly #faults: Faults;
  /** The machines whose processes open their rings at the start, in a service with `late=1`. */
  readonly #opened = new Set<string>();
  #conditions: Conditions | undefined;
  #conditionsMs = -1;

  constructor(machines: Machines) {
    this.#machines = machines;
    this.#history = machines.history;
    this.#faults = new Faults(machines);
    this.hasTraffic = this.#history.service.requestMs > 0;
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
    } else await this.step(`start ${first.join(" ")}`);
    for (const step of steps) await this.step(step);
  }

  async step(line: string): Promise<void> {
    const { cluster } = this.#machines;
    const { verb, isFault, machines, details, forMs } = parseStep(line);
    if (verb === "run") return cluster.sleep(Number(details[0]));
    const named = machines.flatMap((machine) => this.#resolve(machine));
    if (named.length < machines.length) return;
    this.#history.note("operator", line);
    if (isFault) return this.#faults.begin(verb, named, details, forMs);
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
        return this.#await(named, details[0] === "ready", Math.min(forMs, AWAIT_MS));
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
        return instance ?? this.remove(machines.instances.get(machine)?.name);
      case "open":
        this.#opened.add(machine);
        return app?.soon(() =>
          this.workloads.forEach((it) => app.instance.survives && app.open(it)),
        );
      default:
        return app?.soon(() => app.act(details[0] as string, details.slice(1)));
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
      if (this.hasTraffic) app.serve();
    });
    this.#faults.apply();
    await started;
  }

  #crash(instance: Instance, how: string): void {
    const { machine } = instance;
    // A lost host sends no FIN, so its links go first.
    this.#machines.exit(instance, how, () => this.#faults.apply());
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
  remove(name: string | undefined, app = this.#machines.staying[0]): void {
    if (name === undefined || app === undefined) return;
    if (this.#history.instances.some((it) => it.name === name && it.exitMs === Infinity)) return;
    if (app.node.member(name)?.state === "alive") return;
    this.#history.interventions.push({
      what: "forceLeave",
      member: name,
      atMs: this.#history.now(),
    });
    app.soon(() => app.call(`node.forceLeave(${name})`, () => app.node.forceLeave(name)));
  }

  async #await(named: readonly string[], isReadiness: boolean, withinMs: number): Promise<void> {
    const isDone = (machine: string): boolean => {
      const instance = this.#machines.running(machine);
      return instance === undefined || (isReadiness && instance.readyMs < Infinity);
    };
    await this.until(() => named.every(isDone), withinMs, 50);
  }

  #probe(): void {
    for (const app of this.#machines.staying) for (const it of app.usages.values()) it.probe?.();
    this.#machines.cluster.setTimeout(() => this.#probe(), PROBE_MS);
  }

  /** A load balancer sends each request to a random instance that serves. */
  #sendRequests(): void {
    if (!this.hasTraffic) return;
    const { cluster, staying } = this.#machines;
    const serving = staying.filter(({ instance }) => instance.readyMs < Infinity);
    const app = serving[Math.floor(cluster.random() * serving.length)];
    app?.soon(() => app.serve());
    const nextMs = 2 * this.#history.service.requestMs * cluster.random();
    cluster.setTimeout(() => this.#sendRequests(), nextMs);
  }

  /** Gives up silently, because the checkers report what has not happened. */
  async until(isDone: () => boolean, withinMs: number, everyMs = 250): Promise<void> {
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
