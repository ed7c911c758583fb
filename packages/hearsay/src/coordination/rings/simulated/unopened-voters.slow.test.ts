/** Votes on disk count after a restart, also while their node has not opened the map. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { troublesOf } from "../../../node/test/troubles.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { VirtualDisk } from "../../../../../simulator/src/programs/virtual-disk.ts";

const options = { discovery: "auto", maps: { snapshots: "data" } } as const;
const open = (node: HearsayNode) => node.map<number>("m", { policy: "majority" });

/** "a" and "b" crash with the number 1. */
async function crashAfterOneUpdate(cluster: VirtualCluster): Promise<void> {
  const old = await cluster.form(["a", "b"], options);
  await Promise.all(old.map((node) => open(node).ready()));
  await add(old[0]);
  await Promise.all(old.map((node) => cluster.kill(node)));
}

/** "a" ends at 1, and the others at 6. Then they restart, together with `first`. */
function play(
  first: string,
  how: "kill" | "close",
  tell: (first: HearsayNode, others: HearsayNode[], troubles: string[]) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 10] } });
  const end = (node: HearsayNode) => (how === "kill" ? cluster.kill(node) : node.close());
  return cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], options);
    await Promise.all([a, b, c].map((node) => open(node).ready()));
    await open(a).add("n", 1);
    await cluster.sleep("7s");
    await end(a);
    for (let i = 0; i < 5; i++) await open(b).add("n", 1);
    await Promise.all([b, c].map(end));
    const [opener, ...others] = await cluster.form([first, "b", "c"], options);
    await cluster.sleep("15s");
    const troubles: string[] = [];
    opener.on("trouble", ({ error }) => troubles.push(`${error.code}: ${error.message}`));
    await tell(opener, others, troubles);
  });
}

test.for(["a", "new"])("after a crash, %s waits until the others open the map", (first) =>
  play(first, "kill", async (opener, others, troubles) => {
    const patiently = { timeoutMs: 20_000 };
    await expect(open(opener).add("n", 1, patiently)).rejects.toMatchObject({ mayHaveRun: false });
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_HALTED.*has opened the map/u));
    await Promise.all(others.map((node) => open(node).ready()));
    expect(await open(opener).add("n", 1, patiently)).toBe(7);
  }),
);

test.for(["a", "new"])(
  "after a graceful shutdown, the others' snapshots are enough for %s",
  (first) =>
    play(first, "close", async (opener) => {
      expect(await open(opener).add("n", 1)).toBe(7);
    }),
);

test.for([
  { opener: "b", why: "its state is current, but the others may return as a quorum" },
  { opener: "new", why: "the others have votes, but no snapshot yet" },
])("$opener waits: $why", ({ opener }) => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const old = await cluster.form(["a", "b", "c"], options);
    await Promise.all(old.map((node) => open(node).ready()));
    await open(old[1]).add("n", 1);
    await Promise.all(old.map((node) => cluster.kill(node)));
    const nodes = await cluster.form(["a", "b", "c", "new"], options);
    for (const node of nodes) node.on("trouble", () => {});
    await cluster.sleep("15s");
    const add = () => open(cluster.node(opener)).add("n", 1, { timeoutMs: 20_000 });
    await expect(add()).rejects.toMatchObject({ mayHaveRun: false });
    await Promise.all(nodes.map((node) => open(node).ready()));
    expect(await add()).toBe(2);
  });
});

test.for([
  { isOpen: false, delayMs: 400 },
  { isOpen: true, delayMs: 1500 },
  { isOpen: true, delayMs: 12_000 },
])("a new instance waits while the voters read their slow disks: %o", ({ isOpen, delayMs }) => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    await crashAfterOneUpdate(cluster);
    const disks = [cluster.disk("a"), cluster.disk("b")];
    for (const disk of disks) disk.delayMs = delayMs;
    const nodes = ["new", "a", "b"].map((name) => cluster.createNode({ ...options, name }));
    const troubles = troublesOf(...nodes);
    await Promise.all(nodes.map((node) => node.start()));
    for (const node of isOpen ? nodes : nodes.slice(0, 1)) open(node);
    await cluster.sleep("15s");
    for (const disk of disks) disk.delayMs = 1;
    await cluster.sleep("15s");
    await Promise.all(nodes.map((node) => open(node).ready()));
    expect(await add(nodes[0]!)).toBe(2);
    expect(troubles).not.toContainEqual(expect.stringMatching(/^ERR_MEMORY_LOST/u));
  });
});

