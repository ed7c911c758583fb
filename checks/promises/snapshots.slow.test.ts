/** The stored samples of snapshots with logs and with disposable rows, and real crashes. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { TestProcess } from "../../packages/terminal/src/test/test-process.ts";
import { sized } from "../../scripts/gate.mjs";
import { sample } from "./samples.mjs";

const LARGE = "x".repeat(60_000);

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "hearsay-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Fails on any `trouble` event. */
async function contentOf(snapshots: string): Promise<Record<string, unknown>> {
  const node = createNode({ name: "reader", bind: "127.0.0.1:0", maps: { snapshots } });
  const troubles: unknown[] = [];
  node.on("trouble", ({ error }) => troubles.push(error));
  await node.start();
  const map = node.map("m");
  await map.ready();
  const content = Object.fromEntries(map.entries());
  await node.stop();
  expect(troubles).toEqual([]);
  return content;
}

test("the stored sample of format 3 opens", async () => {
  const directory = newDirectory();
  writeFileSync(join(directory, "m.map"), sample("snapshots/format-3.map.gz"));
  const kept = [2, 3, 4, 5, 6, 7, 8, 9].map((i) => [`key ${i}`, LARGE]);
  const expected = { ...Object.fromEntries(kept), "key 0": "replaced", added: 2 };
  expect(await contentOf(directory)).toEqual(expected);
});

test("a large snapshot of format 2 gets a log, and opens again with that log", async () => {
  const cluster = new VirtualCluster({ seed: 2 });
  const troubles: string[] = [];
  const start = async (snapshot: Uint8Array) => {
    const node = cluster.createNode({ name: "a", maps: { snapshots: "data" } });
    cluster.disk("a").replace(new Map([["data/m", snapshot]]));
    node.on("trouble", ({ error }) => troubles.push(error.message));
    await node.start();
    const map = node.map<string>("m");
    await map.ready();
    return { node, map };
  };
  const saved = () => Buffer.from(cluster.disk("a").copy().get("data/m")!);
  await cluster.run(async () => {
    const upgraded = await start(sample("snapshots/format-2-large.map.gz"));
    expect([...upgraded.map.values()]).toEqual(Array(3000).fill("x".repeat(200)));
    await cluster.sleep("1s");
    const before = saved();
    await upgraded.map.set("logged", "yes");
    await upgraded.node.stop();
    expect(saved().subarray(0, before.length).equals(before), "the write is appended").toBe(true);
    const { map } = await start(saved());
    expect([map.size, map.get("logged"), troubles]).toEqual([3001, "yes", []]);
  });
});

test("a disposable row opens with its expiry", async () => {
  const cluster = new VirtualCluster({ seed: 2 });
  await cluster.run(async () => {
    // The sample was written in the first second of the same virtual clock.
    await cluster.sleep("1s");
    const node = cluster.createNode({ name: "a", maps: { snapshots: "data" } });
    cluster.disk("a").replace(new Map([["data/m", sample("snapshots/disposable-rows.map")]]));
    await node.start();
    const map = node.map("m");
    await map.ready();
    expect(Object.fromEntries(map)).toEqual({ lasting: 1, expiring: 2 });
    await cluster.sleep("1m");
    expect(Object.fromEntries(map)).toEqual({ lasting: 1 });
  });
});

test("a process that is killed while it appends or rewrites leaves every saved write", async () => {
  const directory = newDirectory();
  const program = fileURLToPath(new URL("programs/write-log.mjs", import.meta.url));
  for (let round = 0; round < sized(4, 12); round++) {
    const child = new TestProcess([process.execPath, program, directory], { showsErrors: true });
    await child.onLine(() => child.lines.length >= 2 + (round % 7) && child.kill()).ended;
    const saved = Number(child.lines.at(-1));
    expect(saved).toBeGreaterThan(0);
    const content = await contentOf(directory);
    expect(content["count"]).toBeGreaterThanOrEqual(saved);
    expect(Object.values(content).filter((value) => value === LARGE)).toHaveLength(10);
  }
});
