/** How a node spreads its own names, and how it learns and repairs those of other members. */
import { describe, expect, test } from "vitest";
import { NEVER, NO_CHANNELS } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { EVERY_ZONE, WHOLE_RING } from "../../core/multicast/index.ts";
import { versionHash } from "./table.ts";
import { EPOCH, FIRST, ScriptedDirectory } from "./test/scripted-directory.ts";
import type { RowVersion } from "./wire.ts";

const NEWS = { keys: ["tnews"] };
const SURVEY = { base: 0, version: FIRST };
/** Changes that follow changes which the node has missed. */
const GAP = { base: FIRST + 4, version: FIRST + 5 };
const SETTLED = [{ type: "settled", isFirst: true }];
const start = (members: Iterable<string>, zones = {}) => new ScriptedDirectory(members, zones);
const many = (count: number) => Array.from({ length: count }, (_, i) => `m${i}`);
const versionOf = (member: string, version = FIRST + 1) => ({ member, version });
const newcomer = (member: string) => versionOf(member, 1);
const row = (member: string, version = FIRST + 1, keys = ["tnews"]) => {
  return { member, version, run: FIRST, keys };
};
const rows = (...all: ReturnType<typeof row>[]) =>
  ({ type: "rows", rows: all, isLast: true }) as const;
const versions = (isAll: boolean, ...all: RowVersion[]) =>
  ({ type: "versions", versions: all, isAll }) as const;
const want = (...members: string[]) => ({ type: "want", members }) as const;
const wants = (node: ScriptedDirectory) =>
  node.sent("want").map(({ to, members, at }) => `${members.join("")} from ${to} at ${at}`);
const echoed = (node: ScriptedDirectory) => node.sent("echo")[0]?.versions;
const isSettled = (node: ScriptedDirectory, name = "news") => node.machine.isSettled("topic", name);

