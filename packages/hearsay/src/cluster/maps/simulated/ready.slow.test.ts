/** `ready()` resolves with a complete copy, or when every live member lacks the map. Anything else is reported. */
import { describe, expect, test } from "vitest";
import { seeds, sized } from "../../../../../../scripts/gate.mjs";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import type { HearsayError } from "../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../node/node.ts";

function troublesOf(node: HearsayNode): HearsayError[] {
  const troubles: HearsayError[] = [];
  node.on("trouble", ({ error }) => void troubles.push(error as HearsayError));
  return troubles;
}

const about = (name: string, troubles: readonly HearsayError[]): string[] =>
  troubles.filter(({ message }) => message.includes(`"${name}"`)).map(({ code }) => code);

async function launchReplica(cluster: VirtualCluster, options: object): Promise<HearsayNode> {
  const node = await cluster.launch({ name: "old", ...options });
  await node.map("m").ready();
  await node.map("m").set("k", "precious");
  await node.set("s").add("ann");
  await node.counter("c").add(3);
  node.presence("room").track("ann");
  await cluster.sleep("10s");
  return node;
}

/** What a node has at the moment when each `ready()` resolves. */
function seenBy(node: HearsayNode): Promise<unknown[]> {
  const [map, set, counter] = [node.map("m"), node.set("s"), node.counter("c")];
  const complete = { complete: true };
  return Promise.all([
    map.ready(complete).then(() => map.get("k")),
    set.ready(complete).then(() => set.has("ann")),
    counter.ready(complete).then(() => counter.value),
  ]);
}

const ALL = ["precious", true, 3];
const times = <T>(length: number, make: (i: number) => T): T[] =>
  Array.from({ length }, (_, i) => make(i));

describe("instances that start together", () => {
  const cases = seeds(1, 4).flatMap((seed) => [2, 13, 30].map((count) => [count, seed] as const));

  test.for([...cases, [sized(60, 100), 1] as const])(
    "%d of them get the data of one replica: seed %d",
    async ([count, seed]) => {
      const cluster = new VirtualCluster({ seed });
      const listed: string[] = [];
      const discovery = async (): Promise<string[]> => [...listed];
      await cluster.run(async () => {
        listed.push((await launchReplica(cluster, { discovery })).address);
        const start = async (i: number): Promise<unknown[]> => {
          const node = await cluster.launch({ name: `new-${i}`, discovery });
          listed.push(node.address);
          const room = count <= 30 ? node.presence("room") : undefined;
          const present = room?.ready().then(() => room.get("ann") !== undefined) ?? true;
          return [...(await seenBy(node)), await present];
        };
        expect(await Promise.all(times(count, start))).toEqual(times(count, () => [...ALL, true]));
      });
    },
  );

  test.for([2, 13, 30])("%d of them agree that a new map is empty", async (count) => {
    const cluster = new VirtualCluster({ seed: count });
    await cluster.run(async () => {
      const start = async (i: number): Promise<unknown[]> =>
        seenBy(await cluster.launch({ name: `new-${i}`, discovery: "auto" }));
      const seen = await Promise.all(times(count, start));
      expect(seen).toEqual(times(count, () => [undefined, false, 0]));
      expect(cluster.now()).toBeLessThan(8000);
    });
  });

  test.for([1, 2, 13])("%d of them wait for a listed replica that is paused", async (count) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      await launchReplica(cluster, { discovery: "auto" });
      cluster.pause("old", "20s");
      const start = async (i: number): Promise<unknown[]> =>
        seenBy(await cluster.launch({ name: `new-${i}`, discovery: "auto" }));
      expect(await Promise.all(times(count, start))).toEqual(times(count, () => ALL));
    });
  });

  test.for([1, 2, 5])("%d of them report a listed instance that stays silent", async (count) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      await launchReplica(cluster, { discovery: "auto" });
      cluster.pause("old", "5m");
      const start = async (i: number): Promise<void> => {
        const node = await cluster.launch({ name: `new-${i}`, discovery: "auto" });
        const troubles = troublesOf(node);
        await node.ready();
        await expect(node.presence("room").ready({ complete: true })).rejects.toThrow(
          /not reached/,
        );
        await node.presence("room").ready();
        expect(troubles.filter(({ message }) => message.startsWith("presence"))).toHaveLength(1);
        await node.map("m").ready();
        expect(about("m", troubles)).toEqual(["ERR_SEPARATED"]);
        await expect(node.map("m").ready({ complete: true })).rejects.toMatchObject({
          code: "ERR_SEPARATED",
        });
      };
      await Promise.all(times(count, start));
    });
  });
});

test("members that run no maps are not waited for", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    await cluster.launch({ name: "plain", maps: false });
    const node = await cluster.launch({ name: "new", seeds: ["plain"] });
    await node.ready();
    cluster.pause("plain", "4s");
    const began = cluster.now();
    await node.map("m").ready({ complete: true });
    expect(cluster.now() - began).toBeLessThan(2000);
  });
});

test("the only seed is ready when its wait for calls has ended", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const node = await cluster.launch({ name: "only", seeds: ["only"] });
    expect(await node.ready()).toBe("first");
    const began = cluster.now();
    await node.map("m").ready({ complete: true });
    expect(cluster.now() - began).toBeLessThan(3000);
  });
});

test("maps wait while the provider fails", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const { address } = await launchReplica(cluster, {});
    const until = cluster.now() + 10_000;
    const discovery = async (): Promise<string[]> => {
      if (cluster.now() < until) throw new Error("503");
      return [address];
    };
    const node = await cluster.launch({ name: "new", discovery });
    troublesOf(node);
    expect(await seenBy(node)).toEqual(ALL);
  });
});

