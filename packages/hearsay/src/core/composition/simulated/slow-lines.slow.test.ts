/** Sessions, requests, the directory and `leave()` on a line of 256 kbit/s. */
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { around, VirtualCluster } from "../../../entry/sim.ts";

const BYTES_PER_MS = 32;
const BYTES = 400_000;
const NEVER_MS = { timeoutMs: 300_000 };

type Node = ReturnType<VirtualCluster["createNode"]>;

interface Scene {
  readonly cluster: VirtualCluster;
  readonly near: Node;
  readonly far: Node;
  readonly others: readonly Node[];
}

/** Returns 44 characters that do not compress well. */
const hashOf = (seed: number): string => createHash("sha256").update(`${seed}`).digest("base64");

/**
 * Runs a transfer over the line of "far", and checks that it takes at most twice the time and the
 * bytes that it needs, without any trouble or death.
 */
async function onSlowLine(bytes: number, prepare: (scene: Scene) => () => Promise<unknown>) {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["near", "far", "b", "c", "d"]);
    const [near, far, ...others] = nodes as unknown as [Node, Node, ...Node[]];
    const problems: string[] = [];
    for (const node of nodes) {
      node.on("trouble", ({ error }) => void problems.push(error.message));
      node.on("fail", () => void problems.push("a member has failed"));
    }
    cluster.links.setLine("far", 8000 * BYTES_PER_MS);
    cluster.links.setLatency(50, around("far"));
    const transfer = prepare({ cluster, near, far, others });
    await cluster.sleep("5s");
    const traffic = () => far.stats().totalBytesReceived + far.stats().totalBytesSent;
    const [began, before] = [cluster.now(), traffic()];
    await transfer();
    expect(cluster.now() - began).toBeLessThan((2 * bytes) / BYTES_PER_MS);
    await cluster.sleep("10s");
    expect(traffic() - before).toBeLessThan(2 * bytes);
    expect(problems).toEqual([]);
  });
}

const BULK: Record<string, (scene: Scene) => () => Promise<unknown>> = {
  "a value on a channel": ({ near, far }) => {
    far.channel("files", { message() {} });
    const channel = near.channel("files", { message() {} });
    return () => channel.send("far", new Uint8Array(BYTES)).then(() => channel.flush());
  },
  "a large answer": ({ near, far }) => {
    near.handle("read", () => new Uint8Array(BYTES));
    return () => far.requestTo("near", "read", 0, NEVER_MS);
  },
  "a large request": ({ near, far }) => {
    near.handle("write", () => 1);
    return () => far.requestTo("near", "write", new Uint8Array(BYTES), NEVER_MS);
  },
  "a streamed answer": ({ near, far }) => {
    near.handle("rows", async function* () {
      for (let i = 0; i < 100; i++) yield new Uint8Array(BYTES / 100);
    });
    return async () => {
      let bytes = 0;
      for await (const row of far.streamFrom("near", "rows")) bytes += (row as Uint8Array).length;
      expect(bytes).toBe(BYTES);
    };
  },
};

test.each(Object.keys(BULK))("small requests pass %s", (name) =>
  onSlowLine(BYTES, (scene) => {
    const { cluster, near, far } = scene;
    const transfer = BULK[name]!(scene);
    near.handle("ping", () => 1);
    return async () => {
      const state = { isDone: false };
      const done = transfer().finally(() => (state.isDone = true));
      while (!state.isDone) {
        await cluster.sleep(200);
        await far.requestTo("near", "ping", 0, { timeoutMs: 2500 });
      }
      await done;
    };
  }),
);

test("four members that fill one line report no broken link", () =>
  onSlowLine(2 * BYTES, ({ near, far, others }) => {
    far.channel("files", { message() {} });
    const channels = [near, ...others].map((node) => node.channel("files", { message() {} }));
    const send = (channel: (typeof channels)[number]) =>
      channel.send("far", new Uint8Array(BYTES / 2)).then(() => channel.flush());
    return () => Promise.all(channels.map(send));
  }));

test("the names of 6,000 topics cross the line once, and `ready()` waits for them", () =>
  onSlowLine(6000 * 46, ({ cluster, near, far }) => {
    for (const node of [near, far]) node.topic("first").subscribe(() => {});
    return async () => {
      let received = 0;
      const topics = Array.from({ length: 6000 }, (_, i) => near.topic(hashOf(i)));
      for (const topic of topics) topic.subscribe(() => void received++);
      await topics.at(-1)!.ready();
      await far.topic(hashOf(5999)).publish(1);
      await cluster.until(() => received === 1);
    };
  }));

test("`leave()` waits for the writes to a map while they cross the line", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 50 } });
  await cluster.run(async () => {
    const [near, far] = await cluster.form(["near", "far"]);
    const [kept, written] = [near.map("m"), far.map("m")];
    await Promise.all([kept.ready(), written.ready()]);
    cluster.links.setLine("far", 8000 * BYTES_PER_MS);
    for (let i = 0; i < 200; i++) {
      void written.set(`${i}`, Array.from({ length: 20 }, (_, j) => hashOf(20 * i + j)).join(""));
    }
    await far.leave();
    expect(kept.size).toBe(200);
  });
});

test("`leave()` waits for a large answer while it crosses the line", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 50 } });
  await cluster.run(async () => {
    const [near, far] = await cluster.form(["near", "far"]);
    far.handle("read", () => new Uint8Array(BYTES));
    cluster.links.setLine("far", 8000 * BYTES_PER_MS);
    const answer = near.requestTo("far", "read", 0, NEVER_MS);
    await cluster.sleep("1s");
    await far.leave();
    await far.stop();
    expect(await answer).toHaveLength(BYTES);
  });
});