describe("a node's own names", () => {
  test("cost nothing until a tenant uses the directory", () => {
    const node = start("ab").down("b").fromDirectory({ type: "zonesChanged" });
    expect([node.effects, node.machine.deadline, isSettled(node)]).toEqual([[], NEVER, false]);
  });

  test("begin with a look at the zones, and with a check of the neighbours", () => {
    const node = start("a", { self: "near" }).wake();
    expect([node.signals, node.machine.zone]).toEqual([[{ type: "zonesChanged" }], "near"]);
    expect(node.ack("a").run(250).sent("check")).toMatchObject([{ to: "a", at: 250 }]);
  });

  test("go to all members in a survey, and settle with the last acknowledgement", () => {
    const node = start(["a", "b", "old", "self"]).declare("news");
    const { run } = node.changes!;
    expect(Math.floor(run / 2 ** 20)).toBe(EPOCH);
    expect(node.changes).toMatchObject({ member: "self", base: 0, version: run + 1, ...NEWS });
    expect(node.sent("changes").map(({ to }) => to)).toEqual(expect.arrayContaining(["a", "b"]));
    expect(node.effects.filter(({ type }) => type === "signal")).toMatchObject([
      { signal: { type: "introduce", name: "self" } },
      { signal: { type: "introduce", name: "self" } },
    ]);
    expect([node.ack("a").signals, isSettled(node)]).toEqual([[], false]);
    expect([node.ack("b").signals, isSettled(node)]).toEqual([SETTLED, true]);
    expect([node.wake().effects, node.declare("unknown", false).effects]).toEqual([[], []]);
  });

  test("that change during a multicast share the next one, which has only the changes", () => {
    const node = start("a").declare("news").declare("kept").ack("a");
    const { version } = node.changes!;
    expect([isSettled(node), isSettled(node, "kept")]).toEqual([true, false]);
    expect(node.declare("x").declare("news", false).changes).toBeUndefined();
    expect(isSettled(node, "x")).toBe(false);
    expect(node.ack("a").signals).toEqual([{ type: "settled", isFirst: false }]);
    const changes = { base: version, version: version + 2, keys: ["tx"], closed: ["tnews"] };
    expect(node.effects).toMatchObject([{ type: "signalDirectory" }, { message: { changes } }]);
  });

  test("follow a survey without keys if the tree has relays", () => {
    const node = start("a", { a: "far" }).declare("news");
    const { run } = node.changes!;
    expect(node.changes).toMatchObject({ base: 0, version: run, keys: [] });
    expect(node.ack("a").changes).toMatchObject({ base: run, version: run + 1, ...NEWS });
    expect(node.effects[1]).toMatchObject({ signal: { type: "introduce" } });
    expect([isSettled(node), isSettled(node.ack("a"))]).toEqual([false, true]);
  });

  test("are declared again to the first member only, and after discovery", () => {
    const node = start("").declare("news");
    expect(node.signals).toEqual(SETTLED);
    expect(node.up("a").changes).toMatchObject({ base: 0, ...NEWS });
    const { version } = node.changes!;
    expect([isSettled(node), node.machine.isComplete]).toEqual([false, false]);
    expect([node.ack("a").up("a").effects, node.up("b").effects]).toEqual([[], []]);
    node.input({ type: "command", command: { type: "survey" } });
    expect(node.changes).toMatchObject({ base: 0, version: version + 1 });
  });

  test("begin above the version of a predecessor that a member still has", () => {
    const node = start("a")
      .declare("news")
      .ack("a", versionOf("self", 2 ** 40));
    expect(node.changes).toMatchObject({ base: 0, ...NEWS });
    expect(node.changes!.run).toBeGreaterThan(2 ** 40);
    expect(node.machine.isComplete).toBe(false);
    const { version } = node.changes!;
    node.ack("a").receive("a", versions(false, versionOf("self", version)));
    expect(node.changes).toBeUndefined();
    node.receive("a", versions(false, versionOf("self", version + 1)));
    expect(node.changes!.run).toBeGreaterThan(version + 1);
  });

  test("settle without a silent member, which is unheard until its keys arrive", () => {
    const node = start("ab").declare("news").ack("a");
    expect([node.run(749).signals, node.run(1).signals]).toEqual([[], SETTLED]);
    expect(node.declare("x").ack("a").machine.unheard).toEqual([node.peer("b")]);
    expect(node.multicastOf("b", SURVEY).machine.unheard).toEqual([node.peer("b")]);
    expect(node.multicastOf("b", NEWS).machine.unheard).toEqual([]);
  });

  test("do not wait for a member that is gone, or whose session has ended", () => {
    expect(start("a").declare("news").down("a").signals).toEqual(SETTLED);
    expect(start("a").declare("news").sessionDown("a").signals).toEqual(SETTLED);
  });

  test("reach a silent member only while its send queue is not full", () => {
    const node = start("a").wake().run(750);
    expect(node.declare("x").sent("changes")).toMatchObject([{ id: 0 }]);
    expect(node.session("sessionFull", "a").declare("y").changes).toBeUndefined();
    expect(start("a").session("sessionFull", "a").wake().changes).toBeDefined();
  });
});

