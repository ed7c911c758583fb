/** `ready({ complete: true })` resolves only with a complete copy, and needs no operator for that. */
import { describe, expect, test } from "vitest";
import { VirtualCluster, VirtualDatabase } from "../../../../../simulator/src/programs/index.ts";
import { VirtualDeployment } from "../../../../../simulator/src/deployments/virtual-deployment.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { loseHost, scenario, visit } from "./test/visits.ts";
import type { Scene } from "./test/visits.ts";

const NAMES = ["a", "b", "c"] as const;
const REFUSED = "ERR_SEPARATED";
const complete = (node: HearsayNode) => visit(node, true);

async function use(cluster: VirtualCluster, ...users: HearsayNode[]): Promise<void> {
  for (const node of users) await node.map("m").ready();
  await users[0]!.map("m").set("old", 1);
  await cluster.sleep("10s");
}

/** Cuts `a` off from all present and later nodes, and lets it write a second key. */
async function cutOff({ cluster, nodes: [a] }: Scene<typeof NAMES>, forMs = 30_000): Promise<void> {
  cluster.partition(["a"], ["b", "c"]);
  await a.map("m").set("new", 1);
  await cluster.sleep(forMs);
}

async function join({ cluster, listen }: Scene<typeof NAMES>, name: string): Promise<HearsayNode> {
  const others = cluster.nodes.map((node) => node.name).filter((one) => one !== "a");
  const node = cluster.createNode({ name, seeds: others });
  listen(node);
  cluster.partition(["a"], [...others, name]);
  await node.start();
  return node;
}

describe("while the only user is cut off", () => {
  test.for([0, 2000, 30_000])("no member calls its copy complete after %i ms", (ms) =>
    scenario(NAMES, async (scene) => {
      const [a, b, c] = scene.nodes;
      await use(scene.cluster, a);
      await cutOff(scene, ms);
      expect(await Promise.all([b, c].map(complete))).toEqual([REFUSED, REFUSED]);
      await b.map("m").ready();
      expect([await complete(c), await complete(b)]).toEqual([REFUSED, REFUSED]);
      const doubts = scene.reports.filter((one) => /^b: .*\(a\) are unreachable/u.test(one));
      expect(doubts).toHaveLength(1);
    }),
  );

  test.for([0, 2000, 30_000])("neither does a member that joins after %i ms", (ms) =>
    scenario(NAMES, async (scene) => {
      await use(scene.cluster, scene.nodes[0]);
      await cutOff(scene, ms);
      expect(await complete(await join(scene, "d"))).toBe(REFUSED);
    }),
  );

  test("neither does a map that is closed and reopened while it waits for that user", () =>
    scenario(NAMES, async (scene) => {
      const [a, b, c] = scene.nodes;
      await use(scene.cluster, a);
      await cutOff(scene, 0);
      for (const node of [b, c]) void node.map("m").close();
      await scene.cluster.sleep(0);
      expect(await Promise.all([b, c].map(complete))).toEqual([REFUSED, REFUSED]);
    }));

  test("the doubt survives the replacement of all members, until forceLeave", () =>
    scenario(NAMES, async (scene) => {
      const [a, b, c] = scene.nodes;
      await use(scene.cluster, a);
      await cutOff(scene);
      const [d, e] = [await join(scene, "d"), await join(scene, "e")];
      await scene.cluster.sleep("10s");
      for (const node of [b, c]) await node.close();
      expect([await complete(d), await complete(e)]).toEqual([REFUSED, REFUSED]);
      await d.forceLeave("a");
      await scene.cluster.sleep("5s");
      expect([await complete(d), await complete(e)]).toEqual([1, 1]);
    }));

  test("an open map is complete only when it has the rows of the returned member", () =>
    scenario(NAMES, async (scene) => {
      const [a, b] = scene.nodes;
      await use(scene.cluster, a);
      await cutOff(scene);
      const map = b.map("m");
      await map.ready();
      scene.cluster.repair();
      while (await map.ready({ complete: true }).catch(() => true)) await scene.cluster.sleep(1);
      expect(map.size).toBe(2);
    }));

  test("a map whose replicas are all cut off stays in doubt after it was opened", () =>
    scenario(["a", "b", "c", "d"], async ({ cluster, nodes: [a, b, c, d] }) => {
      await Promise.all([a, b].map((node) => node.map("m").ready()));
      await use(cluster, a);
      cluster.partition([a, b], [c, d]);
      await cluster.sleep("30s");
      await c.map("m").set("other", 1);
      for (const node of [c, c, d]) expect(await complete(node)).toBe(REFUSED);
    }));
});

