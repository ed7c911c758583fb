/**
 * What the handshake and its transport messages cost, compared with the encryption of hearsay 0.3.
 *
 *     npm run build && node bench/encryption.mjs [formations=5]
 *
 * Real sockets on loopback. Requests and topics have 100 bytes, between two nodes in one process, so the time is the
 * work of both ends. Formation: 99 nodes in three processes join one seed at once, until each has all others as
 * members. The figures are medians.
 * @module
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { baselinesFolder, installOld } from "../checks/promises/baseline.mjs";
import { askAll, Child, isChild, milliseconds, serve, sum } from "./children.mjs";
import { digits, printMachine, quantile, table } from "./measure.mjs";

const NODES = 100;
/** Processes that share the nodes of the formation. The seed has one more. */
const WORKERS = 3;
const PAYLOAD = "x".repeat(100);
const OPTIONS = { bind: "127.0.0.1:0", secret: "YmVuY2htYXJrLW9mLWVuY3J5cHRpb24tMDEyMzQ1Njc" };
/** The versions take turns in short batches, so that other work on the machine slows both. */
const BATCHES = 11;

/** Title, goal in percent, unit, and the question for the process. */
const CASES = [
  ["requests, one at a time", 5, "µs", { type: "requests", count: 1000, inFlight: 1 }],
  ["requests, 64 in flight", 5, "µs", { type: "requests", count: 6400, inFlight: 64 }],
  ["topic, one at a time", 5, "µs", { type: "topic", count: 500, inFlight: 1 }],
  ["topic, 64 in flight", 5, "µs", { type: "topic", count: 6400, inFlight: 64 }],
];
/** A node that gossip has missed waits for a state exchange, so the last node varies much more than the median. */
const FORMATIONS = ["median", "last"].map((node) => [`formation, ${node} node`, 20, "ms"]);

if (isChild()) serveNodes();
else await compare(Number(process.argv[2] ?? 5));

async function compare(rounds) {
  printMachine();
  const work = mkdtempSync(join(tmpdir(), "hearsay-encryption-"));
  const figures = [...CASES, ...FORMATIONS].map(() => [[], []]);
  try {
    await installOld(join(baselinesFolder, "0.3"), work);
    const old = pathToFileURL(join(work, "node_modules", "hearsay", "dist", "index.js")).href;
    const modules = [old, "hearsay"];
    await measurePairs(modules, figures);
    for (let round = 0; round < rounds; round++) {
      for (const [i, from] of modules.entries()) {
        for (const [row, figure] of (await form(from)).entries())
          figures[CASES.length + row][i].push(figure);
      }
    }
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  const rows = [...CASES, ...FORMATIONS].map(([title, goal, unit], i) => {
    const cells = ["wall", "cpu"].flatMap((field) => {
      const [old, today] = figures[i].map((runs) =>
        quantile(
          runs.map((run) => run[field]),
          0.5,
        ),
      );
      const change = 100 * (today / old - 1);
      return [digits(old), digits(today), `${change > 0 ? "+" : ""}${change.toFixed(1)} %`];
    });
    return [`${title}, ${unit}`].concat(cells, `+${goal} %`);
  });
  table(["", "0.3", "today", "change", "CPU, 0.3", "CPU, today", "change", "goal"], rows);
}

async function measurePairs(modules, figures) {
  const children = modules.map(() => new Child(import.meta.filename));
  try {
    for (const [i, child] of children.entries())
      await child.ask({ type: "load", from: modules[i] });
    await askAll(children, { type: "pair" });
    for (const [row, [, , , question]] of CASES.entries()) {
      // The first batch warms the code up.
      for (let batch = 0; batch <= BATCHES; batch++) {
        for (const [i, child] of children.entries()) {
          const figure = await child.ask(question);
          if (batch > 0) figures[row][i].push(figure);
        }
      }
    }
  } finally {
    for (const child of children) child.end("SIGKILL");
  }
}

async function form(from) {
  const children = Array.from({ length: 1 + WORKERS }, () => new Child(import.meta.filename));
  const [seed, ...workers] = children;
  try {
    await askAll(children, { type: "load", from });
    const seeds = await seed.ask({ type: "start", names: ["seed"], seeds: [] });
    const began = milliseconds();
    const starts = workers.map((worker, i) => {
      const names = Array.from({ length: (NODES - 1) / WORKERS }, (_, j) => `n${i}-${j}`);
      return worker.ask({ type: "start", names, seeds });
    });
    await Promise.all(starts);
    const formed = await askAll(children, { type: "formed" });
    const used = await askAll(children, { type: "cpu" });
    const times = formed.flat().map(({ at }) => at - began);
    const halfway = formed.map((rows) => rows[rows.length >> 1]);
    return [
      { wall: quantile(times, 0.5), cpu: sum(halfway, "cpu") },
      { wall: quantile(times, 1), cpu: sum(used, "cpu") },
    ];
  } finally {
    for (const child of children) child.end("SIGKILL");
  }
}

/** Microseconds of wall time and CPU time, divided by `per`. */
async function timed(per, work) {
  const [began, before] = [performance.now(), process.cpuUsage()];
  await work();
  const { user, system } = process.cpuUsage(before);
  return { wall: (1000 * (performance.now() - began)) / per, cpu: (user + system) / per };
}

function serveNodes() {
  let createNode, a, b, topic, onHeard, nodes, used;
  const cpuMs = () => {
    const { user, system } = process.cpuUsage(used);
    return (user + system) / 1000;
  };
  serve({
    async pair() {
      a = createNode({ ...OPTIONS, name: "a" });
      await a.start();
      b = createNode({ ...OPTIONS, name: "b", seeds: [a.address] });
      b.handle("echo", (value) => value);
      b.topic("t").subscribe(() => onHeard?.());
      await b.start();
      topic = a.topic("t");
      await sleep(1000);
    },
    requests: ({ count, inFlight }) =>
      timed(count, () => {
        const caller = async () => {
          for (let i = 0; i < count / inFlight; i++) await a.requestTo("b", "echo", PAYLOAD);
        };
        return Promise.all(Array.from({ length: inFlight }, caller));
      }),
    topic: ({ count, inFlight }) =>
      timed(count, async () => {
        for (let sent = 0; sent < count; sent += inFlight) {
          let missing = inFlight;
          const heard = new Promise((resolve) => (onHeard = () => --missing === 0 && resolve()));
          await Promise.all([
            heard,
            ...Array.from({ length: inFlight }, () => topic.publish(PAYLOAD)),
          ]);
        }
      }),
    async load({ from }) {
      ({ createNode } = await import(from));
    },
    async start({ names, seeds }) {
      used = process.cpuUsage();
      nodes = names.map((name) => createNode({ ...OPTIONS, name, seeds }));
      await Promise.all(nodes.map((node) => node.start()));
      return nodes.map(({ address }) => address);
    },
    async formed() {
      const rows = [];
      for (const waiting = new Set(nodes); waiting.size > 0; await sleep(20)) {
        for (const node of waiting) {
          if (node.members().length < NODES) continue;
          waiting.delete(node);
          rows.push({ at: milliseconds(), cpu: cpuMs() });
        }
      }
      return rows;
    },
    cpu: () => ({ cpu: cpuMs() }),
  });
}
