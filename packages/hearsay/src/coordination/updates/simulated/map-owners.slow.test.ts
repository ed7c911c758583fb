/**
 * `add` and `update` while the owner of a map changes: by plan, by a crash, by a pause or by a cut.
 * @module
 */
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import type { RingOptions } from "../../agreement/api/ring-options.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type {
  CommonOptions,
  Program,
} from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = ["a", "b", "c"] as const;
const ON_DISK = { maps: { snapshots: "data" } };
/** More than a replicated state keeps. */
const MANY_KEYS = Array.from({ length: 600 }, (_, i) => `key-${i}`);

const ids = (node: HearsayNode) => node.map<number>("ids");

function holding(policy: RingOptions["policy"] = "majority"): Program {
  return (node) => {
    node.on("trouble", () => {});
    ids(node);
    node.ring("hearsay.maps", { policy });
  };
}

/** Each running node adds to one key, again and again. */
function drawNumbers(cluster: VirtualCluster) {
  const given: number[] = [];
  const failures: { mayHaveRun?: boolean }[] = [];
  const resting = new Set<string>();
  const busy = new Map<HearsayNode, Promise<unknown>>();
  let cancel = (): void => {};
  const draw = (): void => {
    cancel = cluster.setTimeout(draw, 200);
    for (const node of cluster.nodes) {
      if (busy.has(node) || resting.has(node.name)) continue;
      const drawn = ids(node)
        .add("id")
        .then(
          (number) => given.push(number),
          (error) => failures.push(error),
        );
      busy.set(
        node,
        drawn.finally(() => busy.delete(node)),
      );
    }
  };
  draw();
  return {
    given,
    failures,
    resting,
    /** The node adds no more. */
    rest: (node: HearsayNode) => (resting.add(node.name), busy.get(node)),
    goesOn: () => {
      const count = given.length;
      return cluster.until(() => given.length > count + 5, { within: "1m" });
    },
    end: async () => {
      cancel();
      await Promise.all(cluster.nodes.map((node) => busy.get(node)));
      return given.toSorted((a, b) => a - b);
    },
  };
}

const repeatedOf = (sorted: readonly number[]) => sorted.filter((n, i) => n === sorted[i - 1]);

async function addToMany(node: HearsayNode): Promise<number[]> {
  return [...new Set(await Promise.all(MANY_KEYS.map((key) => ids(node).add(key))))];
}

async function replaceAll(
  cluster: VirtualCluster,
  options: CommonOptions,
  program: Program,
  end: (node: HearsayNode) => Promise<unknown>,
): Promise<void> {
  for (const node of cluster.nodes) {
    const others = cluster.nodes.map(({ name }) => name);
    await ids(
      await cluster.launch({ ...options, name: `${node.name}+`, seeds: others }, program),
    ).ready();
    await cluster.sleep(500);
    await end(node);
  }
}

