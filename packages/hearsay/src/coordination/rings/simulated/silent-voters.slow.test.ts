/** Silence never reduces the voters below three, and fencing tokens grow across a recovery. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import type { RingPolicy } from "../../../runtime/options/policy-option.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Instances that count with one map. The voters are as old as their names suggest. */
async function start(
  names: string,
  options: Partial<NodeOptions> = {},
  policy: RingPolicy = "majority",
) {
  const cluster = new VirtualCluster({ seed: 1 });
  const mapOf = (name: string) => cluster.node(name).map<number>("m", { policy });
  const ringOf = (name: string) => cluster.node(name).rings()[0]!;
  await cluster.form([...names], options);
  for (const name of names) {
    await cluster.run(() => mapOf(name).add("started"));
    await cluster.sleep("1s");
  }
  const add = (name: string, key = "n") =>
    cluster.run(() =>
      mapOf(name)
        .add(key)
        .catch(() => "rejected"),
    );
  const voters = (name: string): string => ringOf(name).voters.toSorted().join("");
  return { cluster, mapOf, ringOf, add, voters };
}

describe("three voters", () => {
  test("an instance that loses contact with the others one by one does not continue alone", async () => {
    const { cluster, add } = await start("abc");
    cluster.partition(["a", "b"], ["c"]);
    await cluster.sleep("20s");
    expect(await add("a")).toBe(1);
    cluster.repair();
    cluster.partition(["a"], ["b", "c"]);
    expect(await add("a")).toBe("rejected");
    await cluster.kill("a");
    await cluster.sleep("40s");
    expect(await add("c")).toBe(2);
  });

  test("two continue if the oldest is lost during a short pause", async () => {
    const { cluster, add } = await start("abc");
    cluster.pause("c", 2800);
    await cluster.sleep(2700);
    cluster.partition(["a"], ["b", "c"]);
    await cluster.sleep("3s");
    expect(await add("b")).toBe(1);
  });

  test("a silent voter loses its keys and locks, and gets keys again when it returns", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    const [a, , c] = await cluster.form(["a", "b", "c"], {}, locksOf);
    await cluster.run(() => c.acquireLock("l"));
    cluster.pause("c", "10s");
    await cluster.run(() => a.acquireLock("l", { timeoutMs: 7000 }));
    expect(locksOf(a).members).toEqual(["a", "b"]);
    expect(a.rings()[0]?.voters).toHaveLength(3);
    await cluster.until(() => [..."0123456789"].some((key) => locksOf(c).isMine(key)));
  });

  test("a voter that has missed a checkpoint catches up after the leader's crash", async () => {
    const { cluster, mapOf, add } = await start("abc");
    cluster.partition(["a", "b"], ["c"]);
    await cluster.sleep("8s");
    await cluster.run(() =>
      Promise.all(Array.from({ length: 300 }, (_, i) => mapOf("a").add(`k${i}`))),
    );
    await cluster.sleep("2s");
    await cluster.kill("a");
    cluster.repair();
    await cluster.sleep("40s");
    expect(await add("c", "k0")).toBe(2);
  });

  test("the last of three halts, and names the members that an operator must remove", async () => {
    const { cluster, ringOf, add } = await start("abc");
    for (const name of "cb") {
      await cluster.kill(name);
      await cluster.sleep("30s");
    }
    expect(ringOf("a").halt).toMatchObject({
      missing: ["b", "c"],
      cure: expect.stringContaining("forceLeave"),
    });
    for (const name of "bc") await cluster.run(() => cluster.node("a").forceLeave(name));
    await cluster.sleep("5s");
    expect(await add("a")).toBe(1);
  });

  test.each([
    [
      "a new member",
      "abd",
      (cluster: VirtualCluster) =>
        cluster.launch({ name: "d", seeds: ["a"] }, (d) => d.map("m", { policy: "majority" })),
    ],
    ["forceLeave", "ab", (cluster: VirtualCluster) => cluster.node("b").forceLeave("c")],
    [
      "a graceful leave of another voter",
      "a",
      (cluster: VirtualCluster) => cluster.node("b").close(),
    ],
  ])("%s ends a silent member's vote", async (_, remaining, act) => {
    const { cluster, voters, add } = await start("abc");
    await cluster.kill("c");
    await cluster.sleep("20s");
    expect(voters("a")).toBe("abc");
    await cluster.run(async () => void (await act(cluster)));
    await cluster.sleep("3s");
    expect([voters("a"), await add("a")]).toEqual([remaining, 1]);
  });

  test.each([
    ["majority", "abc"],
    ["listed-majority", "ab"],
  ] as const)(
    "under %s, the voters are %s when c is silent and unlisted",
    async (policy, remaining) => {
      const listed = ["a", "b", "c"];
      const discovery = { name: "DNS", listsAll: true, find: () => [...listed] };
      const { cluster, voters } = await start("abc", { discovery }, policy);
      cluster.links.isolate(["c"]);
      await cluster.kill(listed.pop()!);
      await cluster.sleep("15s");
      expect(voters("a")).toBe("abc");
      await cluster.sleep("20s");
      expect(voters("a")).toBe(remaining);
    },
  );
});

