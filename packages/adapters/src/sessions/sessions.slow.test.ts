import type { HearsayError, HearsayNode } from "hearsay";
import { VirtualCluster, VirtualDatabase, way } from "hearsay/sim";
import { expect, test } from "vitest";
import { programNode } from "../node/program-node.ts";
import { inVirtualTime, withThreeNodes } from "../test/cluster.ts";
import { SESSION_OPTIONS, Sessions } from "./sessions.ts";
import type { SessionOptions } from "./sessions.ts";

const MAP = "hearsay.sessions sessions";
const GONE = { code: "ENOENT" };

/** As the frameworks hand it over. */
class Session {
  readonly user: string;
  readonly cookie: object;

  constructor(cluster: VirtualCluster, user: string, maxAge = 100_000) {
    this.user = user;
    this.cookie = { path: "/", expires: new Date(cluster.wallMs() + maxAge) };
  }
}

function open(node: HearsayNode, options: SessionOptions = {}): Sessions {
  return new Sessions(programNode(node), SESSION_OPTIONS.resolve(options));
}

function withThreeStores(
  program: (stores: [Sessions, Sessions, Sessions], cluster: VirtualCluster) => Promise<void>,
) {
  return withThreeNodes(async ([a, b, c], cluster) => {
    const stores: [Sessions, Sessions, Sessions] = [open(a), open(b), open(c)];
    await Promise.all(stores.map((store) => store.ready()));
    await cluster.sleep("2s");
    await program(stores, cluster);
  });
}

test("a login is known and a logout holds at every instance at once", () =>
  withThreeStores(async (stores, cluster) => {
    cluster.links.cut({ kind: "way", from: ["a"], to: ["b"], both: true });
    for (let i = 0; i < 9; i++) {
      const [from, to] = [stores[i % 3]!, stores[Math.floor(i / 3)]!];
      await from.set(`id ${i}`, new Session(cluster, "ann"));
      expect(await to.get(`id ${i}`)).toMatchObject({ user: "ann" });
      await to.destroy(`id ${i}`);
      expect(await from.get(`id ${i}`)).toBeNull();
    }
  }));

test("a request that began before a logout does not log in again", () =>
  withThreeStores(async ([a, b], cluster) => {
    await a.set("id", new Session(cluster, "ann"));
    await b.destroy("id");
    await a.touch("id", new Session(cluster, "ann", 500_000));
    await expect(a.set("id", new Session(cluster, "ann, changed"))).rejects.toMatchObject(GONE);
    expect(await b.get("id")).toBeNull();
  }));

test("a logout refuses late saves for an hour", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const store = open(await cluster.launch({ name: "a" }));
  await cluster.run(async () => {
    await store.set("id", new Session(cluster, "ann"));
    await store.destroy("id");
  });
  const saveAfter = async (wait: string): Promise<unknown> => {
    await cluster.sleep(wait);
    await cluster.run(() => store.set("id", new Session(cluster, "ann")));
    return cluster.run(() => store.get("id"));
  };
  await expect(saveAfter("59m")).rejects.toMatchObject(GONE);
  expect(await cluster.run(() => store.get("id"))).toBeNull();
  expect(await saveAfter("2m")).toMatchObject({ user: "ann" });
});

test("the logout of an id without a session refuses late saves only for a minute", () =>
  withThreeStores(async ([a, b], cluster) => {
    await a.destroy("id");
    const saveAfter = async (wait: string): Promise<unknown> => {
      await cluster.sleep(wait);
      await b.set("id", new Session(cluster, "ann"));
      return a.get("id");
    };
    await expect(saveAfter("59s")).rejects.toMatchObject(GONE);
    expect(await a.get("id")).toBeNull();
    expect(await saveAfter("2s")).toMatchObject({ user: "ann" });
  }));

