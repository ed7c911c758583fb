/** A leader that reaches its database but hardly any member does not halt the healthy members. */
import { expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { afflict } from "../../../../../simulator/src/test/half-broken.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

/** Returns the seconds until a healthy member has the sick leader's lock. */
function secondsUntilTakeOver(ailment: "outgoing loss" | "incoming loss", seed: number) {
  const cluster = new VirtualCluster({ seed });
  return cluster.run(async () => {
    const database = new VirtualDatabase(cluster);
    const sick = await cluster.launch({ name: "sick", database });
    const held = await sick.acquireLock("x");
    const a = await cluster.launch({ name: "a", database });
    const b = await cluster.launch({ name: "b", database });
    for (const node of [sick, a, b]) {
      node.on("trouble", () => {});
      await node.lock("y", () => {});
    }
    await cluster.sleep("2s");
    afflict(cluster, ailment, "sick", ["a", "b"]);
    const since = cluster.now();
    const next = await a.acquireLock("x", { timeoutMs: 900_000 });
    const seconds = (cluster.now() - since) / 1000;
    expect(held.signal.aborted).toBe(true);
    expect(next.token).toBeGreaterThan(held.token);
    await expect(b.lock("y", () => "ran", { timeoutMs: 3000 })).resolves.toBe("ran");
    return seconds;
  });
}

// The leader must see itself isolated twice, which depends on the packets that the loss lets pass.
test.each((["outgoing loss", "incoming loss"] as const).slice(0, sized(1, 2)))(
  "a leader with %s loses its lock before a healthy member gets it, usually within 90 s",
  async (ailment) => {
    const times: number[] = [];
    for (let seed = 1; seed <= sized(5, 21); seed++)
      times.push(await secondsUntilTakeOver(ailment, seed));
    expect(times.toSorted((a, b) => a - b)[times.length >> 1]).toBeLessThan(90);
  },
);
