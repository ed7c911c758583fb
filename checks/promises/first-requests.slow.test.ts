/** The previous release does not know the greeting that precedes a first request. */
import { between, VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const KEYS = Array.from({ length: 99 }, (_, i) => `key-${i}`);
const LATENCY_MS = 20;

/** Closes the old node. No gossip reaches `a`, which sends its first request after the delay. */
function closeAndAsk(delayMs: number) {
  const cluster = new VirtualCluster({
    seed: 1,
    network: { latencyMs: LATENCY_MS },
    makeNode: (options, ports) => (options.name === "old" ? makeOld(options, ports) : undefined),
  });
  return cluster.run(async () => {
    let runs = 0;
    const [a, old] = await cluster.form(["a", "old", "c"], {}, (node) => {
      node.handle("count", () => void runs++);
    });
    await cluster.sleep("10s");
    const key = KEYS.find((one) => a.ring("count").owner(one) === "old") as string;
    cluster.links.block("udp", between(["a"], ["old", "c"]));
    const began = cluster.now();
    const closed = old.close().then(() => {
      cluster.links.unblock("udp");
      return cluster.now() - began;
    });
    await cluster.sleep(delayMs);
    await a.request("count", key);
    return { closeMs: await closed, runs };
  });
}

test("a first request to a closing node of the previous release runs once", async () => {
  const { closeMs } = await closeAndAsk(5000);
  for (let delayMs = closeMs - 1; delayMs >= 0; delayMs -= LATENCY_MS) {
    expect(await closeAndAsk(delayMs)).toMatchObject({ runs: 1 });
  }
});
