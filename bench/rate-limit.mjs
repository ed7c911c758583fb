/**
 * How many requests a shared rate limit lets through, compared with its Redis store: instances in processes of their own, all asked by one client
 * at once.
 *
 *     npm run build && npm install --no-save ioredis rate-limit-redis && node bench/rate-limit.mjs [limit=100] [rate=400] [--rounds 3]
 *
 * `rate` requests a second arrive for two seconds, spread over the instances. The wait is that of a request for its store, if it is let
 * through. CPU is user and system time of all processes, that of redis-server included, for each request.
 * @module
 */
import { fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { startRedis } from "./beside-redis.mjs";
import { next } from "./children.mjs";
import { printMachine, quantile, spread, table } from "./measure.mjs";

const INSTANCES = (process.env.N ?? "4,20").split(",").map(Number);
const SECONDS = 2;
/** Until all instances have met. */
const SETTLE_MS = 6000;
/** Before it is measured, each instance counts so many hits: servers run for days, and their code is compiled by then. */
const WARM_HITS = 2000;

async function lead(args) {
  const at = args.indexOf("--rounds");
  const rounds = Number(at < 0 ? 3 : args.splice(at, 2)[1]);
  const [limit = 100, rate = 400] = args.map(Number);
  printMachine();
  const rows = [];
  for (const count of INSTANCES) {
    const runs = { hearsay: [], redis: [] };
    for (let i = 0; i < rounds; i++) {
      for (const [system, all] of Object.entries(runs)) {
        all.push(await round(system, count, limit, rate));
      }
    }
    for (const [system, all] of Object.entries(runs)) {
      const figures = ["passed", "p50", "p99", "cpu"].map((name) => {
        return spread(all.map((one) => one[name]));
      });
      rows.push([String(count), system, ...figures]);
    }
  }
  table(["instances", "", `let through of ${limit}`, "wait p50 ms", "p99 ms", "CPU µs"], rows);
}

async function round(system, count, limit, rate) {
  const redis = system === "redis" ? await startRedis() : undefined;
  const children = [];
  try {
    let at = redis?.port ?? "";
    for (let i = 0; i < count; i++) {
      const child = fork(fileURLToPath(import.meta.url), ["instance", system, `i${i}`, at, limit]);
      children.push(child);
      const { address } = await next(child);
      at ||= address;
    }
    await sleep(SETTLE_MS);
    const askAll = (client) => {
      const answers = children.map(next);
      for (const child of children) child.send({ client, rate: rate / count });
      return Promise.all(answers);
    };
    await Promise.all(
      children.map((child) => {
        child.send("warm up");
        return next(child);
      }),
    );
    const cpuBefore = redis?.cpu() ?? 0;
    const told = await askAll("client");
    const sum = (name) => told.reduce((total, one) => total + one[name], 0);
    const waits = told.flatMap((one) => one.waits);
    const cpu = sum("cpu") + (redis?.cpu() ?? 0) - cpuBefore;
    return {
      passed: sum("passed"),
      p50: quantile(waits, 0.5),
      p99: quantile(waits, 0.99),
      cpu: cpu / (SECONDS * rate),
    };
  } finally {
    for (const child of children) child.kill("SIGKILL");
    redis?.end();
  }
}

async function instance(system, name, at, limit) {
  const { store, address } = await (system === "redis" ? redisStore(at) : ownStore(name, at));
  await store.init({ windowMs: 60_000, limit });
  process.on("disconnect", () => process.exit());
  process.on("message", async (question) => {
    if (question === "warm up") {
      for (let i = 0; i < WARM_HITS; i += 20) {
        await Promise.all(Array.from({ length: 20 }, (_, j) => store.increment(`client ${i + j}`)));
      }
      return process.send({});
    }
    const { client, rate } = question;
    const began = performance.now();
    const cpuBefore = process.cpuUsage();
    const waits = [];
    let [asked, passed] = [0, 0];
    const ask = async () => {
      const askedAt = performance.now();
      const { totalHits } = await store.increment(client);
      if (totalHits > limit) return;
      passed++;
      waits.push(performance.now() - askedAt);
    };
    const answers = [];
    while (performance.now() - began < 1000 * SECONDS) {
      const due = ((performance.now() - began) / 1000) * rate;
      for (; asked < due; asked++) answers.push(ask());
      await sleep(1);
    }
    await Promise.all(answers);
    const { user, system: kernel } = process.cpuUsage(cpuBefore);
    process.send({ passed, waits, cpu: user + kernel });
  });
  process.send({ address });
}

async function ownStore(name, at) {
  const [{ createNode }, { createExpressStore }] = await Promise.all([
    import("hearsay"),
    import("@hearsay/adapters/express-rate-limit"),
  ]);
  const node = createNode({ name, bind: "127.0.0.1:0", seeds: at === "" ? [] : [at] });
  await node.start();
  return { store: createExpressStore(node), address: node.address };
}

async function redisStore(port) {
  const [{ Redis }, { RedisStore }] = await Promise.all([
    import("ioredis"),
    import("rate-limit-redis"),
  ]);
  const client = new Redis({ port, host: "127.0.0.1" });
  const sendCommand = (command, ...rest) => client.call(command, ...rest);
  return { store: new RedisStore({ sendCommand }), address: port };
}

const [role, system, name, at = "", limit] = process.argv.slice(2);
if (role === "instance") await instance(system, name, at, Number(limit));
else await lead(process.argv.slice(2));
