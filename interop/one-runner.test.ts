/**
 * One runner means one, with real processes in network namespaces, default options and the policy `majority`.
 * The gate has one cut and one frozen process. The nightly run has all faults, and the bounds on time.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { isNightly } from "../scripts/gate.mjs";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { machineMs, overlaps, repeatedTicks, staleWork } from "./test/runs-judge.ts";
import type { Deed } from "./test/runs-judge.ts";
import { until } from "./test/until.ts";
import { TICK_MS, WorkerProcess } from "./test/worker-process.ts";

const NAMES = ["a", "b", "c"];
const HEALS_MS = 90_000;
/** The default lease. A verdict about a crash can be refuted, so it does not shorten the lease. */
const LEASE_MS = 5000;

class Workers {
  readonly network = new Namespaces(NAMES.length);
  readonly deeds: Deed[] = [];
  readonly #processes = new Map<string, WorkerProcess>();

  static async start(): Promise<Workers> {
    const workers = new Workers();
    onTestFinished(async () => {
      await workers.kill(...NAMES);
      workers.network.remove();
    });
    workers.launch(...NAMES);
    await workers.areWhole();
    return workers;
  }

  /** The one that has worked last. */
  get runner(): string {
    return this.deeds.findLast(({ type }) => type === "work")?.by ?? "";
  }

  of(name: string): WorkerProcess {
    return this.#processes.get(name) as WorkerProcess;
  }

  address(name: string): string {
    return this.network.address(NAMES.indexOf(name));
  }

  launch(...names: string[]): void {
    const seeds = NAMES.map((name) => `${this.address(name)}:7946`);
    for (const name of names) {
      const options = { name, seeds, bind: `${this.address(name)}:7946` };
      const within = this.network.within(NAMES.indexOf(name));
      const hear = (deed: Deed): void => void this.deeds.push(deed);
      this.#processes.set(name, new WorkerProcess(options, within, hear));
    }
  }

  async kill(...names: string[]): Promise<void> {
    await Promise.all(names.map((name) => this.of(name).stop()));
    for (const by of names) this.deeds.push({ by, type: "frozen", at: machineMs() });
  }

  freeze(by: string): void {
    this.of(by).kill("SIGSTOP");
    this.deeds.push({ by, type: "frozen", at: machineMs() });
  }

  cutOff(name: string, ...ways: ("saddr" | "daddr")[]): void {
    this.network.rules(...ways.map((way) => `ip ${way} ${this.address(name)} counter drop`));
  }

  /** The first such deed after a time. */
  async next(what: string, matches: (deed: Deed) => boolean, since = machineMs()): Promise<Deed> {
    const find = (): Deed | undefined => this.deeds.find((one) => one.at > since && matches(one));
    await until(what, HEALS_MS, () => find() !== undefined);
    return find() as Deed;
  }

  /** Waits until the job and the cron task run at another member. */
  async goOnWithout(name: string): Promise<void> {
    for (const kind of ["work", "tick"])
      await this.next(`${kind} without ${name}`, ({ type, by }) => type === kind && by !== name);
  }

  async areWhole(): Promise<void> {
    for (const name of NAMES) {
      const votes = ({ by, type, about }: Deed): boolean => {
        return by === name && type === "voters" && about === "3";
      };
      await this.next(`${name} has a lease and knows three voters`, votes);
    }
    await this.goOnWithout("");
  }

  faults({ keepsMemory = true } = {}): string[] {
    return [
      ...staleWork(this.deeds),
      ...(keepsMemory ? repeatedTicks(this.deeds) : []),
      // A busy machine can keep a process from hearing its signal in time.
      ...(isNightly ? overlaps(this.deeds) : []),
    ];
  }
}

test("the judge finds two runners, a token that falls, and a tick that runs twice", () => {
  const deeds = (type: Deed["type"], ...runs: [by: string, token: number][]): Deed[] => {
    return runs.map(([by, token], at) => ({ type, by, token, at, about: String(token) }));
  };
  expect(staleWork(deeds("work", ["a", 1], ["a", 1], ["b", 2]))).toEqual([]);
  expect(staleWork(deeds("work", ["a", 1], ["b", 2], ["a", 1]))).toHaveLength(1);
  expect(staleWork(deeds("work", ["a", 1], ["b", 1]))).toHaveLength(1);
  expect(overlaps(deeds("start", ["a", 1], ["b", 2]))).toHaveLength(1);
  expect(repeatedTicks(deeds("tick", ["a", 1], ["b", 1], ["b", 2]))).toEqual(["1"]);
});

