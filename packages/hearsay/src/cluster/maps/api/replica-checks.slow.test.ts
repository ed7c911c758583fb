/** The checks behind backups: a replica proves that it is complete, or says why it is not. */
import { expect, onTestFinished, test } from "vitest";
import {
  VirtualCluster,
  VirtualDatabase,
  VirtualDeployment,
} from "../../../../../simulator/src/index.ts";
import type { MapsOptions } from "../../../gossip/maps/api/map-options.ts";

const LARGE = { limits: { maxValueBytes: 1 << 20 }, antiEntropy: { maxWordsBytes: 2 << 20 } };

function newCluster(): VirtualCluster {
  const cluster = new VirtualCluster({ seed: 1 });
  onTestFinished(() => cluster.close());
  return cluster;
}

/** Each node has the map with one key. Without anti-entropy rounds, only a check repairs a replica. */
async function scene(options: Record<string, MapsOptions>, database = false) {
  const cluster = newCluster();
  const rows = new VirtualDatabase(cluster);
  const nodes = await cluster.form(Object.keys(options), (name) => ({
    maps: { antiEntropy: { intervalMs: 3_600_000 }, ...options[name] },
    ...(database && { database: rows }),
  }));
  const troubles: string[] = [];
  for (const node of nodes)
    node.on("trouble", ({ error }) => void troubles.push(`${node.name}: ${error.message}`));
  const maps = nodes.map((node) => node.map<string>("m", { durable: database }));
  await cluster.run(async () => {
    await Promise.all(maps.map((map) => map.ready()));
    await maps[0]!.set("first", "", { copies: "all" });
  });
  const [app, agent] = [maps[0]!, maps[1]!];
  const complete = () => cluster.run(() => agent.checks.complete());
  return { cluster, rows, nodes, maps, app, agent, troubles, complete };
}

const failure = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });

test("a replica that lags catches up with every other replica", async () => {
  const { cluster, maps, agent, complete } = await scene({ app: {}, agent: {}, other: {} });
  cluster.partition(["app"], ["agent"], ["other"]);
  await cluster.run(async () => {
    await maps[0]!.set("a", "");
    await maps[2]!.set("b", "");
  });
  await cluster.sleep(500);
  cluster.repair();
  expect(agent.size).toBe(1);
  await complete();
  expect([...agent.keys()].toSorted()).toEqual(["a", "b", "first"]);
});

test("a check ends under constant writes", async () => {
  const { cluster, app, agent } = await scene({ app: {}, agent: {} });
  await cluster.run(async () => {
    for (let i = 0; i < 500; i++) await app.set(`k${i}`, "");
    const check = { isOver: false };
    const checked = agent.checks.complete().finally(() => (check.isOver = true));
    for (let i = 0; !check.isOver; i++) {
      for (let j = 0; j < 10; j++) await app.set(`k${(i * 10 + j) % 500}`, `${i}`);
      await cluster.sleep(1);
    }
    await checked;
  });
  expect(agent.size).toBe(501);
});

test("a partition fails the check, until it heals or the other replica is removed", async () => {
  const { cluster, nodes, app, agent, complete } = await scene({ app: {}, agent: {} });
  const separated = failure("ERR_SEPARATED", "may still accept writes: app");
  cluster.partition(["app"], ["agent"]);
  await cluster.run(() => app.set("a", ""));
  await expect(complete()).rejects.toThrow(/may still accept writes: app|catch up with app/u);
  await cluster.sleep("2m");
  await expect(complete()).rejects.toMatchObject(separated);
  expect(await cluster.run(() => agent.checks.writable())).toEqual(["app"]);
  expect(await cluster.run(() => agent.checks.complete(true))).toEqual(["app"]);
  cluster.repair();
  await cluster.until(() => agent.view().holders.length === 1);
  await complete();
  expect(agent.has("a")).toBe(true);
  cluster.partition(["app"], ["agent"]);
  await cluster.sleep("2m");
  await cluster.run(() => nodes[1]!.forceLeave("app"));
  await complete();
});

test("an unreachable replica still fails the check after another replica has returned", async () => {
  const { cluster, agent, complete } = await scene({ app: {}, agent: {}, other: {} });
  cluster.partition(["app"], ["agent"], ["other"]);
  await cluster.sleep("2m");
  cluster.repair();
  cluster.partition(["app"], ["agent", "other"]);
  await cluster.until(() => agent.view().holders.includes("other"));
  await expect(complete()).rejects.toMatchObject(failure("ERR_SEPARATED", "accept writes: app."));
});

/** `block` pauses the replica "app" for longer than a check waits, but too briefly to be declared dead. */
async function blockedReplica(afterMs = 2000) {
  const cluster = newCluster();
  const nodes = await cluster.form(["app", "agent"], () => ({ membership: { suspicionMult: 60 } }));
  for (const node of nodes) node.on("trouble", () => {});
  await cluster.run(() => nodes[0].map("m").set("a", 1));
  await cluster.sleep(afterMs);
  return { cluster, agent: nodes[1], block: () => cluster.pause("app", "20s") };
}

test("a check that cannot pull from a blocked replica times out, and names the replica", async () => {
  const { cluster, agent, block } = await blockedReplica();
  const map = agent.map("m");
  await cluster.run(() => map.ready());
  block();
  await expect(cluster.run(() => map.checks.complete())).rejects.toMatchObject(
    failure("ERR_TIMEOUT", "could not catch up with app"),
  );
  await cluster.run(() => map.checks.complete());
});

