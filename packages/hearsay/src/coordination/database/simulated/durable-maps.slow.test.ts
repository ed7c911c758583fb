/** Durable maps: the database orders the writes, and the nodes are caches. */
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { Database } from "../../../core/kernel/index.ts";
import { readRecording } from "../../../core/recording/index.ts";
import { replayNode } from "../../../node/machine/replayed-node.ts";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import { contentsOf, failureOf, simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";

const range = (length: number, first = 0): number[] => Array.from({ length }, (_, i) => first + i);

function changesOf(map: ReplicatedMap<number>): string[] {
  const changes: string[] = [];
  map.watch(({ key, value, isLocal }) => changes.push(`${key}=${value}${isLocal ? " here" : ""}`));
  return changes;
}

describe("writes", () => {
  test("resolve after their commit, and reach all watchers within milliseconds", () =>
    simulate(async ({ cluster, database, three, troubles }) => {
      const [a, b, c] = await three();
      const [here, there] = [changesOf(b), changesOf(c)];
      await b.set("k", 1);
      expect([b.get("k"), database.row("m", "k")?.value]).toEqual([1, Uint8Array.of(0x31)]);
      await b.delete("k");
      await cluster.sleep(20);
      expect([here, there]).toEqual([
        ["k=1 here", "k=undefined here"],
        ["k=1", "k=undefined"],
      ]);
      await cluster.sleep("5s");
      expect([here.length, there.length, troubles]).toEqual([2, 2, []]);
      expect(a.view()).toMatchObject({ isDurable: true, isMigrating: false, deleted: 1 });
    }));

  test("in a row share their gossip, which a later request does not overtake", () =>
    simulate(async ({ cluster, database, three }) => {
      const [a, b] = await three();
      database.delayMs = 0.1;
      cluster.node("b").handle("last", () => b.get("k9"));
      await cluster.node("a").requestTo("b", "last");
      const arrivals = new Set<number>();
      b.watch(() => arrivals.add(cluster.now()));
      for (const i of range(10)) await a.set(`k${i}`, i);
      expect(await cluster.node("a").requestTo("b", "last")).toBe(9);
      expect(arrivals.size).toBeLessThan(5);
    }));

  test("of a long burst reach each replica once and within 20 ms, and precede each request", () =>
    simulate(async ({ cluster, database, three }) => {
      const [a, b, c] = await three();
      const otherOf = (name: string) => cluster.node(name).map<number>("other", { durable: true });
      const [otherA, otherB] = [otherOf("a"), otherOf("b")];
      await Promise.all([otherA.ready(), otherB.ready()]);
      database.delayMs = 0.1;
      cluster.node("b").handle("read", () => [b.get("k"), otherB.get("k")]);
      await cluster.node("a").requestTo("b", "read");
      const [atB, writtenAt, delays] = [changesOf(b), [] as number[], [] as number[]];
      c.watch(({ value }) => delays.push(cluster.now() - Number(writtenAt[value as number])));
      const answers = [];
      for (const i of range(500)) {
        await Promise.all([a.set("k", i), otherA.set("k", i)]);
        writtenAt.push(cluster.now());
        if (i % 50 === 0) answers.push(cluster.node("a").requestTo("b", "read"));
      }
      await cluster.sleep(50);
      const behind = (await Promise.all(answers)).filter(
        (read, i) => Math.min(...(read as number[])) < 50 * i,
      );
      expect([behind, atB]).toEqual([[], range(500).map((i) => `k=${i}`)]);
      expect(Math.max(...delays) - Math.min(...delays)).toBeGreaterThan(10);
      expect(Math.max(...delays) - Number(delays[0])).toBeLessThan(22);
    }));

  test("of one iteration share a statement, across maps and in the order of each key", () =>
    simulate(async ({ cluster, database, replica }) => {
      const map = await replica("a");
      const other = cluster.node("a").map<number>("other", { durable: true });
      await cluster.sleep(100);
      const before = database.calls["rows.write"];
      const writes = range(100).flatMap((i) => [map.set(`k${i % 10}`, i), other.set("k", i)]);
      await Promise.all([...writes, map.delete("k0")]);
      expect([map.size, map.get("k9"), other.get("k")]).toEqual([9, 99, 99]);
      expect(database.calls["rows.write"] - before).toBe(1);
    }));

  test("survive a restart of all nodes, in more than one page", () =>
    simulate(async ({ cluster, replica }) => {
      const map = await replica("a");
      await Promise.all(range(2500).map((i) => map.set(`${i % 2 ? "odd" : "even"}:${i}`, i)));
      await map.clear({ prefix: "odd:" });
      await map.add("invoice");
      await cluster.kill("a");
      const next = await replica("b");
      expect([next.size, [...next.keys({ prefix: "odd:" })]]).toEqual([1251, []]);
      expect(await next.add("invoice")).toBe(2);
    }));

  test("expire by the database's clock", () =>
    simulate(async ({ cluster, three }) => {
      const [a, b, c] = await three();
      cluster.stepClock("b", "1h");
      const changes = changesOf(c);
      await b.set("k", 7, { ttlMs: 2000 });
      await cluster.sleep(1900);
      expect([a, b, c].map((map) => map.get("k"))).toEqual([7, 7, 7]);
      await cluster.sleep(200);
      expect([a.size, b.size, changes]).toEqual([0, 0, ["k=7", "k=undefined"]]);
      expect([await a.latest("k"), await a.add("k")]).toEqual([undefined, 1]);
    }));

  test('with copies: "all" wait for the other replicas, and name those that are silent', () =>
    simulate(async ({ cluster, three }) => {
      const [a, b, c] = await three();
      expect(await a.set("k", 1, { copies: "all" })).toEqual({ copies: 2, unconfirmed: [] });
      expect([b.get("k"), c.get("k")]).toEqual([1, 1]);
      cluster.pause("c", "2s");
      expect(await a.delete("k", { copies: "all" })).toEqual({ copies: 1, unconfirmed: ["c"] });
      await a.set("k", 2, { copies: 9 });
    }));

  test("in flight are awaited by close() of the map and of the node", () =>
    simulate(async ({ cluster, database, three }) => {
      const [a, b, c] = await three();
      database.commitDelayMs = 500;
      const writes = [a.set("a", 1), b.set("b", 2), b.update("u", () => 3)];
      await Promise.all([a.close(), cluster.node("b").close()]);
      await Promise.all(writes);
      await cluster.sleep(20);
      expect(contentsOf(c)).toEqual({ a: 1, b: 2, u: 3 });
      const again = cluster.node("a").map<number>("m", { durable: true });
      await again.ready();
      expect(again.size).toBe(3);
    }));

  test("are refused beyond the limits of maps", () =>
    simulate(async ({ replica }) => {
      const map = await replica("a", { maps: { limits: { maxEntries: 1, maxValueBytes: 3 } } });
      await map.set("k", 1);
      const calls = [map.set("k", 1234), map.set("more", 1), map.set("\ud800", 1)];
      expect(await Promise.all(calls.map(failureOf))).toMatchObject([
        { code: "ERR_MESSAGE_TOO_LARGE" },
        { code: "ERR_QUEUE_FULL" },
        { code: "ERR_OPTION" },
      ]);
    }));
});

test("the option needs a database, the last writer to win, and a map that was opened with it", () =>
  simulate(async ({ cluster, node }) => {
    const without = await cluster.launch({ name: "without" });
    expect(() => without.map("m", { durable: true })).toThrow(/option database/);
    const one = await node("a");
    expect(() => one.map("m", { durable: true, conflict: "observed-remove" })).toThrow(/conflict/);
    expect(one.map("m", { durable: true })).toBe(one.map("m"));
    one.map("plain");
    expect(() => one.map("plain", { durable: true })).toThrow(/with which the map was opened/);
  }));

describe("updates", () => {
  test.for(seeds(2, 20))("of several nodes give each number once: seed %d", (seed) =>
    simulate(async ({ three }) => {
      const maps = await three();
      const calls = range(60).map((i) => {
        const map = maps[i % 3] as ReplicatedMap<number>;
        return i < 30 ? map.add("n") : map.update("n", (n = 0) => n + 1);
      });
      expect(new Set(await Promise.all(calls))).toEqual(new Set(range(60, 1)));
      expect(await maps[0].latest("n")).toBe(60);
      expect(maps.map((map) => map.view().writes)).toEqual([20, 20, 20]);
    }, seed),
  );

  test("with a slow function are not starved by a busy key", () =>
    simulate(async ({ cluster, three }) => {
      const [a, b] = await three();
      const busy = { isOver: false, adds: 0 };
      const adding = (async () => {
        for (; !busy.isOver; busy.adds++) await a.add("n");
      })();
      await b.update("n", async (n = 0) => (await cluster.sleep(50), n + 1_000_000));
      busy.isOver = true;
      await adding;
      expect(await b.latest("n")).toBe(1_000_000 + busy.adds);
    }));

  test("take one statement, and trust no outcome that rests on a stale row", () =>
    simulate(async ({ cluster, database, three }) => {
      const [a, b] = await three();
      const before = { ...database.calls };
      await b.update("own", () => 1);
      expect(database.calls).toMatchObject({
        "rows.write": before["rows.write"] + 1,
        "rows.read": before["rows.read"],
      });
      cluster.partition(["a", "c"], ["b"]);
      await Promise.all(["thrown", "skipped", "swapped"].map((key) => a.set(key, 1)));
      expect(b.size).toBe(1);
      const needsValue = (n: number | undefined): number => {
        if (n === undefined) throw new Error("no value");
        return n + 1;
      };
      expect(await b.update("thrown", needsValue)).toBe(2);
      expect(await b.update("skipped", (n) => n && n + 1)).toBe(2);
      expect(await b.update("swapped", (n = 0) => n + 1)).toBe(2);
      expect(await failureOf(b.update("absent", needsValue))).toMatchObject({
        message: "no value",
      });
    }));

  test("recognize their own write after a lost reply", () =>
    simulate(async ({ cluster, database, replica }) => {
      const map = await replica("a");
      database.losesAnswers = true;
      cluster.setTimeout(() => database.mend(), 300);
      expect(await map.add("n")).toBe(1);
      expect(await map.latest("n")).toBe(1);
    }));

  test("are not repeated if another write hides whether they have happened", () =>
    simulate(async ({ cluster, database, three }) => {
      const [a, b] = await three();
      database.losesAnswers = true;
      const lost = failureOf(a.add("n"));
      await cluster.until(() => database.row("m", "n") !== undefined);
      database.mend();
      database.refused.add("a");
      expect(await b.add("n")).toBe(2);
      database.mend();
      expect(await lost).toMatchObject({ code: "ERR_DATABASE", mayHaveRun: true });
      expect(await a.latest("n")).toBe(2);
    }));

  test("refuse to add to what is not a whole number", () =>
    simulate(async ({ replica }) => {
      const map = await replica("a");
      await map.set("n", 1.5);
      expect(await failureOf(map.add("n"))).toMatchObject({ code: "ERR_HANDLER" });
    }));
});

describe("polling", () => {
  test("brings the write of a node that died before it could gossip", () =>
    simulate(async ({ cluster, database, three }) => {
      const [a, b, c] = await three();
      database.commitDelayMs = 100;
      void failureOf(b.set("k", 1));
      await cluster.sleep(50);
      await cluster.kill("b");
      await cluster.sleep(1100);
      expect([a.get("k"), c.get("k")]).toEqual([1, 1]);
    }));

  test("costs one query a second, whatever the nodes and their maps", () =>
    simulate(async ({ cluster, database, node }) => {
      for (const i of range(6)) {
        const one = await node(`n${i}`);
        await Promise.all([`own${i}`, "m"].map((name) => one.map(name, { durable: true }).ready()));
      }
      await cluster.sleep("5s");
      await cluster.node("n3").map("m").set("gossiped", 1);
      const before = { ...database.calls };
      await cluster.sleep("30s");
      expect(database.calls["rows.changes"] - before["rows.changes"]).toBe(30);
      expect(database.calls["rows.read"]).toBe(before["rows.read"]);
      expect(database.calls["rows.cleanUp"] - before["rows.cleanUp"]).toBe(3);
      // The poller does not have this map.
      const write = { map: "own5", key: "k", writer: "w", value: Uint8Array.of(0x31) };
      await database.connect(undefined).rows.write([{ ...write, ttlMs: undefined }]);
      await cluster.sleep(1100);
      expect(cluster.node("n5").map("own5").get("k")).toBe(1);
    }));

  test("a clean-up continues until its backlog is gone", () =>
    simulate(async ({ cluster, database, node }) => {
      const { claimTick } = database.connect(undefined);
      const claim = (key: number) =>
        claimTick({ ring: "r", key: `${key}`, claimant: "a", keepMs: 1 });
      await Promise.all(Array.from({ length: 2001 }, (_, key) => claim(key)));
      await node("a");
      await cluster.until(() => database.calls["rows.cleanUp"] > 0);
      await cluster.sleep("5s");
      expect(database.calls["rows.cleanUp"]).toBe(3);
    }));

  test("nodes without maps clean up their ticks, unless a node with maps does", () =>
    simulate(async ({ cluster, database, node }) => {
      const cleanUps = async (): Promise<number> => {
        await cluster.sleep("3s");
        const before = database.calls["rows.cleanUp"];
        await cluster.sleep("20s");
        return database.calls["rows.cleanUp"] - before;
      };
      for (const name of ["a", "b"]) await node(name, { maps: false });
      expect(await cleanUps()).toBe(2);
      await node("c");
      expect(await cleanUps()).toBe(2);
    }));

  test.for(["partition", "poller without a database"])("continues with a %s", (fault) =>
    simulate(async ({ cluster, database, three }) => {
      const [, b, c] = await three();
      if (fault === "partition") cluster.partition(["a", "b"], ["c"]);
      else {
        cluster.partition(["b"], ["a", "c"]);
        database.cutOff.add("a");
      }
      await b.set("k", 1);
      await cluster.sleep(3100);
      expect(c.get("k")).toBe(1);
    }),
  );

  test("lets no key return from a node that was paused for longer than deletions are kept", () =>
    simulate(async ({ cluster, database, three }) => {
      const [a, b, c] = await three({ maps: { forgetAfterMs: 60_000 } });
      await a.set("old", 1);
      await a.set("stays", 1);
      // The answer to this write waits at the paused node.
      const late = failureOf(c.set("late", 1));
      await cluster.sleep(0.5);
      cluster.pause("c");
      await cluster.sleep("2s");
      expect(a.get("late")).toBe(1);
      await Promise.all([a.delete("old"), a.delete("late")]);
      await cluster.sleep("100s");
      expect(database.row("m", "old")).toBeUndefined();
      const changes = changesOf(b);
      cluster.resume("c");
      await late;
      await cluster.sleep("20s");
      expect([changes, contentsOf(c)]).toEqual([[], { stays: 1 }]);
    }));
});

describe("outages", () => {
  test.for([
    ["isDown", false],
    ["isPaused", true],
  ] as const)("%s: reads continue, writes fail in time, and all resumes", ([fault, mayHaveRun]) =>
    simulate(async ({ cluster, database, three, troubles }) => {
      const [a, b] = await three();
      await a.set("k", 1);
      database[fault] = true;
      const began = cluster.now();
      const failure = await failureOf(b.set("late", 2, { timeoutMs: 2000 }));
      expect(failure).toMatchObject({ code: "ERR_DATABASE", mayHaveRun });
      expect([cluster.now() - began < 2010, b.get("k")]).toEqual([true, 1]);
      await cluster.sleep("20s");
      expect(troubles.filter(({ message }) => message.includes("Durable maps"))).toHaveLength(3);
      database.mend();
      await b.set("k", 3);
      await cluster.sleep("7s");
      expect(contentsOf(a)).toEqual(mayHaveRun ? { k: 3, late: 2 } : { k: 3 });
    }),
  );

  test("an update of a node that has never reached the database names the outage", () =>
    simulate(async ({ cluster, database }) => {
      database.isDown = true;
      const node = cluster.createNode({ name: "a", database: database.client("a") });
      await node.start();
      const failure = await failureOf(node.map<number>("m", { durable: true }).add("n"));
      expect(failure).toMatchObject({ code: "ERR_DATABASE", mayHaveRun: false });
    }));

  test("a write that commits late does not undo a later deletion", () =>
    simulate(async ({ cluster, database, three }) => {
      const [a, b] = await three();
      database.commitDelayMs = 20_000;
      await failureOf(a.set("k", 1));
      database.mend();
      await b.delete("k");
      await cluster.sleep("20s");
      expect([a.has("k"), await b.latest("k")]).toEqual([false, undefined]);
    }));

  test("a restore is reported, and all nodes reload", () =>
    simulate(async ({ cluster, database, three, troubles }) => {
      const maps = await three();
      const [a, b] = maps;
      await Promise.all([a.set("changed", 1), a.set("deleted", 1)]);
      const backup = database.backup();
      await Promise.all([b.set("changed", 2), b.delete("deleted"), b.set("new", 2)]);
      await cluster.sleep("2s");
      database.restore(backup);
      await cluster.sleep("2s");
      for (const map of maps) expect(contentsOf(map)).toEqual({ changed: 1, deleted: 1 });
      const reports = troubles.filter(({ received }) => received === "restored");
      expect(reports.map(({ node }) => node).sort()).toEqual(["a", "b", "c"]);
      expect(await b.add("changed")).toBe(2);
    }));

  test("nodes with different schemas report each other, and keep their rows apart", () =>
    simulate(async ({ cluster, database, replica, troubles }) => {
      const inSchema = (name: string, schema: string): Database => ({
        name,
        connect(id) {
          const { rows } = database.client(name).connect(schema);
          return { ...database.client(name).connect(id), rows, schema };
        },
      });
      const a = await replica("a", { database: inSchema("a", "one") });
      const b = await replica("b", { database: inSchema("b", "two") });
      const c = await replica("c", { database: inSchema("c", "two") });
      await Promise.all([a.set("k", 1), b.set("k", 2)]);
      expect(await b.set("only", 2, { copies: "all" })).toEqual({ copies: 1, unconfirmed: ["a"] });
      await cluster.sleep(20);
      const contents = [{ k: 1 }, { k: 2, only: 2 }, { k: 2, only: 2 }];
      expect([a, b, c].map((map) => contentsOf(map))).toEqual(contents);
      await cluster.sleep("8s");
      expect([a, b, c].map((map) => contentsOf(map))).toEqual(contents);
      expect(troubles.map(({ node, code, received }) => [node, code, received]).sort()).toEqual([
        ["a", "ERR_OPTION", "two"],
        ["b", "ERR_OPTION", "one"],
        ["c", "ERR_OPTION", "one"],
      ]);
    }));

  test("a failover that loses a commit before any poll has seen it is reported too", () =>
    simulate(async ({ cluster, database, replica, troubles }) => {
      const withValidCursors = (name: string): Database => ({
        name,
        connect(id) {
          const services = database.client(name).connect(id);
          const changes: typeof services.rows.changes = async (...args) => {
            return { ...(await services.rows.changes(...args)), isRestored: false };
          };
          return { ...services, rows: { ...services.rows, changes } };
        },
      });
      const a = await replica("a", { database: withValidCursors("a") });
      const b = await replica("b", { database: withValidCursors("b") });
      await cluster.sleep("2s");
      const backup = database.backup();
      await b.set("lost", 1, { copies: "all" });
      database.restore(backup);
      expect(a.get("lost")).toBe(1);
      await cluster.sleep("5s");
      expect([a.size, b.size]).toEqual([0, 0]);
      expect(troubles.filter(({ received }) => received === "restored")).toHaveLength(2);
    }));
});

test("a recording replays writes, a migration and an outage, from wherever it begins", async () => {
  const texts: string[] = [];
  const sink = {
    begin: (): void => void texts.push(""),
    write: (text: string): void => void (texts[texts.length - 1] += text),
  };
  await simulate(async ({ cluster, database, node, replica }) => {
    const old = await node("old");
    await old.map("m").set("imported", 1);
    const map = await replica("a", { recording: { sink, maxBytes: 0x1_0000, payloads: true } });
    await map.set("exported", 1);
    await old.close();
    const other = await replica("b");
    for (const i of range(40)) {
      database.losesAnswers = i === 20;
      const calls = [map.add("n"), other.add("n"), map.set(`k${i}`, i, { ttlMs: 100 })];
      cluster.setTimeout(() => database.mend(), 10);
      await Promise.all(calls.map(failureOf));
    }
    await cluster.node("a").close();
  });
  expect(texts.length).toBeGreaterThan(1);
  for (const text of texts) {
    const { replayer } = replayNode(readRecording(text));
    while (replayer.step() !== undefined);
    expect(replayer.differences).toBe(0);
  }
});