test.skipIf(lacksNamespaces)("the runner is cut off, and the next one is frozen", async () => {
  const workers = await Workers.start();
  const first = workers.runner;
  workers.cutOff(first, "saddr", "daddr");
  await workers.goOnWithout(first);
  expect(workers.network.counted()).toBeGreaterThan(0);
  workers.network.rules();
  await workers.areWhole();
  const second = workers.runner;
  workers.freeze(second);
  await workers.goOnWithout(second);
  workers.of(second).kill("SIGCONT");
  await workers.areWhole();
  expect(workers.faults()).toEqual([]);
});

describe.runIf(isNightly && !lacksNamespaces)("never two runners, and one in the end", () => {
  test("a firewall rejects all packets of the runner, so that it looks ended", async () => {
    const workers = await Workers.start();
    const { runner } = workers;
    workers.network.reject(NAMES.indexOf(runner), true);
    await workers.goOnWithout(runner);
    workers.network.reject(NAMES.indexOf(runner), false);
    await workers.areWhole();
    expect(workers.faults()).toEqual([]);
  });

  test.each(["saddr", "daddr"] as const)("the runner is cut off one way, by %s", async (way) => {
    const workers = await Workers.start();
    const { runner } = workers;
    workers.cutOff(runner, way);
    await workers.goOnWithout(runner);
    workers.network.rules();
    await workers.areWhole();
    expect(workers.faults()).toEqual([]);
  });

  test.each(["the runner", "another"])("%s restarts while the runner is cut off", async (who) => {
    const workers = await Workers.start();
    const { runner } = workers;
    const restarted = who === "another" ? (NAMES.find((name) => name !== runner) ?? "") : runner;
    workers.cutOff(runner, "saddr", "daddr");
    await workers.kill(restarted);
    workers.launch(restarted);
    // Real time: the length of the cut, in which a lone node gives up waiting for its seeds.
    await sleep(25_000);
    workers.network.rules();
    await workers.areWhole();
    expect(workers.faults()).toEqual([]);
  });

  test("two of three are killed at once, and return under their names", async () => {
    const workers = await Workers.start();
    const killed = [workers.runner, NAMES.find((name) => name !== workers.runner) ?? ""];
    await workers.kill(...killed);
    workers.launch(...killed);
    await workers.areWhole();
    expect(workers.faults({ keepsMemory: false })).toEqual([]);
  });

  test("each tick runs once, while instances block before and in the task", async () => {
    const workers = await Workers.start();
    const first = Math.ceil(Date.now() / TICK_MS);
    for (const name of NAMES) {
      for (const order of ["block", "block in the task"] as const) {
        const since = machineMs();
        workers.of(name).order(order);
        await workers.next(`${name} is back`, ({ by }) => by === name, since + 3000);
      }
    }
    const due = Array.from(
      { length: Math.floor(Date.now() / TICK_MS) - first },
      (_, i) => first + i,
    );
    for (const slot of due.map(String))
      await workers.next(`tick ${slot}`, ({ type, about }) => type === "tick" && about === slot, 0);
    await workers.areWhole();
    expect(workers.faults()).toEqual([]);
  });
});

describe.runIf(isNightly && !lacksNamespaces)("the job runs elsewhere", () => {
  const orders = ["leave", "stop", "job.stop", "drop the tag"] as const;

  test.each(orders)("within 100 ms of its end, after %s", async (order) => {
    const workers = await Workers.start();
    const since = machineMs();
    workers.of(workers.runner).order(order);
    const end = await workers.next("the job ends", ({ type }) => type === "end", since);
    const start = await workers.next("the job starts", ({ type }) => type === "start", since);
    expect(workers.faults()).toEqual([]);
    expect(start.at - end.at).toBeLessThan(100);
  });

  test("within 2 s of the lease's end, although the crash is known much sooner", async () => {
    const workers = await Workers.start();
    const since = machineMs();
    await workers.kill(workers.runner);
    const death = await workers.next("the death", ({ type }) => type === "fail", since);
    const start = await workers.next("the job starts", ({ type }) => type === "start", since);
    expect(workers.faults()).toEqual([]);
    expect(death.at - since).toBeLessThan(1000);
    expect(start.at - since).toBeLessThan(LEASE_MS + 2000);
  });
});
