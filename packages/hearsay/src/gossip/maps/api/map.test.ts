/** The calls of maps, sets and counters, on one or two nodes. */
import { expect, test } from "vitest";
import { defineMap } from "../../../runtime/schemas/definitions.ts";
import { contentsOf, failureOf, simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";
import type { DurableCluster } from "../../../cluster/maps/api/test/durable-cluster.ts";
import {
  methodSpies,
  outcomeReader,
  takeArguments,
} from "../../../cluster/maps/api/test/port-doubles.ts";

const BYTE = {
  encode: (value: number) => Uint8Array.of(value),
  decode: (bytes: Uint8Array) => bytes[0]!,
};

/** The map "m", with a schema that takes 100 ms. */
function slowMap({ cluster }: DurableCluster) {
  const validate = (value: unknown) => cluster.sleep(100).then(() => ({ value: value as number }));
  return defineMap<number, number>("m", { "~standard": { validate } });
}

async function codesOf(...calls: Promise<unknown>[]): Promise<string> {
  const failures = (await Promise.all(calls.map(failureOf))) as { code?: string }[];
  return [...new Set(failures.map(({ code }) => code ?? "ok"))].join(" ");
}

test.for([false, true])(
  "a closed handle cannot touch the map that was opened after it; durable: %s",
  (durable) =>
    simulate(async ({ node }) => {
      const a = await node("a");
      const old = a.map<number>("m", { durable });
      const changes = old.changes();
      await old.close();
      const map = a.map<number>("m", { durable });
      await map.ready();
      await map.set("k", 1);
      await old.close();
      expect(
        await codesOf(
          old.set("k", 2),
          old.delete("k"),
          old.add("k"),
          old.update("k", () => 2),
          old.latest("k"),
          old.take("k"),
          old.clear(),
        ),
      ).toBe("ERR_STATE");
      expect([old.size, old.get("k"), (await changes.next()).done]).toEqual([0, undefined, true]);
      expect([map.get("k"), a.map("m") === map]).toEqual([1, true]);
    }),
);

test("a stopped node ends iterators and awaited writes, and its new maps never become ready", () =>
  simulate(async ({ node }) => {
    const a = await node("a");
    const next = a.map("idle").changes().next();
    const write = codesOf(a.map("m").set("k", 1, { copies: 1, timeoutMs: 60_000 }));
    await a.stop();
    expect([(await next).done, await write]).toEqual([true, "ERR_STATE"]);
    a.map("late");
    expect(await codesOf(a.map("late", { policy: "majority" }).ready(), a.hasMap("n"))).toBe(
      "ERR_STATE",
    );
  }));

test("ready() rejects if the map closes while it loads", () =>
  simulate(async ({ node, database }) => {
    database.delayMs = 100;
    const map = (await node("a")).map("m", { durable: true });
    expect(await codesOf(map.ready(), map.close())).toBe("ERR_STATE ok");
  }));

test("a name has one kind, one encoding and one merge function", () =>
  simulate(async ({ node }) => {
    const a = await node("a");
    const conflict = "observed-remove";
    const map = a.map("m", { conflict, encoding: BYTE, merge: () => 0 });
    expect(a.map("m")).toBe(map);
    expect(() => a.set("m")).toThrow("open already");
    expect(() => a.map("m", { conflict: "last-writer-wins" })).toThrow("open already");
    expect(() => a.map("m", { durable: true })).toThrow("open already");
    expect(() => a.map("m", { encoding: { ...BYTE, decode: () => 0 } })).toThrow("encoding");
    expect(() => a.map("m", { conflict, merge: () => 1 })).toThrow("merge");
    expect(await codesOf(map.add("k"))).toBe("ERR_OPTION");
  }));

test("contradictory options are refused", () =>
  simulate(async ({ node }) => {
    const a = await node("a");
    expect(() => a.map("m", { forwardUpdates: true })).toThrow("policy");
    expect(() => a.map("m", { durable: true, conflict: "observed-remove" })).toThrow("conflict");
    expect(() => a.map("m", { merge: () => 0 })).toThrow("merge");
    const [map, strict] = [a.map("m"), { strict: true }];
    expect(
      await codesOf(
        map.set("k", 1, strict),
        map.delete("k", strict),
        map.clear(strict),
        map.clear({ prefix: undefined } as never),
      ),
    ).toBe("ERR_OPTION");
  }));

test("keys and values may reach their limits in bytes, but not exceed them", () =>
  simulate(async ({ replica }) => {
    const map = await replica("a", { maps: { limits: { maxKeyBytes: 30, maxValueBytes: 4 } } });
    expect(await codesOf(map.set("€".repeat(10), 1234), map.set("k".repeat(30), 1))).toBe("ok");
    expect(await codesOf(map.set("€".repeat(11), 1), map.set("\uD800", 1))).toBe("ERR_OPTION");
    expect(
      await codesOf(
        map.set("k", 12_345),
        map.update("k", () => 12_345),
      ),
    ).toBe("ERR_MESSAGE_TOO_LARGE");
  }));

test("a full map refuses a write at once, also if the write waits for copies", () =>
  simulate(async ({ node }) => {
    const map = (await node("a", { maps: { limits: { maxEntries: 1 } } })).map("m");
    await map.set("first", 1);
    expect(await codesOf(map.set("k", 1), map.set("k", 1, { copies: 1 }))).toBe("ERR_QUEUE_FULL");
    expect(map.view().writes).toBe(1);
  }));

test.for([false, true])("an encoding may reuse its buffer; durable: %s", (durable) =>
  simulate(async ({ node }) => {
    const buffer = new Uint8Array(1);
    const encoding = { ...BYTE, encode: (value: number) => buffer.fill(value) };
    const map = (await node("a")).map("m", { encoding, durable });
    await map.ready();
    await Promise.all([map.set("x", 1), map.set("y", 0)]);
    expect(contentsOf(map)).toEqual({ x: 1, y: 0 });
  }),
);

test("an undecodable value is hidden from readers, and an update does not overwrite it", () =>
  simulate(async ({ node }) => {
    const { decode, watcher } = methodSpies("decode", "watcher");
    decode.mockImplementation(() => JSON.parse("{"));
    const map = (await node("a")).map<number>("m", {
      encoding: { ...BYTE, decode },
      policy: "all",
    });
    map.watch(watcher);
    await map.set("k", 1);
    expect([[...map], await map.latest("k"), watcher.mock.calls]).toEqual([[], undefined, []]);
    await expect(map.update("k", () => 2)).rejects.toThrow(SyntaxError);
    await map.delete("k");
    expect(takeArguments(watcher)).toMatchObject([{ type: "delete", isLocal: true }]);
  }));

test("reads, watchers and updates see concurrent values merged", () =>
  simulate(async ({ cluster, node }) => {
    const options = {
      conflict: "observed-remove",
      merge: (values: readonly number[]) => values[0]! + values[1]!,
      policy: "all",
    } as const;
    const [a, b] = [(await node("a")).map("m", options), (await node("b")).map("m", options)];
    const seen: unknown[] = [];
    a.watch(({ value }) => seen.push(value));
    await Promise.all([a.set("k", 1), b.set("k", 2)]);
    await cluster.until(() => [a, b].every((map) => map.view().conflicts === 1));
    expect([a.get("k"), await a.latest("k"), seen]).toEqual([3, 3, [1, 3]]);
    expect(await a.update("k", (value = 0) => value * 10)).toBe(30);
  }));

test.for(["delete", "clear", "close"] as const)(
  "%s does not overtake a write that is being validated",
  (call) =>
    simulate(async (scene) => {
      const map = (await scene.node("a")).map(slowMap(scene));
      await Promise.all([map.set("k", 1), call === "delete" ? map.delete("k") : map[call]()]);
      expect(map.has("k")).toBe(false);
    }),
);

test("with a slow schema, calls keep their order and time to live, and watchers come first", () =>
  simulate(async (scene) => {
    const map = (await scene.node("a")).map(slowMap(scene), { policy: "all" });
    await map.latest("k");
    expect(
      await Promise.all([
        map.set("k", 1),
        map.latest("k"),
        map.update("k", (value = 0) => value + 1),
      ]),
    ).toEqual([undefined, 1, 2]);
    const { watcher } = methodSpies("watcher");
    map.watch(watcher);
    await map.set("brief", 3, { ttlMs: 500 });
    expect(takeArguments(watcher).at(-1)).toMatchObject({ value: 3 });
    await scene.cluster.sleep("2s");
    expect(map.has("brief")).toBe(false);
  }));

test.for([false, true])(
  "a shutdown waits for a write that is being validated; durable: %s",
  (durable) =>
    simulate(async (scene) => {
      const [a, b] = [await scene.node("a"), await scene.node("b")];
      const [map, copy] = [a.map(slowMap(scene), { durable }), b.map("m", { durable })];
      await Promise.all([map.ready(), copy.ready()]);
      scene.database.delayMs = 50;
      const write = outcomeReader(map.set("k", 1));
      expect([await a.handOverMaps(1000), write()]).toEqual([[], undefined]);
      expect(durable ? await copy.latest("k") : copy.get("k")).toBe(1);
    }),
);

test("a shutdown names the durable maps whose writes have not committed", () =>
  simulate(async ({ cluster, database, replica }) => {
    const map = await replica("a");
    database.delayMs = 60_000;
    const write = failureOf(map.set("k", 1, { timeoutMs: 60_000 }));
    expect(await cluster.node("a").handOverMaps(100)).toEqual(["m"]);
    await cluster.node("a").stop();
    expect(await write).toMatchObject({ code: "ERR_STATE", mayHaveRun: true });
  }));

test("a set reports additions, deletions by prefix and expiry", () =>
  simulate(async ({ cluster, node }) => {
    const set = (await node("a")).set("s");
    const log: string[] = [];
    set.watch(({ type, element }) => log.push(`${type} ${element}`));
    await Promise.all([set.add("x1"), set.add("y1", { ttlMs: 500 })]);
    await set.clear({ prefix: "x" });
    expect([[...set], set.has("x1"), set.has("y1")]).toEqual([["y1"], false, true]);
    await cluster.sleep("2s");
    expect(log).toEqual(["add x1", "add y1", "delete x1", "delete y1"]);
  }));

test("every kind of write waits for its copies", () =>
  simulate(async ({ node }) => {
    const a = await node("a");
    const [map, set, options] = [a.map("m"), a.set("s"), { copies: 1, timeoutMs: 100 }];
    await Promise.all([map.set("x", 1), map.set("y", 1), set.add("x"), set.add("y")]);
    expect(
      await codesOf(
        map.delete("x", options),
        map.clear(options),
        set.delete("x", options),
        set.clear(options),
        set.add("z", options),
        a.counter("c").add(-2, options),
      ),
    ).toBe("ERR_TIMEOUT");
    expect(a.counter("c").value).toBe(-2);
  }));

test("hasMap finds open, saved, remote and durable maps without opening them", () =>
  simulate(async ({ cluster, node }) => {
    const a = await node("a", { maps: { snapshots: "data" } });
    await a.set("saved").add("x");
    await a.set("saved").close({ keepSnapshot: true });
    const b = await node("b");
    await Promise.all(
      [a.map("open"), b.counter("remote"), b.map("durable", { durable: true })].map((one) =>
        one.ready(),
      ),
    );
    await cluster.sleep("1s");
    for (const name of ["open", "saved", "remote", "durable", "missing"])
      expect(await a.hasMap(name), name).toBe(name !== "missing");
    expect(a.maps()).toHaveLength(1);
    expect(await (await node("c")).hasMap("remote"), "on a node that still joins").toBe(true);
  }));

test("both nodes report a name that they have opened as different kinds", () =>
  simulate(async ({ cluster, node, troubles }) => {
    const [a, b] = [await node("a"), await node("b")];
    await a.set("m").ready();
    await cluster.sleep("2s");
    b.counter("m");
    await cluster.sleep("2s");
    expect(troubles).toMatchObject([
      { node: "b", code: "ERR_KIND" },
      { node: "a", code: "ERR_KIND" },
    ]);
  }));

test("holdAll opens each store as its own kind", () =>
  simulate(async ({ cluster, node }) => {
    const [a, b] = [await node("a"), await node("b", { maps: { holdAll: true } })];
    a.counter("counter");
    a.set("set");
    a.map("observed-remove", { conflict: "observed-remove" });
    await cluster.until(() => b.maps().length === 3);
    for (const { name, kind } of b.maps()) expect(kind).toBe(name);
  }));

test("a closed map with a policy starts without it when it is opened again", () =>
  simulate(async ({ node }) => {
    const a = await node("a");
    await a.map("m", { policy: "majority" }).ready();
    await a.map("m").close();
    expect(await codesOf(a.map("m").take("k"))).toBe("ERR_OPTION");
    expect(await a.map<number>("m", { policy: "all" }).add("k")).toBe(1);
  }));
