/**
 * Rings as programs use them: who owns a key, and when a node may say so.
 * @module
 */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { RingChange } from "../api/ring-change.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const KEYS: readonly string[] = Array.from({ length: 200 }, (_, i) => `key-${i}`);

function ownersTo(node: HearsayNode): string[] {
  return KEYS.map((key) => node.ring("jobs").owner(key));
}

test("all name the same owners, and the keys of a crashed member go to those next in line", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], { preset: "local" });
    const ring = a.ring("jobs");
    await ring.ready();
    const before = ownersTo(a);
    expect(new Set(before)).toEqual(new Set(["a", "b", "c"]));
    expect(ownersTo(b)).toEqual(before);
    expect(KEYS.filter((key) => c.ring("jobs").isMine(key))).toEqual(
      KEYS.filter((_, i) => before[i] === "c"),
    );

    const standIns = KEYS.map((key) => ring.owners(key, 2)[1]);
    const changes: RingChange[] = [];
    ring.watch((change) => changes.push(change));
    await cluster.kill(c);
    await cluster.until(() => changes.length > 0);
    expect(changes).toMatchObject([{ ring: "jobs", joined: [], left: ["c"], hasOwners: true }]);
    const { moveOf } = changes[0] as RingChange;
    const expected = KEYS.map((_, i) => {
      return before[i] === "c" ? { from: "c", to: standIns[i] } : undefined;
    });
    expect(KEYS.map(moveOf)).toEqual(expected);
  });
});

test("all members of a small cluster know a newcomer at once, also without gossip", async () => {
  const cluster = new VirtualCluster({ seed: 4 });
  await cluster.run(async () => {
    const membership = { gossipIntervalMs: 3_600_000 };
    await cluster.form(["a", "b", "c", "d", "e"], { membership });
    await cluster.sleep("10s");
    await cluster.launch({ name: "f", seeds: ["a"], membership });
    await cluster.sleep("100ms");
    const members = cluster.nodes.map((node) => node.ring("jobs").members.join(""));
    expect(members).toEqual(Array.from({ length: 6 }, () => "abcdef"));
  });
});

test("only members with the tags own keys, in proportion to their weight", async () => {
  const cluster = new VirtualCluster({ seed: 2 });
  await cluster.run(async () => {
    const cores: Record<string, string> = { a: "1", b: "9", c: "0" };
    const [a, , , d] = await cluster.form(["a", "b", "c", "d"], (name) => {
      const tags = cores[name] === undefined ? {} : { role: "worker", cores: cores[name] };
      return { preset: "local", tags };
    });
    const options = { tags: { role: "worker" }, weightTag: "cores" };
    const ring = d.ring("jobs", options);
    expect(ring.members).toEqual(["a", "b"]);
    const share = KEYS.filter((key) => ring.owner(key) === "a").length;
    expect(share).toBeGreaterThan(8);
    expect(share).toBeLessThan(35);

    await a.setTags({ role: "worker", cores: "0" });
    await cluster.until(() => ring.members.join() === "b");
    await a.setTags({});
    expect(a.ring("jobs", options).isMine("x")).toBe(false);
  });
});

test("a member that leaves owns nothing, and says so at once", async () => {
  const cluster = new VirtualCluster({ seed: 3 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
    const key = KEYS.find((each) => b.ring("jobs").isMine(each)) as string;
    const left = b.leave();
    expect(b.ring("jobs").isMine(key)).toBe(false);
    await left;
    await cluster.until(() => a.ring("jobs").isMine(key));
    await b.stop();
    expect(b.ring("jobs").isMine(key)).toBe(false);
    expect(() => b.ring("jobs").owner(key)).toThrow(expect.objectContaining({ code: "ERR_STATE" }));
  });
});

test("a node names no owners until it has joined", async () => {
  const cluster = new VirtualCluster({ seed: 4, network: { latencyMs: 200 } });
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a", seeds: ["a"] });
    expect(await a.ready()).toBe("first");
    const b = cluster.createNode({ name: "b", seeds: ["a"] });
    const ring = b.ring("jobs");
    const events: unknown[] = [];
    b.on("ready", (event) => events.push(event));
    await b.start();
    expect(ring.isMine("x")).toBe(false);
    expect(() => ring.owner("x")).toThrow(expect.objectContaining({ code: "ERR_NO_OWNER" }));
    await ring.ready();
    expect(ring.members).toEqual(["a", "b"]);
    expect(events).toEqual([{ type: "ready", by: "joined" }]);
  });
});

