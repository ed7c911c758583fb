/** Votes in a real directory that two nodes are given. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { createNode } from "../../entry/index.ts";

test("a second node in one directory does not vote, and continues when the first has left", async () => {
  const snapshots = await mkdtemp(join(tmpdir(), "hearsay-votes-"));
  onTestFinished(() => rm(snapshots, { recursive: true, force: true }));
  const troubles: string[] = [];
  const start = async (name: string, seeds: string[]) => {
    const node = createNode({ ...LOOPBACK, name, seeds, maps: { snapshots } });
    node.on("trouble", ({ error }) => void troubles.push(`${name}: ${error.message}`));
    onTestFinished(() => node.stop());
    await node.start();
    return { node, numbers: node.map<number>("numbers", { policy: "majority" }) };
  };
  const patient = { timeoutMs: 30_000 };
  const first = await start("first", []);
  expect(await first.numbers.add("invoice", 1, patient)).toBe(1);
  const second = await start("second", [first.node.address]);
  expect(await second.numbers.add("invoice", 1, patient)).toBe(2);
  await expect
    .poll(() => troubles.join())
    .toMatch(/second: the file with this node's votes.*another process/u);
  await first.node.close();
  expect(await second.numbers.add("invoice", 1, patient)).toBe(3);
}, 120_000);