describe("a multicast whose acknowledgement names rows", () => {
  const waiting = (...names: string[]) => {
    const node = start("abc").declare("news").ack("a").ack("b");
    return node.ack("c", ...names.map((name) => versionOf(name)));
  };

  test("settles when all have arrived, and does not announce them to the neighbours", () => {
    const node = waiting("a", "b");
    expect(wants(node)).toEqual([expect.stringMatching(/^ab from [ab] at 0$/u)]);
    expect(isSettled(node.receive("c", rows(row("a"))))).toBe(false);
    expect(isSettled(node.receive("c", rows(row("b", FIRST))))).toBe(false);
    expect(isSettled(node.receive("c", rows(row("b"))))).toBe(true);
    expect(wants(node.run(9000))).toEqual([]);
    expect(node.sent("versions")).toEqual([]);
  });

  test("does not wait for rows that the node has, or for strangers", () => {
    const node = start("a").multicastOf("a").wake().ack("a", versionOf("a"), versionOf("x"));
    expect([node.signals, wants(node)]).toEqual([SETTLED, []]);
  });

  test.for<[string, (node: ScriptedDirectory) => ScriptedDirectory]>([
    ["multicasts it", (node) => node.multicastOf("a")],
    ["is gone", (node) => node.down("a")],
    ["answers without it", (node) => node.receive("a", rows())],
    ["loses its session", (node) => node.sessionDown("a")],
  ])("waits for the owner of a row until it %s", ([, end]) => {
    const node = waiting("a").run(9000);
    expect(wants(node)).toEqual([]);
    expect(isSettled(node.receive("a", { ...rows(), isLast: false }))).toBe(false);
    expect(wants(node.receive("b", rows()).run(9000))).toEqual([]);
    expect(isSettled(node)).toBe(false);
    expect(isSettled(end(node))).toBe(true);
  });

  test("asks an owner again that has restarted", () => {
    const node = waiting("a").sessionDown("a", "replaced");
    expect([wants(node.run(9000)), isSettled(node)]).toEqual([["a from a at 250"], false]);
  });

  test("asks the owner after a second if the source is silent, or soon if it is gone", () => {
    const source = waiting("a", "b").sent("want")[0]!.to;
    const other = source === "a" ? "b" : "a";
    expect(wants(waiting("a", "b").run(9000))).toEqual([`${other} from ${other} at 1000`]);
    const node = waiting("a", "b").down(source);
    expect(wants(node.run(9000))).toEqual([`${other} from ${other} at 250`]);
  });

  test("asks no one else while an answer that began in time is arriving", () => {
    const node = waiting("a", "b").line({ arrivingSince: 1000 });
    expect(wants(node.run(4000))).toEqual([]);
    expect(wants(node.line({ arrivingSince: 1001 }).run(250))).toHaveLength(1);
  });

  test("waits a second from the latest progress of the request, or part of the answer", () => {
    const queued = waiting("a", "b").line({ silentSince: 700 });
    expect(wants(queued.run(2000))).toEqual([expect.stringMatching(/ at 1700$/u)]);
    const node = waiting("a", "b");
    const source = node.sent("want")[0]!.to;
    node.run(900).receive(source, { ...rows(), isLast: false });
    expect(wants(node.run(2000))).toEqual([expect.stringMatching(/ at 1900$/u)]);
  });

  test("waits for a member whose session makes progress, and skips it half a second later", () => {
    const node = start("a").declare("news").line({ silentSince: 3000 });
    expect([isSettled(node.run(3499)), isSettled(node.run(1))]).toEqual([false, true]);
  });

  test("asks one owner at a time for all remaining rows", () => {
    const node = waiting("a", "b", "c").run(1000);
    expect(wants(node)).toEqual([expect.stringMatching(/^\w\w from \w at 1000$/u)]);
    const { to, members } = node.sent("want")[0]!;
    const last = members.find((member) => member !== to);
    expect(wants(node.receive(to, rows()).run(250))).toEqual([`${last} from ${last} at 1250`]);
  });

  test("waits for the version that it first named, and counts each row once", () => {
    const node = start("ab")
      .multicastOf("a", GAP)
      .wake()
      .ack("a", versionOf("a", FIRST + 2));
    node.ack("b", versionOf("a", FIRST + 3));
    expect(isSettled(node.receive("b", rows(row("a", FIRST + 2))))).toBe(true);
  });
});