describe.each(["all", "majority"] as const)("with the policy %s", (policy) => {
  test.each(seeds(1, 5))("a deployment loses and repeats no number (seed %i)", async (seed) => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 10] } });
    await cluster.run(async () => {
      await cluster.form(NAMES, {}, holding(policy));
      const numbers = drawNumbers(cluster);
      await numbers.goesOn();
      await replaceAll(cluster, {}, holding(policy), async (node) => {
        await numbers.rest(node);
        await node.close();
      });
      await numbers.goesOn();
      const given = await numbers.end();
      expect(numbers.failures).toEqual([]);
      expect(given).toEqual(given.map((_, i) => i + 1));
    });
  });

  test("new owners have the keys that have left the replicated state", async () => {
    const cluster = new VirtualCluster({ seed: 2 });
    await cluster.run(async () => {
      await cluster.form(NAMES, {}, holding(policy));
      let rounds = 0;
      await replaceAll(cluster, {}, holding(policy), async (node) => {
        expect(await addToMany(node)).toEqual([++rounds]);
        await node.close();
      });
      expect(await addToMany(cluster.node("a+"))).toEqual([4]);
    });
  });

  test("an owner that was paused gives no number again", async () => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      await cluster.form(NAMES, {}, holding(policy));
      const numbers = drawNumbers(cluster);
      await numbers.goesOn();
      for (const name of NAMES) {
        // Its program stands still too, and goes on before the node has read anything.
        await numbers.rest(cluster.node(name));
        cluster.pause(name, "15s");
        await cluster.sleep(14_900);
        numbers.resting.clear();
        await cluster.sleep("3s");
        await numbers.goesOn();
      }
      expect(repeatedOf(await numbers.end())).toEqual([]);
    });
  });

  test("three holders among many own the keys, and the others get no copy", async () => {
    const cluster = new VirtualCluster({ seed: 4 });
    await cluster.run(async () => {
      const names = Array.from({ length: 20 }, (_, i) => `n${i}`);
      const nodes = await cluster.form(names, {}, (node) => node.ring("hearsay.maps", { policy }));
      const holders = nodes.slice(-3);
      for (const node of holders) ids(node);
      let count = 0;
      for (const node of holders) expect(await ids(node).add("id")).toBe(++count);
      for (const node of holders) {
        expect(await ids(node).add("id")).toBe(++count);
        await ids(node).close();
      }
      expect(nodes.flatMap((node) => node.maps())).toEqual([]);
    });
  });

  test("a node without the tags finds the holder that has them", async () => {
    const cluster = new VirtualCluster({ seed: 5 });
    await cluster.run(async () => {
      const tags = { role: "shop" };
      const names = Array.from({ length: 8 }, (_, i) => `n${i}`);
      const options = (name: string) => (name >= "n6" ? { tags } : {});
      await cluster.form(names, options, (node) => node.ring("hearsay.maps", { policy, tags }));
      ids(cluster.node("n7"));
      expect(await ids(cluster.node("n0")).add("id")).toBe(1);
    });
  });

  describe.each(["last-writer-wins", "observed-remove"] as const)("in a %s map", (conflict) => {
    const run = (story: (maps: ReturnType<typeof ids>[], cluster: VirtualCluster) => unknown) => {
      const cluster = new VirtualCluster({ seed: 6 });
      return cluster.run(async () => {
        const nodes = await cluster.form(NAMES, {}, (node) =>
          node.ring("hearsay.maps", { policy }),
        );
        await story(
          nodes.map((node) => node.map("ids", { conflict })),
          cluster,
        );
      });
    };

    test("set and delete replace the value for later updates", () => {
      return run(async (maps, cluster) => {
        for (const map of maps) {
          await map.set("id", 100);
          await cluster.sleep(500);
          expect(await Promise.all([map.add("id"), map.add("id")])).toEqual([101, 102]);
          await cluster.until(() => maps.every((one) => one.all("id").join() === "102"));
          await map.delete("id");
          await cluster.sleep(500);
          expect(await map.update("id", (n = 0) => n + 1)).toBe(1);
          await map.update("id", () => undefined);
          await cluster.sleep(500);
          expect(maps.filter((one) => one.has("id"))).toEqual([]);
        }
      });
    });

    test("an update that returns an equal value renews or clears the time to live", () => {
      return run(async (maps, cluster) => {
        const [map] = maps as [ReturnType<typeof ids>];
        for (const key of ["ends", "renewed", "cleared"]) await map.add(key, 1, { ttlMs: 2000 });
        await map.update("renewed", (n) => n, { ttlMs: 8000 });
        await map.update("cleared", (n) => n);
        const keys = () =>
          maps.map((one) =>
            [...one.entries()]
              .map(([key]) => key)
              .sort()
              .join(),
          );
        await cluster.sleep("5s");
        expect(keys()).toEqual(maps.map(() => "cleared,renewed"));
        await cluster.sleep("5s");
        expect(keys()).toEqual(maps.map(() => "cleared"));
        expect(await map.add("ends")).toBe(1);
      });
    });
  });
});