test("a check of a map that cannot load its first copy times out", async () => {
  // The replica is blocked before it asks for a spare.
  const { cluster, agent, block } = await blockedReplica(500);
  block();
  const map = agent.map("m");
  await expect(cluster.run(() => map.checks.complete())).rejects.toMatchObject(
    failure("ERR_TIMEOUT", "is still loading"),
  );
  await cluster.run(() => map.checks.complete());
  expect(map.get("a")).toBe(1);
});

test("a replica that has shut down does not fail the check", async () => {
  const { cluster, nodes, app, agent, complete } = await scene({ app: {}, agent: {} });
  await cluster.run(async () => {
    await app.set("a", "");
    await Promise.all([nodes[0]!.close(), agent.checks.complete()]);
  });
  await complete();
  expect(agent.size).toBe(2);
});

test.each([
  ["maps.maxBytes", { maxBytes: 4096 }],
  ["maps.maxMapBytes", { maxMapBytes: 4096 }],
  ["maps.limits.maxEntries", { limits: { maxEntries: 8 } }],
])("a replica that fills up fails the check, and a larger one passes: %s", async (name, limit) => {
  const { cluster, app, complete } = await scene({ app: {}, agent: limit });
  await cluster.run(async () => {
    for (let i = 0; i < 100; i++) await app.set(`k${i}`, "x".repeat(200));
  });
  await cluster.sleep(20_000 - (cluster.now() % 60_000) + 60_000);
  await expect(complete()).rejects.toMatchObject(failure("ERR_QUEUE_FULL", name));
  await cluster.run(() => app.checks.complete());
});

test.each([
  ["value", "k", 70_000, "70002 bytes, the limit is 65536"],
  ["value above a message", "k", 600_000, "600002 bytes, the limit is 65536"],
  ["key", "k".repeat(2000), 1, "2000 bytes, the limit is 1024"],
])("a %s that is too large is reported, before or after the join", async (_, key, size, text) => {
  const options = { ...LARGE, limits: { ...LARGE.limits, maxKeyBytes: 4096 } };
  const { cluster, app, troubles, complete } = await scene({ app: options, agent: {} });
  // A peer omits a row that was refused before, so a later error has only the limit.
  const tooLarge = failure("ERR_MESSAGE_TOO_LARGE", text.split(" ").at(-1)!);
  await cluster.run(() => app.set(key, "x".repeat(size)));
  await cluster.sleep("10s");
  await expect(complete()).rejects.toMatchObject(tooLarge);
  expect(troubles).toEqual([expect.stringMatching(`^agent: .*${text}`)]);

  const late = await cluster.launch({ name: "late", seeds: ["app"] });
  late.on("trouble", () => {});
  await cluster.run(() => cluster.node("agent").close());
  const { checks } = late.map("m");
  await expect(cluster.run(() => checks.loaded())).rejects.toMatchObject(tooLarge);
  await expect(cluster.run(() => checks.complete())).rejects.toMatchObject(tooLarge);
  if (key !== "k") return;
  await cluster.run(() => app.delete(key));
  await cluster.sleep("10s");
  await cluster.run(() => checks.complete());
});

test("a refused value still fails the check after its replica has shut down", async () => {
  const { cluster, nodes, app, complete } = await scene({ app: LARGE, agent: {}, second: {} });
  await cluster.run(async () => {
    await app.set("k", "x".repeat(70_000));
    await nodes[0]!.close().catch(() => {});
  });
  await cluster.sleep("10s");
  await expect(complete()).rejects.toMatchObject(
    failure("ERR_MESSAGE_TOO_LARGE", "may have exited"),
  );
});

test("a replica that is known to have crashed does not fail the check", async () => {
  const cluster = newCluster();
  const app = new VirtualDeployment(cluster, (node) => node.map("m").set("a", 1), {
    end: "sigkill",
    reportsExits: true,
  });
  await app.scale(2);
  await cluster.sleep("2s");
  await app.scale(1);
  const map = app.nodes[0]!.map("m");
  await cluster.until(() => map.view().holders.length === 0);
  await cluster.run(() => map.checks.complete());
  expect(map.size).toBe(1);
});

test("a name that another node shares as another kind fails the check", async () => {
  const cluster = newCluster();
  const nodes = await cluster.form(["app", "agent"]);
  for (const node of nodes) node.on("trouble", () => {});
  const map = nodes[1].map("m");
  await cluster.run(() => nodes[0].map("m", { conflict: "observed-remove" }).set("a", 1));
  await cluster.sleep("5s");
  await expect(cluster.run(() => map.checks.complete())).rejects.toMatchObject({
    code: "ERR_KIND",
  });
});

test("a durable replica catches up with the database, or fails the check", async () => {
  const { cluster, rows, app, agent, complete } = await scene({ app: {}, agent: {} }, true);
  cluster.partition(["app"], ["agent"]);
  await cluster.run(() => app.set("a", ""));
  expect(agent.has("a")).toBe(false);
  await complete();
  expect(agent.has("a")).toBe(true);
  cluster.repair();
  rows.isDown = true;
  await expect(complete()).rejects.toMatchObject(failure("ERR_DATABASE", "has not caught up"));
});
