/** A new ring waits for every listed instance, because an unreachable instance may have bootstrapped the ring already. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { troublesOf } from "../../../node/test/troubles.ts";

test("the first lock waits for an unreachable instance, and a trouble names its address", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, , c] = await cluster.form(["ann", "bob", "cem"], { discovery: "auto" });
    await cluster.sleep("10s");
    const troubles = troublesOf(a);
    cluster.partition(["ann", "bob"], ["cem"]);
    let hasRun = false;
    const locked = a.lock("invoices", () => (hasRun = true), { policy: "majority" });
    await cluster.sleep("12s");
    expect(hasRun).toBe(false);
    expect(troubles).toEqual([
      expect.stringMatching(`^ERR_HALTED: ring hearsay.locks .* lists ${c.address},`),
    ]);
    cluster.repair();
    expect(await locked).toBe(true);
  });
});
