/**
 * Runs the same program with a framework's Redis adapter and with hearsay's adapter, on three
 * processes. During the run, one process is paused, one is killed, and one is replaced as in a
 * deployment.
 *
 *     npm run build
 *     node bench/adapters/adapter-trials.mjs [TRIAL…] [--rate 50] [--seconds 5] [--rounds 3]
 *         [--faults no]
 *
 * A trial is a file in `trials/` that exports these functions:
 *
 * - `open({ node, redisPort, name })` runs in each instance. It gets either `node` or `redisPort`,
 *   and returns an object of named functions, which may include `close`.
 * - `exchange(from, to, number)` runs in the parent process. It performs an action at one instance,
 *   checks the effect at another instance, and returns `"ok"` or a short description of what it
 *   found. Each instance is represented by a function that calls one of the instance's named
 *   functions: `from("set", "key", 1)`.
 * - `verify(instances, numbers)` is optional, and runs at the end. It gets the numbers of the
 *   exchanges that returned `"ok"`, and returns how many of them were lost.
 *
 * Latency is the duration of an exchange in steady state. CPU is the CPU time of the instances and
 * of redis-server per exchange. During each fault, the exchanges continue among the other
 * instances.
 * @module
 */
import { readdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { makeProject } from "../../checks/packages/frameworks/sets.mjs";
import { startRedis } from "../harness/beside-redis.mjs";
import { milliseconds, option } from "../harness/children.mjs";
import { digits, printMachine, quantile, spread, table } from "../harness/measure.mjs";
import { Fleet } from "./trial-fleet.mjs";

const FOLDER = join(import.meta.dirname, "trials");
const WARM_UP = 1000;
const FIGURES = ["p50", "p99", "cpu"];
const PAUSE_MS = 3000;
/** This is long enough for the other instances to declare a killed instance dead. */
const ABSENCE_MS = 12_000;

const args = process.argv.slice(2);
const rate = Number(option(args, "rate", 50));
const seconds = Number(option(args, "seconds", 5));
const rounds = Number(option(args, "rounds", 3));
const hasFaults = option(args, "faults", "yes") !== "no";
const all = readdirSync(FOLDER).map((file) => basename(file, ".mjs"));

/** Each fault hits the oldest instance, which is the most likely to have a special role. */
const FAULTS = {
  async paused(fleet) {
    await fleet.pause(PAUSE_MS);
    await sleep(1000);
  },
  async killed(fleet) {
    fleet.kill();
    await sleep(ABSENCE_MS);
    await fleet.add();
  },
  async deployed(fleet) {
    await fleet.add();
    await fleet.retire();
    await sleep(1000);
  },
};

class Traffic {
  /** The numbers of the exchanges that succeeded. */
  good = [];
  #count = 0;

  constructor(trial, fleet) {
    this.trial = trial;
    this.fleet = fleet;
  }

  /** Warms up the code, because cold code takes several times as long. */
  async warmUp() {
    for (let count = 0; count < WARM_UP; count++) await this.#exchange({ outcomes: {}, times: [] });
  }

  /** Runs exchanges at a steady rate until `work` is done. */
  async during(work) {
    const seen = { outcomes: {}, times: [] };
    const running = [];
    const timer = setInterval(() => running.push(this.#exchange(seen)), 1000 / rate);
    await work.finally(() => clearInterval(timer));
    await Promise.all(running);
    return seen;
  }

  async #exchange({ outcomes, times }) {
    const number = this.#count++;
    const started = milliseconds();
    const outcome = await this.fleet
      .withPair(number, (from, to) => this.trial.exchange(from, to, number))
      .catch((error) => error.code ?? error.message);
    times.push(milliseconds() - started);
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    if (outcome === "ok") this.good.push(number);
  }
}

function summary({ outcomes, times }) {
  const counts = Object.entries(outcomes).map(([outcome, count]) => `${count} ${outcome}`);
  return `${counts.join(", ")}; slowest ${Math.round(Math.max(...times))} ms`;
}

async function measure(file, side, isWithFaults) {
  const trial = await import(pathToFileURL(file).href);
  const redis = side === "Redis" ? await startRedis() : undefined;
  const fleet = new Fleet(file, { redisPort: redis?.port });
  try {
    for (let count = 0; count < 3; count++) await fleet.add();
    const traffic = new Traffic(trial, fleet);
    await traffic.warmUp();
    const cpu = async () => (await fleet.cpu()) + (redis?.cpu() ?? 0);
    const before = await cpu();
    const calm = await traffic.during(sleep(seconds * 1000));
    const figures = {
      p50: quantile(calm.times, 0.5),
      p99: quantile(calm.times, 0.99),
      cpu: ((await cpu()) - before) / 1000 / calm.times.length,
      results: [summary(calm)],
    };
    if (!isWithFaults) return figures;
    for (const fault of Object.values(FAULTS)) {
      figures.results.push(summary(await traffic.during(fault(fleet))));
    }
    figures.results.push(String((await trial.verify?.(fleet.instances(), traffic.good)) ?? ""));
    return figures;
  } finally {
    fleet.end();
    await redis?.end();
  }
}

printMachine();
const project = await makeProject("common", FOLDER);
try {
  for (const name of args.length > 0 ? args : all) {
    const file = join(project, `${name}.mjs`);
    const sides = { hearsay: [], Redis: [] };
    for (let round = 0; round < rounds; round++) {
      for (const [side, figures] of Object.entries(sides)) {
        figures.push(await measure(file, side, hasFaults && round === 0));
      }
    }
    const rows = Object.entries(sides).map(([side, figures]) => {
      const numbers = FIGURES.map((key) => spread(figures.map((one) => one[key])));
      return [side].concat(numbers, figures[0].results);
    });
    const median = (side, key) =>
      quantile(
        sides[side].map((one) => one[key]),
        0.5,
      );
    const ratios = FIGURES.map((key) => digits(median("hearsay", key) / median("Redis", key)));
    rows.push(["ratio to Redis", ...ratios]);
    const faults = hasFaults ? [...Object.keys(FAULTS), "lost"] : [];
    const head = [name, "p50, ms", "p99, ms", "CPU, ms", "steady state", ...faults];
    table(
      head,
      rows.map((row) => head.map((_, column) => row[column] ?? "")),
    );
  }
} finally {
  rmSync(project, { recursive: true, force: true });
}