test("the logout on a replica that lacks the session still holds for an hour", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const nodes = await cluster.form(["a", "b"], { database });
  const [a, b] = [open(nodes[0]), open(nodes[1])];
  await cluster.run(() => a.set("id", new Session(cluster, "ann")));
  await cluster.sleep("30s");
  expect(nodes[1].map(MAP).size).toBe(0);
  await cluster.run(() => b.destroy("id"));
  await cluster.sleep("59m");
  await expect(cluster.run(() => a.set("id", new Session(cluster, "ann")))).rejects.toMatchObject(
    GONE,
  );
  expect(await cluster.run(() => a.get("id"))).toBeNull();
});

function generation(name: string, fields: object = {}): object {
  return { ...fields, __fastifySessionMetadata: { generation: name } };
}

test("compareAndSet needs a live session of the expected generation", () =>
  withThreeStores(async ([a, b, c], cluster) => {
    await expect(a.compareAndSet("id", "id", {})).rejects.toMatchObject(GONE);
    await a.set("id", generation("id", { user: "ann" }));
    expect(await b.get("id")).toEqual({ user: "ann" });
    await b.compareAndSet("id", "id", generation("second", { user: "bob" }));
    // Neither an old request, nor one whose cookie has expired, affects the new generation.
    for (const stale of [generation("id"), new Session(cluster, "ann", -1)]) {
      await expect(c.compareAndSet("id", "id", stale)).rejects.toMatchObject(GONE);
    }
    await cluster.sleep("10s");
    const current = generation("second", { user: "bob" });
    expect(await c.get("id")).toEqual(current);
    await expect(c.compareAndSet("id", "id", current)).rejects.toMatchObject(GONE);
    await c.compareAndSet("id", "second", current);
    await a.destroy("id");
    await expect(c.compareAndSet("id", "second", current)).rejects.toMatchObject(GONE);
    await a.set("short", new Session(cluster, "ann", 1000));
    await cluster.sleep("1s");
    await expect(b.compareAndSet("short", "short", {})).rejects.toMatchObject(GONE);
  }));

test("of concurrent regenerations one wins, and none undoes a concurrent logout", () =>
  withThreeStores(async (stores) => {
    for (const [i, store] of stores.entries()) {
      const regenerate = (id: string) => {
        return stores.map((one, n) => one.compareAndSet(id, id, generation(`new ${n}`)));
      };
      for (const id of [`raced ${i}`, `ended ${i}`]) await store.set(id, {});
      const results = await Promise.allSettled(regenerate(`raced ${i}`));
      const winners = results.flatMap(({ status }, n) => (status === "fulfilled" ? n : []));
      expect([await store.get(`raced ${i}`)]).toEqual(winners.map((n) => generation(`new ${n}`)));
      await Promise.all([
        store.destroy(`ended ${i}`),
        Promise.allSettled(regenerate(`ended ${i}`)),
      ]);
      expect(await store.get(`ended ${i}`)).toBeNull();
    }
  }));

test.each([0, 1, 2])("instance %i says so when it is cut off, and is right after a pause", (i) =>
  withThreeStores(async (stores, cluster) => {
    const names = ["a", "b", "c"];
    const [lone, other] = [stores[i]!, stores[(i + 1) % 3]!];
    for (const id of ["cut", "paused"]) await lone.set(id, new Session(cluster, "ann"));
    cluster.partition([names[i]!], names.toSpliced(i, 1));
    await other.destroy("cut");
    for (const wait of ["0s", "1m"]) {
      await cluster.sleep(wait);
      await expect(lone.get("cut")).rejects.toThrow("cannot confirm the session");
      await expect(lone.destroy("paused")).rejects.toThrow("cannot confirm the session");
    }
    cluster.repair();
    await cluster.sleep("30s");
    expect(await lone.get("cut")).toBeNull();
    await lone.set("late", new Session(cluster, "bob"));
    cluster.pause(names[i]!);
    await other.destroy("late");
    cluster.resume(names[i]!);
    expect(await lone.get("late")).toBeNull();
  }),
);

