/** Healing, vetoes and explanations, on real sockets. */
import { afterEach, expect, test } from "vitest";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode, NodeOptions } from "../../entry/index.ts";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { holds } from "../../../../simulator/src/test/holds.ts";

const nodes: HearsayNode[] = [];

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

/** Timing for tests: dead within a second, asked for twice a second. */
const QUICK = {
  probeIntervalMs: 100,
  probeTimeoutMs: 50,
  suspicionMult: 2,
  confirmations: false,
  gossipIntervalMs: 20,
  gossipToTheDeadMs: 300,
  reconnectIntervalMs: 300,
  conflictIntervalMs: 1000,
};

async function start(name: string, options: Partial<NodeOptions> = {}): Promise<HearsayNode> {
  const node = createNode({ name, bind: "127.0.0.1:0", membership: QUICK, ...options });
  nodes.push(node);
  await node.start();
  return node;
}

const states = (node: HearsayNode) => node.members().map(({ name, state }) => `${name} ${state}`);

// In virtual time: a node that is late waits longer for answers, and then tells other times.
test("a node that died, was forgotten and comes back knowing nobody is fetched, and its history is reported", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.1, 1] } });
  const soon = (look: () => void) => holds(cluster, look, 5000);
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a", membership: QUICK });
    const b = await cluster.launch({ name: "b", membership: QUICK });
    await b.join(a.address);
    await cluster.kill(b);
    await soon(() => expect(states(a)).toEqual(["a alive"]));
    await soon(() => expect(a.explain("b")?.lost?.tries ?? 0).toBeGreaterThan(0));
    const again = await cluster.restart("b");
    for (const node of [again, a])
      await soon(() => expect(states(node)).toEqual(["a alive", "b alive"]));
    const reported = a.explainInWords("b").join("\n");
    expect(reported).toMatch(
      /this node suspected b: no answer to probe \d+ within 0\.1 s, nor over TCP/,
    );
    expect(reported).toMatch(/b was marked dead: suspected by a, not refuted within 0\.2 s/);
    expect(a.explain("nobody")).toBeUndefined();
    expect(a.explainInWords("nobody")).toEqual([]);
  });
});

test("seeds are asked again when everybody is lost, at whatever address they resolve to", async () => {
  const a = await start("a");
  const { address } = a;
  const b = await start("b", { seeds: [address] });
  await expect.poll(() => states(b)).toEqual(["a alive", "b alive"]);
  await a.stop();
  await expect.poll(() => states(b)).toEqual(["b alive"]);
  // Another node now: only a seed is asked whatever its name.
  await start("z", { bind: address });
  await expect.poll(() => states(b)).toEqual(["b alive", "z alive"]);
});

test("a node that is turned away is no member, and its join fails where the merge is refused", async () => {
  const picky = await start("picky", { admit: ({ tags }) => tags.get("zone") === "eu" });
  const us = await start("us", { tags: { zone: "us" } });
  await us.join(picky.address);
  expect(states(picky)).toEqual(["picky alive"]);
  expect(picky.stats().drops["vetoed"]).toBeGreaterThan(0);
  const lonely = await start("lonely", { admitMerge: () => false });
  await expect(lonely.join(us.address)).rejects.toMatchObject({ code: "ERR_JOIN" });
  expect(states(lonely)).toEqual(["lonely alive"]);
});

test("an operator forces out one that has died, and nobody asks for it any more", async () => {
  const a = await start("a");
  const b = await start("b");
  await b.join(a.address);
  await expect.poll(() => states(a)).toEqual(["a alive", "b alive"]);
  await expect(a.forceLeave("b")).rejects.toMatchObject({ code: "ERR_STATE" });
  await b.stop();
  await expect.poll(() => states(a)).not.toContain("b alive");
  await a.forceLeave("b");
  expect(a.explain("b")?.lost).toBeUndefined();
  await expect(a.forceLeave("nobody")).rejects.toMatchObject({ code: "ERR_UNKNOWN_MEMBER" });
});

test("two nodes of one name are a trouble that says where both are, told once", async () => {
  const a = await start("a");
  const troubles: string[] = [];
  a.on("trouble", ({ error }) => troubles.push(error.message));
  const first = await start("b");
  await first.join(a.address);
  const second = await start("b");
  await second.join(a.address);
  await expect.poll(() => troubles.length).toBe(1);
  expect(troubles[0]).toContain(
    `two nodes have the name b: one at ${first.address}, one at ${second.address}`,
  );
});