describe("another member's multicast", () => {
  test("opens and closes names of each kind, and tells the tenants", () => {
    const node = start("ab").multicastOf("b", NEWS);
    node.multicastOf("a", { keys: ["tnews", "sdb", "fall", "dlog"] });
    const change = { type: "changed", peer: node.peer("a"), isOpen: true };
    expect(node.signals).toEqual([
      { ...change, kind: "topic", names: ["news"] },
      { ...change, kind: "store", names: ["db"] },
      { ...change, kind: "flood", names: ["all"] },
      { ...change, kind: "durable", names: ["log"] },
    ]);
    expect(node.sent("echo")).toMatchObject([{ to: "a", id: 7 }]);
    expect(node.subscribers("news")).toEqual(["b", "a"]);
    const closed = ["tnews", "sdb", "tunknown"];
    node.multicastOf("a", { base: FIRST + 1, version: FIRST + 2, keys: ["tx"], closed });
    expect(node.signals).toMatchObject([
      { names: ["news"], isOpen: false, hasFailed: false },
      { names: ["db"], isOpen: false },
      { names: ["x"], isOpen: true },
    ]);
    expect([node.subscribers("news"), wants(node)]).toEqual([["b"], []]);
    expect([...node.machine.names("topic"), ...node.machine.names("store")]).toEqual(["news", "x"]);
  });

  test("changes nothing if it is a copy, older, or in this node's name", () => {
    const changes = { base: FIRST + 1, version: FIRST + 2, ...NEWS };
    const node = start("a").multicastOf("a", NEWS).multicastOf("a", changes);
    expect([node.multicastOf("a", changes).signals, echoed(node)]).toEqual([[], []]);
    expect([node.multicastOf("a").signals, node.subscribers("news")]).toEqual([[], ["a"]]);
    expect(node.receive("a", rows(row("a", FIRST + 2, []))).signals).toEqual([]);
    expect(echoed(node.multicastOf("self", NEWS, "a"))).toEqual([]);
    expect(
      node
        .receive("a", rows(row("self")))
        .run(250)
        .sent("versions"),
    ).toEqual([]);
  });

  test("is dropped outside a session", () => {
    const node = start("a");
    const from = "10.0.0.1:1" as Address;
    const message = rows(row("a"));
    node.input({ type: "message", message, peer: node.peer("a"), from, carrier: "datagram" });
    expect([node.effects, node.signals]).toMatchObject([[{ reason: "notLinked" }], []]);
  });

  test("with a whole row reports the difference, and all keys after a restart", () => {
    const node = start("a").multicastOf("a", { keys: ["tx", "ty"] });
    expect(node.multicastOf("a", { version: 105, keys: ["ty", "tz"] }).signals).toMatchObject([
      { names: ["x"], isOpen: false },
      { names: ["z"], isOpen: true },
    ]);
    node.multicastOf("a", { run: 200, version: 201, base: 0, keys: ["ty"] });
    expect(node.signals).toMatchObject([
      { type: "restarted", peer: node.peer("a") },
      { names: ["z"], isOpen: false },
      { names: ["y"], isOpen: true },
    ]);
    expect(node.subscribers("y")).toEqual(["a"]);
  });

  test.for([
    ["a", { base: FIRST + 2, version: FIRST + 3 }],
    ["a", { run: 50, base: 60, version: FIRST + 3 }],
    ["b", GAP],
  ] as const)("of %s with the unknown base %j is not applied, but fetched", ([name, changes]) => {
    const node = start("abc").multicastOf("a");
    node.multicastOf(name, { ...changes, ...NEWS }, "c");
    expect([wants(node), node.subscribers("news")]).toEqual([[`${name} from c at 0`], []]);
    expect(node.receive("c", rows(row(name, changes.version))).subscribers("news")).toEqual([name]);
  });

  test("from a process below its predecessor's version is told to begin higher", () => {
    const node = start("a").multicastOf("a").multicastOf("a", { run: 50, base: 0 });
    expect(echoed(node)).toEqual([versionOf("a", FIRST + 2)]);
  });

  test("is answered with this node's version if it shares a name, or is a survey", () => {
    const node = start("a").declare("news");
    const own = [versionOf("self", node.changes!.version)];
    expect(echoed(node.multicastOf("a", SURVEY))).toEqual(own);
    expect(echoed(node.multicastOf("a", { keys: ["tx"] }))).toEqual([]);
    expect(echoed(node.multicastOf("a", { keys: ["tx", "tnews"] }))).toEqual(own);
    expect(echoed(start("a").wake().multicastOf("a", SURVEY))).toEqual([]);
    expect(echoed(start("a").wake().declare("x").multicastOf("a", SURVEY))).toHaveLength(1);
  });

  test("that is a survey with relays is answered only with keys that were multicast", () => {
    const node = start("a", { a: "far" }).declare("news");
    expect(echoed(node.multicastOf("a", SURVEY))).toEqual([]);
    const { version } = node.ack("a").changes!;
    expect(echoed(node.declare("x").multicastOf("a", SURVEY))).toEqual([
      versionOf("self", version),
    ]);
  });

  test("is relayed, and acknowledged with the findings of the subtree", () => {
    const changes = { ...row("a"), base: FIRST, closed: [] };
    const node = start("ab", { a: "far" });
    node.receive("a", { type: "changes", id: 7, reach: WHOLE_RING, changes });
    expect([node.sent("changes"), echoed(node)]).toMatchObject([[{ to: "b", changes }], undefined]);
    expect(echoed(node.ack("b", versionOf("b")))).toEqual([versionOf("b")]);
  });

  test.for([0, FIRST])("with the base %i names a silent member only if it is a survey", (base) => {
    const changes = { ...row("a"), base, closed: [] };
    const node = start("ab", { a: "far" });
    node.receive("a", { type: "changes", id: 7, reach: WHOLE_RING, changes });
    expect(echoed(node.run(750))).toEqual(base === 0 ? [versionOf("b", 0)] : []);
  });

  test("with keys is acknowledged once its origin is a member, or after 2 s", () => {
    const node = start("a").multicastOf("x", SURVEY);
    expect(echoed(node)).toEqual([]);
    expect([echoed(node.multicastOf("x", NEWS)), node.signals]).toEqual([undefined, []]);
    node.multicastOf("y", NEWS);
    expect(node.up("x").sent("echo")).toMatchObject([{ to: "x" }]);
    expect(node.signals).toMatchObject([{ names: ["news"], isOpen: true }]);
    expect(node.subscribers("news")).toEqual(["x"]);
    expect(node.run(9000).sent("echo")).toMatchObject([{ to: "y", at: 2000 }]);
    expect(node.up("y").sent("echo")).toEqual([]);
  });
});

