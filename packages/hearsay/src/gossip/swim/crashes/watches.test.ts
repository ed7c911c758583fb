/** Whom a node watches, and which ends of a watch count. */
import { describe, expect, test } from "vitest";
import { NO_PEER } from "../../../core/kernel/index.ts";
import type { Incarnation } from "../../../core/kernel/index.ts";
import { ScriptedMembership, watching } from "./test/scripted-membership.ts";

const watched = (node: ScriptedMembership) => [...node.watches.keys()].toSorted();
const isAccused = (node: ScriptedMembership) => node.run(1700).changes.includes("fail a crashed");

describe("a node watches", () => {
  test("the same two members in any order of their joins", () => {
    const names = [..."abcdefghij"];
    const node = new ScriptedMembership();
    for (const name of names) node.join(name).run(100);
    expect(watched(node)).toHaveLength(2);
    expect(watched(watching(names.toReversed()))).toEqual(watched(node));
  });

  test("the next member when a watched member has gone", () => {
    const node = watching("abcd");
    const [gone = ""] = watched(node);
    node.receive(gone, { type: "dead", node: gone, from: gone, incarnation: 1 as Incarnation });
    expect(watched(node.run(100))).toHaveLength(2);
    expect(watched(node)).not.toContain(gone);
  });

  test.for(["previous", "serf", "tcpOnly"] as const)("no member that is %s", (kind) => {
    expect(watched(new ScriptedMembership().join("a").join("b", kind).run(500))).toEqual(["a"]);
  });

  test.for([{ watches: false }, { lastCall: false }, { tcpPing: false }, { suspicion: false }])(
    "nobody with %o",
    (config) => {
      expect(watching("ab", config).history.effectsOf("dial")).toEqual([]);
    },
  );

  test("in the toolkit only with the option", () => {
    const dials = (config: object) =>
      new ScriptedMembership(config, { knowsCrashes: false }).join("a").run(500).effectsOf("dial");
    expect([dials({}).length, dials({ watches: true }).length]).toEqual([0, 1]);
  });

  test("nobody after it has left", () => {
    expect(watched(watching("ab").command({ type: "leave", id: 1 }).run(5000))).toEqual([]);
  });
});

describe("a watch", () => {
  test("is renewed on the same connection every 100 s", () => {
    const node = watching("a").run(250_000);
    expect(node.timesOf("request a")).toEqual([100_050, 200_050]);
    expect(node.log.effectsOf("dial")).toEqual([]);
  });

  test("is opened again if a renewal gets no answer", () => {
    const node = watching("a");
    node.status = undefined;
    expect(node.run(110_000).timesOf("dial")).toEqual([110_300]);
  });

  test("backs off while the member has no room, and stops if the member declines", () => {
    const node = new ScriptedMembership();
    node.status = "later";
    expect(node.join("a").run(2000).timesOf("dial")).toEqual([50, 300, 800, 1800]);
    node.status = "never";
    expect(node.clear().run(300_000).timesOf("dial")).toEqual([3800]);
    node.status = "held";
    expect(watched(node.join("a", "current", 2).run(100))).toEqual(["a"]);
  });

  test("carries the process ids of both sides, also an id that comes later", () => {
    const node = watching("a");
    node.input({
      type: "signal",
      signal: { type: "processNamed", peer: NO_PEER, process: "mine" },
    });
    expect(node.lines).toContain("request a mine");
    expect(node.answer("a", "held", "theirs").effectsOf("signal")).toMatchObject([
      { signal: { type: "watchIntroduced", peer: node.peer("a"), process: "theirs" } },
    ]);
    expect(node.end("a", "fin").lines).toContain("watchEnded a");
  });

  test("that carries other bytes is closed, and accuses nobody", () => {
    const node = watching("a");
    node.hosts.set("a", "crashed");
    node.input({ type: "chunk", exchange: node.watches.get("a")!, bytes: Uint8Array.of(1, 2) });
    expect([node.drops, watched(node), isAccused(node)]).toEqual([["misplacedType"], [], false]);
  });

  test("that has ended is followed by a state exchange once the member holds a new one", () => {
    const node = watching("a").end("a", "fin", "running").run(1000);
    const dials = node.log.effectsOf("dial").filter(({ exchange }) => exchange === 1);
    expect([watched(node), dials.length]).toEqual([["a"], 1]);
  });
});

describe("the end of a watch", () => {
  test.for([
    ["fin", true],
    ["truncated", true],
    ["reset", true],
    ["timedOut", false],
    ["overLimit", false],
  ] as const)("by %s counts: %s", ([how, counts]) => {
    expect(isAccused(watching("a").end("a", how))).toBe(counts);
  });

  test.for([
    ["fin", true],
    ["reset", false],
  ] as const)("by %s during a renewal, or just after one, counts: %s", ([how, counts]) => {
    for (const status of ["held", undefined] as const) {
      const node = Object.assign(watching("a"), { status });
      expect(isAccused(node.runUntil(100_500).end("a", how))).toBe(counts);
    }
  });

  test("does not count before the member has answered, or after its notice", () => {
    const early = Object.assign(new ScriptedMembership(), { status: undefined });
    expect(isAccused(early.join("a").run(2000).end("a", "fin"))).toBe(false);
    const node = watching("a");
    const exchange = node.watches.get("a")!;
    node.hosts.set("a", "crashed");
    expect(isAccused(node.answer("a", "never").input({ type: "ended", exchange }))).toBe(false);
  });

  test.for([
    ["silent", false],
    ["running", true],
  ] as const)("after a new test of datagrams to a host that is %s counts: %s", ([host, counts]) => {
    const node = watching("a");
    node.hosts.set("a", host);
    expect(isAccused(node.answer("a", "retest").run(100).end("a", "fin"))).toBe(counts);
  });

  test("does not count if the member has never answered a datagram", () => {
    const node = Object.assign(new ScriptedMembership(), { rttMs: 1e9 });
    expect(isAccused(node.join("a").run(400).end("a", "fin"))).toBe(false);
  });
});