test("a request costs no write, and a session lives while it is used", () =>
  withThreeStores(async ([a, b, c], cluster) => {
    let writes = 0;
    cluster
      .node("c")
      .map(MAP)
      .watch(() => void writes++);
    await a.set("touched", new Session(cluster, "ann"));
    await a.set("saved", new Session(cluster, "bob"));
    for (let second = 0; second < 150; second++) {
      await cluster.sleep("1s");
      await b.touch("touched", new Session(cluster, "ann"));
      await b.set("saved", new Session(cluster, "bob"));
    }
    expect(writes).toBeLessThanOrEqual(2 + 2 * 15);
    await cluster.sleep("89s");
    expect(await c.all()).toHaveLength(2);
    await cluster.sleep("11s");
    expect(await c.get("touched")).toBeNull();
    await cluster.sleep("5s");
    expect(cluster.node("c").map(MAP).size).toBe(0);
  }));

test("a save that undoes a change is written, also if the copy here is behind", () =>
  withThreeStores(async (stores, cluster) => {
    for (const [i, store] of stores.entries()) {
      const other = stores[(i + 1) % 3]!;
      await store.set("id", new Session(cluster, "first"));
      await cluster.sleep(100);
      await other.set("id", new Session(cluster, "second"));
      await store.set("id", new Session(cluster, "first"));
      expect(await other.get("id")).toMatchObject({ user: "first" });
    }
  }));

test("the map and errors show no id, and clear ends all sessions", () =>
  withThreeStores(async ([a, b], cluster) => {
    await a.set("secret-id", new Session(cluster, "ann"));
    await cluster.sleep(100);
    const shown = JSON.stringify(Array.from(cluster.node("b").map(MAP)));
    expect(shown).toContain("ann");
    expect(shown).not.toContain("secret-id");
    const error = await a.set("secret-id", { big: "x".repeat(2 << 20) }).catch(String);
    expect(error).toMatch(/bytes/u);
    expect(error).not.toContain("secret-id");
    await expect(a.set("id", { big: "x".repeat(70_000) })).rejects.toMatchObject({
      code: "ERR_MESSAGE_TOO_LARGE",
      message: expect.stringMatching(/^the session was not stored: .*65536 bytes/u),
    });
    await b.clear();
    expect(await a.get("secret-id")).toBeNull();
  }));

test("a lone instance works, and leaves the policy of other maps alone", () =>
  inVirtualTime(async (cluster) => {
    const node = await cluster.launch({ name: "a" });
    const store = open(node, { ttlMs: 5000 });
    // A node without seeds starts no ring in its first 5 s, which the session would not outlive.
    await cluster.sleep("5s");
    await store.set("id", { user: "ann" });
    expect(await store.get("id")).toEqual({ user: "ann" });
    await cluster.sleep("5s");
    expect(await store.get("id")).toBeNull();
    const other = await cluster.launch({ name: "b", seeds: ["a"] });
    await expect(node.map<number>("views").add("page")).rejects.toThrow("needs a database or a");
    await other.map<number>("views", { policy: "all" }).add("page");
    expect(await node.map<number>("views", { policy: "all" }).add("page")).toBe(2);
    await node.close();
    await expect(store.get("id")).rejects.toMatchObject({ code: "ERR_STATE" });
  }));

test("wrong options are refused", () => {
  for (const options of [{ ttl: 5 }, { ttlMs: 0 }, { name: "" }, { timeoutMs: "1" }]) {
    expect(() => SESSION_OPTIONS.resolve(options as SessionOptions)).toThrow(
      expect.objectContaining({ code: "ERR_OPTION" }),
    );
  }
});

test.each([1, 3, 4])("calls wait through the election after a crash, seed %i", async (seed) => {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 5] } });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"]);
    const stores = new Map(nodes.map((node) => [node.name, open(node)]));
    await Promise.all(Array.from(stores.values(), (store) => store.ready()));
    await cluster.sleep("3s");
    const owner = nodes[0].rings()[0]!.coordinator!;
    await cluster.kill(owner);
    stores.delete(owner);
    const calls = [];
    for (let i = 0; i < 60; i++) {
      for (const store of stores.values()) calls.push(store.get("id").catch(String));
      await cluster.sleep(10);
    }
    expect(new Set(await Promise.all(calls))).toEqual(new Set([null]));
  });
});

