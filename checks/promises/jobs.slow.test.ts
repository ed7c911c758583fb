/**
 * Rings, jobs and ticks keep all their guarantees beside nodes of the previous version, whose real
 * code runs in today's simulator.
 */
import { once } from "node:events";
import type { HearsayError, HearsayNode, RingOptions } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { seeds, sized } from "../../scripts/gate.mjs";
import { previousNodes } from "./simulated.mjs";

const MAKERS = {
  old: await previousNodes(),
  new: () => undefined,
};

type Build = keyof typeof MAKERS;

class Mixed {
  readonly cluster: VirtualCluster;
  /** Runs of the job that began beside another, or with a smaller token. */
  readonly faults: string[] = [];
  readonly running = new Set<HearsayNode>();
  readonly troubles: HearsayError[] = [];
  #token = 0;

  constructor(seed: number) {
    this.cluster = new VirtualCluster({
      seed,
      network: { latencyMs: [1, 5] },
      makeNode: (options, ports) => MAKERS[options.tags?.["build"] as Build](options, ports),
    });
  }

  get runners(): string[] {
    return [...this.running].map((node) => `${node.name} ${buildOf(node)}`);
  }

  async start(name: string, build: Build, tags: Record<string, string> = {}): Promise<HearsayNode> {
    const others = this.cluster.nodes.map((node) => node.name);
    const node = await this.cluster.launch({ name, seeds: others, tags: { build, ...tags } });
    node.on("trouble", ({ error }) => {
      if (build === "new") this.troubles.push(error as HearsayError);
    });
    return node;
  }

  async end(node: HearsayNode, how: "leave" | "kill"): Promise<void> {
    if (how === "kill") await this.cluster.kill(node);
    else await this.cluster.run(() => node.leave().then(() => node.stop()));
    this.running.delete(node);
  }

