/**
 * What follows the last step of a plan: all faults end, the service gets the time that the manual
 * states, and every feature is read once more. The operator acts only where the manual says that a
 * user must.
 * @module
 */
import { clockErrorMs } from "../conditions/clocks.ts";
import { REPAIR_MS } from "../conditions/copies.ts";
import { isStatic, seedMachines } from "../plan/plan.ts";
import type { App } from "./app.ts";
import type { History } from "./history.ts";
import { addressOf } from "./machines.ts";
import type { Machines } from "./machines.ts";
import { AWAIT_MS } from "./operator.ts";
import type { Operator } from "./operator.ts";

/** No recovery that the manual describes takes longer. */
const RECOVERY_MS = 240_000;
/** Longer than the timeout of every call. */
const CALLS_MS = 22_000;
/** The time for the last writes to spread, and for late duplicates to arrive. */
const AFTERMATH_MS = 4000;

export class Ending {
  readonly #operator: Operator;
  readonly #machines: Machines;
  readonly #history: History;

  constructor(operator: Operator, machines: Machines) {
    this.#operator = operator;
    this.#machines = machines;
    this.#history = machines.history;
  }

  async recover(): Promise<void> {
    const machines = this.#machines;
    const history = this.#history;
    const { service } = history;
    // Faults with a duration have their time, and the others end now.
    const lastMs = Math.max(0, ...history.faults.map(({ toMs }) => (toMs < Infinity ? toMs : 0)));
    await machines.cluster.sleep(Math.max(0, lastMs - history.now()));
    await this.#operator.step("calm");
    // A process that was paused gets its signal only now.
    await machines.cluster.sleep(10);
    await this.#operator.until(() => machines.apps.keys().every((it) => it.survives), AWAIT_MS);
    history.note("operator", "the faults are over");
    for (const machine of machines.instances.keys()) {
      if (clockErrorMs(history, machine, history.now()) !== 0)
        await this.#operator.step(`clock ${machine} 0`);
    }
    await this.#start(this.#machinesToStart());
    if (service.late > 0)
      await this.#operator.step(`open ${[...machines.instances.keys()].join(" ")}`);
    this.#operator.hasTraffic = false;
    await this.#awaitRecovery();
    // A halt names the members of one view, and two views may be in force.
    for (let round = 0; round < 3 && (await this.#endHalts()); round++) await this.#awaitRecovery();
  }

  async #start(machines: readonly string[]): Promise<void> {
    if (machines.length > 0) await this.#operator.step(`start ${machines.join(" ")}`);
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
      this.#operator.given().isSteady(history.now() - AFTERMATH_MS, history.now()) &&
      this.#operator.workloads.values().every((it) => it.hasRecovered?.() ?? true);
    await this.#operator.until(hasRecovered, RECOVERY_MS, 2000);
  }

  /** Ends the halts that the manual leaves to an operator. Returns whether there was one. */
  async #endHalts(): Promise<boolean> {
    const machines = this.#machines;
    if (!this.#operator.workloads.values().some((it) => it.needsOperator?.())) return false;
    const haltsOf = ({ node }: App) => node.rings().flatMap(({ halt }) => halt ?? []);
    // A node reports a halt after about 15 s, and a new node waits 30 s for a silent address.
    const isKnown = (app: App) =>
      haltsOf(app).length === 0 || app.instance.hasReported("ERR_HALTED");
    await this.#operator.until(() => machines.staying.every(isKnown), AWAIT_MS, 1000);
    const halted = machines.staying.filter((app) => haltsOf(app).length > 0);
    const said = halted
      .flatMap(haltsOf)
      .filter(({ missing }) => missing.length === 0)
      .map(({ words }) => words)
      .join();
    const isNamed = (address: string): boolean => said.includes(address);
    for (const app of halted) {
      if (!isKnown(app)) this.#history.silentHalts.push(app.instance);
      for (const name of new Set(haltsOf(app).flatMap(({ missing }) => missing)))
        this.#operator.remove(name, app);
    }
    const seeds = seedMachines(this.#history.service);
    await this.#start(seeds.filter((it) => isNamed(addressOf(it))));
    if (machines.retired.some(isNamed)) {
      machines.retired = [];
      this.#history.interventions.push({ what: "unlist", atMs: this.#history.now() });
      await this.#operator.step(
        `restart ${machines.staying.map((it) => it.instance.machine).join(" ")}`,
      );
    }
    return halted.length > 0;
  }

  async finish(): Promise<void> {
    const { cluster, staying, history } = this.#machines;
    history.note("operator", "the service has had its time to recover");
    for (const phase of ["finish", "read"] as const) {
      let open = staying.length;
      for (const app of staying) {
        const run = () => Promise.all(app.usages.values().map((usage) => usage[phase]?.()));
        app.soon(() => run().then(() => open--));
      }
      await this.#operator.until(() => open === 0, 2 * CALLS_MS);
      const aftermathMs =
        history.service.kind === "gossip" ? REPAIR_MS + AFTERMATH_MS : AFTERMATH_MS;
      if (phase === "finish") await cluster.sleep(aftermathMs);
    }
  }
}
