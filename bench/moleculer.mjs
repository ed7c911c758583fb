/**
 * The transporter of moleculer, compared with its Redis transporter: a broker calls a service of two others, each in a process of its own.
 *
 *     npm run build && npm install --no-save ioredis moleculer && node bench/moleculer.mjs [rate=200] [seconds=5] [--rounds 3]
 *
 * `rate` calls a second go out. CPU is user and system time of all processes, that of redis-server included, for each call. Then one of the
 * two is killed while calls go on: `failed` counts the calls that got no answer, and `noticed` is the time from the kill until the last
 * of them failed.
 * @module
 */
import { fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { ServiceBroker } from "moleculer";
import { startRedis } from "./beside-redis.mjs";
import { next } from "./children.mjs";
import { printMachine, quantile, spread, table } from "./measure.mjs";

/** Longer than moleculer's heartbeat timeout, with which the Redis transporter notices a death. */
const AFTER_KILL_S = 30;

async function lead(args) {
  const at = args.indexOf("--rounds");
  const rounds = Number(at < 0 ? 3 : args.splice(at, 2)[1]);
  const [rate = 200, seconds = 5] = args.map(Number);
  printMachine();
  const runs = { hearsay: [], redis: [] };
  for (let i = 0; i < rounds; i++) {
    for (const [system, all] of Object.entries(runs)) all.push(await round(system, rate, seconds));
  }
  const figures = ["p50", "p99", "cpu", "failed", "noticed"];
  const rows = Object.entries(runs).map(([system, all]) => {
    return [system].concat(figures.map((figure) => spread(all.map((run) => run[figure]))));
  });
  table(["", "call p50 ms", "p99 ms", "CPU µs", "failed", "noticed ms"], rows);
}

async function round(system, rate, seconds) {
  const redis = system === "redis" ? await startRedis() : undefined;
  const children = [];
  try {
    let at = redis?.port ?? "";
    for (const name of ["caller", "one", "two"]) {
      const child = fork(fileURLToPath(import.meta.url), ["broker", system, name, at]);
      children.push(child);
      const { address } = await next(child);
      at ||= address;
    }
    const [caller, , two] = children;
    await sleep(3000);
    const redisCpu = redis?.cpu() ?? 0;
    const cpuBefore = await cpuOf(children);
    const { waits } = await ask(caller, { rate, seconds });
    const cpu = (await cpuOf(children)) - cpuBefore + (redis?.cpu() ?? 0) - redisCpu;
    const after = ask(caller, { rate: 50, seconds: AFTER_KILL_S });
    await sleep(1000);
    two.kill("SIGKILL");
    const killedAt = Date.now();
    const { failures } = await after;
    return {
      p50: quantile(waits, 0.5),
      p99: quantile(waits, 0.99),
      cpu: cpu / waits.length,
      failed: failures.length,
      noticed: Math.max(0, ...failures.map((failedAt) => failedAt - killedAt)),
    };
  } finally {
    for (const child of children) child.kill("SIGKILL");
    redis?.end();
  }
}

function ask(child, question) {
  child.send(question);
  return next(child);
}

async function cpuOf(children) {
  const answers = await Promise.all(children.map((child) => ask(child, "cpu")));
  return answers.reduce((sum, { cpu }) => sum + cpu, 0);
}

async function broker(system, name, at) {
  const { transporter, address } = await (system === "redis"
    ? redisTransporter(at)
    : own(name, at));
  const started = new ServiceBroker({ nodeID: name, transporter, logger: false });
  if (name !== "caller") {
    started.createService({ name: "greeter", actions: { hello: () => `${name} greets you` } });
  }
  await started.start();
  process.on("disconnect", () => process.exit());
  process.on("message", async (question) => {
    if (question === "cpu") {
      const { user, system: kernel } = process.cpuUsage();
      return process.send({ cpu: user + kernel });
    }
    process.send(await call(started, question));
  });
  process.send({ address });
}

async function call(caller, { rate, seconds }) {
  const began = performance.now();
  const waits = [];
  const failures = [];
  const one = async () => {
    const calledAt = performance.now();
    try {
      await caller.call("greeter.hello");
      waits.push(performance.now() - calledAt);
    } catch {
      failures.push(Date.now());
    }
  };
  const calls = [];
  while (performance.now() - began < 1000 * seconds) {
    const due = ((performance.now() - began) / 1000) * rate;
    while (calls.length < due) calls.push(one());
    await sleep(1);
  }
  await Promise.all(calls);
  return { waits, failures };
}

async function own(name, at) {
  const [{ createNode }, { createTransporter }] = await Promise.all([
    import("hearsay"),
    import("@hearsay/adapters/moleculer"),
  ]);
  const node = createNode({ name, bind: "127.0.0.1:0", seeds: at === "" ? [] : [at] });
  await node.start();
  return { transporter: createTransporter(node), address: node.address };
}

async function redisTransporter(port) {
  return { transporter: `redis://127.0.0.1:${port}`, address: port };
}

const [role, system, name, at = ""] = process.argv.slice(2);
if (role === "broker") await broker(system, name, at);
else await lead(process.argv.slice(2));
