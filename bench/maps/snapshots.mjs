/**
 * Measures the snapshot of a large map: saving it, loading it after a crash, and the CPU time that
 * one write per second causes.
 *
 *     npm run build && node bench/maps/snapshots.mjs [keys=1000000] [--bytes 100] [--seconds 11]
 *
 * The longest block is the longest interval between two callbacks of a 1 ms timer. It is reported
 * as elapsed time, and as the CPU time of the main thread, which other processes cannot inflate
 * (Linux only). During the first load, a second member, which does not open the map, counts how
 * often it suspects the loading node.
 * @module
 */
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextIteration, setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { createNode, textEncoding } from "hearsay";
import { Child, isChild, option, serve } from "../harness/children.mjs";
import { longestBlockOfFloor, watchLoop } from "../harness/event-loop.mjs";
import { reportGoal } from "../harness/goals.mjs";
import { printMachine, table } from "../harness/measure.mjs";

const GOALS = { loadMs: 3000, blockMs: 20 };

async function lead(args) {
  const bytes = Number(option(args, "bytes", 100));
  const seconds = Number(option(args, "seconds", 11));
  const [keys = 1_000_000] = args.map(Number);
  printMachine();
  const directory = mkdtempSync(join(tmpdir(), "hearsay-bench-"));
  const size = () => statSync(join(directory, "bench.map")).size;
  const [writer, saver, loader] = [0, 1, 2].map(() => new Child(fileURLToPath(import.meta.url)));
  const peer = createNode({ name: "peer", bind: "127.0.0.1:0", secret: false });
  let suspicions = 0;
  peer.on("suspect", () => suspicions++);
  try {
    await peer.start();
    await writer.ask({ type: "fill", directory, keys, bytes });
    writer.end("SIGKILL");
    await sleep(200);
    const load = await saver.ask({ type: "load", directory, keys, seeds: [peer.address] });
    const save = await saver.ask({ type: "awaitSave" });
    const base = size();
    const trickle = await saver.ask({ type: "trickle", keys, seconds });
    await peer.stop();
    saver.end("SIGKILL");
    await sleep(200);
    const appended = size() - base;
    const reload = await loader.ask({ type: "load", directory, keys });
    const row = (name, { ms, cpuMs, longestMs, longestCpuMs }, goalMs) => [
      name,
      ...[ms, cpuMs, longestMs, longestCpuMs].map((figure) => figure.toFixed(0)),
      goalMs === undefined ? "" : (ms / goalMs).toFixed(2),
      (longestMs / GOALS.blockMs).toFixed(2),
    ];
    table(
      [
        `${keys} keys, ms`,
        "time",
        "CPU",
        "longest block",
        "its CPU",
        "time / goal",
        "block / goal",
      ],
      [
        row("load", load, GOALS.loadMs),
        row("rewrite", save),
        row("load with a log", reload, GOALS.loadMs),
      ],
    );
    table(
      ["one write a second", "% of a core", "bytes appended", "bytes of the base"],
      [[`${seconds} s`, ((100 * trickle.cpuMs) / trickle.ms).toFixed(2), `${appended}`, `${base}`]],
    );
    console.log(`Suspicions of the loading node: ${suspicions}`);
    const longestMs = Math.max(load.longestMs, save.longestMs, reload.longestMs);
    reportGoal(`loading a snapshot of ${keys} keys, ms`, load.ms, { atMost: GOALS.loadMs });
    const floorMs = await longestBlockOfFloor(load.ms + save.ms + reload.ms);
    console.log(`Longest block of the floor, ms: ${floorMs.toFixed(0)}`);
    const blockGoal = { floor: floorMs, atMost: GOALS.blockMs };
    reportGoal("longest step of loading or saving it, ms", longestMs, blockGoal);
  } finally {
    await peer.stop();
    for (const child of [writer, saver, loader]) child.end("SIGKILL");
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  }
}

async function measure(work) {
  const [started, startedMs] = [process.cpuUsage(), performance.now()];
  await work();
  const { user, system } = process.cpuUsage(started);
  return { ms: performance.now() - startedMs, cpuMs: (user + system) / 1000 };
}

async function measureBlocks(work) {
  const end = watchLoop();
  const figures = await measure(work);
  return { ...end(), ...figures };
}

function answersOfChild() {
  let node;
  let map;
  const start = async (snapshots, snapshotEveryMs, seeds = []) => {
    const maps = { snapshots, snapshotEveryMs, maxBytes: 2 ** 32 };
    node = createNode({ name: "bench", bind: "127.0.0.1:0", secret: false, seeds, maps });
    node.on("trouble", ({ error }) => console.error(error));
    await node.start();
  };
  const open = () => (map = node.map("bench", { encoding: textEncoding })).ready();
  return {
    async fill({ directory, keys, bytes }) {
      await start(directory, 3_600_000);
      await open();
      const value = "x".repeat(bytes);
      for (let i = 0; i < keys; i++) {
        await map.set(`key:${i}`, value);
        if (i % 1000 === 0) await nextIteration();
      }
      await node.stop();
    },
    async load({ directory, keys, seeds }) {
      await start(directory, 5000, seeds);
      const figures = await measureBlocks(open);
      if (map.size !== keys) throw new Error(`expected ${keys} keys, got ${map.size}`);
      return figures;
    },
    awaitSave() {
      return measureBlocks(async () => {
        while (node.stats().snapshots.written === 0) await sleep(20);
      });
    },
    trickle({ keys, seconds }) {
      return measure(async () => {
        for (let i = 0; i < seconds; i++) {
          await map.set(`key:${(i * 7919) % keys}`, "changed");
          await sleep(1000);
        }
      });
    },
  };
}

if (isChild()) serve(answersOfChild());
else await lead(process.argv.slice(2));