test.for([0, 1, 2, 4, 8, 500])(
  "closing after %d ms never resolves ready() on an empty map",
  async (ms) => {
    const cluster = new VirtualCluster({ network: { latencyMs: [1, 2] } });
    await cluster.run(async () => {
      await launchReplica(cluster, { discovery: "auto" });
      if (ms === 500) cluster.pause("old", "20s");
      const node = await cluster.launch({ name: "new", discovery: "auto" });
      const map = node.map("m");
      let outcome: unknown;
      map.ready().then(
        () => (outcome = map.get("k")),
        ({ code }: HearsayError) => (outcome = code),
      );
      await cluster.sleep(ms);
      await node.close();
      expect(["precious", "ERR_STATE"]).toContain(outcome);
    });
  },
);

test("all waiting nodes report a replica that crashes before it has answered", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const [old, second, ...others] = await cluster.form(["old", "second", "a", "b", "c"]);
    await second.map("m").ready();
    await old.map("m").set("k", "precious");
    await cluster.sleep("10s");
    await Promise.all([cluster.kill(old), cluster.kill(second)]);
    const open = async (node: HearsayNode): Promise<string[]> => {
      const troubles = troublesOf(node);
      await expect(node.map("m").ready({ complete: true })).rejects.toThrow(/was lost/);
      await node.map("m").ready();
      return about("m", troubles);
    };
    expect(await Promise.all(others.map(open))).toEqual(times(3, () => ["ERR_SEPARATED"]));
  });
});

describe("a map near its limit", () => {
  async function fill(node: HearsayNode, prefix: string): Promise<void> {
    const map = node.map("m");
    try {
      for (let i = 0; ; i++) await map.set(`${prefix}${i}`, "x".repeat(100));
    } catch (error) {
      expect(error).toMatchObject({ code: "ERR_QUEUE_FULL" });
    }
  }

  test("is copied completely beside an old snapshot", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const options = { maps: { snapshots: "data", maxBytes: 1_000_000 } };
      const [ann, bob] = await cluster.form(["ann", "bob"], options);
      await Promise.all([ann.map("m").ready(), bob.map("m").ready()]);
      await fill(ann, "old");
      await cluster.sleep("2s");
      await bob.close();
      const keys = [...ann.map("m").keys()];
      for (const key of keys.slice(keys.length >> 1)) await ann.map("m").delete(key);
      await fill(ann, "new");
      const back = await cluster.launch({ name: "bob", seeds: ["ann"], ...options });
      await back.map("m").ready({ complete: true });
      expect([...back.map("m").keys()].sort()).toEqual([...ann.map("m").keys()].sort());
    });
  });

  test.for(seeds(4, 8))(
    "is reported by a full node, and not copied from it: seed %d",
    async (seed) => {
      const cluster = new VirtualCluster({ seed });
      await cluster.run(async () => {
        const large = await cluster.launch({ name: "large", maps: { maxBytes: 300_000 } });
        await fill(large, "key");
        const small = await cluster.launch({
          name: "small",
          seeds: ["large"],
          maps: { maxBytes: 50_000 },
        });
        const troubles = troublesOf(small);
        await small.map("m").ready();
        expect(troubles.map(({ code }) => code)).toEqual(["ERR_QUEUE_FULL"]);
        await expect(small.map("m").ready({ complete: true })).rejects.toMatchObject({
          code: "ERR_QUEUE_FULL",
        });
        const next = await cluster.launch({ name: `next-${seed}`, seeds: ["small"] });
        await next.map("m").ready({ complete: true });
        expect(next.map("m").size).toBe(large.map("m").size);
      });
    },
  );
});

test("the option complete is checked", async () => {
  const node = await new VirtualCluster().launch({ name: "a" });
  await expect(node.map("m").ready({ complete: "yes" as never })).rejects.toMatchObject({
    code: "ERR_OPTION",
  });
});

test("a node waits for a live member without a time limit, and names it", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    // The paused member stays a suspect, which counts as live.
    const membership = { suspicionMult: 64, probeIntervalMs: 3000 };
    const [node] = await cluster.form(["new", "stuck"], { membership });
    cluster.pause("stuck", "110s");
    const troubles = troublesOf(node);
    let isReady = false;
    void node
      .map("m")
      .ready()
      .then(() => (isReady = true));
    await cluster.sleep("100s");
    expect(isReady).toBe(false);
    expect(troubles.map(({ message }) => message)).toEqual([expect.stringContaining("(stuck)")]);
    await cluster.until(() => isReady);
  });
});

test.for([
  ["a newcomer, while the replica is suspect", "2s", true],
  ["a newcomer, after the replica was declared dead", "20s", true],
  ["a member, after the replica was declared dead", "20s", false],
] as const)(
  "the only replica is paused, and so is its spare: %s reports the loss",
  async ([, wait, isNew]) => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      await cluster.launch({ name: "spare", discovery: "auto" });
      await launchReplica(cluster, { discovery: "auto" });
      const member = await cluster.launch({ name: "member", discovery: "auto" });
      await cluster.sleep("5s");
      for (const name of ["old", "spare"]) cluster.pause(name, "90s");
      await cluster.sleep(wait);
      const node = isNew ? await cluster.launch({ name: "new", discovery: "auto" }) : member;
      const troubles = troublesOf(node);
      await expect(node.map("m").ready({ complete: true })).rejects.toMatchObject({
        code: "ERR_SEPARATED",
      });
      expect(about("m", troubles)).toEqual(["ERR_SEPARATED"]);
    });
  },
);