test("of five voters, a silent voter keeps its vote for as long as its lease", async () => {
  const { cluster, voters } = await start("abcde");
  cluster.pause("e");
  await cluster.sleep(4900);
  expect(voters("a")).toBe("abcde");
  await cluster.sleep("2s");
  expect(voters("a")).toBe("abcd");
});

test.each([1, 2, 3, 4])(
  "if one of four voters leaves while two are silent, the last voter waits for them: seed %i",
  async (seed) => {
    // Without a map to hand over, the leave begins before a silent voter can be removed.
    const cluster = new VirtualCluster({ seed });
    const a = await cluster.launch({ name: "a", discovery: "auto" }, locksOf);
    for (const name of "bcd") {
      await cluster.run(() => locksOf(a).ready());
      await cluster.launch({ name, discovery: "auto" }, locksOf);
      await cluster.sleep("2s");
    }
    const lock = () => a.lock("l", () => "granted", { timeoutMs: 10_000 }).catch(() => "rejected");
    cluster.partition(["a", "b"], ["c", "d"]);
    await cluster.run(() => cluster.node("b").close());
    expect(a.rings()[0]?.voters.toSorted()).toEqual(["a", "c", "d"]);
    expect(await cluster.run(lock)).toBe("rejected");
    cluster.repair();
    await cluster.sleep("40s");
    expect(await cluster.run(lock)).toBe("granted");
  },
);

test("a voter with a disk is waited for after its exit, and the halt says so", async () => {
  const { cluster, ringOf } = await start("ab", { discovery: "auto", maps: { snapshots: "data" } });
  await cluster.kill("a");
  await cluster.sleep("20s");
  expect(ringOf("b").halt?.cure).toContain("the same snapshot directory");
});

describe("fencing tokens", () => {
  async function recover(aheadMs: number, age: string) {
    const cluster = new VirtualCluster({ seed: 1 });
    const take = (node: HearsayNode) => cluster.run(() => node.lock("l", ({ token }) => token));
    const a = await cluster.launch({ name: "a", discovery: "auto" });
    cluster.stepClock("a", aheadMs);
    await cluster.run(() => locksOf(a).ready());
    const b = await cluster.launch({ name: "b", discovery: "auto" }, locksOf);
    await cluster.sleep(age);
    cluster.partition(["a"], ["b"]);
    await cluster.sleep("10s");
    await take(a);
    const lost = await take(a);
    await cluster.kill("a");
    cluster.repair();
    return { cluster, take, lost, recovered: await take(b) };
  }

  test.each(["5s", "6m"])(
    "grow when a ring that is %s old loses a leader whose clock is ahead",
    async (age) => {
      const { lost, recovered } = await recover(290_000, age);
      expect(recovered).toBeGreaterThan(lost);
    },
  );

  test("grow with exact clocks if the survivor restarts right after a recovery", async () => {
    const { cluster, take, recovered } = await recover(0, "5s");
    await cluster.sleep("1s");
    expect(await take(await cluster.restart("b"))).toBeGreaterThan(recovered);
  });
});

function locksOf(node: HearsayNode) {
  return node.ring("hearsay.locks", { policy: "majority" });
}

test.each(["partition", "crash"])(
  "a job stops within 5 s and moves within 10 s of a %s",
  async (fault) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const runs: { name: string; signal: AbortSignal }[] = [];
    let max = 0;
    const isAlive = (name: string) => cluster.nodes.some((node) => node.name === name);
    const running = (): string[] =>
      runs.filter((run) => !run.signal.aborted && isAlive(run.name)).map((run) => run.name);
    await cluster.form(["a", "b", "c"], {}, (node) => {
      node.on("trouble", () => {});
      node.single(
        "job",
        ({ signal }) => {
          runs.push({ name: node.name, signal });
          max = Math.max(max, running().length);
          return new Promise((resolve) => signal.addEventListener("abort", resolve));
        },
        { policy: "majority" },
      );
    });
    await cluster.until(() => running().length > 0);
    await cluster.sleep("4s");
    const runner = running()[0]!;
    if (fault === "crash") await cluster.kill(runner);
    else cluster.partition([runner], [..."abc".replace(runner, "")]);
    await cluster.sleep("5s");
    expect(running()).not.toContain(runner);
    await cluster.sleep("5s");
    expect([max, running().length]).toEqual([1, 1]);
  },
);

test.each([2000, 4900])(
  "a lock moves within 12 s if the leader fails %i ms after the holder",
  async (ms) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const [a, b, , , e] = await cluster.form(["a", "b", "c", "d", "e"], {}, locksOf);
    await cluster.sleep("5s");
    await cluster.run(() => e.acquireLock("l"));
    expect(a.rings()[0]?.coordinator).toBe("c");
    const from = cluster.now();
    cluster.pause("e");
    await cluster.sleep(ms);
    cluster.pause("c");
    await cluster.run(() => b.acquireLock("l"));
    expect(cluster.now() - from).toBeLessThan(12_000);
  },
);