test("after a crash, one slow disk does not keep the others from electing a leader", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const old = await cluster.form(["a", "b", "c"], options);
    await Promise.all(old.map((node) => open(node).ready()));
    await add(old[0]);
    await cluster.sleep("7s");
    await Promise.all(old.map((node) => cluster.kill(node)));
    cluster.disk("c").delayMs = 2000;
    const [a, b, c] = await cluster.form(["a", "b", "c"], options);
    troublesOf(a, b, c);
    open(c);
    await cluster.sleep("15s");
    open(b);
    expect(await add(a)).toBe(2);
  });
});

/** "a" and "b" crash, and restart with a fault of both disks. Neither opens the map. */
function restartWith(
  fault: (disk: VirtualDisk) => void,
  tell: (cluster: VirtualCluster, troubles: string[]) => Promise<void> | void,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    await crashAfterOneUpdate(cluster);
    for (const name of ["a", "b"]) fault(cluster.disk(name));
    const nodes = ["a", "b"].map((name) => cluster.createNode({ ...options, name }));
    const troubles = troublesOf(...nodes);
    await Promise.all(nodes.map((node) => node.start()));
    await cluster.sleep("15s");
    await tell(cluster, troubles);
  });
}

test("a damaged vote file is reported although its map is not open", () =>
  restartWith(
    (disk) => disk.damage(disk.files.find((file) => file.startsWith("data/~ring~"))),
    (_, troubles) => {
      const damage = expect.stringMatching(/^ERR_SNAPSHOT.*vote file.*is damaged/u);
      expect(troubles).toEqual([damage, damage]);
    },
  ));

test("votes that are unreadable at the start are reported once, and count when the disk works", () =>
  restartWith(
    (disk) => (disk.isDenied = true),
    async (cluster, troubles) => {
      const failure = expect.stringMatching(/^ERR_SNAPSHOT.*cannot be read.*EACCES/u);
      expect(troubles).toEqual([failure, failure]);
      for (const name of ["a", "b"]) cluster.disk(name).mend();
      await cluster.sleep("2s");
      const fresh = cluster.createNode({ ...options, name: "new" });
      troublesOf(fresh);
      await fresh.start();
      await expect(add(fresh)).rejects.toMatchObject({ mayHaveRun: false });
      await Promise.all(["a", "b"].map((name) => open(cluster.node(name)).ready()));
      expect(await add(fresh)).toBe(2);
    },
  ));

test.for([false, true])(
  "a new instance waits while the voters' disks fail; map open: %s",
  (isOpen) =>
    restartWith(
      (disk) => (disk.isDenied = true),
      async (cluster) => {
        const old = ["a", "b"].map((name) => cluster.node(name));
        if (isOpen) for (const node of old) open(node);
        const fresh = cluster.createNode({ ...options, name: "new" });
        troublesOf(fresh);
        await fresh.start();
        await expect(add(fresh)).rejects.toMatchObject({ mayHaveRun: false });
        for (const { name } of old) cluster.disk(name).mend();
        await Promise.all(old.map((node) => open(node).ready()));
        expect(await add(fresh)).toBe(2);
      },
    ),
);

