/** A publisher that closes while its subscribers refuse connections. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test.for([
  ["gets the messages when its proxy is back", "2500ms", [1], []],
  ["is reported if its proxy stays down", "20s", [], ["ERR_TIMEOUT"]],
  ["is not awaited once it is dead", undefined, [], []],
] as const)("a subscriber that refuses connections %s", async ([, downFor, values, codes]) => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [20, 80] } });
  await cluster.run(async () => {
    const got = { values: [] as unknown[], codes: [] as string[] };
    const [a, b] = await cluster.form(["a", "b"]);
    a!.on("trouble", ({ error }) => got.codes.push(error.code));
    b!.subscribe("room", ({ value }) => got.values.push(value));
    await a!.publish("other", 0);
    await cluster.sleep("6s");
    if (downFor === undefined) await cluster.kill(b!);
    else cluster.restartProxy(a!, downFor);
    await a!.publish("room", 1);
    const startedAt = cluster.now();
    await a!.close();
    expect(got).toEqual({ values, codes });
    if (downFor === undefined) expect(cluster.now() - startedAt).toBeLessThan(2000);
  });
});
