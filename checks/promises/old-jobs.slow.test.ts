/**
 * Rings, jobs and cron tasks beside nodes of 0.2, whose real code runs in today's simulator. They need not work across the two
 * versions, but must fail safe, and work again when the last old node is gone.
 */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { HearsayError, HearsayNode, RingOptions } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";
import { baselinesFolder, installOld } from "./baseline.mjs";

const folder = mkdtempSync(join(tmpdir(), "hearsay-old-jobs-"));
let makeOld: MakeNode;
let oldCoordinator: (node: HearsayNode) => { shouldRun(slot: string): Promise<boolean> };

beforeAll(async () => {
  await installOld(join(baselinesFolder, "0.2"), folder);
  const load = (path: string) => import(pathToFileURL(join(folder, "node_modules", path)).href);
  // It loads all protocols at once, which a node would do outside of virtual time.
  await load("hearsay/dist/sim.js");
  const { HearsayNode, resolveNodeOptions } = await load("hearsay/dist/runtime.js");
  makeOld = (options, ports) => new HearsayNode(resolveNodeOptions(options), ports);
  oldCoordinator = (await load("@hearsay/adapters/dist/node-cron.js")).createCoordinator;
}, 60_000);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

type Build = "old" | "new";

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
      makeNode: (options, ports) => {
        return options.tags?.["build"] === "old" ? makeOld(options, ports) : undefined;
      },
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

const UPGRADES = (["leave", "kill"] as const).flatMap((how) =>
  ["same", "new"].map((names) => ({ how, names })),
);

describe.each(seeds(1, 20))("seed %i", (seed) => {
  test.each(["all", "majority"] as const)(
    "with %s, a new node leaves the job to an old one, and says why",
    async (policy) => {
      const mixed = new Mixed(seed);
      const old = await mixed.start("a", "old");
      mixed.offer(old);
      await mixed.cluster.until(() => mixed.running.has(old));
      const news = [await mixed.start("b", "new"), await mixed.start("c", "new")];
      for (const node of news) mixed.offer(node, { policy });
      await mixed.cluster.sleep("70s");
      expect(mixed.runners).toEqual(["a old"]);
      expect(mixed.troubles).toMatchObject([{ code: "ERR_HALTED", received: "olderMember" }]);
      expect(await mixed.cluster.run(() => news[0]!.halts())).toEqual([]);
      await mixed.end(old, "leave");
      await mixed.cluster.until(() => mixed.running.size === 1, { within: "3s" });
      expect(mixed.faults).toEqual([]);
    },
  );

  test("a job that an old member has open and does not run is a halt", async () => {
    const mixed = new Mixed(seed);
    const options = { tags: { role: "mailer" } };
    mixed.offer(await mixed.start("a", "old"), options);
    const node = await mixed.start("b", "new", options.tags);
    mixed.offer(node, options);
    await mixed.cluster.sleep("40s");
    expect(mixed.runners).toEqual([]);
    expect(await mixed.cluster.run(() => node.halts())).toMatchObject([
      { kind: "job", why: "olderMember", words: expect.stringMatching(/^a has it open/u) },
    ]);
  });

  test.each(["all", "majority"] as const)(
    "with %s, an old node does not start a job that a new one runs",
    async (policy) => {
      const mixed = new Mixed(seed);
      for (const name of ["a", "b", "c"]) mixed.offer(await mixed.start(name, "new"), { policy });
      await mixed.cluster.sleep("10s");
      const before = mixed.runners;
      expect(before).toHaveLength(1);
      mixed.offer(await mixed.start("d", "old"), { policy });
      await mixed.cluster.sleep("70s");
      expect(mixed.runners).toEqual(before);
      expect(mixed.faults).toEqual([]);
    },
  );

  test("with all they name the same owners; a policy refuses beside an old member with its tags", async () => {
    const mixed = new Mixed(seed);
    const tags = { role: "worker" };
    const old = await mixed.start("a", "old");
    const nodes = [old, await mixed.start("b", "new", tags), await mixed.start("c", "new", tags)];
    const keys = Array.from({ length: 50 }, (_, i) => `key ${i}`);
    const all = nodes.map((node) => node.ring("all"));
    const led = nodes.slice(1).map((node) => node.ring("led", { policy: "majority", tags }));
    const owned = (): number => keys.filter((key) => led.some((ring) => ring.isMine(key))).length;
    await mixed.cluster.sleep("10s");
    const [theirs, ...ours] = all.map((ring) => keys.map((key) => ring.owners(key, 3).join()));
    expect(ours).toEqual([theirs, theirs]);
    expect(owned()).toBe(keys.length);
    await mixed.cluster.run(() => old.setTags({ build: "old", ...tags }));
    await mixed.cluster.sleep("15s");
    expect(owned()).toBe(0);
    expect(mixed.troubles.map(({ received }) => received)).toEqual(["olderMember", "olderMember"]);
    await mixed.end(old, "kill");
    led.push((await mixed.start("a", "new", tags)).ring("led", { policy: "majority", tags }));
    await mixed.cluster.until(() => owned() === keys.length, { within: "15s" });
  });

  test("a tick does not run again when the old member that ran it ends at once", async () => {
    const mixed = new Mixed(seed);
    const { cluster } = mixed;
    const old = await mixed.start("a", "old");
    const coordinator = oldCoordinator(old);
    const ring = (await mixed.start("b", "new")).ring("node-cron/node-cron");
    // It has the ring open, and no tasks: where it is first in line, b asks later.
    (await mixed.start("c", "new")).ring(ring.name);
    await cluster.sleep("5s");
    expect(await cluster.run(() => ring.once("first"))).toBe(false);
    await cluster.sleep("5s");
    const slots = Array.from({ length: 20 }, (_, i) => `task ${i}`);
    const ours = Promise.all(slots.map((slot) => ring.once(slot)));
    const theirs = await cluster.run(() => Promise.all(slots.map((s) => coordinator.shouldRun(s))));
    await cluster.sleep(50);
    await mixed.end(old, "kill");
    expect(theirs).not.toContain(false);
    expect(await cluster.run(() => ours)).not.toContain(true);
  });

  describe.each(UPGRADES)("a rolling upgrade by $how, with $names names", ({ how, names }) => {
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

    test.each([
      ["all", "1s"],
      ["all", "15s"],
      ["majority", "1s"],
      ["majority", "15s"],
    ] as const)("never has two runners, and ends with one: %s, each %s", async (policy, pause) => {
      const mixed = new Mixed(seed);
      await upgrade(mixed, (node) => mixed.offer(node, { policy }), pause);
      await mixed.cluster.until(() => mixed.running.size === 1, { within: "30s" });
      const rings = mixed.cluster.nodes.map((node) => node.ring("job"));
      await mixed.cluster.until(() => rings.some((ring) => ring.isMine("key")), { within: "30s" });
      expect(mixed.faults).toEqual([]);
    });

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
        const old = buildOf(node) === "old" ? oldCoordinator(node) : undefined;
        const ring = node.ring("node-cron/node-cron");
        schedulers.set(node, (slot) => old?.shouldRun(slot) ?? ring.once(slot));
        if (schedulers.size === 3) cluster.setTimeout(tick, "10s");
      };
      await upgrade(mixed, open, "10s");
      await cluster.sleep("15s");
      expect(runs.filter((runners) => runners.length > 1)).toEqual([]);
      expect(runs.slice(-11, -1).flat()).toHaveLength(10);
      expect(mixed.troubles[0]).toMatchObject({ code: "ERR_HALTED", received: "olderMember" });
    });
  });
});
