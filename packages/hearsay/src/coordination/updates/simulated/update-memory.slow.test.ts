/** Committed updates outlive a change of policy and a restart of all nodes, and recordings replay them. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { replayNode } from "../../../node/machine/replayed-node.ts";
import { readRecording } from "../../../core/recording/index.ts";
import { VirtualArbiter } from "../../../../../simulator/src/programs/virtual-arbiter.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { Program } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = ["a", "b", "c"] as const;
const ON_DISK = { maps: { snapshots: "data" } };

const CHANGES = [
  ["majority", "arbiter"],
  ["arbiter", "majority"],
  ["all", "majority"],
] as const;

test.each(CHANGES.flatMap(([from, to]) => seeds(2, 8).map((seed) => ({ from, to, seed }))))(
  "no number repeats in a deployment from $from to $to (seed $seed)",
  async ({ from, to, seed }) => {
    const cluster = new VirtualCluster({ seed });
    const arbiter = new VirtualArbiter(cluster);
    const given: number[] = [];
    const troubles = new Set<unknown>();
    const ending = new Set<string>();
    const program: Program = async (node, platform) => {
      node.on("trouble", ({ error }) => troubles.add((error as { code?: string }).code));
      const rule = node.name.startsWith("new") ? to : from;
      const policy = rule === "arbiter" ? { arbiter: arbiter.client(node, platform) } : rule;
      const numbers = node.map<number>("numbers", { policy });
      while (!ending.has(node.name)) {
        await numbers.add("invoice").then(
          (number) => given.push(number),
          () => {},
        );
        await platform.sleep(1 + 300 * platform.random());
      }
    };
    await cluster.run(async () => {
      await cluster.form(["old1", "old2"], { discovery: "auto" }, program);
      for (const i of [1, 2]) {
        await cluster.launch({ name: `new${i}`, discovery: "auto" }, program);
        await cluster.sleep(2000 + 1000 * cluster.random());
        ending.add(`old${i}`);
        await cluster.node(`old${i}`).close();
      }
      const count = given.length;
      expect(count).toBeGreaterThan(10);
      await cluster.until(() => given.length > count + 10);
    });
    expect(given).toEqual([...new Set(given)]);
    expect([...troubles]).not.toContain("ERR_MEMORY_LOST");
  },
);

test.each(seeds(6, 24))(
  "updates that commit while the old instances close carry over (seed %i)",
  async (seed) => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [5, 30] } });
    const given: number[] = [];
    const numbers = (node: HearsayNode) => {
      return node.map<number>("numbers", { policy: node.name === "new" ? "oldest" : "majority" });
    };
    const program: Program = (node) => void node.on("trouble", () => {});
    await cluster.run(async () => {
      const [a, b, next] = await cluster.form(["a", "b", "new"], {}, program);
      for (const node of [a, b]) given.push(await numbers(node).add("invoice"));
      await numbers(next).ready();
      const drawing = [a, b].map(async (node) => {
        for (;;) {
          given.push(await numbers(node).add("invoice", 1, { timeoutMs: 500 }));
          // The updates of a last voter take no virtual time.
          await cluster.sleep(1);
        }
      });
      const ended = Promise.allSettled(drawing);
      await cluster.sleep(200 + 100 * cluster.random());
      await Promise.all([a.close(), b.close(), ended]);
      expect(await numbers(next).add("invoice")).toBeGreaterThan(Math.max(...given));
    });
  },
);

const stock = (node: HearsayNode) => node.map<number>("stock", { policy: "majority" });

/** Three nodes are killed when their last update is only in the voters' files. */
async function crashAfterUpdates(cluster: VirtualCluster, program: Program): Promise<void> {
  const [a] = await cluster.form(NAMES, ON_DISK, program);
  await stock(a).add("apples");
  await cluster.sleep("1s");
  await stock(a).add("apples");
  await Promise.all(NAMES.map((name) => cluster.kill(name)));
}

test.each(seeds(2, 8))(
  "after all have restarted, ready() waits for the committed updates (seed %i)",
  async (seed) => {
    const cluster = new VirtualCluster({ seed });
    const seen: unknown[] = [];
    await cluster.run(async () => {
      await crashAfterUpdates(cluster, async (node) => {
        await stock(node).ready();
        seen.push(stock(node).get("apples"));
      });
      seen.length = 0;
      await Promise.all(NAMES.map((name) => cluster.restart(name)));
      await cluster.until(() => seen.length === 3);
    });
    expect(seen).toEqual([2, 2, 2]);
  },
);

test("without a quorum, ready() resolves in the end and reports that updates may be missing", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const log: string[] = [];
  await cluster.run(async () => {
    await crashAfterUpdates(cluster, async (node) => {
      node.on(
        "trouble",
        ({ error }) => /may lack its latest updates/.test(error.message) && log.push("reported"),
      );
      await stock(node).ready();
      log.push("ready");
    });
    log.length = 0;
    await cluster.restart("a");
    await cluster.until(() => log.length === 2, { within: "1m" });
  });
  expect(log).toEqual(["reported", "ready"]);
});

test.each(["all", "majority"] as const)(
  "a recording replays the decisions of a leader under %s",
  async (policy) => {
    const cluster = new VirtualCluster({ seed: 2, network: { latencyMs: [1, 10] } });
    const texts = new Map<string, string[]>();
    // Recordings that start again often also show that the saved state is complete.
    const optionsOf = (name: string) => {
      const parts: string[] = [];
      texts.set(name, parts);
      const sink = {
        begin: () => void parts.push(""),
        write: (text: string) => void parts.push((parts.pop() ?? "") + text),
      };
      return { recording: { sink, maxBytes: 0x1_0000 } };
    };
    await cluster.run(async () => {
      const nodes = await cluster.form(NAMES, optionsOf);
      const maps = nodes.map((node) => node.map<number>("stock", { policy }));
      await Promise.all(
        maps.map(async (map) => {
          for (let i = 0; i < 10; i++) {
            await Promise.all([map.add("a"), map.update("b", (n = 0) => n + 1), map.latest("a")]);
          }
        }),
      );
      await Promise.all(Array.from({ length: 300 }, (_, i) => maps[0]!.add(`key ${i}`)));
      await cluster.sleep("1s");
      await nodes[0].close();
      expect([await maps[1]!.latest("a"), await maps[2]!.latest("b")]).toEqual([30, 30]);
    });
    const parts = [...texts.values()].flat();
    let answers = 0;
    let actions = 0;
    for (const text of parts) {
      const { replayer } = replayNode(readRecording(text));
      for (let step; (step = replayer.step()) !== undefined;) {
        expect(step.difference).toBeUndefined();
        answers += step.events.filter(({ type }) => type === "updateSettled").length;
        actions += step.events.filter(({ type }) => type === "replicaAction").length;
      }
    }
    expect(parts.length).toBeGreaterThan(NAMES.length);
    expect(answers).toBeGreaterThan(390);
    // Each replica is created, searches, and becomes ready.
    expect(actions).toBe(3 * NAMES.length);
  },
);
