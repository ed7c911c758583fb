/**
 * Presence.
 * @module
 */
import { expect, onTestFinished, test, vi } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import type { Tracked } from "../api/presence.ts";
import { PresenceTable } from "../api/presence-table.ts";
import { VirtualDeployment } from "../../../../../simulator/src/deployments/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Describes the differences that a node sees in a room. */
function follow(node: HearsayNode, room = "lobby"): string[] {
  const reported: string[] = [];
  node.presence(room).watch((diff) => {
    for (const kind of ["joins", "leaves", "updates"] as const) {
      for (const { key, metas } of diff[kind]) reported.push(`${key} ${kind} ${metas.join()}`);
    }
  });
  return reported;
}

async function start() {
  const cluster = new VirtualCluster({ seed: 1 });
  const nodes = await cluster.form(["a", "b", "c"]);
  await cluster.run(() => Promise.all(nodes.map((node) => node.presence("lobby").ready())));
  return { cluster, nodes };
}

test("a user with two tabs on two instances joins once, is listed once, and leaves once", async () => {
  const { cluster, nodes } = await start();
  const [a, b, c] = nodes;
  const [reported, elsewhere] = [follow(c), follow(c, "kitchen")];
  const phone = b.presence("lobby").track("ann", "phone");
  await cluster.sleep(50);
  const desk = a.presence("lobby").track("ann", "desk");
  await cluster.sleep(50);
  for (const node of nodes) {
    expect(node.presence("lobby").list()).toEqual([{ key: "ann", metas: ["desk", "phone"] }]);
  }
  for (const step of [() => desk.update("away"), phone.untrack, phone.untrack, desk.untrack]) {
    step();
    await cluster.sleep(50);
  }
  desk.update("too late");
  await cluster.sleep(50);
  expect(reported).toEqual([
    "ann joins phone",
    "ann updates desk,phone",
    "ann updates away,phone",
    "ann updates away",
    "ann leaves away",
  ]);
  expect(elsewhere).toEqual([]);
});

test("entries go within 10 s after a cut, and return after its repair", async () => {
  const { cluster, nodes } = await start();
  const [a, , c] = nodes;
  const reported = follow(c);
  const [, bob] = ["ann", "bob"].map((key) => a.presence("lobby").track(key, 1));
  await cluster.sleep(50);
  cluster.partition(["a"], ["b", "c"]);
  await cluster.until(() => c.presence("lobby").list().length === 0, { within: "10s" });
  bob!.untrack();
  cluster.repair();
  await cluster.until(() => reported.length === 5);
  await cluster.kill(a);
  await cluster.until(() => reported.length === 6, { within: "10s" });
  expect(reported.slice(2)).toEqual([
    "ann leaves 1",
    "bob leaves 1",
    "ann joins 1",
    "ann leaves 1",
  ]);
});

test("a newcomer has all entries when it is ready, and may track before its start", async () => {
  const { cluster, nodes } = await start();
  for (let i = 0; i < 2000; i++) nodes[0].presence("lobby").track(`user ${i}`);
  const late = cluster.createNode({ name: "d", seeds: ["b"] });
  const lobby = late.presence("lobby");
  lobby.track("early");
  await cluster.run(() => Promise.all([late.start(), lobby.ready()]));
  expect(lobby.list()).toHaveLength(2001);
  await cluster.until(() => nodes[2].presence("lobby").get("early") !== undefined);
  await cluster.run(() => late.close());
  await cluster.until(() => !nodes[2].presence("lobby").get("early"), { within: 20 });
  expect(() => lobby.track("x")).toThrow(expect.objectContaining({ code: "ERR_STATE" }));
});

test("a watcher gets nothing that its first list had, and its exception costs no other", async () => {
  const { cluster, nodes } = await start();
  const lobby = nodes[0].presence("lobby");
  const troubles: string[] = [];
  nodes[0].on("trouble", ({ error }) => troubles.push(error.code));
  lobby.watch(() => {
    throw new Error("mine");
  });
  lobby.track("ann", 1);
  const reported = follow(nodes[0]);
  lobby.track("bob", 2);
  await cluster.sleep(50);
  expect(reported).toEqual(["bob joins 2"]);
  expect(troubles).toContain("ERR_HANDLER");
});