test("a user on this side keeps the map complete, for as long as some program uses it", () =>
  scenario(NAMES, async (scene) => {
    const [a, b, c] = scene.nodes;
    await use(scene.cluster, a, b);
    await cutOff(scene);
    const d = await join(scene, "d");
    await d.map("m").ready({ complete: true });
    await b.close();
    expect([await complete(c), await complete(c), scene.reports]).toEqual([1, 1, []]);
    await d.map("m").close();
    expect(await complete(c)).toBe(REFUSED);
  }));

test.for(["kill", "lose the host, and restart"])("one crash needs no operator: %s", (how) =>
  scenario(NAMES, async ({ cluster, nodes: [a, b, c] }) => {
    await use(cluster, a);
    if (how === "kill") await cluster.kill(a);
    else {
      await loseHost(cluster, a);
      await cluster.sleep("30s");
      expect(await complete(b)).toBe(REFUSED);
      cluster.repair();
      await cluster.restart("a");
      await cluster.sleep("5s");
    }
    expect([await complete(b), await complete(c)]).toEqual([1, 1]);
  }),
);

test("a crash during the first copy of a spare leaves no lasting doubt", () =>
  scenario(NAMES, async ({ cluster, nodes: [a, b, c] }) => {
    await a.map("m").ready();
    await a.map("m").set("k", 1, { copies: 1 });
    await cluster.kill(a);
    await cluster.sleep("20s");
    expect([await complete(b), await complete(c)]).toEqual([1, 1]);
  }));

test("an open map becomes complete when discovery drops an instance that never answered", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const run = (node: HearsayNode) => (node.on("trouble", () => {}), node.map("m").ready());
  const app = new VirtualDeployment(cluster, run, { discovery: "stale", reportsExits: false });
  await cluster.run(async () => {
    await app.scale(1);
    await cluster.sleep("8s");
    await app.recreate();
    const map = app.nodes[0]!.map("m");
    await expect(map.ready({ complete: true })).rejects.toThrow("has not reached");
    await cluster.sleep("30s");
    await map.ready({ complete: true });
  });
});

test("the doubt ends when discovery drops the instance", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const app = new VirtualDeployment(cluster, (node) => node.ready(), { reportsExits: false });
  await cluster.run(async () => {
    await app.scale(3);
    const [writer, ...others] = app.nodes;
    await use(cluster, writer!);
    await loseHost(cluster, writer!);
    await cluster.sleep("1m");
    expect(await Promise.all(others.map(complete))).toEqual([1, 1]);
  });
});

test.for([1, 2, 3, 4])("two rounds of graceful restarts cause no report, with seed %i", (seed) =>
  scenario(
    NAMES,
    async ({ cluster, nodes: [a], reports }) => {
      await use(cluster, a);
      await a.map("m").close();
      for (const name of [...NAMES, ...NAMES]) {
        await cluster.node(name).close();
        await cluster.kill(name);
        await (await cluster.restart(name)).ready();
      }
      await cluster.sleep("1m");
      expect([await complete(cluster.node("a")), reports]).toEqual([1, []]);
    },
    {},
    seed,
  ),
);

test.for(["close", "kill"])("a first node without seeds has the data after a %s", async (how) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const first = await cluster.launch({ name: "first" });
    const other = await cluster.launch({ name: "other", seeds: ["first"] });
    await use(cluster, other);
    await (how === "close" ? first.close() : cluster.kill(first));
    await cluster.sleep("1m");
    expect(await complete(await cluster.launch({ name: "first" }))).toBe(1);
  });
});

test("a first node on port 0 does not wait, because no member can call it", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = await cluster.launch({ name: "a", bind: "0.0.0.0:0" });
  await cluster.run(() => node.map("m").ready({ complete: true }), { within: "1s" });
  expect(node.map("m").size).toBe(0);
});

describe("expired rows of discovery", () => {
  function deployment() {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 3] } });
    const database = new VirtualDatabase(cluster);
    const sizes: (number | string)[] = [];
    const run = async (node: HearsayNode) => {
      node.on("trouble", () => {});
      sizes.push(await complete(node));
    };
    return {
      cluster,
      database,
      sizes,
      app: new VirtualDeployment(cluster, run, { node: { database } }),
    };
  }

  test("are no proof that their busy instances are gone", async () => {
    const { cluster, database, sizes, app } = deployment();
    await cluster.run(async () => {
      await app.scale(3);
      await use(cluster, ...app.nodes);
      database.isDown = true;
      await cluster.sleep("30s");
      for (const node of app.nodes) cluster.pause(node, 1500);
      database.mend();
      await app.scale(4);
    });
    expect(sizes.at(-1)).toBe(1);
  });

  test("delay no start if their addresses refuse connections", async () => {
    const { cluster, sizes, app } = deployment();
    await cluster.run(async () => {
      await app.scale(2);
      await Promise.all(app.nodes.map((node) => cluster.kill(node)));
      await cluster.sleep("1m");
    });
    await cluster.run(() => app.scale(1), { within: "2s" });
    expect(sizes.at(-1)).toBe(0);
  });
});