describe("members that join at the same time", () => {
  test("are named for 2 s to a newcomer whose first keys arrive directly", () => {
    const node = start("abcd").multicastOf("a", SURVEY).run(500).multicastOf("b", SURVEY);
    expect(echoed(node)).toEqual([]);
    expect(echoed(node.multicastOf("c", NEWS, "a"))).toEqual([]);
    node.multicastOf("c", { base: FIRST + 1, version: FIRST + 2, ...NEWS });
    expect(echoed(node)).toEqual([]);
    node.run(500).multicastOf("a", SURVEY).down("c").run(1499);
    expect(echoed(node.multicastOf("d", NEWS))).toEqual([newcomer("b"), newcomer("a")]);
    expect(echoed(node.run(1).multicastOf("d", NEWS))).toEqual([newcomer("a")]);
  });

  test("cause one more survey, which has keys, when the other's join is known", () => {
    const node = start("a", { a: "far" }).declare("news").ack("a").ack("a", newcomer("x"));
    expect([node.signals, isSettled(node)]).toEqual([[], false]);
    expect(node.up("x").changes).toMatchObject({ base: 0, ...NEWS });
    expect(node.ack("x").ack("a", newcomer("y")).signals).toEqual(SETTLED);
    expect(node.changes).toBeUndefined();
  });

  test("cause it also if the join was known before the acknowledgement", () => {
    const node = start("a").declare("news").up("x").ack("a", newcomer("x"));
    expect([node.changes?.base, wants(node), isSettled(node)]).toEqual([0, [], false]);
  });

  test("cause none if the multicast has reached the other, or had no keys", () => {
    expect(start("ax").declare("news").ack("x").ack("a", newcomer("x")).signals).toEqual(SETTLED);
    expect(start("a").wake().ack("a", newcomer("x")).signals).toEqual(SETTLED);
  });

  test("are awaited for 2 s", () => {
    const node = start("a").declare("news").ack("a", newcomer("x"));
    expect([node.run(1999).signals, node.run(1).signals]).toEqual([[], SETTLED]);
  });
});

