/** What all backends have in common, and the changes from one backend to another. */
import { describe, expect, test, vi } from "vitest";
import type { MapOptions } from "../../../gossip/maps/api/open-options.ts";
import { contentsOf, failureOf, simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";

describe.each<MapOptions<number>>([{ policy: "all" }, { policy: "majority" }, { durable: true }])(
  "a map with %j",
  (options) => {
    test("refuses invalid arguments before anything runs", () =>
      simulate(async ({ node }) => {
        const map = (await node("a")).map<number>("m", options);
        await map.ready();
        const fn = vi.fn<() => number>(() => 1);
        const keys = ["€".repeat(342), 7 as never, "\uD800"];
        const lookups = options.durable ? keys : [7 as never];
        const large = "v".repeat(65_535) as never;
        const refusals = {
          "ERR_OPTION key": keys
            .flatMap((key) => [map.set(key, 1), map.delete(key), map.update(key, fn), map.add(key)])
            .concat(lookups.flatMap((key) => [map.latest(key), map.take(key)]))
            .map(failureOf),
          "ERR_OPTION fn": [failureOf(map.update("k", 1 as never))],
          "ERR_OPTION copies": [
            map.set("k", 1, { strict: true }),
            map.delete("k", { strict: true }),
            map.clear({ strict: true }),
          ].map(failureOf),
          "ERR_MESSAGE_TOO_LARGE limits.maxValueBytes": [
            map.set("k", large),
            map.update("k", () => large),
          ].map(failureOf),
        };
        for (const [expected, errors] of Object.entries(refusals)) {
          const [code, option] = expected.split(" ");
          for (const error of await Promise.all(errors)) {
            expect(error).toMatchObject({ code, option });
            expect(error).not.toHaveProperty("mayHaveRun", true);
          }
        }
        expect([fn.mock.calls.length, map.size]).toEqual([0, 0]);
        expect(await map.add("k".repeat(1024))).toBe(1);
      }));

    test("keeps its backend while it is open, and its data if it is reopened during its close", () =>
      simulate(async ({ node }) => {
        const [a, b] = [await node("a"), await node("b")];
        const first = a.map<number>("m", options);
        await Promise.all([first.ready(), b.map("m", options).ready()]);
        expect(() => a.map("m", { durable: !options.durable })).toThrow(
          "with which the map was opened",
        );
        const closed = Promise.all([first.set("k", 1), first.close()]);
        const second = a.map<number>("m", options);
        await Promise.all([closed, second.ready()]);
        await second.set("later", 2);
        expect(second).not.toBe(first);
        expect(contentsOf(second)).toEqual({ k: 1, later: 2 });
      }));
  },
);

test.each<MapOptions<number>>([{ policy: "all" }, { policy: "majority" }])(
  "a migration from %j copies writes both ways, and delays updates until it ends",
  (options) =>
    simulate(async ({ cluster, database, node, replica }) => {
      const old = await node("old");
      const plain = old.map<number>("m", options);
      await plain.ready();
      await Promise.all([
        plain.add("n"),
        plain.set("gone", 1),
        plain.set("k", 1),
        plain.set("brief", 1, { ttlMs: 60_000 }),
      ]);
      const durable = await replica("new");
      expect(contentsOf(durable)).toEqual({ n: 1, gone: 1, k: 1, brief: 1 });
      expect(database.row("m", "brief")?.expiresAt).toBeGreaterThan(cluster.wallMs());
      const sum = durable.add("n");
      await Promise.all([durable.set("k", 2), plain.delete("gone")]);
      await cluster.sleep(500);
      expect([plain.get("k"), durable.has("gone"), await plain.add("n")]).toEqual([2, false, 2]);
      await old.close();
      expect([await sum, durable.view().isMigrating]).toEqual([3, false]);
    }),
);

test("a token that is too long for a key is missing, so a client cannot make take reject", () =>
  simulate(async ({ node }) => {
    const maps = [await node("a"), await node("b")].map((one) =>
      one.map("m", { policy: "majority" }),
    );
    const key = "k".repeat(5000);
    for (const map of maps) {
      await map.ready();
      expect([await map.latest(key), await map.take(key)]).toEqual([undefined, undefined]);
    }
  }));

test("a map that is only held follows its program to the database", () =>
  simulate(async ({ cluster, node, replica }) => {
    const [agent, old] = [await node("agent", { maps: { holdAll: true } }), await node("old")];
    await old.map("m").set("n", 1, { copies: 1 });
    await old.close();
    expect(await (await replica("new")).add("n")).toBe(2);
    await cluster.sleep(100);
    expect([agent.map("m").get("n"), agent.map("m").view().isDurable]).toEqual([2, true]);
  }));

test("a replica that rolls back gets the contents of the durable map", () =>
  simulate(async ({ node, replica }) => {
    await (await replica("new")).set("k", 1);
    const plain = (await node("old")).map<number>("m");
    await plain.ready();
    expect(contentsOf(plain)).toEqual({ k: 1 });
  }));