test("snapshots that cannot be listed at the start are lent when the disk works", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [old] = await cluster.form(["a"], options);
    await old.map("plain").set("key", 1);
    await old.close();
    cluster.disk("a").isDenied = true;
    const nodes = ["a", "new"].map((name) => cluster.createNode({ ...options, name }));
    const troubles = troublesOf(...nodes);
    await Promise.all(nodes.map((node) => node.start()));
    await cluster.sleep("15s");
    cluster.disk("a").mend();
    await cluster.sleep("2s");
    const map = nodes[1]!.map("plain");
    await map.ready();
    expect(map.get("key")).toBe(1);
    expect(troubles).toEqual([expect.stringMatching(/^ERR_SNAPSHOT.*cannot be read/u)]);
    expect(nodes[0]!.stats().snapshots.failing).toBe(0);
  });
});

test("a store that is slower than the timeout is reported, and is listed in the end", () =>
  restartWith(
    (disk) => (disk.delayMs = 12_000),
    async (cluster, troubles) => {
      await cluster.sleep("30s");
      expect(troubles.join("\n")).toMatch(/snapshots of maps cannot be read/u);
      expect(troubles.join("\n")).toMatch(/vote file cannot be read .* within 10000 ms/u);
      expect(troubles).toHaveLength(4);
      expect(cluster.node("a").stats().snapshots.failing).toBe(0);
    },
  ));

/** Seeds, because discovery would wait for the instances that it lists. */
function restarts(program: (cluster: VirtualCluster, start: Start) => Promise<void>) {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 10] } });
  const start: Start = async (name, ...seeds) => {
    const node = cluster.createNode({ name, seeds, maps: options.maps });
    node.on("trouble", () => {});
    await node.start();
    return node;
  };
  return cluster.run(() => program(cluster, start));
}

type Start = (name: string, ...seeds: string[]) => Promise<HearsayNode>;

const add = (node: HearsayNode) => open(node).add("n", 1, { timeoutMs: 40_000 });

async function closeInTurn(cluster: VirtualCluster, start: Start): Promise<void> {
  const [a, b] = [await start("a"), await start("b", "a")];
  await Promise.all([a, b].map((node) => open(node).ready()));
  await add(a);
  await cluster.sleep("7s");
  await a.close();
  expect(await add(b)).toBe(2);
  await b.close();
}

test("an outdated replica waits for the last one, which returns later", () =>
  restarts(async (cluster, start) => {
    await closeInTurn(cluster, start);
    const a = await start("a");
    open(a);
    await cluster.sleep("15s");
    await expect(add(a)).rejects.toMatchObject({ mayHaveRun: false });
    await open(await start("b", "a")).ready();
    expect(await add(a)).toBe(3);
  }));

test("a new instance does not continue from the snapshot of an outdated replica", () =>
  restarts(async (cluster, start) => {
    await closeInTurn(cluster, start);
    const a = await start("a");
    await cluster.sleep("15s");
    const fresh = await start("new", "a");
    await expect(add(fresh)).rejects.toMatchObject({ mayHaveRun: false });
    const b = await start("b", "a");
    await expect(add(fresh)).rejects.toMatchObject({ mayHaveRun: false });
    await Promise.all([a, b].map((node) => open(node).ready()));
    expect(await add(fresh)).toBe(3);
  }));

test("a new instance continues from the snapshot of the last replica", () =>
  restarts(async (cluster, start) => {
    await closeInTurn(cluster, start);
    await start("b");
    await cluster.sleep("15s");
    expect(await add(await start("new", "b"))).toBe(3);
  }));

test("a voter with an empty disk does not replace one whose disk may return", () =>
  restarts(async (cluster, start) => {
    const a = await start("a");
    const empty = cluster.disk("a").copy();
    const [b, c] = [await start("b", "a"), await start("c", "a")];
    await Promise.all([a, b, c].map((node) => open(node).ready()));
    await add(a);
    await cluster.sleep("7s");
    await a.close();
    await b.close();
    expect(await add(c)).toBe(2);
    await cluster.kill(c);
    cluster.disk("b").replace(empty);
    const outdated = await start("a");
    open(await start("b", "a"));
    await expect(add(outdated)).rejects.toMatchObject({ mayHaveRun: false });
    await open(await start("c", "a")).ready();
    expect(await add(outdated)).toBe(3);
  }));

