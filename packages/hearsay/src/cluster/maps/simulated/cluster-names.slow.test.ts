/** Members that have a database and different cluster names. */
import type { HearsayError, HearsayNode, NodeOptions } from "hearsay";
import { expect, test } from "vitest";
import { diagnose } from "../../diagnosis/api/index.ts";
import { VirtualCluster, VirtualDatabase } from "../../../../../simulator/src/index.ts";

const SHOP = { cluster: "shop" };
const JOINS = { seeds: ["app"] };
const REFUSAL = { code: "ERR_OPTION", message: expect.stringMatching(/"app".*"shop".*--cluster/u) };

const flags = (node: HearsayNode) => node.map<number>("flags", { durable: true });

class Scene {
  readonly cluster = new VirtualCluster({ seed: 1 });
  readonly database = new VirtualDatabase(this.cluster);
  /** The distinct `trouble` events, each with its node. */
  readonly troubles = new Set<string>();

  /** Starts a node, which joins its seeds only when it is ready, and so is not refused. */
  readonly launch = async (
    name: string,
    options: Partial<NodeOptions> = {},
  ): Promise<HearsayNode> => {
    const node = await this.start(name, { ...options, seeds: [] });
    await node.ready();
    if (options.seeds !== undefined) await node.join(options.seeds);
    return node;
  };

  readonly start = (name: string, options: Partial<NodeOptions> = {}): Promise<HearsayNode> =>
    this.cluster.launch({ name, database: this.database, ...options }, (node) => {
      node.on("trouble", ({ error }) => {
        const { code, option, received } = error as HearsayError;
        this.troubles.add(`${name} ${code} ${option} ${JSON.stringify(received)}`);
      });
    });

  /** The named application, with one key. */
  readonly startApp = async (): Promise<HearsayNode> => {
    const app = await this.launch("app", SHOP);
    await flags(app).ready();
    await flags(app).set("old", 1);
    return app;
  };
}

function simulate(run: (scene: Scene) => Promise<void>): Promise<void> {
  const scene = new Scene();
  return scene.cluster.run(() => run(scene));
}

test.for([
  { running: SHOP, starting: {} },
  { running: {}, starting: SHOP },
])("a starting node closes if a member has another name: %j", ({ running, starting }) =>
  simulate(async ({ cluster, start }) => {
    await cluster.launch({ name: "plain" });
    const app = await start("app", { ...running, seeds: ["plain"] });
    const lock = await app.acquireLock("migration");
    const tool = await start("tool", { ...starting, seeds: ["plain"] });
    const runs: string[] = [];
    tool.single("job", () => void runs.push("job"));
    const message = expect.stringMatching(/closes instead of starting.*"app".*--cluster/u);
    const calls = [tool.ready(), tool.acquireLock("migration"), flags(tool).ready()];
    const refusal = { code: "ERR_OPTION", option: "cluster", message };
    expect(await Promise.allSettled(calls)).toMatchObject([
      { reason: refusal },
      { status: "rejected" },
      { status: "rejected" },
    ]);
    await cluster.sleep("3s");
    await expect(tool.setTags({})).rejects.toMatchObject({ code: "ERR_STATE", message });
    expect([app.member("tool")?.state, lock.signal.aborted, runs]).toEqual(["left", false, []]);
    expect(await (await start("next", { ...running, ...JOINS })).ready()).toBe("joined");
  }),
);

test("an unnamed node cannot open a map that only named members have, and both sides report it", () =>
  simulate(async ({ cluster, launch, startApp, troubles }) => {
    const app = await startApp();
    const tool = await launch("tool", JOINS);
    await tool.ready();
    const map = flags(tool);
    await expect(map.set("early", 2)).rejects.toMatchObject({ ...REFUSAL, mayHaveRun: false });
    await expect(map.ready()).rejects.toMatchObject({ ...REFUSAL, option: "cluster" });
    for (const call of [
      () => map.set("new", 2),
      () => map.delete("old"),
      () => map.add("old"),
      () => map.update("old", () => 2),
      () => map.latest("old"),
      () => map.checks.complete(true),
      () => flags(tool).ready(),
    ])
      await expect(call()).rejects.toMatchObject(REFUSAL);
    await cluster.sleep("60s");
    expect(app.member("tool")?.state).toBe("alive");
    expect(troubles).toEqual(
      new Set(['app ERR_OPTION cluster ""', 'tool ERR_OPTION cluster "shop"']),
    );

    // The refused node is no replica, so it fails neither confirmations nor backups.
    expect(await flags(app).set("k", 1, { copies: "all" })).toEqual({ copies: 0, unconfirmed: [] });
    expect(await flags(app).checks.complete(false)).toBeUndefined();

    await app.close();
    await map.close();
    await flags(tool).ready();
    expect([...flags(tool)]).toEqual([]);
  }));

