/** What the last instance of a deployment leaves to its successor, and what it reports. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import type { Discovery } from "../../core/kernel/index.ts";
import { failureOf, simulate } from "../../cluster/maps/api/test/durable-cluster.ts";
import type { DurableCluster } from "../../cluster/maps/api/test/durable-cluster.ts";
import { troublesOf } from "../test/troubles.ts";

/** Starts nodes with a common registry, which answers each lookup after `delayMs`. */
function registryOf({ cluster, node }: DurableCluster, onLookup = (_name: string) => {}) {
  const listed = new Set<string>();
  return (name: string, delayMs = 0) => {
    const discovery: Discovery = {
      name: "a registry",
      isRegistry: true,
      listsAll: true,
      async find({ address }) {
        listed.add(address);
        const list = [...listed];
        onLookup(name);
        await cluster.sleep(delayMs);
        return list;
      },
      withdraw: async ({ address }) => void listed.delete(address),
    };
    return node(name, { discovery, database: undefined as never });
  };
}

test.for(["the node", "a hook"])(
  "a successor that has not joined yet gets a map that %s closes",
  (closer) =>
    simulate(async (scene) => {
      const start = registryOf(scene);
      const old = await start("old");
      const map = old.map("m");
      if (closer === "a hook") old.onClose("an adapter", () => map.close());
      await map.ready();
      await map.set("k", 1);
      const copy = (await start("new", 200)).map("m");
      await old.close();
      await copy.ready({ complete: true });
      expect([copy.get("k"), scene.troubles]).toEqual([1, []]);
    }),
);

test.for(["all", "majority"] as const)(
  "a successor that has not joined yet repeats no tick: %s",
  (policy) =>
    simulate(async (scene) => {
      const start = registryOf(scene);
      const old = await start("old");
      expect(await old.ring("cron", { policy }).once("k")).toBe(true);
      const ring = (await start("new", 200)).ring("cron", { policy });
      await old.close();
      expect([await ring.once("k"), await ring.once("next")]).toEqual([false, true]);
    }),
);

test("instances that close together do not rely on each other", () =>
  simulate(async (scene) => {
    const start = registryOf(scene);
    const olds = [await start("a"), await start("b")];
    for (const old of olds) await old.map("m").set(old.name, 1);
    await scene.cluster.sleep("2s");
    const copy = (await start("new", 400)).map("m");
    await Promise.all(olds.map((old) => old.close()));
    await copy.ready({ complete: true });
    expect([copy.size, scene.troubles]).toEqual([2, []]);
  }));

test("a lookup that began before the successor started is repeated", () =>
  simulate(async (scene) => {
    let onLookup = () => {};
    const start = registryOf(scene, () => onLookup());
    const old = await start("old", 100);
    await old.map("m").set("k", 1);
    await old.map("m").ready();
    await new Promise<void>((resolve) => (onLookup = resolve));
    const copy = (await start("new", 400)).map("m");
    await old.close();
    await copy.ready({ complete: true });
    expect([copy.get("k"), scene.troubles]).toEqual([1, []]);
  }));

test("leave() waits for a successor too", () =>
  simulate(async (scene) => {
    const start = registryOf(scene);
    const old = await start("old");
    await old.ring("cron").once("k");
    const ring = (await start("new", 200)).ring("cron");
    await old.leave();
    await old.close();
    expect([await ring.once("k"), scene.troubles]).toEqual([false, []]);
  }));

test("a failed lookup is repeated", () =>
  simulate(async (scene) => {
    let failures = 0;
    const start = registryOf(scene, (name) => {
      if (name === "old" && failures-- > 0) throw new Error("no route");
    });
    const old = await start("old");
    await old.map("m").set("k", 1);
    await old.map("m").ready();
    const copy = (await start("new", 600)).map("m");
    failures = 1;
    await old.close();
    await copy.ready();
    expect(copy.get("k")).toBe(1);
  }));

test.for([
  ["is reported by the last instance", ["old"], 1],
  ["does not matter if another member stays", ["old", "other"], 0],
] as const)("a paused successor %s", ([, names, count]) =>
  simulate(async (scene) => {
    const start = registryOf(scene);
    for (const name of names) await (await start(name)).map("m").set(name, 1);
    await scene.cluster.sleep("2s");
    const { address } = await start("new", 200);
    scene.cluster.pause("new");
    await scene.cluster.node("old").close();
    const report = expect.stringContaining(`waiting for the new instance at ${address}`);
    expect(scene.troubles.map(({ message }) => message)).toEqual(Array(count).fill(report));
  }),
);

test("the last instance does not wait for a member that has left, but is still listed", () =>
  simulate(async ({ cluster, node, troubles }) => {
    const listed = new Set<string>();
    const discovery: Discovery = { name: "DNS", find: ({ address }) => [...listed.add(address)] };
    const [a, b] = [await node("a", { discovery }), await node("b", { discovery })];
    await a.map("m").ready();
    await b.close();
    cluster.partition(["a"], ["b"]);
    const closedAt = cluster.now();
    await a.close();
    expect([cluster.now() - closedAt < 500, troubles]).toEqual([true, []]);
  }));

