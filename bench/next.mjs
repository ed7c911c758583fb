/**
 * The cache handler for Next.js, compared with one that keeps values and tags in Redis: three instances in processes of their own.
 *
 *     npm run build && npm install --no-save ioredis next && node bench/next.mjs [--rounds 3]
 *
 * A read is one of a cached value of 10 KB. `everywhere` is the time from a revalidation at the first instance until no other one returns
 * the value any more, and `done` is that until the call has resolved. CPU is user and system time of all processes, that of redis-server
 * included, for each read.
 * @module
 */
import { fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { startRedis } from "./beside-redis.mjs";
import { next } from "./children.mjs";
import { printMachine, quantile, spread, table } from "./measure.mjs";

const READS = 2000;
const REVALIDATIONS = 50;
const PAGE = Buffer.alloc(10_000, "x");

const nanoseconds = () => Number(process.hrtime.bigint());

async function lead(args) {
  const at = args.indexOf("--rounds");
  const rounds = Number(at < 0 ? 3 : args[at + 1]);
  printMachine();
  const runs = { hearsay: [], redis: [] };
  for (let i = 0; i < rounds; i++) {
    for (const [system, all] of Object.entries(runs)) all.push(await round(system));
  }
  const figures = ["read", "slowRead", "cpu", "everywhere", "done"];
  const rows = Object.entries(runs).map(([system, all]) => {
    return [system].concat(figures.map((figure) => spread(all.map((run) => run[figure]))));
  });
  table(["", "read p50 µs", "p99 µs", "CPU µs", "everywhere ms", "done ms"], rows);
}

async function round(system) {
  const redis = system === "redis" ? await startRedis() : undefined;
  const places = [];
  try {
    let at = redis?.port ?? "";
    for (const name of ["one", "two", "three"]) {
      const place = await startPlace(system, name, at);
      places.push(place);
      at ||= place.address;
    }
    await sleep(3000);
    const [one, two, three] = places;
    for (const { ask } of places) await ask({ type: "fill" });
    const redisCpu = redis?.cpu() ?? 0;
    const all = await Promise.all(places.map(({ ask }) => ask({ type: "read" })));
    const waits = all.flatMap((answer) => answer.waits);
    const cpu = all.reduce((sum, answer) => sum + answer.cpu, (redis?.cpu() ?? 0) - redisCpu);
    const everywhere = [];
    const done = [];
    for (let i = 0; i < REVALIDATIONS; i++) {
      for (const { ask } of places) await ask({ type: "fill" });
      const gone = [two, three].map(({ ask }) => ask({ type: "awaitGone" }));
      await sleep(20);
      const { began, ended } = await one.ask({ type: "revalidate" });
      everywhere.push((Math.max(...(await Promise.all(gone))) - began) / 1e6);
      done.push((ended - began) / 1e6);
    }
    return {
      read: quantile(waits, 0.5),
      slowRead: quantile(waits, 0.99),
      cpu: cpu / waits.length,
      everywhere: quantile(everywhere, 0.5),
      done: quantile(done, 0.5),
    };
  } finally {
    for (const { child } of places) child.kill("SIGKILL");
    redis?.end();
  }
}

async function startPlace(system, name, at) {
  const child = fork(fileURLToPath(import.meta.url), ["instance", system, name, at]);
  const { address } = await next(child);
  const ask = async (question) => {
    child.send(question);
    return (await next(child)).answer;
  };
  return { child, address, ask };
}

async function instance(system, name, at) {
  const { handler, address } = await (system === "redis" ? redisHandler(at) : own(name, at));
  const read = async () => {
    await handler.refreshTags();
    const entry = await handler.get("page", []);
    if (entry === undefined) return false;
    let size = 0;
    for await (const chunk of entry.value) size += chunk.length;
    return size === PAGE.length;
  };
  const answers = {
    async fill() {
      const now = performance.timeOrigin + performance.now();
      const value = new Blob([PAGE]).stream();
      const times = { stale: 3600, revalidate: 3600, expire: 3600, timestamp: now };
      await handler.set("page", Promise.resolve({ value, tags: ["price"], ...times }));
    },
    async read() {
      const { user, system: kernel } = process.cpuUsage();
      const waits = [];
      for (let i = 0; i < READS; i++) {
        const began = nanoseconds();
        if (!(await read())) throw new Error("the value is gone");
        waits.push((nanoseconds() - began) / 1000);
      }
      const after = process.cpuUsage();
      return { waits, cpu: after.user + after.system - user - kernel };
    },
    async awaitGone() {
      while (await read()) await sleep(0);
      return nanoseconds();
    },
    async revalidate() {
      const began = nanoseconds();
      await handler.updateTags(["price"]);
      return { began, ended: nanoseconds() };
    },
  };
  process.on("disconnect", () => process.exit());
  process.on("message", async (question) => {
    process.send({ answer: await answers[question.type]() });
  });
  process.send({ address });
}

async function own(name, at) {
  const [{ createNode }, { createCacheHandler }] = await Promise.all([
    import("hearsay"),
    import("@hearsay/adapters/next"),
  ]);
  const node = createNode({ name, bind: "127.0.0.1:0", seeds: at === "" ? [] : [at] });
  await node.start();
  return { handler: await createCacheHandler(node), address: node.address };
}

/** Values and the times of revalidations in Redis, each read with one round trip. */
async function redisHandler(port) {
  const { Redis } = await import("ioredis");
  const client = new Redis({ port, host: "127.0.0.1" });
  const handler = {
    async refreshTags() {},
    async get(key) {
      const [bytes, about] = await client.mgetBuffer(`value ${key}`, `about ${key}`);
      if (bytes === null || about === null) return undefined;
      const { tags, timestamp } = JSON.parse(about);
      const times = await client.hmget("tags", ...tags);
      if (times.some((time) => Number(time) >= timestamp)) return undefined;
      return { value: new Blob([bytes]).stream(), tags, timestamp };
    },
    async set(key, pending) {
      const { value, ...about } = await pending;
      const bytes = Buffer.from(await new Response(value).arrayBuffer());
      await client.mset(`value ${key}`, bytes, `about ${key}`, JSON.stringify(about));
    },
    async updateTags(tags) {
      const now = performance.timeOrigin + performance.now();
      await client.hset("tags", Object.fromEntries(tags.map((tag) => [tag, now])));
    },
  };
  return { handler, address: port };
}

const [role, system, name, at = ""] = process.argv.slice(2);
if (role === "instance") await instance(system, name, at);
else await lead(process.argv.slice(2));
