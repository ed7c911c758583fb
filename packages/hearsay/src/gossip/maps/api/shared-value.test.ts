/** Watching and writing a map. */
import { expect, test } from "vitest";
import type { Instant } from "../../../core/kernel/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { MapWrites } from "./map-writes.ts";
import type { WritingHost } from "./map-writes.ts";
import { WRITE_OPTIONS } from "./write-options.ts";

test("a map is iterated by its changes, and a watcher that has ended counts no more", async () => {
  const cluster = new VirtualCluster();
  const flags = (await cluster.launch({ name: "a" })).map("flags");
  const keys: string[] = [];
  const unwatch = flags.watch(({ key }) => keys.push(key));
  await cluster.run(() => flags.set("first", 1));
  const changes = flags[Symbol.asyncIterator]();
  unwatch();
  unwatch();
  await cluster.run(() => flags.set("second", 2));
  expect((await changes.next()).value).toMatchObject({ type: "set", key: "second", value: 2 });
  expect([keys, flags.view().watchers]).toEqual([["first"], 1]);
});

test("a signal ends the wait for copies, and the value stays set", async () => {
  const cluster = new VirtualCluster();
  const flags = (await cluster.launch({ name: "a" })).map("flags");
  const wait = new AbortController();
  cluster.setTimeout(() => wait.abort(new Error("enough")), 100);
  const set = cluster.run(() => flags.set("dark", true, { copies: 1, signal: wait.signal }));
  await expect(set).rejects.toThrow("enough");
  expect(flags.get("dark")).toBe(true);
});

test("a write that the machine takes later settles as the machine decides", async () => {
  const waiting: ((error?: Error) => void)[] = [];
  const host: WritingHost = {
    isAlone: false,
    replicasOf: () => [],
    now: () => 0 as Instant,
    wallMs: () => 0,
    after: () => () => {},
    store: () => undefined,
    nextTurn() {},
    command: (_, done) => void (done && waiting.push(done)),
  };
  const writes = new MapWrites(host, 1);
  const write = (key: string) => writes.write("m", { type: "delete", key }, WRITE_OPTIONS.defaults);
  const outcomes = Promise.allSettled([write("taken"), write("refused")]);
  waiting[0]?.();
  waiting[1]?.(new Error("full"));
  expect(await outcomes).toMatchObject([{ status: "fulfilled" }, { reason: { message: "full" } }]);
});
