/** Maps on a host whose line of 256 kbit/s needs 12.5 s for their rows. */
import { expect, test } from "vitest";
import { around } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

type Node = ReturnType<VirtualCluster["createNode"]>;

const BITS_PER_SECOND = 256_000;
const BYTES = 400_000;

/** Rows of equal size, spread evenly over some maps. */
class Rows {
  readonly #maps;
  readonly #rowBytes: number;

  constructor(node: Node, maps: number, rowBytes: number) {
    this.#maps = Array.from({ length: maps }, (_, i) => node.map<string>(`map ${i}`));
    this.#rowBytes = rowBytes;
  }

  get isComplete(): boolean {
    return this.#maps.reduce((sum, { size }) => sum + size, 0) * this.#rowBytes >= BYTES;
  }

  async ready(): Promise<this> {
    await Promise.all(this.#maps.map((map) => map.ready()));
    return this;
  }

  async write(): Promise<void> {
    for (let i = 0; i * this.#rowBytes < BYTES; i++)
      await this.#maps[i % this.#maps.length]!.set(`key ${i}`, "x".repeat(this.#rowBytes));
  }

  async close(): Promise<void> {
    await Promise.all(this.#maps.map((map) => map.close()));
  }
}

interface Scene {
  readonly cluster: VirtualCluster;
  readonly near: readonly Node[];
  readonly far: Node;
  readonly open: (node: Node) => Rows;
  /** Slows the line down, and checks that `work` takes at most twice the time and the bytes of its copies. */
  readonly measure: (work: () => Promise<unknown>, copies?: number) => Promise<void>;
}

const SCENES: Record<string, (scene: Scene) => Promise<void>> = {
  async "a first copy"({ cluster, near, far, open, measure }) {
    const [source] = await Promise.all(near.map((node) => open(node).ready()));
    await source!.write();
    await cluster.sleep("5s");
    await measure(async () => expect((await open(far).ready()).isComplete).toBe(true));
  },
  async "a repair"({ cluster, near, far, open, measure }) {
    const [copy, source] = await Promise.all([far, ...near].map((node) => open(node).ready()));
    cluster.links.isolate(["far"]);
    await cluster.sleep("40s");
    await source!.write();
    cluster.links.setLine("far", BITS_PER_SECOND);
    cluster.links.repair();
    await cluster.until(() => far.members().length > near.length, { within: "3m" });
    await measure(() => cluster.until(() => copy!.isComplete));
  },
  async "a burst of writes"({ cluster, near, far, open, measure }) {
    const [copy, source] = await Promise.all([far, ...near].map((node) => open(node).ready()));
    await cluster.sleep("5s");
    await measure(() => Promise.all([source!.write(), cluster.until(() => copy!.isComplete)]));
  },
  async "a hand-over"({ cluster, near, far, open, measure }) {
    await (await open(far).ready()).write();
    const successor = open(near[0]!);
    await measure(() => far.close(), 2);
    await cluster.until(() => successor.isComplete, { within: "5s" });
  },
};

test.for([
  ["a first copy", 1, 4000],
  ["a first copy", 1, 60_000],
  ["a repair", 1, 4000],
  ["a repair", 25, 4000],
  ["a burst of writes", 1, 4000],
  ["a hand-over", 1, 4000],
  ["a hand-over", 25, 4000],
] as const)(
  "%s of %i maps with rows of %i bytes takes at most twice what the line needs",
  ([name, maps, rowBytes]) => {
    const cluster = new VirtualCluster({ seed: 1 });
    return cluster.run(async () => {
      const [far, ...near] = await cluster.form(["far", "a", "b", "c"], {
        closeTimeoutMs: 100_000,
      });
      for (const node of [far, ...near]) node.on("trouble", () => {});
      cluster.links.setLatency(300, around("far"));
      await cluster.sleep("5s");
      const traffic = () => far.stats().totalBytesSent + far.stats().totalBytesReceived;
      const measure = async (work: () => Promise<unknown>, copies = 1) => {
        cluster.links.setLine("far", BITS_PER_SECOND);
        const [began, before] = [cluster.now(), traffic()];
        await work();
        expect(cluster.now() - began).toBeLessThan((2 * 8000 * copies * BYTES) / BITS_PER_SECOND);
        expect(traffic() - before).toBeLessThan(2 * copies * BYTES);
      };
      const open = (node: Node) => new Rows(node, maps, rowBytes);
      await SCENES[name]!({ cluster, near, far, open, measure });
    });
  },
);

test("map.close() waits as long as its hand-over makes progress", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [near, far] = await cluster.form(["near", "far"]);
    const troubles: string[] = [];
    far.on("trouble", ({ error }) => troubles.push(error.code));
    const open = (node: Node) => new Rows(node, 1, 4000).ready();
    const [successor, closing] = await Promise.all([open(near), open(far)]);
    // The writes are ahead of the request, and take far longer than the second for a silent replica.
    cluster.links.setLine("far", BITS_PER_SECOND);
    const writes = Array.from({ length: BYTES / 4000 }, (_, i) =>
      far.map("map 0").set(`key ${i}`, "x".repeat(4000)),
    );
    await Promise.all([closing.close(), Promise.allSettled(writes)]);
    expect([successor.isComplete, troubles]).toEqual([true, []]);
  });
});

test("among 30 members that are 300 ms apart, a node's first map is ready within 8 s", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [300, 300] } });
  await cluster.run(async () => {
    const [holder, opener] = await cluster.form(Array.from({ length: 30 }, (_, i) => `n${i}`));
    await holder!.map("m").set("k", 1);
    await cluster.sleep("30s");
    const startedAt = cluster.now();
    await opener!.map("m").ready();
    expect(opener!.map("m").get("k")).toBe(1);
    expect(cluster.now() - startedAt).toBeLessThan(8000);
  });
});
