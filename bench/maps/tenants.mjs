/**
 * Measures three instances that serve many tenants, each with a map and a counter: opening them,
 * keeping them while idle, and a rolling deployment with the default `closeTimeoutMs`.
 *
 *     npm run build && node bench/maps/tenants.mjs [tenants=5000] [--seconds 20] [--settle 10]
 *                                                  [--everywhere]
 *
 * Each tenant is opened at its first use, on one instance, so its second replica is a spare. The new
 * instances open nothing until the deployment has ended. With `--everywhere`, every instance opens
 * every tenant at its start instead. The deployment starts a new instance, and then closes the
 * oldest, three times. At the end, one instance reads all tenants.
 *
 * Each instance is a process on loopback. CPU time is the user and system time of all instances,
 * which depends far less on other load than elapsed time does. The idle cost is that of the busiest
 * instance, over `seconds` that begin `settle` seconds after the last write.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { createNode } from "hearsay";
import { askAll, Child, isChild, milliseconds, option, serve, sum } from "../harness/children.mjs";
import { reportGoal } from "../harness/goals.mjs";
import { printMachine, table } from "../harness/measure.mjs";

const GOALS = { idlePercent: 2, closeMs: 8000 };
const INSTANCES = 3;
/** The number of tenants that an instance opens concurrently. */
const BATCH = 100;

async function lead(args) {
  const seconds = Number(option(args, "seconds", 20));
  const settle = Number(option(args, "settle", 10));
  const isEverywhere = args.includes("--everywhere");
  const [tenants = 5000] = args.filter((arg) => arg !== "--everywhere").map(Number);
  const ids = Array.from({ length: tenants }, (_, id) => id);
  printMachine();
  const running = [];
  const addresses = [];
  const closed = [];
  const rows = [];
  const start = async () => {
    const child = new Child(fileURLToPath(import.meta.url));
    running.push(child);
    const { address } = await child.ask({ type: "start", seeds: addresses.slice(-INSTANCES) });
    addresses.push(address);
    if (isEverywhere) await child.ask({ type: "open", ids });
  };
  /** Returns the CPU time of each running instance during the phase. */
  const phase = async (name, work) => {
    const [startedAt, closedBefore] = [milliseconds(), closed.length];
    await work();
    const uses = await askAll(running, { type: "use" });
    const cpuMs = sum([...uses, ...closed.slice(closedBefore)], "cpuMs");
    const figures = [(milliseconds() - startedAt) / 1000, cpuMs / 1000, cpuMs / tenants];
    rows.push([name, ...figures.map((figure) => figure.toFixed(2))]);
    console.log(`Finished: ${name}, after ${rows.at(-1)[1]} s`);
    return uses;
  };
  try {
    await phase("starting and opening", async () => {
      for (let i = 0; i < INSTANCES; i++) await start();
      const share = (i) => ids.filter((id) => id % INSTANCES === i);
      await Promise.all(running.map((child, i) => child.ask({ type: "write", ids: share(i) })));
    });
    await phase("settling", () => sleep(1000 * settle));
    const idle = await phase("idle", () => sleep(1000 * seconds));
    const idlePercent = Math.max(...idle.map(({ cpuMs }) => cpuMs / (10 * seconds)));
    console.log(`Idle, % of a core: ${idlePercent.toFixed(2)}`);
    await phase("deployment", async () => {
      for (let i = 0; i < INSTANCES; i++) {
        await start();
        closed.push(await running[0].ask({ type: "close" }));
        running.shift().end();
      }
    });
    let lost;
    const last = await phase("reading", async () => {
      ({ lost } = await running[0].ask({ type: "read", ids }));
    });
    table([`${tenants} tenants`, "time, s", "CPU, s", "CPU per tenant, ms"], rows);
    const closeMs = Math.max(...closed.map(({ ms }) => ms));
    const troubles = [...new Set([...closed, ...last].flatMap(({ codes }) => codes))];
    console.log(`close(), ms: ${closed.map(({ ms }) => ms.toFixed(0)).join(", ")}`);
    console.log(`Its CPU time, ms: ${closed.map((one) => one.closeCpuMs.toFixed(0)).join(", ")}`);
    console.log(`Tenants that lost data: ${lost}. Reports: ${troubles.join(", ") || "none"}`);
    const name = `an instance with ${tenants} tenants`;
    reportGoal(`${name}, idle, % of a core`, idlePercent, { atMost: GOALS.idlePercent });
    reportGoal(`${name}, longest close(), ms`, closeMs, { atMost: GOALS.closeMs });
    if (lost > 0 || troubles.length > 0) process.exitCode = 1;
  } finally {
    for (const child of running) child.end();
  }
}

function cpuMsNow() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

function answersOfChild() {
  let node;
  let reportedMs = 0;
  const codes = new Set();
  const forEach = async (ids, visit) => {
    const one = async (id) => {
      const [flags, usage] = [node.map(`flags:${id}`), node.counter(`usage:${id}`)];
      await Promise.all([flags.ready(), usage.ready()]);
      await visit?.(flags, usage, id);
    };
    for (let at = 0; at < ids.length; at += BATCH) {
      await Promise.all(ids.slice(at, at + BATCH).map(one));
    }
  };
  /** Returns the CPU time since the previous call, and the codes of all reports. */
  const use = () => {
    const cpuMs = cpuMsNow() - reportedMs;
    reportedMs += cpuMs;
    return { cpuMs, codes: [...codes] };
  };
  return {
    use,
    async start({ seeds }) {
      node = createNode({ name: `app-${process.pid}`, bind: "127.0.0.1:0", secret: false, seeds });
      node.on("trouble", ({ error }) => {
        if (!codes.has(error.code)) console.error(error.message.slice(0, 300));
        codes.add(error.code);
      });
      await node.start();
      await node.ready();
      return { address: node.address };
    },
    open: ({ ids }) => forEach(ids),
    write: ({ ids }) =>
      forEach(ids, (flags, usage, id) => Promise.all([flags.set("plan", id), usage.add(7)])),
    async read({ ids }) {
      let lost = 0;
      await forEach(ids, (flags, usage, id) => {
        if (flags.get("plan") !== id || usage.value !== 7) lost++;
      });
      return { lost };
    },
    async close() {
      const [startedAt, cpuBefore] = [milliseconds(), cpuMsNow()];
      await node.close();
      return { ms: milliseconds() - startedAt, closeCpuMs: cpuMsNow() - cpuBefore, ...use() };
    },
  };
}

if (isChild()) serve(answersOfChild());
else await lead(process.argv.slice(2));
