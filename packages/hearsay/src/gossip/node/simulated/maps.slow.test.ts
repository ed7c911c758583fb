/** `gossip.map`, as an application uses it, in virtual time. */
import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { textEncoding } from "../../../entry/gossip.ts";
import { fill, form, launch, namesOf, simulated } from "../test/gossip-maps.ts";

/** The gate tries one rumor protocol here, and all three in `gossip.slow.test.ts`. */
const PROTOCOLS = (["plumtree", "pushpull", "push", "pull"] as const).slice(0, sized(2, 4));

describe.each(PROTOCOLS)("%s", (protocol) => {
  test(
    "writes, deletions and expiries reach every node",
    simulated(async (cluster) => {
      const nodes = await form(cluster, 12, { protocol });
      const [a, b] = nodes;
      const seen: unknown[] = [];
      b.map.watch(({ key, value }) => seen.push([key, value]));
      await a.map.set("kept", 1, { copies: 2 });
      await a.map.set("brief", 2, { ttlMs: 3000 });
      await cluster.until(() => nodes.every(({ map }) => map.size === 2), { within: 200 });
      await b.map.delete("kept");
      await cluster.until(() => nodes.every(({ map }) => map.size === 1), { within: 200 });
      await cluster.until(() => nodes.every(({ map }) => map.size === 0), { within: "4s" });
      expect(seen).toEqual([
        ["kept", 1],
        ["brief", 2],
        ["kept", undefined],
        ["brief", undefined],
      ]);
      expect(nodes.flatMap(({ troubles }) => troubles)).toEqual([]);
    }),
  );

  test(
    "a node whose neighbours are all new is ready only with the whole map",
    simulated(async (cluster) => {
      const [first] = await form(cluster, 1, { protocol });
      await fill(first, 600);
      const sizes = Array.from({ length: 40 }, async (_, i) => {
        const { map } = await launch(cluster, `new${i}`, { protocol });
        await map.ready({ complete: true });
        return map.size;
      });
      expect(new Set(await Promise.all(sizes))).toEqual(new Set([600]));
    }),
  );

  test(
    "both sides of a partition converge",
    simulated(async (cluster) => {
      const nodes = await form(cluster, 12, { protocol });
      const [a, b] = nodes;
      await a.map.set("deleted", 0);
      await cluster.sleep("10s");
      cluster.partition(namesOf([a, ...nodes.slice(7)]), namesOf(nodes.slice(1, 7)));
      await a.map.set("both", "earlier");
      await cluster.sleep("2m");
      await Promise.all([
        fill(a, 100),
        fill(b, 100),
        b.map.delete("deleted"),
        b.map.set("both", "later"),
      ]);
      await cluster.sleep("10s");
      cluster.repair();
      await cluster.until(
        () => nodes.every(({ map }) => map.size === 201 && map.get("both") === "later"),
        { within: "15s" },
      );
    }),
  );

  test(
    "jobs that write and close together lose nothing, although no other program has the map open",
    simulated(async (cluster) => {
      const stayer = cluster.createGossip({ name: "n0", protocol });
      await stayer.start();
      const jobs = Array.from({ length: 8 }, async (_, i) => {
        const job = await launch(cluster, `job${i}`, { protocol });
        await fill(job, 50);
        await job.gossip.topic("done").publish(i);
        await job.gossip.close();
        return job.troubles;
      });
      expect((await Promise.all(jobs)).flat()).toEqual([]);
      expect(stayer.map("m").size).toBe(400);
      expect(stayer.stats().delivered).toBe(8);
    }),
  );

  test(
    "close() hands over a new map while a paused node keeps the map from becoming ready",
    simulated(async (cluster) => {
      const [a, b] = await form(cluster, 4, { protocol, closeTimeoutMs: 2000 });
      await cluster.sleep("3s");
      cluster.pause("n3", "30s");
      await a.gossip.map("new").set("a", 1);
      await b.gossip.map("new").set("b", 2);
      await b.gossip.close();
      expect(b.troubles).toEqual([]);
      expect(a.gossip.map("new").get("b")).toBe(2);
    }),
  );

  test(
    "a whole cluster closes without a report",
    simulated(async (cluster) => {
      const nodes = await form(cluster, 20, { protocol });
      await cluster.sleep("10s");
      await Promise.all(
        nodes.flatMap((node) => [fill(node, 2), node.gossip.topic("t").publish(1)]),
      );
      await Promise.all(nodes.map(({ gossip }) => gossip.close()));
      expect(nodes.flatMap(({ troubles }) => troubles)).toEqual([]);
    }),
  );

  test(
    "close() reports maps behind a partition, whether the node has written or only read them",
    simulated(async (cluster) => {
      const nodes = await form(cluster, 3, { protocol });
      const [a, b] = nodes;
      await a.map.set("shared", 1);
      await cluster.sleep("10s");
      cluster.partition(["n0"], ["n1"], ["n2"]);
      await b.map.set("stranded", 1);
      await Promise.all(nodes.map(({ gossip }) => gossip.close()));
      expect(nodes.map(({ troubles }) => troubles.includes("ERR_TIMEOUT"))).toEqual([
        true,
        true,
        true,
      ]);
    }),
  );
});