describe("with the policy majority", () => {
  const faults: Record<string, (cluster: VirtualCluster, name: string) => Promise<unknown>> = {
    "cut off": async (cluster, name) => {
      cluster.links.isolate([name]);
      await cluster.sleep("12s");
      cluster.repair();
    },
    killed: async (cluster, name) => {
      await cluster.kill(name);
      await cluster.sleep("8s");
      await cluster.restart(name);
    },
  };

  test.each(Object.keys(faults).flatMap((fault) => seeds(1, 5).map((seed) => ({ fault, seed }))))(
    "no number is given twice when each node is $fault in turn, and clocks differ (seed $seed)",
    async ({ fault, seed }) => {
      const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 10] } });
      await cluster.run(async () => {
        const nodes = await cluster.form(NAMES, {}, holding());
        cluster.stepClock("a", 3_600_000);
        cluster.stepClock("b", 40_000);
        const shown = new Map(nodes.map((node) => [node, [] as number[]]));
        for (const [node, values] of shown) {
          ids(node).watch((change) => change.type === "set" && values.push(change.value));
        }
        const numbers = drawNumbers(cluster);
        await numbers.goesOn();
        for (const name of NAMES) {
          await faults[fault]?.(cluster, name);
          await cluster.sleep("10s");
          await numbers.goesOn();
        }
        const given = await numbers.end();
        expect(repeatedOf(given)).toEqual([]);
        for (const values of shown.values())
          expect(values).toEqual(values.toSorted((a, b) => a - b));
        const last = await ids(cluster.node("a")).add("id");
        expect(last).toBeGreaterThan(given.at(-1) as number);
        await cluster.until(() => cluster.nodes.every((node) => ids(node).get("id") === last));
      });
    },
  );

  test("a node that is cut off shows no value that was not committed, and then says why it refuses", async () => {
    const cluster = new VirtualCluster({ seed: 7 });
    await cluster.run(async () => {
      let count = 0;
      for (const node of await cluster.form(NAMES, {}, holding())) {
        count = await ids(node).add("id");
        await cluster.sleep("1s");
        cluster.links.isolate([node.name]);
        await expect(ids(node).add("id", 1000)).rejects.toThrow(/./);
        expect(ids(node).get("id")).toBe(count);
        await cluster.sleep("10s");
        const refusal = { code: "ERR_NO_OWNER", received: "minority" };
        await expect(ids(node).add("id")).rejects.toMatchObject(refusal);
        cluster.repair();
        await cluster.sleep("40s");
      }
    });
  });

  test("the first update of a map is refused on the small side, however old the cut is", async () => {
    const cluster = new VirtualCluster({ seed: 8 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(NAMES, {}, holding());
      await cluster.sleep("5s");
      cluster.links.isolate(["a"]);
      await cluster.sleep("2m");
      await expect(ids(a).add("id")).rejects.toMatchObject({ code: "ERR_NO_OWNER" });
      expect(await ids(b).add("id")).toBe(1);
    });
  });

  test("with disks, no update is lost when all nodes are killed at once", async () => {
    const cluster = new VirtualCluster({ seed: 9 });
    await cluster.run(async () => {
      await cluster.form(NAMES, ON_DISK, holding());
      for (const [round, waitMs] of [0, 50, 1000].entries()) {
        expect(await addToMany(cluster.node("a"))).toEqual([round + 1]);
        await cluster.sleep(waitMs);
        await Promise.all(NAMES.map((name) => cluster.kill(name)));
        await Promise.all(NAMES.map((name) => cluster.restart(name)));
        await cluster.sleep("10s");
      }
      expect(await addToMany(cluster.node("b"))).toEqual([4]);
    });
  });

  test("a holder that has missed many keys gets them before it can own them", async () => {
    const cluster = new VirtualCluster({ seed: 10 });
    await cluster.run(async () => {
      const [a, b, c] = await cluster.form(NAMES, {}, holding());
      await ids(c).add("id");
      cluster.links.isolate(["c"]);
      await cluster.sleep("8s");
      expect(await addToMany(a)).toEqual([1]);
      await cluster.sleep("2s");
      cluster.repair();
      while (
        !(await ids(c)
          .add("id")
          .catch(() => 0))
      )
        await cluster.sleep(100);
      await cluster.sleep("1s");
      await a.close();
      await b.close();
      expect(await addToMany(c)).toEqual([2]);
    });
  });
});
