/**
 * Promise: nodes of 0.2 and today's agree on the owners of updates, while the old ones come and go. All run in today's simulator.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { HearsayNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { afterAll, beforeAll, expect, test } from "vitest";
import { baselinesFolder, installOld } from "./baseline.mjs";

const KEYS = ["a", "b", "c", "d", "e", "f"];
const folder = mkdtempSync(join(tmpdir(), "hearsay-owners-"));
let makeNode: MakeNode;

beforeAll(async () => {
  await installOld(join(baselinesFolder, "0.2"), folder);
  const file = join(folder, "node_modules", "hearsay", "dist", "runtime.js");
  const { HearsayNode: OldNode, resolveNodeOptions } = await import(pathToFileURL(file).href);
  makeNode = (options, ports) => {
    return options.name === "old" ? new OldNode(resolveNodeOptions(options), ports) : undefined;
  };
}, 60_000);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

const ids = (node: HearsayNode) => node.map<number>("ids");

test("each addition and update counts once while an old node comes and goes", async () => {
  const cluster = new VirtualCluster({ seed: 1, makeNode });
  await cluster.run(async () => {
    const given: number[][] = KEYS.map(() => []);
    const count = async (node: HearsayNode, forMs: number): Promise<void> => {
      const endsAt = cluster.now() + forMs;
      const loops = KEYS.map(async (key, i) => {
        for (; cluster.now() < endsAt; await cluster.sleep(300)) {
          const next = i % 2 === 0 ? ids(node).add(key) : ids(node).update(key, (n = 0) => n + 1);
          given[i]?.push((await next) as number);
        }
      });
      await Promise.all(loops);
    };
    const [a, b] = await cluster.form(["a", "b", "bystander"]);
    const counting = Promise.all([count(a, 20_000), count(b, 20_000)]);
    await cluster.sleep("3s");
    const old = await cluster.launch({ name: "old", seeds: ["a"] });
    await count(old, 8000);
    await old.leave();
    await old.stop();
    await counting;
    for (const numbers of given) {
      expect(numbers.toSorted((x, y) => x - y)).toEqual(numbers.map((_, i) => i + 1));
    }
  });
});

test("with a policy, updates are refused while an old node lives", async () => {
  const cluster = new VirtualCluster({ seed: 2, makeNode });
  await cluster.run(async () => {
    const [a, , old] = await cluster.form(["a", "b", "old"], {}, (node) => {
      node.on("trouble", () => {});
      node.ring("hearsay.maps", { policy: "majority" });
    });
    await cluster.sleep("5s");
    const refusal = { code: "ERR_NO_OWNER", received: "olderMember" };
    await expect(ids(a).add("id")).rejects.toMatchObject(refusal);
    await old.leave();
    await cluster.sleep("2s");
    expect(await ids(a).add("id")).toBe(1);
  });
});

test("presence, and a map with a policy of its own, work beside an old node", async () => {
  const cluster = new VirtualCluster({ seed: 1, makeNode });
  await cluster.run(async () => {
    const [a, b, old] = await cluster.form(["a", "b", "old"]);
    const troubles: string[] = [];
    for (const node of [a, b, old]) node.on("trouble", ({ error }) => troubles.push(error.message));
    const [here, there] = [a, b].map((node) => node.map<number>("own", { policy: "majority" }));
    a.presence("lobby").track("ann");
    expect(await here?.add("key")).toBe(1);
    expect(await there?.latest("key")).toBe(1);
    await b.presence("lobby").ready();
    a.presence("lobby").track("bob");
    await cluster.sleep("30s");
    expect(b.presence("lobby").list()).toHaveLength(2);
    expect(troubles).toEqual([]);
  });
});
