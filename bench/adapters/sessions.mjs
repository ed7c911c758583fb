/**
 * What a session costs in steady state: with hearsay, with connect-redis, and with the floor, a minimal program that sends only the
 * messages of replicated sessions. `adapter-trials.mjs` runs the same exchanges under faults.
 *
 *     npm run build && node bench/adapters/sessions.mjs [--instances 3] [--rate 50] [--seconds 2] [--warm-up 1000] [--sides hearsay,Redis,floor]
 *
 * An exchange is a login at one instance and a request at another; each second one also logs out. A request only reads a session.
 * @module
 */
import { copyFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { makeProject } from "../../checks/frameworks/sets.mjs";
import { startRedis } from "../harness/beside-redis.mjs";
import { milliseconds, option } from "../harness/children.mjs";
import { reportGoal } from "../harness/goals.mjs";
import { digits, printMachine, quantile, table } from "../harness/measure.mjs";
import { Fleet } from "./trial-fleet.mjs";
import { exchange } from "./trials/express-session.mjs";

const args = process.argv.slice(2);
const instances = Number(option(args, "instances", 3));
const rate = Number(option(args, "rate", 50));
const seconds = Number(option(args, "seconds", 2));
const warmUp = Number(option(args, "warm-up", 1000));
const sides = option(args, "sides", "hearsay,Redis,floor").split(",");

const WORK = {
  exchange: async (from, to, number) => (await exchange(from, to, number)) === "ok",
  request: (from) => from("request", "user 0"),
};

async function measure(project, side) {
  const redis = side === "Redis" ? await startRedis() : undefined;
  const file = join(project, side === "floor" ? "session-floor.mjs" : "express-session.mjs");
  // With a port, an instance starts no node.
  const fleet = new Fleet(file, { redisPort: side === "floor" ? 1 : redis?.port });
  const cpu = async () => (await fleet.cpu()) + (redis?.cpu() ?? 0);
  let count = 0;
  const timed = async (work) => {
    const number = count++;
    const started = milliseconds();
    if (!(await fleet.withPair(number, (from, to) => work(from, to, number))))
      throw new Error(`${side} has given a wrong answer`);
    return milliseconds() - started;
  };
  try {
    for (let i = 0; i < instances; i++) await fleet.add();
    if (side === "floor") {
      const [leader, ...followers] = fleet.instances();
      const port = await leader("lead");
      for (const follower of followers) await follower("follow", port);
    }
    for (let i = 0; i < warmUp; i++) await timed(WORK.exchange);
    const figures = {};
    for (const [name, work] of Object.entries(WORK)) {
      const before = await cpu();
      const running = [];
      const timer = setInterval(() => running.push(timed(work)), 1000 / rate);
      await sleep(seconds * 1000);
      clearInterval(timer);
      const times = await Promise.all(running);
      figures[name] = [quantile(times, 0.5), ((await cpu()) - before) / 1000 / times.length];
    }
    return figures;
  } finally {
    fleet.end();
    await redis?.end();
  }
}

printMachine();
const project = await makeProject("common", join(import.meta.dirname, "trials"));
try {
  copyFileSync(join(import.meta.dirname, "session-floor.mjs"), join(project, "session-floor.mjs"));
  const results = [];
  for (const side of sides) results.push(await measure(project, side));
  for (const [k, figure] of ["p50", "CPU"].entries()) {
    const [ours, theirs, floor] = ["hearsay", "Redis", "floor"].map(
      (side) => results[sides.indexOf(side)]?.exchange[k],
    );
    if (ours !== undefined)
      reportGoal(`express-session, ${figure}, ms`, ours, {
        peer: "Redis",
        theirs,
        times: 1,
        floor,
      });
  }
  const rows = Object.keys(WORK).flatMap((name) => {
    return sides.map((side, i) => {
      const ratios = results[0][name].map((own, k) => (own / results[i][name][k]).toFixed(2));
      return [name, side, ...results[i][name].map((value) => digits(value)), ...ratios];
    });
  });
  const ratios = ["p50", "CPU"].map((figure) => `${figure} of ${sides[0]}, times`);
  table(
    [`express-session, ${instances} instances`, "store", "p50, ms", "CPU, ms", ...ratios],
    rows,
  );
} finally {
  rmSync(project, { recursive: true, force: true });
}
