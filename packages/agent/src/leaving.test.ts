import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { readinessOf } from "./http/routes/node-readiness.ts";
import { closeAndLeave } from "./leaving.ts";

const AGENT = { maps: { holdAll: true } };

test("a map in memory survives if each agent leaves when the next is ready", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 20 } });
  await cluster.run(async () => {
    let agent = await cluster.launch({ name: "a", ...AGENT });
    await agent.map("m").set("k", 1);
    for (const name of "bc") {
      const next = await cluster.launch({ name, seeds: [agent.name], ...AGENT });
      const whyNotReady = readinessOf(next);
      while ((await whyNotReady()) !== undefined) await cluster.sleep(1);
      expect(next.maps()).toMatchObject([{ name: "m", keys: 1 }]);
      await closeAndLeave(agent);
      agent = next;
    }
    expect(agent.map("m").get("k")).toBe(1);
  });
});

test("an agent waits 6 s for a transfer, reports it, and has left after 8 s", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"], AGENT);
    const troubles: string[] = [];
    a.on("trouble", ({ error }) => void troubles.push(`${error.code} ${error.message}`));
    await a.map("flags").set("k", 1, { copies: 1 });
    cluster.links.block("tcp", { kind: "way", from: ["a"], to: ["b"], both: true });
    await a.map("flags").set("k", 2);
    const from = cluster.now();
    await closeAndLeave(a);
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_TIMEOUT .*flags/u));
    expect(cluster.now() - from).toBeGreaterThanOrEqual(6000);
    expect(cluster.now() - from).toBeLessThanOrEqual(8000);
  });
});