test(
  "a burst of writes beyond the queues arrives, and leaves the topics alone",
  simulated(async (cluster) => {
    const repair = { maxCount: 64 };
    const nodes = await form(cluster, 3, { repair });
    const [a] = nodes;
    for (const { gossip } of nodes) gossip.topic("t").subscribe(() => {});
    await a.gossip.topic("t").publish("before");
    await fill(a, 200, "x".repeat(60_000));
    await a.gossip.topic("t").publish("after");
    await cluster.until(() => nodes.every(({ map }) => map.size === 200), { within: "30s" });
    expect(a.gossip.stats().drops["peerFull"]).toBeGreaterThan(0);
    nodes.push(await launch(cluster, "late", { repair }));
    await cluster.sleep("30s");
    for (const { gossip, troubles } of nodes) {
      expect(gossip.stats()).toMatchObject({ delivered: 2, missed: 0 });
      expect(troubles).toEqual([]);
    }
  }),
);

test(
  "a map waits for a cluster that its node has not reached",
  simulated(async (cluster) => {
    const [a] = await form(cluster, 1);
    await a.map.set("k", 1);
    cluster.pause("n0", "40s");
    const { map, gossip } = await launch(cluster, "b");
    expect(gossip.stats().maps).toEqual({ open: 1, loading: 1 });
    await map.ready();
    expect(map.get("k")).toBe(1);
  }),
);

test(
  "nodes that lose the only source of their first copy say so",
  simulated(async (cluster) => {
    const [a] = await form(cluster, 1);
    await fill(a, 20_000);
    const seeds = ["n0", "b", "c"];
    const others = [await launch(cluster, "b", { seeds }), await launch(cluster, "c", { seeds })];
    await cluster.until(() => others.every(({ map }) => map.size > 0));
    await cluster.kill("n0");
    for (const { map, troubles } of others) {
      await expect(map.ready({ complete: true })).rejects.toMatchObject({ code: "ERR_SEPARATED" });
      expect(troubles).toContain("ERR_SEPARATED");
    }
  }),
);

test(
  "a node without room says so",
  simulated(async (cluster) => {
    const [a] = await form(cluster, 1);
    await fill(a, 1000);
    const { map, troubles } = await launch(cluster, "small", { maps: { maxBytes: 4096 } });
    await expect(map.ready({ complete: true })).rejects.toMatchObject({ code: "ERR_QUEUE_FULL" });
    await expect(map.set("k", 1)).rejects.toMatchObject({ code: "ERR_QUEUE_FULL" });
    expect(troubles).toEqual(["ERR_QUEUE_FULL"]);
  }),
);

test(
  "maps beyond the limit are refused, and arrive when unused empty maps have made room",
  simulated(async (cluster) => {
    const [a, b] = await form(cluster, 2);
    const maps = Array.from({ length: 1023 }, (_, i) => a.gossip.map(`map${i}`));
    await b.gossip.map("extra").set("k", 1);
    // Once b learns that a map is ready and empty, that map can make room.
    await maps[0]!.ready();
    expect(() => b.gossip.map("another")).toThrow(/already holds 1024 maps/u);
    await Promise.all(maps.map((map) => map.ready()));
    expect([a.troubles, b.troubles]).toEqual([["ERR_QUEUE_FULL"], ["ERR_QUEUE_FULL"]]);
    await Promise.all(maps.map((map) => map.close()));
    await cluster.sleep("65s");
    expect(a.gossip.stats().capacities).toContainEqual({ kind: "maps", used: 2, limit: 1024 });
    expect(a.gossip.map("extra").get("k")).toBe(1);
  }),
);