test("unnamed nodes that open a map together are all refused", () =>
  simulate(async ({ launch, startApp }) => {
    await startApp();
    const nodes = await Promise.all(["a", "b", "c"].map((name) => launch(name)));
    await Promise.all(nodes.map((node) => node.join("app")));
    const outcomes = await Promise.allSettled(nodes.map((node) => flags(node).ready()));
    expect(outcomes).toMatchObject([0, 1, 2].map(() => ({ reason: REFUSAL })));
  }));

test("a node that has written the unnamed rows before is refused too", () =>
  simulate(async ({ launch, startApp }) => {
    const earlier = await launch("earlier");
    await flags(earlier).ready();
    await flags(earlier).add("k");
    await earlier.close();
    await startApp();
    await expect(flags(await launch("tool", JOINS)).ready()).rejects.toMatchObject(REFUSAL);
  }));

test("a refused node still lends its snapshot to the import of a named member", () =>
  simulate(async ({ cluster, launch, startApp }) => {
    const disk = { maps: { snapshots: "data" } };
    const earlier = await launch("tool", disk);
    await earlier.map("flags").set("saved", 3);
    await earlier.close();
    await startApp();
    const named = await launch("next", { ...SHOP, ...disk });
    await expect(flags(await launch("tool", { ...JOINS, ...disk })).ready()).rejects.toThrow(
      "shop",
    );
    const next = flags(named);
    await cluster.sleep("10s");
    expect(Object.fromEntries(next)).toEqual({ old: 1, saved: 3 });
  }));

test("an unnamed member that holds the last copy of a map in memory lets it be imported", () =>
  simulate(async ({ cluster, launch }) => {
    const agent = await launch("agent", { maps: { holdAll: true } });
    const before = await launch("before", { ...SHOP, seeds: ["agent"] });
    await before.map("flags").set("held", 3);
    await cluster.sleep("3s");
    await before.close();
    const app = await launch("app", { ...SHOP, seeds: ["agent"] });
    await flags(app).ready();
    expect(flags(app).get("held")).toBe(3);
    await expect(flags(app).add("held")).rejects.toThrow("remains (agent)");
    await agent.close();
    expect(await flags(app).add("held")).toBe(4);
  }));

test("open maps keep working, share no rows, and fail their exports", () =>
  simulate(async ({ cluster, launch, troubles }) => {
    const first = await launch("first");
    await flags(first).ready();
    const second = await launch("second");
    const app = await launch("app", { ...SHOP, seeds: ["first"] });
    await flags(app).ready();
    await flags(second).ready();
    await Promise.all([flags(app).set("named", 1), flags(first).set("unnamed", 2)]);
    for (const ms of [100, 30_000]) {
      await cluster.sleep(ms);
      const keys = [app, first, second].map((node) => Array.from(flags(node).keys()));
      expect(keys).toEqual([["named"], ["unnamed"], ["unnamed"]]);
    }
    expect([...troubles].toSorted()).toEqual([
      'app ERR_OPTION cluster ""',
      'first ERR_OPTION cluster "shop"',
      'second ERR_OPTION cluster "shop"',
    ]);
    for (const node of [app, first])
      await expect(flags(node).checks.complete(false)).rejects.toThrow("another cluster name");
    expect(await flags(app).checks.complete(true)).toEqual(["first", "second"]);
  }));

test("an unnamed member fails its exports even if no named member has the map open", () =>
  simulate(async ({ launch }) => {
    await launch("app", SHOP);
    const map = flags(await launch("tool", JOINS));
    await map.ready();
    await expect(map.checks.complete(false)).rejects.toThrow("another cluster name");
  }));

test("the doctor finds different names, also from a node without a database", () =>
  simulate(async ({ cluster, launch, startApp }) => {
    await startApp();
    const doctor = await cluster.launch({ name: "doctor", ...JOINS });
    const findings = async () => {
      await cluster.sleep("5s");
      return diagnose({ reports: [await doctor.examine()], silent: [] });
    };
    expect(await findings()).toEqual([]);
    const tool = await launch("tool", JOINS);
    const sentence = expect.stringContaining('"shop" on app; none on tool');
    expect(await findings()).toMatchObject([
      { code: "cluster-differs", about: ["app", "tool"], sentence },
    ]);
    await tool.close();
    expect(await findings()).toEqual([]);
  }));

test("members with one name, or without a database, cause no report", () =>
  simulate(async ({ cluster, launch, startApp, troubles }) => {
    await startApp();
    await cluster.launch({ name: "plain", ...JOINS });
    const map = flags(await launch("tool", { ...SHOP, ...JOINS }));
    await map.ready();
    await cluster.sleep("30s");
    expect([map.get("old"), await map.checks.complete(false)]).toEqual([1, undefined]);
    expect(troubles).toEqual(new Set());
  }));