test("two rings of one map report their loss also if they meet only after a crash of both", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [first] = await cluster.form(["a"], options);
    await add(first);
    await cluster.kill(first);
    await cluster.sleep("15s");
    const [fresh] = await cluster.form(["new"], options);
    expect(await add(fresh)).toBe(1);
    await cluster.kill(fresh);
    const codes: unknown[] = [];
    for (const node of await cluster.form(["a", "new"], options)) {
      node.on("trouble", ({ error }) => codes.push(error.code));
      open(node);
    }
    await cluster.sleep("30s");
    expect(codes).toContain("ERR_MEMORY_LOST");
  });
});

test("a current replica continues although the others return later and do not open the map", () =>
  restarts(async (cluster, start) => {
    const old = [await start("a"), await start("b", "a"), await start("c", "a")] as const;
    await Promise.all(old.map((node) => open(node).ready()));
    await add(old[0]);
    await cluster.sleep("7s");
    await Promise.all(old.map((node) => node.close()));
    const a = await start("a");
    open(a);
    await cluster.sleep("15s");
    await Promise.all([start("b", "a"), start("c", "a")]);
    expect(await add(a)).toBe(2);
  }));

test("a map that passes from one replica to the next by its snapshot reports no loss", () =>
  restarts(async (cluster, start) => {
    const [a, b] = [await start("a"), await start("b", "a")];
    const troubles = troublesOf(a, b);
    await add(a);
    await open(a).close();
    await cluster.sleep("3s");
    expect(await add(b)).toBe(2);
    open(a);
    await cluster.sleep("15s");
    expect([await add(a), troubles]).toEqual([3, []]);
  }));

test("a halt names the restarted voters that have not opened the map", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], options);
    await Promise.all([a, b, c].map((node) => open(node).ready()));
    await add(a);
    await cluster.sleep("7s");
    const troubles = troublesOf(a);
    await Promise.all([cluster.kill(b), cluster.kill(c)]);
    await cluster.form(["b", "c"], options);
    await cluster.sleep("30s");
    const named = /^ERR_HALTED.*waits for the votes of [bc], [bc] \(at .*has opened the map/u;
    expect(troubles).toContainEqual(expect.stringMatching(named));
  });
});

/** The replicas end while "worker", which never opens the map, stays. Then a new instance opens the map. */
function withoutReplicas(
  how: "kill" | "close",
  program: (cluster: VirtualCluster, fresh: HearsayNode) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b", "worker"], options);
    await Promise.all([a, b].map((node) => open(node).ready()));
    await add(a);
    await cluster.sleep("10s");
    for (const node of [a, b]) await (how === "kill" ? cluster.kill(node) : node.close());
    await cluster.sleep("2s");
    const [fresh] = await cluster.form(["new"], options);
    await program(cluster, fresh);
  });
}

test("a new instance learns from another member that the replicas have left, and waits for them", () =>
  withoutReplicas("close", async (cluster, fresh) => {
    await expect(add(fresh)).rejects.toThrow("latest state is on the disk of b");
    for (const node of await cluster.form(["a", "b"], options)) open(node);
    await cluster.sleep("5s");
    expect(await add(fresh)).toBe(2);
  }));

test("replicas that had left report that a new cluster has started their map", () =>
  withoutReplicas("close", async (cluster, unused) => {
    await Promise.all([unused.close(), cluster.node("worker").close()]);
    const [fresh] = await cluster.form(["other"], options);
    await add(fresh);
    const back = await cluster.form(["a", "b"], options);
    const troubles = troublesOf(...back);
    for (const node of back) open(node);
    await cluster.sleep("30s");
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_MEMORY_LOST.*twice/u));
  }));

test("forceLeave of all replicas reports the loss", () =>
  withoutReplicas("kill", async (_, fresh) => {
    const troubles = troublesOf(fresh);
    await expect(add(fresh)).rejects.toMatchObject({ mayHaveRun: false });
    for (const name of ["a", "b"]) await fresh.forceLeave(name);
    expect(await add(fresh)).toBe(1);
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_MEMORY_LOST.*without a, b/u));
  }));
