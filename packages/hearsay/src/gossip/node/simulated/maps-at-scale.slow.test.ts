/** `gossip.map` in large and in old clusters, with hops of 5 to 15 ms. */
import { expect, test } from "vitest";
import { hasTurn } from "../../../../../../scripts/gate.mjs";
import type { MapStore } from "../../maps/protocol/index.ts";
import { fill, form, launch, namesOf, simulated } from "../test/gossip-maps.ts";

const KEYS = hasTurn(3) ? 10_000 : 1000;
const SIZES = hasTurn(3) ? { plumtree: 1000, pushpull: 200 } : { plumtree: 40, pushpull: 40 };

test.for(["plumtree", "pushpull"] as const)(
  "a write is everywhere within 1 s, and a long partition heals within 15 s: %s",
  (protocol) =>
    simulated(async (cluster) => {
      const nodes = await form(cluster, SIZES[protocol], { protocol });
      const [a, b] = nodes;
      const msUntilAllHave = async (keys: number): Promise<number> => {
        const since = cluster.now();
        while (nodes.some(({ map }) => map.size < keys) && cluster.now() - since < 20_000)
          await cluster.sleep(10);
        return cluster.now() - since;
      };
      await cluster.sleep("5s");
      await b.map.set("first", 1);
      expect(await msUntilAllHave(1)).toBeLessThan(1000);
      cluster.partition(...[0, 1].map((side) => namesOf(nodes.filter((_, i) => i % 2 === side))));
      await cluster.sleep("60s");
      await Promise.all([fill(a, KEYS / 2), fill(b, KEYS / 2)]);
      await cluster.sleep("2s");
      cluster.repair();
      expect(await msUntilAllHave(KEYS + 1)).toBeLessThan(15_000);
    })(),
);

test("a map works after 20,000 past writers", () =>
  simulated(async (cluster) => {
    const nodes = await form(cluster, 3);
    const [a, b] = nodes;
    // A writer's id is all that a process leaves in a map, and 20,000 processes would take minutes.
    const store: MapStore = Reflect.get(a.map, "store");
    for (let i = 0; i < 20_000; i++) {
      store.map.writer = `past${String(i).padStart(6, "0")}`;
      await a.map.set(`k${i % 100}`, i);
      if (i % 100 === 99) await cluster.sleep(1);
    }
    await cluster.sleep("5s");
    const late = await launch(cluster, "late");
    await late.map.ready({ complete: true });
    expect([late.map.size, late.map.get("k99")]).toEqual([100, 19_999]);
    await cluster.sleep("5s");
    cluster.partition(["n0", "late"], ["n1", "n2"]);
    await cluster.sleep("30s");
    await Promise.all([late.map.delete("k0"), b.map.set("k1", "new")]);
    cluster.repair();
    nodes.push(late);
    await cluster.until(
      () => nodes.every(({ map }) => map.size === 99 && map.get("k1") === "new"),
      { within: "15s" },
    );
    await cluster.sleep("70s");
    const before = b.gossip.stats().totalBytesSent;
    await cluster.sleep("10s");
    expect(b.gossip.stats().totalBytesSent - before).toBeLessThan(10 * 500);
  })());
