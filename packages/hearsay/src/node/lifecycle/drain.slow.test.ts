/** A draining node hands over its work, keeps serving, and can then exit at any moment. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../scripts/gate.mjs";
import { VirtualCluster, VirtualDatabase } from "../../../../simulator/src/index.ts";
import type { Discovery } from "../../core/kernel/index.ts";
import type { ManagedNode } from "../../runtime/host/managed-node.ts";
import { HearsayNode } from "../node.ts";
import { troublesOf } from "../test/troubles.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";

const policy = "majority";
const KEYS = Array.from({ length: 40 }, (_, i) => `key-${i}`);

/** Instances with a job, two rings, a handler and two maps. */
async function application(names: string[], seed = 1, hasDatabase = false) {
  const managed = new Map<string, ManagedNode>();
  const exits = new Map<string, () => void>();
  const cluster = new VirtualCluster({
    seed,
    makeNode: (given, ports) =>
      new HearsayNode(resolveNodeOptions(given), {
        ...ports,
        onSignal: (node) => (managed.set(given.name, node), () => {}),
        onExit: (last) => (exits.set(given.name, last), () => {}),
      }),
  });
  const level = hasDatabase ? {} : ({ policy } as const);
  const listed = new Set<string>();
  const discovery: Discovery = {
    name: "a registry",
    isRegistry: true,
    find: async ({ address }) => [...listed.add(address)],
    withdraw: async ({ address }) => void listed.delete(address),
  };
  const options = hasDatabase ? { database: new VirtualDatabase(cluster) } : { discovery };
  const nodes = await cluster.form(names, options, (node) => {
    node.single("job", () => {}, level);
    node.ring("plain", { policy: "all" });
    node.ring("leased", level);
    for (const ring of ["plain", "leased"]) node.handle(ring, () => node.name);
    node.map("counts", hasDatabase ? { durable: true } : level);
    node.map("notes");
  });
  await cluster.sleep("10s");
  const troubles = nodes.map((node) => troublesOf(node));
  const control = (node: HearsayNode) => managed.get(node.name)!;
  /** As the replaced `process.exit()` does. */
  const exit = async (node: HearsayNode) => {
    control(node).drain();
    if (control(node).unfinished() !== undefined) control(node).close(8000);
    while (control(node).unfinished() !== undefined && node.members().length > 0)
      await cluster.sleep(10);
    if (node.members().length === 0) return;
    exits.get(node.name)!();
    cluster.kill(node.name);
  };
  return { level, cluster, nodes, control, exit, troubles: () => troubles.flat() };
}

test.for([0, 1, 2])(
  "member %i of three gives up its job, keys, leadership and votes",
  async (i) => {
    const { cluster, nodes, control, exit, troubles } = await application(["a", "b", "c"]);
    const node = nodes[i]!;
    const others = nodes.filter((one) => one !== node);
    await cluster.run(() => node.map("notes").set("last", 1));
    control(node).drain();
    expect(control(node).unfinished()).toBeDefined();
    await cluster.sleep("3s");
    expect(control(node).unfinished()).toBeUndefined();
    for (const one of nodes) {
      const owners = ["plain", "leased"].flatMap((ring) =>
        KEYS.map((key) => one.ring(ring).owner(key)),
      );
      expect(new Set(owners)).toEqual(new Set(others.map(({ name }) => name)));
    }
    expect(JSON.stringify(others.map((one) => [one.rings(), one.jobs()]))).not.toContain(
      `"${node.name}"`,
    );
    expect(others.filter((one) => one.stats().jobs.running > 0)).toHaveLength(1);
    await cluster.run(() => exit(node));
    await cluster.sleep(500);
    expect(others.map((one) => one.member(node.name)?.state)).toEqual(["left", "left"]);
    expect(troubles()).toEqual([]);
  },
);

test("the survivor of two continues at once when the draining leader is killed", async () => {
  const { cluster, nodes, control } = await application(["a", "b"]);
  await cluster.run(() => nodes[0]!.map<number>("counts").add("n", 1));
  control(nodes[0]!).drain();
  await cluster.sleep("3s");
  cluster.partition(["a"], ["b"]);
  expect(
    await cluster.run(() => nodes[1]!.map<number>("counts").add("n", 1, { timeoutMs: 500 })),
  ).toBe(2);
});

test.for<[string, (node: HearsayNode) => unknown]>([
  ["handing over its maps", (node) => node.map("notes").set("late", 1)],
  ["sending its messages", (node) => node.topic("news").publish(1)],
  ["its locks", (node) => node.acquireLock("late", { policy })],
  ['closing "pool"', (node) => node.onClose("pool", () => {})],
])("after the hand-over, new work makes an exit wait for %s", async ([expected, act]) => {
  const { cluster, nodes, control } = await application(["a", "b"]);
  const node = nodes[0]!;
  control(node).drain();
  await cluster.sleep("3s");
  expect(control(node).unfinished()).toBeUndefined();
  await cluster.run(async () => {
    await act(node);
    expect(control(node).unfinished()).toBe(expected);
  });
});

test.for(seeds(6, 300))(
  "no call fails while members drain and exit at any times: seed %i",
  async (seed) => {
    const names = ["a", "b", "c", "d"].slice(0, 1 + (seed % 4));
    const { level, cluster, nodes, control, exit, troubles } = await application(
      names,
      seed,
      seed % 3 === 0,
    );
    let state = seed;
    const draw = (bound: number) => (state = (state * 48_271 + 11) % 2_147_483_647) % bound;
    // One member stays, or all drain, either together or one after the other.
    const [stays, spreadMs] = [nodes[draw(2 * nodes.length)], [1, 300, 4000][draw(3)]!];
    const [counts, notes, ticks] = [[] as number[], [] as string[], [] as string[]];
    let holders = 0;
    const serve = async (node: HearsayNode, untilMs: number) => {
      for (let i = 0; cluster.now() < untilMs; i++) {
        counts.push(await node.map<number>("counts").add("n", 1));
        await node.map("notes").set(node.name + i, i, { copies: "all" });
        notes.push(node.name + i);
        for (const ring of ["plain", "leased"]) await node.request(ring, KEYS[i % KEYS.length]!);
        if (draw(15) === 0) {
          const hold = async () => {
            expect(++holders).toBe(1);
            await cluster.sleep(20);
            holders--;
          };
          await node.lock("lock", hold, { ...level, timeoutMs: 5000 });
          const tick = `tick ${draw(8)}`;
          if (await node.ring("leased").once(tick)) ticks.push(tick);
        }
        await cluster.sleep(draw(200));
      }
    };
    const live = async (node: HearsayNode) => {
      if (node === stays) return serve(node, cluster.now() + 20_000);
      const signalMs = 1000 + draw(spreadMs);
      // Some programs close their node themselves, while others drain.
      if (draw(4) === 0)
        return serve(node, cluster.now() + signalMs + 3000).then(() => node.close());
      void cluster.sleep(signalMs).then(() => control(node).drain());
      await serve(node, cluster.now() + signalMs + draw(10_000));
      await cluster.sleep(draw(1000));
      await exit(node);
    };
    await cluster.run(() => Promise.all(nodes.map(live)));
    expect(counts.toSorted((a, b) => a - b)).toEqual(counts.map((_, i) => i + 1));
    expect(ticks).toEqual([...new Set(ticks)]);
    expect(notes.filter((key) => stays?.map("notes").has(key) === false)).toEqual([]);
    expect(troubles()).toEqual([]);
  },
);
