/**
 * The bus for bentocache, compared with its Redis bus: three instances with a cache each, in processes of their own.
 *
 *     npm run build && npm install --no-save ioredis bentocache && node bench/caches.mjs [rate=200] [seconds=5] [--rounds 3]
 *
 * The first instance writes `rate` keys a second. Latency is from the write until another instance hears of it. CPU is user and system time
 * of all processes, that of redis-server included, for each write. Then two faults happen while the first instance writes 100 keys of which
 * the third one has copies: the third process stands still for 12 s; and what connects the instances starts again, which is Redis, or the
 * second instance. `old` counts copies that have an old value three seconds later.
 * @module
 */
import { fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { BentoCache, bentostore } from "bentocache";
import { memoryDriver } from "bentocache/drivers/memory";
import { startRedis } from "./beside-redis.mjs";
import { next } from "./children.mjs";
import { printMachine, quantile, spread, table } from "./measure.mjs";

const KEYS = Array.from({ length: 100 }, (_, i) => `key ${i}`);

async function lead(args) {
  const at = args.indexOf("--rounds");
  const rounds = Number(at < 0 ? 3 : args.splice(at, 2)[1]);
  const [rate = 200, seconds = 5] = args.map(Number);
  printMachine();
  const runs = { hearsay: [], redis: [] };
  for (let i = 0; i < rounds; i++) {
    for (const [system, all] of Object.entries(runs)) all.push(await round(system, rate, seconds));
  }
  const figures = ["p50", "p99", "cpu", "oldAfterPause", "oldAfterRestart"];
  const rows = Object.entries(runs).map(([system, all]) => {
    return [system].concat(figures.map((figure) => spread(all.map((run) => run[figure]))));
  });
  table(["", "p50 ms", "p99 ms", "CPU µs", "old after a pause", "old after a restart"], rows);
}

async function round(system, rate, seconds) {
  let redis = system === "redis" ? await startRedis() : undefined;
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
    // Servers run for days, and their code is compiled by then.
    await one.ask({ type: "write", rate: 5 * rate, seconds });
    await sleep(1000);
    await askAll(places, { type: "waits" });
    const redisCpu = redis?.cpu() ?? 0;
    const cpuBefore = await cpuOf(places);
    await one.ask({ type: "write", rate, seconds });
    await sleep(1000);
    const cpu = (await cpuOf(places)) - cpuBefore + (redis?.cpu() ?? 0) - redisCpu;
    const waits = [...(await two.ask({ type: "waits" })), ...(await three.ask({ type: "waits" }))];

    await three.ask({ type: "fill", value: 1 });
    three.child.kill("SIGSTOP");
    await sleep(500);
    await one.ask({ type: "fill", value: 2 });
    await sleep(11_500);
    three.child.kill("SIGCONT");
    await sleep(3000);
    const oldAfterPause = await three.ask({ type: "count", value: 1 });

    await three.ask({ type: "fill", value: 3 });
    if (redis === undefined) {
      two.child.kill("SIGKILL");
      places[1] = await startPlace(system, "two", at);
    } else {
      const { port } = redis;
      await redis.end();
      redis = undefined;
      // The Redis client holds back what is written now.
      const written = one.ask({ type: "fill", value: 4 });
      redis = await startRedis("--port", `${port}`);
      await written;
    }
    await one.ask({ type: "fill", value: 5 });
    await sleep(3000);
    const stale = [3, 4].map((value) => three.ask({ type: "count", value }));
    const oldAfterRestart = (await Promise.all(stale)).reduce((sum, count) => sum + count, 0);
    return {
      p50: quantile(waits, 0.5),
      p99: quantile(waits, 0.99),
      cpu: cpu / (rate * seconds),
      oldAfterPause,
      oldAfterRestart,
    };
  } finally {
    for (const { child } of places) child.kill("SIGKILL");
    redis?.end();
  }
}

const askAll = (places, question) => Promise.all(places.map(({ ask }) => ask(question)));

async function cpuOf(places) {
  const all = await askAll(places, { type: "cpu" });
  return all.reduce((sum, cpu) => sum + cpu, 0);
}

async function startPlace(system, name, at) {
  const child = fork(fileURLToPath(import.meta.url), ["instance", system, name, at], {
    stdio: ["ignore", "inherit", "ignore", "ipc"],
  });
  const { address } = await next(child);
  const ask = async (question) => {
    child.send(question);
    return (await next(child)).answer;
  };
  return { child, address, ask };
}

async function instance(system, name, at) {
  const { bus, address } = await (system === "redis" ? redisBus(at) : ownBus(name, at));
  const main = bentostore().useL1Layer(memoryDriver({})).useBus(bus);
  const cache = new BentoCache({ default: "main", stores: { main } });
  // Its bus begins with the first use.
  await cache.get({ key: "nothing" });
  const waits = [];
  cache.on("bus:message:received", ({ message }) => {
    const [, sentAt] = /^sent (\d+)/u.exec(message.keys[0]) ?? [];
    if (sentAt !== undefined) waits.push(Number(process.hrtime.bigint() - BigInt(sentAt)) / 1e6);
  });
  const answers = {
    async write({ rate, seconds }) {
      const began = performance.now();
      let written = 0;
      while (performance.now() - began < 1000 * seconds) {
        const due = ((performance.now() - began) / 1000) * rate;
        for (; written < due; written++) {
          void cache.set({ key: `sent ${process.hrtime.bigint()}`, value: written });
        }
        await sleep(1);
      }
    },
    waits: () => waits.splice(0),
    cpu() {
      const { user, system: kernel } = process.cpuUsage();
      return user + kernel;
    },
    async fill({ value }) {
      for (const key of KEYS) await cache.set({ key, value });
    },
    async count({ value }) {
      const found = await Promise.all(KEYS.map((key) => cache.get({ key })));
      return found.filter((one) => one === value).length;
    },
  };
  process.on("disconnect", () => process.exit());
  process.on("message", async (question) => {
    process.send({ answer: await answers[question.type](question) });
  });
  process.send({ address });
}

async function ownBus(name, at) {
  const [{ createNode }, { hearsayBus }] = await Promise.all([
    import("hearsay"),
    import("@hearsay/adapters/bentocache"),
  ]);
  const node = createNode({ name, bind: "127.0.0.1:0", seeds: at === "" ? [] : [at] });
  await node.start();
  return { bus: hearsayBus(node), address: node.address };
}

async function redisBus(port) {
  const { redisBusDriver } = await import("bentocache/drivers/redis");
  return { bus: redisBusDriver({ connection: { host: "127.0.0.1", port } }), address: port };
}

const [role, system, name, at = ""] = process.argv.slice(2);
if (role === "instance") await instance(system, name, at);
else await lead(process.argv.slice(2));