test("a node whose seeds are silent goes on alone after a while, or never", async () => {
  const cluster = new VirtualCluster({ seed: 5 });
  await cluster.run(async () => {
    cluster.createNode({ name: "gone" });
    const a = await cluster.launch({ name: "a", seeds: ["gone"], aloneAfterMs: 5000 });
    const b = await cluster.launch({ name: "b", seeds: ["gone"], aloneAfterMs: Infinity });
    expect(await a.ready()).toBe("alone");
    expect(cluster.now()).toBeGreaterThanOrEqual(5000);
    await cluster.sleep("2m");
    expect(b.ring("jobs").isMine("x")).toBe(false);
    await b.join("a");
    expect(await b.ready()).toBe("joined");
  });
});

test("a node whose seeds lead back to itself has not joined, whatever address they have", async () => {
  const cluster = new VirtualCluster({ seed: 9 });
  await cluster.run(async () => {
    const advertise = "10.9.9.9:7946";
    const first = await cluster.launch({ name: "a", seeds: ["a"], advertise });
    expect(await first.ready()).toBe("first");
    await first.stop();
    cluster.createNode({ name: "gone" });
    const seeds = ["a", "gone"];
    const a = await cluster.launch({ name: "a", seeds, advertise, aloneAfterMs: 5000 });
    const ring = a.ring("jobs", { policy: { quorum: 1 } });
    expect(await a.ready()).toBe("alone");
    await cluster.sleep("2m");
    expect(() => ring.owner("x")).toThrow(expect.objectContaining({ received: "notReady" }));
  });
});

test("whoever waits can give up, and hears of a node that stops", async () => {
  const cluster = new VirtualCluster({ seed: 6 });
  await cluster.run(async () => {
    cluster.createNode({ name: "gone" });
    const node = await cluster.launch({ name: "a", seeds: ["gone"] });
    const ring = node.ring("jobs");
    const controller = new AbortController();
    const given = Promise.allSettled([ring.ready({ signal: controller.signal })]);
    const others = Promise.allSettled([ring.ready(), node.ready()]);
    controller.abort(new Error("enough"));
    expect(await given).toMatchObject([{ reason: { message: "enough" } }]);
    await expect(node.ready({ signal: controller.signal })).rejects.toThrow("enough");
    await node.stop();
    const stopped = { reason: { code: "ERR_STATE" } };
    expect(await others).toMatchObject([stopped, stopped]);
  });
});

test("the smaller side of a cut network stops before the greater one takes over its keys", async () => {
  const cluster = new VirtualCluster({ seed: 8 });
  await cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], { preset: "local" });
    const rings = [a, b, c].map((node) => node.ring("jobs", { policy: "majority" }));
    await Promise.all(rings.map((ring) => ring.ready()));
    const stopped = new Set<string>();
    rings[2]?.watch(({ hasOwners }) => {
      if (!hasOwners) stopped.add(a.ring("jobs").members.join());
    });
    cluster.partition([a, b], [c]);
    await cluster.until(() => KEYS.every((key) => rings.slice(0, 2).some((r) => r.isMine(key))));
    expect([...stopped]).toEqual(["a,b,c"]);
    expect(KEYS.some((key) => c.ring("jobs").isMine(key))).toBe(false);
    expect(() => c.ring("jobs").owner("x")).toThrow("1 of 3 voters, without a, b");
  });
});

test("wrong options and keys are refused, and a ring can be closed and opened anew", async () => {
  const cluster = new VirtualCluster({ seed: 7 });
  await cluster.run(async () => {
    const node = await cluster.launch({ name: "a" });
    const ring = node.ring("jobs", { tags: { role: "worker" } });
    expect(node.ring("jobs")).toBe(ring);
    const wrong = [
      () => node.ring(""),
      () => node.ring("jobs", { tags: { role: "boss" } }),
      () => node.ring("more", { tags: { role: 1 as unknown as string } }),
      () => node.ring("more", { weigthTag: "cores" } as object),
      () => node.ring("more", { policy: "most" as "all" }),
      () => node.ring("more", { policy: { quorum: 0 } }),
      () => ring.owners("x", 0),
      () => ring.isMine(17 as unknown as string),
    ];
    for (const call of wrong) expect(call).toThrow(expect.objectContaining({ code: "ERR_OPTION" }));
    expect(() => ring.owner("x")).toThrow(expect.objectContaining({ received: "noMembers" }));
    ring.close();
    expect(node.ring("jobs", { tags: {} }).owner("x")).toBe("a");
  });
});

test("the status of a ring names the policy listed-majority", async () => {
  const node = await new VirtualCluster().launch({ name: "a" });
  node.ring("jobs", { policy: "listed-majority" });
  expect(node.rings()).toMatchObject([{ name: "jobs", policy: "listed-majority" }]);
});