test("what is beyond a limit is refused at once", async () => {
  const lobby = new VirtualCluster().createNode({ name: "a" }).presence("lobby");
  const code = (text: string) => expect.objectContaining({ code: text });
  expect(() => lobby.track("")).toThrow(code("ERR_OPTION"));
  expect(() => lobby.track("ann", new Map())).toThrow(code("ERR_OPTION"));
  expect(() => lobby.track("ann", "x".repeat(16_384))).toThrow(code("ERR_MESSAGE_TOO_LARGE"));
  expect(() => {
    for (let i = 0; i < 2000; i++) lobby.track("ann", "x".repeat(16_000));
  }).toThrow(code("ERR_QUEUE_FULL"));
});

/** Tabs open and close under faults. Returns what the lists, and the sums of the differences, have wrong at the end. */
async function campaign(seed: number): Promise<string[]> {
  const cluster = new VirtualCluster({ seed });
  const names = ["a", "b", "c", "d", "e"];
  const tabs = new Map<string, { key: string; tracked: Tracked }[]>();
  const sums = new Map<string, Set<string>>();
  const wrong: string[] = [];
  await cluster.form(names, {}, (node) => {
    const sum = new Set<string>();
    tabs.set(node.name, []);
    sums.set(node.name, sum);
    node.presence("lobby").watch(({ joins, leaves }) => {
      for (const { key } of leaves) if (!sum.delete(key)) wrong.push(`${key} leaves twice`);
      for (const { key } of joins) if (sum.size === sum.add(key).size) wrong.push(`${key} twice`);
    });
  });
  const below = (bound: number) => Math.floor(cluster.random() * bound);
  const faults = [
    (name: string) => cluster.restart(name),
    (name: string) => cluster.pause(name, below(15_000)),
    (name: string) =>
      cluster.partition(
        [name],
        names.filter((other) => other !== name),
      ),
    (name: string) =>
      cluster.links.cut({ kind: "way", from: [name], to: [names[below(5)]!], both: false }),
    () => cluster.repair(),
  ];
  for (let step = 0; step < 300; step++) {
    const name = names[below(5)]!;
    const own = tabs.get(name)!;
    const key = `user ${below(60)}`;
    if (step % 15 === 14) await faults[below(faults.length)]!(name);
    else if (below(3) === 0) own.splice(below(own.length), 1)[0]?.tracked.untrack();
    else own.push({ key, tracked: cluster.node(name).presence("lobby").track(key, name) });
    await cluster.sleep(below(800));
  }
  cluster.calm();
  await cluster.sleep("60s");
  const truth = names.flatMap((name) => tabs.get(name)!.map(({ key }) => `${key} at ${name}`));
  const keys = [...new Set(truth.map((text) => text.split(" at ")[0]))].sort().join();
  for (const name of names) {
    const list = cluster.node(name).presence("lobby").list();
    const listed = list.flatMap(({ key, metas }) => metas.map((at) => `${key} at ${String(at)}`));
    if (listed.sort().join() !== truth.sort().join()) wrong.push(`the list of ${name}`);
    if ([...sums.get(name)!].sort().join() !== keys) wrong.push(`the differences of ${name}`);
  }
  return wrong;
}

test.each(seeds(1, 30))("faults leave no ghost and no gap, seed %i", async (seed) => {
  expect(await campaign(seed)).toEqual([]);
});

test("the campaign finds ghosts if entries outlast their member", async () => {
  const spy = vi.spyOn(PresenceTable.prototype, "refsOf").mockReturnValue([]);
  onTestFinished(() => spy.mockRestore());
  expect(await campaign(1)).not.toEqual([]);
});

test.for([2, 10, 24])("replacing an instance causes no trouble: seed %i", async (seed) => {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.3, 3] } });
  const troubles: string[] = [];
  const program = async (node: HearsayNode): Promise<void> => {
    node.on("trouble", ({ error }) => troubles.push(error.message));
    await node.presence("lobby").ready();
    node.presence("lobby").track(node.name, {});
  };
  const app = new VirtualDeployment(cluster, program, { discovery: "stale", reportsExits: false });
  await cluster.run(async () => {
    await app.scale(3);
    await cluster.sleep(500);
    for (let i = 0; i < 3; i++) {
      await app.drain();
      await cluster.sleep(cluster.random() * 500);
    }
  });
  expect(troubles).toEqual([]);
});
