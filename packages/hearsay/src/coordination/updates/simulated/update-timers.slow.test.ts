/** What an update of a map with a policy waits for, apart from its messages. */
import { expect, test, vi } from "vitest";
import type { Rings } from "../../rings/api/rings.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { SLICE_CALLS } from "../../../runtime/calls/time-slice.ts";

const UPDATES = 20;

/** Counts the timeouts and the waits for the event loop that consecutive updates cause at their leader. */
function waitsOf(names: string[], change: () => number | undefined | Promise<number>) {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 1 } });
  return cluster.run(async () => {
    const nodes = await cluster.form(names);
    for (const node of nodes) await node.map<number>("m", { policy: "majority" }).add("n");
    await cluster.sleep("3s");
    const leader = nodes[0]!;
    const map = leader.map<number>("m");
    await map.latest("n");
    await map.add("n");
    const { clock } = leader.openRings as Rings;
    const [wake, afterIo] = [vi.spyOn(clock, "wake"), vi.spyOn(clock, "afterIo")];
    for (let i = 0; i < UPDATES; i++) {
      await map.update("k", change, { optimistic: true, timeoutMs: 600_000 });
    }
    const timeouts = wake.mock.calls.filter(([at]) => at > clock.now() + 500_000).length;
    // The time slice only watches the event loop; no update waits for it here.
    const waits = afterIo.mock.calls.filter(([callback]) => callback.name !== "#renew");
    return { timeouts, iterations: waits.length };
  });
}

test("consecutive updates wait for no batch, and only an asynchronous function needs a timer", async () => {
  expect(await waitsOf(["a", "b", "c"], () => 1)).toEqual({ timeouts: 0, iterations: 0 });
  expect(await waitsOf(["a", "b", "c"], async () => 1)).toEqual({
    timeouts: UPDATES,
    iterations: 0,
  });
});

test.each([
  { why: "the leader is alone", names: ["a"], value: 1 },
  { why: "they write nothing", names: ["a", "b", "c"], value: undefined },
])("a loop of updates lets the event loop run although $why", async ({ names, value }) => {
  expect((await waitsOf(names, () => value)).iterations).toBeGreaterThanOrEqual(UPDATES - 1);
});

test.each([{ policy: "all" }, { policy: "majority" }] as const)(
  "a leader that polls lets its event loop run, with %j",
  (options) => {
    const cluster = new VirtualCluster({ seed: 1 });
    return cluster.run(async () => {
      const [node] = await cluster.form(["a"]);
      const map = node.map<number>("m", options);
      await map.add("n");
      await map.latest("n");
      await cluster.sleep(10);
      const refuse = () => map.update("n", () => Promise.reject(new Error("no"))).catch(() => {});
      for (const poll of [() => map.latest("n"), refuse]) {
        const iteration = vi.fn<() => void>();
        (node.openRings as Rings).clock.afterIo(iteration, () => 0);
        for (let i = 0; i < SLICE_CALLS; i++) await poll();
        expect(iteration).toHaveBeenCalled();
      }
    });
  },
);
