import { expect, onTestFinished, test, vi } from "vitest";
import { MapStore } from "../../../gossip/maps/protocol/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test("a newcomer learns the size of a map before the first row arrives", () => {
  const announced: { rows: number; present: number }[] = [];
  const spy = vi.spyOn(MapStore.prototype, "expect");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: MapStore, rows) {
    announced.push({ rows, present: this.size });
  });
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [holder, newcomer] = await cluster.form(["holder", "newcomer"]);
    const map = holder.map<number>("m");
    await map.ready();
    for (let i = 0; i < 1000; i++) void map.set(`key ${i}`, i);
    await cluster.sleep("5s");
    await newcomer.map("m").ready();
    expect(announced[0]).toEqual({ rows: 1000, present: 0 });
  });
});
