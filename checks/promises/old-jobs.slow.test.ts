/**
 * Rings, jobs and ticks beside nodes of earlier versions, whose real code runs in today's simulator. With the previous version they
 * keep all their guarantees. Beside older versions they do not act, and they resume when the last such node is gone.
 */
import { once } from "node:events";
import type { HearsayError, HearsayNode, RingOptions } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";
import { PREVIOUS } from "./baseline.mjs";
import { nodesOf } from "./simulated.mjs";

const MAKERS = {
  "0.1": await nodesOf("0.1"),
  "0.2": await nodesOf("0.2"),
  "0.3": await nodesOf("0.3"),
  "0.4": await nodesOf("0.4"),
  "0.4.1": await nodesOf("0.4.1"),
  old: await nodesOf(PREVIOUS),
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

const UPGRADES = (["leave", "kill"] as const).flatMap(
  (how) =>
    [
      { from: "old", how, names: "same" },
      { from: "old", how, names: "new" },
      // These upgrades interrupt the work, but must be safe too.
      { from: "0.3", how, names: "new" },
      { from: "0.4.1", how, names: "same" },
    ] as const,
);

/** The versions that are too old, but take part in agreement. */
const OLD_VOTERS = ["0.3", "0.4", "0.4.1"] as const;
const POLICIES = ["all", "majority"] as const;
const KEYS = Array.from({ length: 50 }, (_, i) => `key ${i}`);

describe.each(seeds(1, 4))("seed %i", (seed) => {
  describe.each(["0.1", "0.2", ...OLD_VOTERS] as const)("while a member of %s lives", (version) => {
    test.each(POLICIES)("nothing acts under %s, and each node reports it once", async (policy) => {
      const mixed = new Mixed(seed);
      const { cluster } = mixed;
      const news = [await mixed.start("a", "new"), await mixed.start("b", "new")];
      for (const node of news) mixed.offer(node, { policy });
      const rings = news.map((node) => node.ring("led", { policy: "majority" }));
      const owned = (): number => KEYS.filter((key) => rings.some((r) => r.isMine(key))).length;
      const acts = (): boolean => mixed.running.size === 1 && owned() === KEYS.length;
      await cluster.until(acts, { within: "15s" });
      for (const how of ["kill", "leave"] as const) {
        const old = await mixed.start(how, version);
        await cluster.sleep("70s");
        expect([mixed.runners, owned()]).toEqual([[], 0]);
        expect(await cluster.run(() => rings[0]!.once(how))).toBe(false);
        expect(news.map((node) => node.member(how)?.state)).toEqual(["alive", "alive"]);
        await mixed.end(old, how);
        await cluster.until(acts, { within: "30s" });
      }
      const reports = mixed.troubles.filter((error) => {
        // A ring or job that halts reports that separately, and names the same remedy.
        return error.message.includes(PREVIOUS) && Reflect.get(error, "code") !== "ERR_HALTED";
      });
      expect(reports).toMatchObject(news.map(() => ({ code: "ERR_OLD_VERSION" })));
      expect(mixed.faults).toEqual([]);
    });
  });

  test.each(POLICIES)("with %s, a new node does not start a job that 0.2 runs", async (policy) => {
    const mixed = new Mixed(seed);
    const old = await mixed.start("a", "0.2");
    mixed.offer(old);
    await mixed.cluster.until(() => mixed.running.has(old));
    for (const name of ["b", "c"]) mixed.offer(await mixed.start(name, "new"), { policy });
    await mixed.cluster.sleep("70s");
    expect(mixed.runners).toEqual(["a 0.2"]);
    await mixed.end(old, "leave");
    await mixed.cluster.until(() => mixed.running.size === 1, { within: "3s" });
    expect(mixed.faults).toEqual([]);
  });

  describe.each(OLD_VOTERS)("beside voters of %s", (version) => {
    test.each(POLICIES)("with %s, a job moves to one old node, and back", async (policy) => {
      const mixed = new Mixed(seed);
      const { cluster } = mixed;
      for (const name of "abc") mixed.offer(await mixed.start(name, "new"), { policy });
      await cluster.until(() => mixed.running.size === 1);
      for (const name of "de") mixed.offer(await mixed.start(name, version), { policy });
      for (const name of "de") {
        await cluster.sleep("15s");
        expect([...mixed.running].map(buildOf)).toEqual([version]);
        await mixed.end(cluster.node(name), "leave");
      }
      await cluster.until(() => mixed.running.size === 1, { within: "15s" });
      expect(mixed.faults).toEqual([]);
    });

    test.each([
      [version, "new"],
      ["new", version],
    ] as const)("a partition of one %s from two %s has one runner", async (minority, majority) => {
      const mixed = new Mixed(seed);
      const { cluster } = mixed;
      for (const name of "abc") {
        const node = await mixed.start(name, name === "a" ? minority : majority);
        mixed.offer(node, { policy: "majority" });
        await cluster.sleep("5s");
      }
      cluster.partition(["a"], ["b", "c"]);
      await cluster.sleep("30s");
      expect([...mixed.running].map(buildOf)).toEqual([majority]);
      cluster.repair();
      await cluster.sleep("60s");
      expect([[...mixed.running].map(buildOf), mixed.faults]).toEqual([[version], []]);
    });

    test.each(["new", version] as const)(
      "no number repeats in a map that %s began",
      async (first) => {
        const mixed = new Mixed(seed);
        const numbers: number[] = [];
        const countEverywhere = async (): Promise<void> => {
          for (const node of mixed.cluster.nodes) {
            const map = node.map<number>("m", { policy: "majority" });
            const [added] = await mixed.cluster.run(() => Promise.allSettled([map.add("n")]));
            if (added.status === "fulfilled") numbers.push(added.value);
          }
        };
        for (const build of [first, first === "new" ? version : "new"] as const) {
          await mixed.start(build, build);
          await countEverywhere();
        }
        await mixed.cluster.run(() => mixed.cluster.node(version).close());
        const before = numbers.length;
        await countEverywhere();
        expect(before).toBeGreaterThan(0);
        expect(numbers).toEqual(Array.from({ length: before + 1 }, (_, i) => i + 1));
      },
    );

    test("a member that restarts unnoticed is judged by its new version", async () => {
      let build: Build = "old";
      const cluster = new VirtualCluster({
        seed,
        makeNode: (options, ports) => MAKERS[options.name === "b" ? build : "new"](options, ports),
      });
      const [a] = await cluster.form(["a", "b"], { seeds: ["a"] });
      const job = a.single("job", () => {});
      let rejoins = 0;
      a.on("join", () => void rejoins++);
      for (build of [version, "old", version, "new"] as const) {
        await cluster.run(() => cluster.restart("b"));
        await cluster.sleep("10s");
        expect(job.isHere, build).toBe(build !== version);
      }
      expect(rejoins).toBe(0);
    });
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

  describe.each(UPGRADES)("an upgrade from $from by $how, $names names", ({ from, how, names }) => {
    async function upgrade(mixed: Mixed, open: (node: HearsayNode) => void, pause: string) {
      const olds: HearsayNode[] = [];
      for (const name of ["a", "b", "c"]) olds.push(await mixed.start(name, from));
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
      policy === "majority" && how === "kill" ? ["15s"] : ["1s", "15s"];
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
  });
});