describe("the row of a member", () => {
  test.for(["failed", "left"] as const)("that has %s counts again when it returns", (reason) => {
    const node = start("a").multicastOf("a", NEWS).down("a", reason);
    expect(node.signals).toMatchObject([{ isOpen: false, hasFailed: reason === "failed" }]);
    expect([node.subscribers("news"), node.machine.hasOthers]).toEqual([[], false]);
    expect(node.down("a").signals).toEqual([]);
    expect(node.up("a").run(70_000).subscribers("news")).toEqual(["a"]);
    expect(node.receive("a", want("a")).sent("rows")).toMatchObject([rows(row("a"))]);
  });

  test("that is absent is removed after a minute", () => {
    const node = start("abc").multicastOf("a", NEWS).multicastOf("b").multicastOf("c").down("a");
    const kept = () => node.receive("x", want("a", "y")).sent("rows")[0]!.rows.length;
    node.multicastOf("y").run(59_999).down("b");
    expect([kept(), (node.run(1).down("c"), kept())]).toEqual([2, 0]);
    expect(node.run(65_000).receive("x", want("b")).sent("rows")).toMatchObject([rows()]);
  });

  test("follows it to a new address, and ends when it has no directory any more", () => {
    const node = start("a").multicastOf("a", NEWS).up("a'");
    const peer = node.peer("a'");
    expect(node.signals).toMatchObject([{ isOpen: false, hasFailed: false }, { peer }]);
    expect(node.machine.membersWith("topic", "news")).toEqual([peer]);
    node.peers.setChannels(peer, NO_CHANNELS);
    expect(node.signal("channelsLearnt", "a'").subscribers("news")).toEqual([]);
    expect(node.machine.member("a")).toBeUndefined();
  });

  test("changes no list that a reader holds, and keeps the tree of a large group current", () => {
    const names = many(18);
    const node = start(names);
    const { machine } = node;
    const tree = () => machine.treeOf("topic", "news").successors(99).toSorted();
    const snapshots: [readonly number[], number[]][] = [];
    const steps = [
      ...names.map((name) => () => node.multicastOf(name, NEWS)),
      ...names.map((name) => () => node.down(name)),
      ...names.map((name) => () => node.up(name)),
    ];
    for (const [i, step] of steps.entries()) {
      step();
      if (i % 2 === 0) continue;
      const list = machine.membersWith("topic", "news");
      expect(list).toHaveLength(i < 18 ? i + 1 : Math.abs(35 - i));
      expect(tree()).toEqual(list.toSorted());
      snapshots.push([list, [...list]]);
    }
    for (const [list, copy] of snapshots) expect(list).toEqual(copy);
  });

  test("moves in the trees within a round when its zone changes", () => {
    const node = start(many(13));
    for (const name of many(13)) node.multicastOf(name, NEWS);
    const tree = () => node.machine.treeOf("topic", "news").branches(EVERY_ZONE);
    expect(tree().length).toBeLessThan(13);
    expect(node.run(5000).signals).toEqual([]);
    node.zones.m0 = "far";
    expect(node.run(10_000).signals).toEqual([{ type: "zonesChanged" }]);
    expect([tree().length, node.machine.zoneOf(node.peer("m0"))]).toEqual([13, "far"]);
    expect(node.wake().sent("changes")).toHaveLength(13);
    node.zones.self = "near";
    expect(node.run(5000).signals).toContainEqual({ type: "zonesChanged" });
    expect(node.machine.zone).toBe("near");
  });

  test("has a distance and a zone only while the member is in the directory", () => {
    const node = start("a", { a: "far" });
    expect(node.machine.distanceTo(node.peer("a"))).toBeGreaterThan(0);
    expect(node.down("a").machine.distanceTo(node.peer("a"))).toBe(0);
    expect(node.machine.zoneOf(node.peer("a"))).toBe("");
  });

  test("is degraded only while the member is in the directory", () => {
    const node = start("ab");
    node.degraded.add("a").add("x");
    const degraded = [..."abx"].map((name) => node.machine.isDegraded(node.peer(name)));
    expect(degraded).toEqual([true, false, false]);
  });
});