test(
  "a map can be opened before the start, and again after its close",
  simulated(async (cluster) => {
    const gossip = cluster.createGossip({ name: "a" });
    const errors: string[] = [];
    gossip.on("trouble", ({ error }) => errors.push(error.code));
    const map = gossip.map("m", { encoding: textEncoding });
    await expect(map.set("k", "text")).rejects.toMatchObject({ code: "ERR_STATE" });
    await gossip.start();
    await map.ready();
    map.watch(() => {
      throw new Error("a bug");
    });
    await map.set("k", "text");
    expect(gossip.map("m")).toBe(map);
    expect(map.view()).toMatchObject({ keys: 1, holders: [] });
    await map.close();
    const asJson = gossip.map("m");
    await asJson.ready();
    expect([asJson.has("k"), asJson.get("k")]).toEqual([true, undefined]);
    await gossip.close();
    await expect(asJson.set("k", 1)).rejects.toMatchObject({ code: "ERR_STATE" });
    expect(errors).toEqual(["ERR_HANDLER", "ERR_INVALID"]);
  }),
);

test(
  "what needs a member list or a disk is refused with the reason",
  simulated(async (cluster) => {
    const [{ gossip }] = await form(cluster, 1);
    const map = gossip.map<number>("m");
    const refused: object[] = [
      { policy: "majority" },
      { durable: true },
      { conflict: "observed-remove" },
    ];
    for (const options of refused)
      expect(() => gossip.map("x", options)).toThrow(/because a gossip node/u);
    const maps: object = { snapshots: "data" };
    expect(() => cluster.createGossip({ name: "b", maps })).toThrow(/only in memory/u);
    for (const call of [
      () => map.add("k"),
      () => map.take("k"),
      () => map.latest("k"),
      () => map.update("k", () => 1),
      () => map.set("k", 1, { copies: "all" }),
    ]) {
      await expect(call()).rejects.toThrow(/no member list/u);
    }
    expect(map.size).toBe(0);
    const small = cluster.createGossip({ name: "c", composition: { maxFrameBytes: 4096 } });
    expect(() => small.map("m")).toThrow(/maxFrameBytes/u);
  }),
);

describe.each(["plumtree", "pushpull"] as const)("the only replica, %s", (protocol) => {
  test(
    "new nodes that have met through a replica wait while it is paused",
    simulated(
      async (cluster) => {
        const [a] = await form(cluster, 1, { protocol });
        await a.map.set("k", "real");
        cluster.setTimeout(() => cluster.pause("n0", "5s"), 25);
        const values = Array.from({ length: 20 }, async (_, i) => {
          const { map } = await launch(cluster, `new${i}`, { protocol });
          await map.ready({ complete: true });
          return map.get("k");
        });
        expect(new Set(await Promise.all(values))).toEqual(new Set(["real"]));
      },
      { network: { latencyMs: [1, 5] } },
    ),
  );

  test(
    "a closing node waits for a successor that is not its peer yet",
    simulated(async (cluster) => {
      const [a] = await form(cluster, 1, { protocol });
      await a.map.set("k", 1);
      const b = await launch(cluster, "b", { protocol });
      await b.gossip.ready();
      await a.gossip.close();
      await b.map.ready({ complete: true });
      expect(b.map.get("k")).toBe(1);
    }),
  );
});

test(
  "a map becomes ready while both nodes keep rewriting their keys",
  simulated(async (cluster) => {
    cluster.links.setLatency([50, 50]);
    const [first] = await form(cluster, 1);
    const newcomer = await launch(cluster, "new");
    let isReady = false;
    const ready = newcomer.map.ready({ complete: true }).then(() => (isReady = true));
    for (let round = 0; round < 80; round++) {
      for (const [side, { map }] of [first, newcomer].entries()) {
        for (let key = 0; key < 100; key++) await map.set(`${side} ${key}`, round);
      }
      await cluster.sleep(30);
    }
    expect(isReady).toBe(true);
    await ready;
    expect(newcomer.map.size).toBe(200);
  }),
);
