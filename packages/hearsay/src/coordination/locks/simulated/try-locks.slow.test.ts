import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const TRY = { policy: "majority", timeoutMs: 0 } as const;

const attempt = (node: HearsayNode) =>
  node.lock("x", () => "taken", TRY).catch(({ received, message }) => received ?? message);

const votersOf = (node: HearsayNode) =>
  node.openRings.find("hearsay.locks")?.group.state?.committed?.length;

describe("with timeoutMs: 0", () => {
  test("the first call of a cluster gets the lock, and a call for a held lock fails at once", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b", "c"]);
      const lock = await a.acquireLock("x", TRY);
      expect(await attempt(b)).toBe("held");
      const askedAt = cluster.now();
      expect([await attempt(a), await attempt(b)]).toEqual(["held", "held"]);
      expect(cluster.now() - askedAt).toBeLessThan(50);
      await lock.release();
      expect(await attempt(b)).toBe("taken");
    });
  });

  test.each(seeds(1, 20))(
    "a lock is free as soon as its release returns, seed %i",
    async (seed) => {
      const cluster = new VirtualCluster({ seed });
      await cluster.run(async () => {
        const nodes = await cluster.form(["a", "b", "c", "d"]);
        cluster.links.setLatency([1, 40]);
        for (let i = 0; i < 40; i++) {
          expect(await attempt(nodes[Math.floor(cluster.random() * 4)]!)).toBe("taken");
        }
      });
    },
  );

  test("of calls at the same time, exactly one gets the lock", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"]);
      const calls = await Promise.allSettled(nodes.map((node) => node.acquireLock("x", TRY)));
      expect(calls.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
    });
  });

  test("a blocked holder delays the answer by one beat, and a lost quorum is named", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const [a, b, c] = await cluster.form(["a", "b", "c"]);
      await attempt(a);
      await attempt(c);
      await b.acquireLock("x", TRY);
      cluster.pause("b", "3s");
      const askedAt = cluster.now();
      expect(await attempt(c)).toBe("held");
      expect(cluster.now() - askedAt).toBeLessThan(600);
      cluster.partition(["a", "b"], ["c"]);
      await cluster.sleep("5s");
      expect(await attempt(c)).toContain("this node sees 1 of 3");
    });
  });
});

describe("acquireLock", () => {
  test("holds the lock until it is disposed of, and a second release does nothing", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"]);
      const first = await a.acquireLock("x", { policy: "majority" });
      const waiting = b.acquireLock("x", { policy: "majority" });
      expect(await Promise.race([waiting, cluster.sleep("1m")])).toBeUndefined();
      await first[Symbol.asyncDispose]();
      expect((await waiting).token).toBeGreaterThan(first.token);
      await first.release();
      expect(await attempt(a)).toBe("held");
    });
  });

  test("aborts its signal and fails its release when the lease is lost", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const [a] = await cluster.form(["a", "b", "c"]);
      const lock = await a.acquireLock("x", { policy: "majority" });
      cluster.partition(["a"], ["b", "c"]);
      await cluster.until(() => lock.signal.aborted, { within: "6s" });
      await expect(lock.release()).rejects.toMatchObject({ code: "ERR_LEASE_LOST" });
    });
  });
});

describe("a lock whose policy is given per call", () => {
  test.each([
    [3, {}, 8000],
    [20, {}, 8000],
    [3, { discovery: "auto" }, 250],
    [2, { discovery: "auto" }, 500],
  ])("survives the crash of its only user among %i nodes with %j", async (size, options, ms) => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const names = Array.from({ length: size }, (_, i) => `n${i}`);
      const nodes = await cluster.form(names, options, (node) => node.on("trouble", () => {}));
      const first = await nodes[0]!.acquireLock("x", { policy: "majority" });
      expect(votersOf(nodes[0]!)).toBe(Math.min(size, 3));
      await cluster.kill(nodes[0]!);
      const killedAt = cluster.now();
      const second = await nodes
        .at(-1)!
        .acquireLock("x", { policy: "majority", timeoutMs: 20_000 });
      expect(cluster.now() - killedAt).toBeLessThan(ms);
      expect(second.token).toBeGreaterThan(first.token);
    });
  });

  test("loses its standby voters when three nodes use it, or none", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c", "d", "e", "f"]);
      const [users, others] = [nodes.slice(0, 3), nodes.slice(3)];
      for (const node of users) await attempt(node);
      await cluster.sleep("2s");
      expect(votersOf(users[0]!)).toBe(3);
      for (const node of users) await cluster.sleep("1s").then(() => node.close());
      await cluster.sleep("2s");
      // No standby keeps the old policy alive.
      expect(await others[0]!.lock("x", () => 1, { policy: "oldest", timeoutMs: 3000 })).toBe(1);
    });
  });

  test("gets another standby voter when one crashes", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const [a] = await cluster.form(["a", "b", "c", "d", "e"]);
      await attempt(a);
      const view = () => a.openRings.find("hearsay.locks")!.group.state!.committed!;
      const lost = view()[1]!.name;
      await cluster.kill(lost);
      await cluster.until(() => view().length === 3 && view().every(({ name }) => name !== lost));
    });
  });
});
