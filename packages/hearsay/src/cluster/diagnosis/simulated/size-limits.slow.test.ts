/** Features that contact each of their members report a cluster beyond their limit, which these tests lower. */
import { expect, test } from "vitest";
import { diagnose } from "../api/index.ts";
import { resolveNodeOptions } from "../../../node/options/resolve-options.ts";
import { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

const LIMIT = 6;

type Use = (node: HearsayNode) => unknown;

class Scene {
  readonly cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) =>
      new HearsayNode(resolveNodeOptions(options), { ...ports, maxFanOut: LIMIT }),
  });
  readonly nodes: HearsayNode[] = [];
  /** The messages of the first node's `trouble` events. */
  readonly troubles: string[] = [];
  readonly #database: VirtualDatabase | undefined;

  constructor(hasDatabase = false) {
    this.#database = hasDatabase ? new VirtualDatabase(this.cluster) : undefined;
  }

  get first(): HearsayNode {
    return this.nodes[0] as HearsayNode;
  }

  /** Adds nodes that call `use`, and waits for several checks. */
  async add(count: number, use?: Use): Promise<void> {
    const database = this.#database && { database: this.#database };
    for (let i = 0; i < count; i++) {
      const name = `n${this.nodes.length}`;
      const node = await this.cluster.launch({ name, seeds: ["n0"], ...database }, use);
      if (this.nodes.push(node) > 1) continue;
      node.on("trouble", ({ error }) => void this.troubles.push(error.message));
    }
    await this.cluster.sleep("40s");
  }

  async findings(doctor: HearsayNode = this.first) {
    return diagnose({ reports: [await this.cluster.run(() => doctor.examine())], silent: [] });
  }
}

const openMap: Use = (node) => node.map("m");
const openDurableMap: Use = (node) => node.map("m", { durable: true });
const openRing: Use = (node) => node.ring("r", { policy: "majority" });
const runJob: Use = (node) => node.single("j", () => new Promise(() => {}), { ring: "jobs" });

test.each<[string, Use, (node: HearsayNode) => unknown]>([
  [
    "presence involves 7 members",
    (node) => node.presence("lobby").track(node.name, {}),
    (node) => expect(node.presence("lobby").list()).toHaveLength(LIMIT + 3),
  ],
  [
    'the channel "c" involves 7 members',
    (node) => node.channel("c", {}),
    (node) => expect(node.stats().channels).toMatchObject({ open: 1, lost: 0 }),
  ],
  [
    'the durable map "m" involves 7 replicas',
    openDurableMap,
    (node) => node.map("m", { durable: true }).set("k", 1),
  ],
  [
    'the ring "r" involves 7 voters',
    openRing,
    async (node) => expect(await node.ring("r").once("k")).toBe(true),
  ],
  [
    'the ring "jobs" involves 7 voters',
    runJob,
    (node) => expect(node.jobs()).toMatchObject([{ runner: expect.any(String) }]),
  ],
])("%s: one event and one finding, and none at the limit", async (problem, use, stillWorks) => {
  const scene = new Scene(use === openDurableMap);
  await scene.add(LIMIT, use);
  expect([scene.troubles, await scene.findings()]).toEqual([[], []]);
  await scene.add(1, use);
  const sentence = expect.stringContaining(`${problem}, but is designed for at most ${LIMIT}`);
  const about = scene.nodes.map(({ name }) => name);
  expect(await scene.findings()).toEqual([
    { code: "too-many-members", about, sentence, cure: expect.any(String) },
  ]);
  await scene.add(2, use);
  await scene.cluster.run(async () => stillWorks(scene.first));
  expect(scene.troubles).toEqual([sentence]);
  for (const node of scene.nodes)
    expect(node.stats().troubles).toEqual({ ERR_TOO_MANY_MEMBERS: 1 });

  for (const node of scene.nodes.splice(LIMIT)) await scene.cluster.run(() => node.close());
  await scene.cluster.sleep("10s");
  expect(await scene.findings()).toEqual([]);
});

test("a large cluster reports no feature that scales, and no ring or durable map of a few members", async () => {
  const scene = new Scene(true);
  const scalable: Use = (node) => {
    node.topic("news").subscribe(() => {});
    node.state.set("load", 1);
    node.ring("shards", { policy: "all" });
    return node.map("flags").set(node.name, 1);
  };
  await scene.add(3, (node) =>
    [openRing, openDurableMap, runJob, scalable].map((use) => use(node)),
  );
  await scene.add(2 * LIMIT, scalable);
  expect(await scene.findings()).toEqual([]);
  for (const node of scene.nodes) expect(node.stats().troubles).toEqual({});
});

test("features that one member opens later are each reported, also to another member's doctor", async () => {
  const scene = new Scene();
  await scene.add(LIMIT + 1);
  scene.first.presence("lobby").track("ann", {});
  for (const name of ["a", "b"]) scene.first.channel(name, {});
  await scene.cluster.sleep("11s");
  const texts = ["presence", 'channel "a"'].map((text) => expect.stringContaining(text));
  expect(scene.troubles).toEqual(texts);
  expect(await scene.findings(scene.nodes[1])).toMatchObject(
    texts.map((sentence) => ({ about: ["n0"], sentence })),
  );
});

test.each<[string, (node: HearsayNode) => Promise<unknown>]>([
  ['an export of the map "m" involves 7 replicas', (node) => node.map("m").checks.complete()],
  ["`node.work()` involves 7 members", (node) => node.work()],
])("%s: the call succeeds, with one event and a note for ten minutes", async (problem, call) => {
  const scene = new Scene();
  const callFirst = (): Promise<unknown> => scene.cluster.run(() => call(scene.first));
  await scene.add(LIMIT, openMap);
  await callFirst();
  await scene.add(1, openMap);
  expect([scene.troubles, await scene.findings()]).toEqual([[], []]);
  await callFirst();
  await callFirst();
  const sentence = expect.stringContaining(problem);
  expect(scene.troubles).toEqual([sentence]);
  expect(await scene.findings()).toMatchObject([
    { code: "too-many-members", sentence, isNote: true },
  ]);
  await scene.cluster.sleep("10m");
  expect(await scene.findings()).toEqual([]);
});
