/** Calls that share a request behave like calls with a request of their own. */
import { expect, onTestFinished, test, vi } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { ClusterState } from "../../agreement/protocol/cluster-state.ts";

interface Scene {
  readonly cluster: VirtualCluster;
  readonly leader: HearsayNode;
  readonly caller: HearsayNode;
  /** The handles of the caller, and of the other follower. */
  readonly map: ReplicatedMap<number>;
  readonly other: ReplicatedMap<number>;
}

const POLICIES = ["all", "majority"] as const;
const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));
const outcomeOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error) => error);

async function play(
  policy: (typeof POLICIES)[number],
  act: (scene: Scene) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 2] } });
  await cluster.run(async () => {
    const open = (node: HearsayNode) => node.map<number>("stock", { policy });
    const nodes = await cluster.form(["a", "b", "c"], {}, open);
    for (const node of nodes) await open(node).add("first");
    await cluster.sleep("5s");
    const received = (): number[] => nodes.map((node) => node.stats().requests.received);
    const before = received();
    await open(nodes[0]).add("first");
    const leader = nodes[received().findIndex((count, i) => count > before[i]!)]!;
    const [caller, third] = nodes.filter((node) => node !== leader) as [HearsayNode, HearsayNode];
    await act({ cluster, leader, caller, map: open(caller), other: open(third) });
  });
}

test.for(POLICIES)("with the policy %s, calls share requests and keep their order", (policy) =>
  play(policy, async ({ caller, map }) => {
    const { made } = caller.stats().requests;
    const { signal } = new AbortController();
    const sums = times(300, (i) => map.add("tea", 1, i === 150 ? { signal } : {}));
    expect(await Promise.all(sums)).toEqual(times(300, (i) => i + 1));
    const seen = times(100, async (i) => [await map.update(`${i}`, () => i), map.get(`${i}`)]);
    expect(await Promise.all(seen)).toEqual(times(100, (i) => [i, i]));
    expect(caller.stats().requests.made - made).toBeLessThan(30);
  }),
);

test.for(POLICIES)("with the policy %s, a waiting call delays no other, and times out", (policy) =>
  play(policy, async ({ cluster, map, other }) => {
    const slow = other.update("held", () => cluster.sleep(800).then(() => 10));
    await cluster.sleep(50);
    const start = cluster.now();
    const timed = async (key: string, timeoutMs: number) => [
      await outcomeOf(map.add(key, 1, { timeoutMs })),
      Math.round((cluster.now() - start) / 100),
    ];
    const calls = [
      ...["k", "l", "held", "m"].map((key) => timed(key, 300)),
      ...["held", "n"].map((key) => timed(key, 5000)),
    ];
    expect(await Promise.all(calls)).toMatchObject([
      [1, 0],
      [1, 0],
      [{ code: "ERR_TIMEOUT", mayHaveRun: true }, 3],
      [1, 0],
      [11, 8],
      [1, 0],
    ]);
    await slow;
  }),
);

test("a leader of 0.9 gets one request for each call", () => {
  const release = vi.spyOn(ClusterState.prototype, "releaseOf").mockReturnValue(9);
  onTestFinished(() => release.mockRestore());
  return play("majority", async ({ caller, map }) => {
    const { made } = caller.stats().requests;
    await Promise.all(times(20, () => map.add("tea")));
    expect(caller.stats().requests.made - made).toBe(20);
  });
});

test("a call that fails gets its usual error, and the others succeed", () =>
  play("majority", async ({ map }) => {
    await map.update("half", () => 0.5);
    const alone = await outcomeOf(map.add("half"));
    const keys = ["k", "l", "m", "half", "n"];
    const outcomes = await Promise.all(keys.map((key) => outcomeOf(map.add(key))));
    expect(alone).toMatchObject({ code: "ERR_HANDLER" });
    expect(outcomes).toEqual([1, 1, 1, alone, 1]);
  }));

test("reads whose values exceed one answer all succeed", () =>
  play("majority", async ({ caller, leader }) => {
    const open = (node: HearsayNode) => node.map<string>("pages", { policy: "majority" });
    const [pages] = [open(caller), open(leader)];
    const page = "x".repeat(50_000);
    for (let i = 0; i < 24; i++) await pages.update(`${i}`, () => page);
    const read = await Promise.all(times(24, (i) => pages.latest(`${i}`)));
    expect(read.filter((value) => value === page)).toHaveLength(24);
  }));

test.for([0, 2, 4, 6])("if the leader dies after %i ms, reads go on and no write repeats", (ms) =>
  play("majority", async ({ cluster, leader, map }) => {
    const sums = times(20, (i) => outcomeOf(map.add(`${i}`)));
    const reads = times(20, () => map.latest("first"));
    await cluster.sleep(ms);
    await cluster.kill(leader);
    expect(await Promise.all(reads)).toEqual(times(20, () => 4));
    for (const [i, outcome] of (await Promise.all(sums)).entries()) {
      const stored = await map.latest(`${i}`);
      if (outcome === 1) expect(stored).toBe(1);
      else {
        expect(outcome).toMatchObject({ mayHaveRun: true });
        expect([undefined, 1]).toContain(stored);
      }
    }
  }),
);

test("calls succeed once each while the leader closes", () =>
  play("majority", async ({ cluster, leader, map }) => {
    const closed = cluster.sleep(20).then(() => leader.close());
    const loop = async (key: number): Promise<void> => {
      for (let sum = 1; sum <= 20; sum++) expect(await map.add(`${key}`)).toBe(sum);
    };
    await Promise.all([closed, ...times(20, loop)]);
  }));

test("calls that were made before the map closes are sent", () =>
  play("majority", async ({ map }) => {
    const sums = Promise.all(times(10, () => map.add("tea")));
    await map.close();
    expect(await sums).toEqual(times(10, (i) => i + 1));
  }));