describe("repair", () => {
  test("checks each new neighbour after 250 ms, and then one every 5 s in turn", () => {
    const node = start("ab").multicastOf("a").run(100).up("c");
    expect(node.run(150).sent("check")).toMatchObject([{ at: 250 }, { at: 250 }, { at: 250 }]);
    expect(node.down("a").up("a").run(250).sent("check")).toMatchObject([{ to: "a", at: 500 }]);
    const checks = node.run(15_000).sent("check");
    expect(checks.map(({ to }) => to).toSorted()).toEqual(["a", "b", "c"]);
    expect(checks.map(({ at }) => at - checks[0]!.at)).toEqual([0, 5000, 10_000]);
  });

  test("checks a member that joins, and one that replaces a lost gateway", () => {
    const node = start("a", { b: "far", c: "far" }).multicastOf("a").run(250);
    const checks = node.up("b").up("c").run(250).sent("check");
    expect(checks).toMatchObject([{ at: 500 }]);
    const gateway = checks[0]!.to;
    const next = { to: gateway === "b" ? "c" : "b", at: 750 };
    expect(node.down(gateway).run(250).sent("check")).toMatchObject([next]);
  });

  test("sends all versions if the sums over the live members and the node differ", () => {
    const node = start("ab").wake();
    const all = [versionOf("a", FIRST + 2), versionOf("self", node.changes!.version)];
    node.multicastOf("a").multicastOf("a", { version: FIRST + 2 });
    node.multicastOf("b").down("b").multicastOf("x");
    const sum = (versionHash(all[0]!) + versionHash(all[1]!)) >>> 0;
    expect(node.receive("a", { type: "check", sum }).effects).toEqual([]);
    node.receive("a", { type: "check", sum: sum + 1 });
    expect(node.sent("versions")).toMatchObject([versions(true, ...all)]);
    expect(node.run(250).sent("check")).toMatchObject([{ sum }]);
  });

  test("leaves out a node without a row", () => {
    const node = start("a").receive("a", { type: "check", sum: 0 });
    expect(node.effects).toEqual([]);
    node.receive("a", { type: "check", sum: 1 });
    expect(node.sent("versions")).toMatchObject([versions(true)]);
  });

  test("answers a complete list with the versions that are newer here", () => {
    const node = start("abc").multicastOf("a").multicastOf("b").multicastOf("c");
    node.receive("a", versions(true, versionOf("a"), versionOf("b", FIRST)));
    const newer = versions(false, versionOf("b"), versionOf("c"));
    expect(node.sent("versions")).toMatchObject([newer]);
    expect(node.receive("a", versions(false)).effects).toEqual([]);
    expect(node.receive("a", versions(true, versionOf("a"), ...newer.versions)).effects).toEqual(
      [],
    );
  });

  test("gives a multicast 250 ms to arrive, and then fetches the remaining rows together", () => {
    const message = versions(false, versionOf("a"), versionOf("b"), versionOf("c"));
    const node = start("abcd").receive("d", message).run(100).multicastOf("b");
    expect(wants(node.receive("d", message).run(150))).toEqual(["ac from d at 250"]);
    expect(wants(node.receive("d", message).run(9000))).toEqual([]);
    expect(wants(node.receive("d", message).run(250))).toEqual(["ac from d at 9500"]);
  });

  test("asks a source that lacks the row twice, and one that is gone never", () => {
    const node = start("ab").multicastOf("a", GAP, "b");
    expect(wants(node.receive("b", rows()).run(250))).toEqual(["a from b at 250"]);
    expect(wants(node.receive("b", rows()).run(250))).toEqual([]);
    expect(
      wants(
        node
          .receive("b", versions(false, versionOf("a")))
          .down("b")
          .run(250),
      ),
    ).toEqual([]);
  });

  test("fetches a version that came before its member's join, once", () => {
    const node = start("a").receive("a", versions(false, versionOf("x")));
    expect(wants(node.run(1000))).toEqual([]);
    expect(wants(node.up("x").run(9000))).toEqual(["x from a at 1250"]);
    expect(wants(node.down("x").up("x").run(9000))).toEqual([]);
  });

  test("announces a fetched row to all neighbours, once", () => {
    const node = start("ab")
      .multicastOf("b")
      .run(1000)
      .receive("b", rows(row("a"), row("b")));
    const message = { ...versions(false, versionOf("a")), at: 1250 };
    expect(node.run(1000).sent("versions")).toMatchObject([message, message]);
    expect(node.up("c").run(1000).sent("versions")).toEqual([]);
  });

  test("serves each known row once, and begins a new message at 8,192 keys", () => {
    const keys = Array.from({ length: 8191 }, (_, i) => `t${i}`);
    const node = start("abc").declare("news").multicastOf("a", { keys });
    node.multicastOf("b", NEWS).multicastOf("c", NEWS);
    const posts = node.receive("c", want("a", "x", "a", "self", "b", "c")).sent("rows");
    expect(posts.map((post) => [post.rows.map(({ member }) => member), post.isLast])).toEqual([
      [["a", "self"], false],
      [["b", "c"], true],
    ]);
    expect(posts[0]!.rows[1]).toMatchObject(NEWS);
  });

  test.for(["sessionFree", "sessionDown"] as const)(
    "serves a full peer nothing until %s",
    (end) => {
      const node = start("a").multicastOf("a", NEWS).session("sessionFull", "a");
      expect(node.receive("a", want("a")).sent("rows")).toMatchObject([rows()]);
      node.session(end, "a").receive("a", want("a"));
      expect(node.sent("rows")).toMatchObject([rows(row("a"))]);
    },
  );
});

describe("the rate of frames", () => {
  /** A node that has just sent a burst of 51 frames. */
  function exhausted(): ScriptedDirectory {
    const node = start("");
    for (let i = 0; i < 51; i++) expect(node.receive("a", want()).sent("rows")).toHaveLength(1);
    return node;
  }

  test("is one in 4 ms after a burst, and the messages for one peer share a frame", () => {
    const node = exhausted().receive("a", want()).receive("b", want()).receive("a", want());
    expect(node.input({ type: "timeout" }).effects).toEqual([]);
    expect(node.run(4).sent("rows")).toMatchObject([..."aab"].map((to) => ({ to, at: 4 })));
    expect(node.receive("a", want()).run(100).sent("rows")).toMatchObject([{ at: 12 }]);
  });

  test("holds no messages for a session that has ended, or for a forgotten peer", () => {
    const node = exhausted().receive("a", want()).sessionDown("a");
    const peer = node.peers.intern("x", "10.0.0.2:1" as Address);
    const from = node.peers.addressOf(peer);
    node.input({ type: "message", message: want(), peer, from, carrier: "link", isPosted: true });
    node.peers.release(peer);
    node.peers.sweep();
    expect(node.run(100).effects).toEqual([]);
  });
});
