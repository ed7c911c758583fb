/** A service opens and closes a map for each request. */
import { expect, test, vi } from "vitest";
import { MapStore } from "../../../gossip/maps/protocol/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test.for([
  ["last-writer-wins", false],
  ["last-writer-wins", true],
  ["observed-remove", true],
] as const)(
  "a node that reopens a %s map stays one writer (it awaits ready: %s)",
  async ([conflict, awaitsReady], { onTestFinished }) => {
    const takeRows = vi.spyOn(MapStore.prototype, "takeRows");
    onTestFinished(() => takeRows.mockRestore());
    const cluster = new VirtualCluster({ seed: 1 });
    const [a, b] = await cluster.form(["a", "b"]);
    await cluster.run(async () => {
      const kept = a.map("m", { conflict });
      await kept.ready();
      for (let request = 0; request < 10; request++) {
        const map = b.map("m", { conflict });
        if (awaitsReady) await map.ready();
        await map.set(`key ${request}`, request);
        await map.close();
      }
      const rows = takeRows.mock.calls.flatMap(([taken]) => taken);
      const [writers, numbers] = [rows.map((row) => row.replica), rows.map((row) => row.number)];
      expect([kept.size, new Set(writers).size, new Set(numbers).size]).toEqual([10, 1, 10]);
    });
  },
);