test("a silent address that was listed before a node started is not its successor", () =>
  simulate(async ({ cluster, node, troubles }) => {
    const listed = new Set<string>();
    const discovery: Discovery = { name: "DNS", find: ({ address }) => [...listed.add(address)] };
    const a = await node("a", { discovery });
    await a.ready();
    const gone = await node("gone", { discovery: async () => [] });
    listed.add(gone.address);
    cluster.pause(gone);
    const script = await node("script", { discovery });
    await script.map("m").ready();
    const closedAt = cluster.now();
    await script.close();
    expect([cluster.now() - closedAt < 1500, troubles]).toEqual([true, []]);
  }));

test("a node withdraws although its last lookup never ends", () =>
  simulate(async ({ node }) => {
    let [lookups, isListed] = [0, true];
    const discovery: Discovery = {
      name: "a registry",
      isRegistry: true,
      find: ({ address }) => (lookups++ === 0 ? [address] : new Promise(() => {})),
      withdraw: async () => void (isListed = false),
    };
    const a = await node("a", { discovery });
    await a.map("m").ready();
    await a.close();
    expect([lookups, isListed]).toEqual([2, false]);
  }));

test("without a successor, close() takes only one more lookup", () =>
  simulate(async (scene) => {
    const node = await registryOf(scene)("a");
    await node.map("m").ready();
    const closedAt = scene.cluster.now();
    await node.close();
    expect([scene.cluster.now() - closedAt < 50, scene.troubles]).toEqual([true, []]);
  }));

test.for(["close", "stop"] as const)("every write that resolves during %s arrives", (end) =>
  simulate(async ({ cluster, node, troubles }) => {
    const [a, b] = [await node("a"), await node("b")];
    const [map, copy] = [a.map("m"), b.map("m")];
    await Promise.all([map.ready(), copy.ready()]);
    let written = 0;
    const writeOn = async () => {
      for (; ; await cluster.sleep(0.1)) {
        await map.set(`k${written}`, 1);
        written++;
      }
    };
    const failure = failureOf(writeOn());
    await a[end]();
    expect(await failure).toMatchObject({
      code: "ERR_STATE",
      message: "the node is stopping",
    });
    expect([copy.size, troubles]).toEqual([written, []]);
  }),
);

test("the last replica reports updates that a paused replica lacks", () =>
  simulate(async ({ cluster }) => {
    const [a, b] = await cluster.form(["a", "b"]);
    const messages: string[] = [];
    a.on("trouble", ({ error }) => messages.push(error.message));
    const map = a.map<number>("m", { policy: "majority" });
    await map.add("k", 1);
    await b.map("m", { policy: "majority" }).latest("k");
    await cluster.sleep("60s");
    cluster.pause(b);
    await cluster.sleep("20s");
    await map.add("k", 1);
    await a.close();
    expect(messages).toEqual([expect.stringContaining('"m"')]);
  }));

test("a lock that close() abandons rejects as lost, unlike a call that never got it", () =>
  simulate(async ({ cluster, node }) => {
    const a = await node("a");
    const holder = failureOf(a.lock("l", () => cluster.sleep("7s")));
    await cluster.sleep("1s");
    const waiter = failureOf(a.lock("l", () => {}));
    await a.close();
    expect([await holder, await waiter]).toMatchObject([
      { code: "ERR_LEASE_LOST" },
      { code: "ERR_STATE" },
    ]);
  }));

test("a successor that is still searching does not report the replicas that have handed over", async () => {
  for (let seed = 11; seed <= 20; seed++) {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 8] } });
    const start = async (name: string) => {
      const node = await cluster.launch({ name, discovery: "auto" });
      const map = node.map("m");
      node.onClose("an adapter", () => map.close());
      return { node, map };
    };
    await cluster.run(async () => {
      const olds = await Promise.all(["a", "b", "c"].map(start));
      await olds[0]!.map.set("k", 1);
      await cluster.sleep("10s");
      const { map } = await start("n");
      await cluster.sleep(15);
      await Promise.all(olds.map(({ node }) => node.close()));
      await map.ready({ complete: true });
      expect(map.get("k")).toBe(1);
    });
  }
});

test("a closing replica asks again if its successor crashes", () =>
  simulate(async ({ cluster }) => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], { discovery: "auto" });
    const troubles = troublesOf(a);
    await Promise.all([a, b, c].map((node) => node.map("m").ready()));
    cluster.pause(c);
    await a.map("m").set("k", 1, { copies: 1 });
    a.onClose("slow work", () => cluster.sleep("2s"));
    const closed = a.close();
    await cluster.sleep("1s");
    await cluster.kill(b);
    await closed;
    expect(troubles).toEqual([expect.stringMatching(/^ERR_TIMEOUT: .*"m"/u)]);
  }));

test("a new instance knows that it lacks the map of a member that has crashed before any answer", () =>
  simulate(async ({ cluster }) => {
    const options = { discovery: "auto" } as const;
    const [old] = await cluster.form(["old"], options);
    await old.map("m").set("k", 1);
    await cluster.sleep("1s");
    const next = cluster.createNode({ name: "new", ...options });
    next.on("join", ({ member }) => member.name === "old" && void cluster.kill(old));
    const copy = next.map("m");
    await next.start();
    await expect(copy.ready({ complete: true })).rejects.toMatchObject({ code: "ERR_SEPARATED" });
  }));

test("a node that has left reports no failed joins", () =>
  simulate(async ({ cluster, node, troubles }) => {
    const nodes = [await node("a"), await node("b"), await node("c")];
    await cluster.sleep("6s");
    await Promise.all(nodes.map((one) => one.leave()));
    await cluster.sleep("20s");
    expect(troubles).toEqual([]);
  }));
