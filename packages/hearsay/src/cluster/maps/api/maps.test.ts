/** The maps of a node with a disk that fails, after a long partition, and at their end. */
import { expect, onTestFinished, test, vi } from "vitest";
import { KIND_NAMES, storeNameOf } from "../../../gossip/maps/protocol/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { troublesOf } from "../../../node/test/troubles.ts";
import { Maps } from "./maps.ts";

const ON_DISK = { snapshots: "data", snapshotEveryMs: 100 };

/** The list grows by the maps of each node that starts. */
function startedMaps(): Maps[] {
  const start = vi.spyOn(Maps.prototype, "start");
  onTestFinished(() => start.mockRestore());
  return start.mock.contexts as Maps[];
}

test("a full disk is one trouble, however many maps it hits", async () => {
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a", maps: ON_DISK });
  const troubles = troublesOf(a);
  cluster.disk(a).isFull = true;
  for (const name of ["flags", "routes"]) await cluster.run(() => a.map(name).set("k", 1));
  await cluster.sleep("5s");
  const report = /^ERR_SNAPSHOT: .* cannot be written.*ENOSPC.*2 maps: flags, routes$/u;
  expect(troubles).toEqual([expect.stringMatching(report)]);
  expect((await cluster.run(() => a.examine())).snapshots).toHaveLength(2);
});

test("with holdAll, the maps of a disk are opened as soon as it can be read", async () => {
  const cluster = new VirtualCluster();
  const first = await cluster.launch({ name: "a", maps: { ...ON_DISK, holdAll: true } });
  await cluster.run(() =>
    first
      .map("flags")
      .set("dark", true)
      .then(() => first.close()),
  );
  cluster.disk("a").isDenied = true;
  const a = await cluster.restart("a");
  await cluster.sleep("1s");
  expect(a.maps()).toEqual([]);
  cluster.disk(a).mend();
  await cluster.sleep("3s");
  expect(a.maps()).toMatchObject([{ name: "flags", keys: 1 }]);
});

// A counter is compacted only after more than a thousand processes: see
// `killed-writers.slow.test.ts`.
test.each([
  [0, "compacted its entries. Additions that only one side has seen may be lost: check the value"],
  [
    5,
    "compacted its entries. The node has reapplied its own additions from that time .5.. Additions",
  ],
])(
  "a counter that was compacted without this node is a trouble: %d added again",
  async (addedAgain, message) => {
    const started = startedMaps();
    const troubles = troublesOf(await new VirtualCluster().launch({ name: "a" }));
    const event = {
      type: "mapSeparated",
      map: storeNameOf(KIND_NAMES.counter, "hits"),
      addedAgain,
    };
    started[0]?.deliver(event);
    expect(troubles).toEqual([expect.stringMatching(`^ERR_SEPARATED: counter hits: .*${message}`)]);
  },
);

test("handOverAll transfers the last writes, and save writes their snapshot", async () => {
  const started = startedMaps();
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"], {
    maps: { snapshots: "data", snapshotEveryMs: 60_000 },
  });
  const maps = started[0] as Maps;
  await cluster.run(async () => {
    await Promise.all([a, b].map((node) => node.map("flags").ready()));
    await a.map("flags").set("dark", true);
    await maps.handOverAll(1000);
    expect([b.map("flags").get("dark"), cluster.disk(a).files]).toEqual([true, []]);
    await maps.save();
    expect(cluster.disk(a).files).toEqual([expect.stringContaining("flags")]);
  });
});

/** A node whose map "m" keeps loading, because the only other replica is paused. */
async function loadingMap() {
  const started = startedMaps();
  const cluster = new VirtualCluster({ seed: 1 });
  const [a, b] = await cluster.form(["a", "b"]);
  await cluster.run(() => b.map("m").set("k", 1));
  await cluster.sleep("1s");
  cluster.pause(b);
  return { cluster, a, b, map: a.map("m"), maps: started[0] as Maps };
}

test("a long wait for a copy is reported, and fails ready() only during the shutdown", async () => {
  const { cluster, a, map, maps } = await loadingMap();
  const troubles = troublesOf(a);
  const event = { type: "mapWaits", map: "m", members: ["b"] };
  maps.deliver(event);
  expect(maps.stats).toEqual({ open: 1, loading: 1 });
  await maps.flushAll(0, "begin");
  maps.deliver(event);
  await expect(cluster.run(() => map.ready())).rejects.toThrow("has left the cluster");
  expect(troubles).toEqual([expect.stringContaining("keeps waiting")]);
});

test("after the loss of the last replica, ready() rejects only with complete", async () => {
  const { cluster, b, map } = await loadingMap();
  await cluster.kill(b);
  await cluster.run(async () => {
    await expect(map.ready({ complete: true })).rejects.toMatchObject({ code: "ERR_SEPARATED" });
    await map.ready({ complete: false });
  });
});

test("writes are refused from the last hand-over on, and new maps from the last snapshot on", async () => {
  const started = startedMaps();
  const cluster = new VirtualCluster({ seed: 1 });
  const a = await cluster.launch({ name: "a" });
  const maps = started[0] as Maps;
  await cluster.run(async () => {
    await maps.flushAll(100, "await");
    await a.map("m").set("k", 1);
    await maps.flushAll(100, "last");
    await expect(a.map("m").set("k", 2)).rejects.toThrow("is stopping");
    await maps.save();
    await expect(a.map("late").ready()).rejects.toThrow("is stopping");
  });
});
