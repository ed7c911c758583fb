import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const LATENCY_MS = 20;
const OPTIONS = { policy: "majority" } as const;

/** The one-way delays from a follower's release until another follower has the lock. */
async function delaysOfHandOver(names: string[]): Promise<number> {
  const cluster = new VirtualCluster();
  return cluster.run(async () => {
    const nodes = await cluster.form(names);
    for (const node of nodes) await node.lock("x", () => {}, OPTIONS);
    cluster.links.setLatency(LATENCY_MS);
    await cluster.sleep("3s");
    const leader = nodes[0]!.openRings.find("hearsay.locks")?.group.leader;
    const [holder, waiter] = nodes.filter(({ name }) => name !== leader);
    const first = await holder!.acquireLock("x", OPTIONS);
    const waiting = waiter!.acquireLock("x", OPTIONS);
    await cluster.sleep("1s");
    const releasedAt = cluster.now();
    await first.release();
    expect((await waiting).token).toBeGreaterThan(first.token);
    return Math.round((cluster.now() - releasedAt) / LATENCY_MS);
  });
}

test("among three members, a lock passes in one round trip", async () => {
  expect(await delaysOfHandOver(["a", "b", "c"])).toBe(2);
});

test.each([4, 5])("among %i members, the next holder waits for the commit", async (count) => {
  expect(await delaysOfHandOver(["a", "b", "c", "d", "e"].slice(0, count))).toBe(4);
});

test("a passing lock reaches the third member 5 ms later, so a paused next holder stops no other lock", () => {
  const cluster = new VirtualCluster();
  return cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"]);
    for (const node of nodes) await node.lock("x", () => {}, OPTIONS);
    cluster.links.setLatency(LATENCY_MS);
    await cluster.sleep("3s");
    const name = nodes[0].openRings.find("hearsay.locks")!.group.leader!;
    const [leader, waiter] = [cluster.node(name), nodes.find((node) => node.name !== name)!];
    const first = await leader.acquireLock("x", OPTIONS);
    const waiting = waiter.lock("x", ({ token }) => token, OPTIONS);
    await cluster.sleep(300);
    cluster.pause(waiter.name, "1s");
    const releasedAt = cluster.now();
    await first.release();
    const grantedAt = await leader.lock("y", () => cluster.now(), OPTIONS);
    expect(Math.round(grantedAt - releasedAt)).toBe(4 * LATENCY_MS + 5);
    expect(await waiting).toBeGreaterThan(first.token);
  });
});

test("a signal that is first read after the lock was lost is aborted", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b", "c"]);
    await a.lock("x", () => {}, OPTIONS);
    await cluster.sleep("3s");
    let reason: unknown;
    const locked = a.lock(
      "x",
      async (run) => {
        cluster.partition(["a"], ["b", "c"]);
        await cluster.sleep("6s");
        reason = run.signal.reason;
      },
      OPTIONS,
    );
    await expect(locked).rejects.toMatchObject({ code: "ERR_LEASE_LOST" });
    expect(reason).toMatchObject({ code: "ERR_LEASE_LOST" });
  });
});