test("a session with a value that JSON would lose is refused, with its path", () =>
  withThreeStores(async ([a]) => {
    await expect(a.set("id", { cart: new Map() })).rejects.toThrow("value.cart is a Map");
  }));

test.each(["kill", "pause"] as const)(
  "a %s of the leader costs about 6 s and no session",
  (fault) =>
    withThreeStores(async ([a, b], cluster) => {
      await a.set("id", { user: "ann" });
      const leader = cluster.node("a").rings()[0]!.coordinator!;
      await cluster[fault](leader);
      const began = cluster.now();
      expect(await (leader === "a" ? b : a).get("id")).toEqual({ user: "ann" });
      expect(cluster.now() - began).toBeLessThan(7000);
    }),
);

/** Starts a write on a follower, and pauses two leaders in a row before either can answer it. */
async function writeWhileLeadersPause(
  cluster: VirtualCluster,
  write: (store: Sessions) => Promise<void>,
  options?: SessionOptions,
) {
  const nodes = await cluster.form(["a", "b", "c", "d", "e"]);
  // The writer joins the ring last, so it wins no election.
  for (const node of nodes.slice(0, -1)) await open(node).ready();
  const store = open(nodes[4], options);
  await store.ready();
  await store.set("id", { user: "ann" });
  await cluster.sleep("2s");
  const leader = () => nodes[4].rings()[0]!.coordinator;
  const first = leader()!;
  cluster.pause(first);
  const began = cluster.now();
  const outcome = write(store)
    .catch((error: HearsayError) => error.code)
    .then((code) => ({ store, code, tookMs: cluster.now() - began }));
  while ((leader() ?? first) === first) await cluster.sleep(10);
  expect(leader()).not.toBe("e");
  cluster.pause(leader()!);
  return outcome;
}

test.each([
  ["set", (store: Sessions) => store.set("id", { user: "bob" }), { user: "bob" }],
  ["destroy", (store: Sessions) => store.destroy("id"), null],
  [
    "compareAndSet",
    (store: Sessions) => store.compareAndSet("id", "id", generation("second")),
    generation("second"),
  ],
])("%s survives the loss of two leaders in a row", (_name, write, expected) =>
  inVirtualTime(async (cluster) => {
    const { store, code } = await writeWhileLeadersPause(cluster, write);
    expect(code).toBeUndefined();
    expect(await store.get("id")).toEqual(expected);
  }),
);

test("one timeout covers all attempts of a write", () =>
  inVirtualTime(async (cluster) => {
    const { code, tookMs } = await writeWhileLeadersPause(cluster, (store) => store.destroy("id"), {
      timeoutMs: 3500,
    });
    expect(code).toBe("ERR_TIMEOUT");
    expect(tookMs).toBeCloseTo(3500, -1);
  }));

test("a retried regeneration keeps a later change of the new generation", () =>
  inVirtualTime(
    async (cluster) => {
      const nodes = await cluster.form(["a", "b", "c", "d", "e"]);
      const stores = nodes.map((node) => ({ name: node.name, store: open(node) }));
      await Promise.all(stores.map(({ store }) => store.ready()));
      await stores[0]!.store.set("id", {});
      await cluster.sleep("3s");
      const leader = nodes[0].rings()[0]!.coordinator!;
      const [first, second] = stores.filter(({ name }) => name !== leader);
      let isSettled = false;
      const retried = first!.store
        .compareAndSet("id", "id", generation("new", { user: "ann" }))
        .finally(() => (isSettled = true));
      // The request arrives and commits, but its answer is lost.
      await cluster.sleep(25);
      cluster.links.setLoss(1, way([leader], [first!.name]));
      await second!.store.compareAndSet("id", "new", generation("new", { user: "bob" }));
      expect(isSettled).toBe(false);
      await cluster.kill(leader);
      await retried;
      expect(await second!.store.get("id")).toMatchObject({ user: "bob" });
    },
    { latencyMs: 10 },
  ));
