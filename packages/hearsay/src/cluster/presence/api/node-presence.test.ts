import { expect, onTestFinished, test, vi } from "vitest";
import { HearsayError } from "../../../core/kernel/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import type { ChannelListener } from "../../channels/api/listener-calls.ts";
import { NodePresence } from "./node-presence.ts";
import type { PresenceDiff } from "./presence.ts";

test("a watcher that has ended gets no more changes, and the others do", async () => {
  const cluster = new VirtualCluster();
  const room = (await cluster.launch({ name: "a" })).presence("lobby");
  const calls: string[] = [];
  const unwatch = room.watch(() => calls.push("first"));
  room.watch(() => calls.push("second"));
  room.track("ann");
  await cluster.sleep(10);
  unwatch();
  room.track("bob");
  await cluster.sleep(10);
  expect(calls).toEqual(["first", "second", "second"]);
});

test.each([
  ["ERR_QUEUE_FULL", 1],
  ["ERR_STATE", 0],
] as const)("entries that the channel refuses with %s make %d troubles", async (code, count) => {
  const troubles: Error[] = [];
  let listener: ChannelListener<unknown> = {};
  const refusal = Promise.reject(new HearsayError(code, "refused"));
  const open = (_: string, given: typeof listener) => ((listener = given), { post: () => refusal });
  const host = {
    calls: undefined as never,
    trouble: (error: Error) => void troubles.push(error),
    threw: () => expect.unreachable(),
  };
  new NodePresence("a", host, { open } as never, { coverage: "complete" }).open();
  listener.up?.("b");
  await expect(refusal).rejects.toThrow("refused");
  expect(troubles).toHaveLength(count);
});

test("the metas of a crowded key are parsed only when read, as they were at the change", async () => {
  const cluster = new VirtualCluster();
  const room = (await cluster.launch({ name: "a" })).presence<string>("lobby");
  const metas = Array.from({ length: 100 }, (_, tab) => `tab ${tab}`);
  const tabs = metas.map((meta) => room.track("guest", meta));
  const diffs: PresenceDiff<string>[] = [];
  room.watch((diff) => diffs.push(diff));
  const parse = vi.spyOn(JSON, "parse");
  onTestFinished(() => parse.mockRestore());
  for (const tab of tabs.slice(0, 2)) {
    tab.untrack();
    await cluster.sleep(10);
  }
  expect(parse).not.toHaveBeenCalledWith('"tab 50"');
  expect(diffs.map(({ updates }) => updates)).toEqual(
    [1, 2].map((gone) => [{ key: "guest", metas: metas.slice(gone) }]),
  );
  expect(diffs[0]?.updates[0]?.metas).toBe(diffs[0]?.updates[0]?.metas);
});