  offer(node: HearsayNode, options: RingOptions = {}): void {
    const run = async ({
      signal,
      token,
    }: {
      signal: EventTarget;
      token: number;
    }): Promise<void> => {
      if (this.running.size > 0) this.faults.push(`${node.name} starts beside ${this.runners}`);
      if (token <= this.#token) this.faults.push(`${node.name} has an old token`);
      this.#token = token;
      this.running.add(node);
      await once(signal, "abort");
      this.running.delete(node);
    };
    node.single("job", run as Parameters<HearsayNode["single"]>[1], options);
  }
}

function buildOf(node: HearsayNode): string | undefined {
  return node.local.tags.get("build");
}

const UPGRADES = [
  { how: "leave", names: "same" },
  { how: "kill", names: "new" },
  { how: "leave", names: "new" },
  { how: "kill", names: "same" },
] as const;

const POLICIES = ["all", "majority"] as const;
const KEYS = Array.from({ length: 50 }, (_, i) => `key ${i}`);

describe.each(seeds(1, 4))("seed %i", (seed) => {
  test.each([
    ["old", "new"],
    ["new", "old"],
  ] as const)("no number repeats in a map that %s began", async (...builds) => {
    const mixed = new Mixed(seed);
    const numbers: number[] = [];
    const countEverywhere = async (): Promise<void> => {
      for (const node of mixed.cluster.nodes) {
        const map = node.map<number>("m", { policy: "majority" });
        numbers.push(await mixed.cluster.run(() => map.add("n")));
      }
    };
    for (const build of builds) {
      await mixed.start(build, build);
      await countEverywhere();
    }
    await mixed.cluster.run(() => mixed.cluster.node("old").close());
    await countEverywhere();
    expect(numbers).toEqual([1, 2, 3, 4]);
  });

  test.each(["old", "new"] as const)("a bare %s node is not reported", async (build) => {
    const mixed = new Mixed(seed);
    mixed.offer(await mixed.start("a", "new"));
    const bare = { topics: false, maps: false, requests: false, degradation: false } as const;
    await mixed.cluster.launch({ name: "b", seeds: ["a"], tags: { build }, ...bare });
    await mixed.cluster.sleep("10s");
    expect([mixed.runners, mixed.troubles]).toEqual([["a new"], []]);
  });

  describe.each([
    ["old", "new"],
    ["new", "old"],
  ] as const)("%s nodes run a job, and %s nodes join", (first, second) => {
    async function start(mixed: Mixed, policy: (typeof POLICIES)[number]): Promise<HearsayNode> {
      const runner = await mixed.start("a", first);
      mixed.offer(runner, { policy });
      await mixed.cluster.until(() => mixed.running.has(runner));
      for (const name of ["b", "c"]) mixed.offer(await mixed.start(name, second), { policy });
      await mixed.cluster.sleep("30s");
      expect(mixed.runners).toEqual([`a ${first}`]);
      return runner;
    }

    test.each(POLICIES)("with %s it stays, and moves after a crash", async (policy) => {
      const mixed = new Mixed(seed);
      await mixed.end(await start(mixed, policy), "kill");
      await mixed.cluster.until(() => mixed.running.size === 1, { within: "30s" });
      expect(mixed.faults).toEqual([]);
    });

    test("a partition between the versions moves it to the majority", async () => {
      const mixed = new Mixed(seed);
      await start(mixed, "majority");
      mixed.cluster.partition(["a"], ["b", "c"]);
      await mixed.cluster.sleep("20s");
      expect([...mixed.running].map(buildOf)).toEqual([second]);
      mixed.cluster.repair();
      await mixed.cluster.sleep("60s");
      expect([mixed.running.size, mixed.faults]).toEqual([1, []]);
    });
  });

  test.each(POLICIES)("with %s, old and new nodes name the same owners", async (policy) => {
    const mixed = new Mixed(seed);
    await mixed.start("a", "old");
    await mixed.start("b", "new");
    await mixed.start("c", "new");
    const rings = mixed.cluster.nodes.map((node) => node.ring("orders", { policy }));
    await mixed.cluster.sleep("15s");
    const [theirs, ...ours] = rings.map((ring) => KEYS.map((key) => ring.owners(key, 3).join()));
    expect(ours).toEqual([theirs, theirs]);
    for (const key of KEYS) expect(rings.filter((ring) => ring.isMine(key))).toHaveLength(1);
    expect(mixed.troubles).toEqual([]);
  });

  test("a tick does not run again when the old member that ran it crashes", async () => {
    const mixed = new Mixed(seed);
    const { cluster } = mixed;
    const old = await mixed.start("a", "old");
    await mixed.start("b", "new");
    await mixed.start("c", "new");
    const [theirs, ours] = cluster.nodes.map((node) => node.ring("cron", { policy: "majority" }));
    await cluster.sleep("10s");
    const runs = await cluster.run(() => Promise.all(KEYS.map((key) => theirs!.once(key))));
    expect(runs).not.toContain(false);
    await mixed.end(old, "kill");
    expect(await cluster.run(() => Promise.all(KEYS.map((key) => ours!.once(key))))).not.toContain(
      true,
    );
  });

  describe.each(UPGRADES.slice(0, sized(2, 4)))(
    "an upgrade by $how, $names names",
    ({ how, names }) => {
      async function upgrade(mixed: Mixed, open: (node: HearsayNode) => void, pause: string) {
        const olds: HearsayNode[] = [];
        for (const name of ["a", "b", "c"]) olds.push(await mixed.start(name, "old"));
        for (const node of olds) open(node);
        await mixed.cluster.sleep("20s");
        for (const old of olds) {
          await mixed.end(old, how);
          open(await mixed.start(names === "same" ? old.name : `${old.name}2`, "new"));
          await mixed.cluster.sleep(pause);
        }
      }

      // Crashes a second apart would take the quorum of a majority, whatever the version.
      const pauses = (policy: string) =>
        policy === "majority" && how === "kill" ? ["15s"] : sized(["1s"], ["1s", "15s"]);
      test.each(POLICIES.flatMap((policy) => pauses(policy).map((pause) => ({ policy, pause }))))(
        "never has two runners, and ends with one: $policy, each $pause",
        async ({ policy, pause }) => {
          const mixed = new Mixed(seed);
          await upgrade(mixed, (node) => mixed.offer(node, { policy }), pause);
          await mixed.cluster.until(() => mixed.running.size === 1, { within: "30s" });
          const rings = mixed.cluster.nodes.map((node) => node.ring("job"));
          await mixed.cluster.until(() => rings.some((ring) => ring.isMine("key")), {
            within: "30s",
          });
          expect(mixed.faults).toEqual([]);
        },
      );

      test("runs no tick twice, and each one afterwards", async () => {
        const mixed = new Mixed(seed);
        const { cluster } = mixed;
        const schedulers = new Map<HearsayNode, (slot: string) => Promise<boolean>>();
        const runs: string[][] = [];
        const tick = (): void => {
          const runners: string[] = [];
          const slot = `task ${runs.push(runners)}`;
          for (const node of cluster.nodes) {
            const asked = schedulers.get(node)?.(slot);
            asked?.then((isMine) => isMine && runners.push(node.name)).catch(() => {});
          }
          cluster.setTimeout(tick, 700);
        };
        const open = (node: HearsayNode): void => {
          const ring = node.ring("node-cron/node-cron");
          schedulers.set(node, (slot) => ring.once(slot));
          if (schedulers.size === 3) cluster.setTimeout(tick, "10s");
        };
        await upgrade(mixed, open, "10s");
        await cluster.sleep("15s");
        expect(runs.filter((runners) => runners.length > 1)).toEqual([]);
        expect(runs.slice(-11, -1).flat()).toHaveLength(10);
      });
    },
  );
});
