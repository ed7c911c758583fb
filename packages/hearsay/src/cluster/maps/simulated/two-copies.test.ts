/** Make before break: whenever a call has returned, one crash leaves a copy of the map. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { scenario, visit } from "./test/visits.ts";

const NAMES = ["a", "b", "c"] as const;

async function write(node: HearsayNode): Promise<void> {
  await node.map("m").ready();
  await node.map("m").set("k", 1);
}

test.for(NAMES)("a map that requests open and close survives the crash of %s", (victim) =>
  scenario(NAMES, async ({ cluster, nodes, reports }) => {
    await write(nodes[0]);
    await nodes[0].map("m").close();
    for (let i = 0; i < 40; i++) {
      expect(await visit(nodes[i % 3]!)).toBe(1);
      await cluster.sleep(500);
    }
    expect(reports).toEqual([]);
    await cluster.kill(victim);
    await cluster.sleep("10s");
    expect(await visit(cluster.nodes[0]!)).toBe(1);
  }),
);

test("a new map has its spare within ten round trips of its first write", () =>
  scenario(NAMES, async ({ cluster, nodes: [a, b] }) => {
    await write(a);
    await cluster.sleep(60);
    await cluster.kill(a);
    expect(await visit(b)).toBe(1);
  }));

test.for([
  ["close", "b"],
  ["close", "c"],
  ["leave", "b"],
  ["leave", "c"],
  ["a hook", "b"],
  ["a hook", "c"],
] as const)("a map survives %s on its only user, and the immediate crash of %s", ([how, victim]) =>
  scenario(NAMES, async ({ cluster, nodes: [a] }) => {
    await write(a);
    await cluster.sleep("5s");
    if (how === "a hook") a.onClose("maps", () => a.map("m").close());
    await (how === "leave" ? a.leave() : a.close());
    await Promise.all([cluster.kill(a), cluster.kill(victim)]);
    expect(await visit(cluster.nodes[0]!)).toBe(1);
  }),
);

test.for(["b", "c"])("a replica that cannot stay leaves two copies: %s crashes", (victim) =>
  scenario(NAMES, async ({ cluster, nodes: [a] }) => {
    await write(a);
    await a.map("m").close({ keepSnapshot: false });
    await cluster.kill(victim);
    expect(await visit(a)).toBe(1);
  }),
);

test("closed maps that fill half of the room for spares leave at once, with two copies", () =>
  scenario(
    NAMES,
    async ({ nodes: [a, b, c], reports }) => {
      for (const name of ["1", "2", "3", "4"]) {
        await Promise.all([a, b, c].map((node) => node.map(name).ready()));
        for (let i = 0; i < 50; i++) await a.map(name).set(`${i}`, "x".repeat(4000));
        await a.map(name).close();
      }
      await b.map("4").set("last", 1, { copies: "all" });
      const holders = ["1", "4"].map((name) => b.map(name).view().holders.toSorted());
      expect([holders, reports]).toEqual([[["a", "c"], ["c"]], []]);
    },
    { maps: { maxBytes: 1_000_000 } },
  ));

test("a spare stays while one of the two other replicas is silent", () =>
  scenario(NAMES, async ({ cluster, nodes: [a, b, c] }) => {
    await Promise.all([a, b, c].map(write));
    await a.map("m").close();
    await cluster.sleep(9800);
    cluster.pause(c, "2s");
    await cluster.sleep("3s");
    expect(b.map("m").view().holders.toSorted()).toEqual(["a", "c"]);
    await cluster.sleep("12s");
    expect(b.map("m").view().holders).toEqual(["c"]);
  }));

test("closed maps free their copies until two replicas are left", () =>
  scenario(["a", "b", "c", "d", "e"], async ({ cluster, nodes: [a, ...others], reports }) => {
    await write(a);
    for (const node of others) await visit(node);
    await cluster.sleep("30s");
    expect([a.map("m").view().holders.length, reports]).toEqual([1, []]);
  }));

test("a paused member delays all second copies by about a second, and causes no report", () =>
  scenario(NAMES, async ({ cluster, nodes: [a, b, c], reports }) => {
    for (let i = 0; i < 300; i++)
      await Promise.all([a, b].map((node) => node.map(`${i}`).set("k", 1)));
    await cluster.sleep("30s");
    cluster.pause(c, "20s");
    const began = cluster.now();
    await a.close();
    expect([cluster.now() - began < 2000, reports]).toEqual([true, []]);
  }));
