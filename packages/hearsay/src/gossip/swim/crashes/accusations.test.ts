/** What a witness reports, and which testimony gives a verdict. */
import { describe, expect, test } from "vitest";
import { ScriptedMembership, watching } from "./test/scripted-membership.ts";
import type { Host } from "./test/scripted-membership.ts";
import { FINDINGS } from "./wire.ts";

/** Ends one watch of a node, and returns the victim and the witnesses that the node has asked. */
function accusing(node: ScriptedMembership, how: "fin" | "reset" = "fin", host: Host = "crashed") {
  const [victim = ""] = node.watches.keys();
  const [one = "", two = "", three = ""] = node.end(victim, how, host).receivers("witnessRequest");
  const isConvicted = () => node.changes.includes(`suspect ${victim} crashed`);
  return { node, victim, one, two, three, isConvicted };
}

describe("a witness", () => {
  function ask(node: ScriptedMembership, host: Host, rttMs = 0): string[] {
    node.hosts.set("x", host);
    node.receive("a", { type: "witnessRequest", node: "x", rttMs }).run(1600);
    const testimonies = node.log.sent("testimony");
    return testimonies.map(({ to, finding, at }) => `${to}: ${FINDINGS[finding]} at ${at - 2000}`);
  }

  test.for([
    ["running", "a: answered at 0"],
    ["proxied", "a: answered at 0"],
    ["paused", "a: listening at 40"],
    ["crashed", "a: refused at 160"],
    ["silent", "a: silent at 1500"],
  ] as const)("reports a host that is %s as %s", ([host, line]) => {
    expect(ask(watching("ax"), host)).toEqual([line]);
  });

  test("waits longer on a slow path", () => {
    expect(ask(watching("ax"), "crashed", 300)).toEqual(["a: refused at 480"]);
  });

  test("dials again, so that a proxy that is back in time is no crash", () => {
    const node = watching("ax");
    node.hosts.set("x", "crashed");
    node.receive("a", { type: "witnessRequest", node: "x", rttMs: 0 }).run(100);
    expect(ask(node, "paused")).toEqual(["a: listening at 160"]);
  });

  test("makes one inquiry for all watchers, and none for a stranger", () => {
    const node = watching("abx");
    node.hosts.set("x", "crashed");
    const request = { type: "witnessRequest", node: "x", rttMs: 0 } as const;
    expect(node.receive(undefined, request).effects).toEqual([]);
    node.receive("a", request).receive("b", request).run(200);
    expect([node.receivers("testimony"), node.timesOf("dial").length]).toEqual([["a", "b"], 5]);
  });

  test("makes at most 32 inquiries at a time", () => {
    const names = Array.from({ length: 33 }, (_, i) => `m${i}`);
    const node = watching(["a", ...names]);
    for (const name of names) node.receive("a", { type: "witnessRequest", node: name, rttMs: 0 });
    expect(node.log.drops).toEqual(["tooManyWitnessRequests"]);
  });

  test("counts no time for which it was paused", () => {
    const node = watching("ax");
    node.hosts.set("x", "crashed");
    node.receive("a", { type: "witnessRequest", node: "x", rttMs: 0 }).run(130).wakeAt(4000);
    expect(node.run(499).receivers("testimony")).toEqual([]);
  });
});

describe("a verdict needs", () => {
  test("the watcher and two of the four members that it has asked", () => {
    const { node, victim, one, two, isConvicted } = accusing(watching("abcdefgh"));
    const asked = node.receivers("witnessRequest");
    const stranger = [..."abcdefgh"].find((name) => name !== victim && !asked.includes(name))!;
    expect(asked).toHaveLength(4);
    for (const name of [one, one, stranger]) node.testify(name, victim, "refused");
    node.run(300);
    expect(isConvicted()).toBe(false);
    expect(node.testify(two, victim, "refused").sent("verdict")[0]).toMatchObject({
      node: victim,
      witnesses: ["self", one, two],
    });
  });

  test("the watcher's own finding", () => {
    const { node, victim, one, two, isConvicted } = accusing(watching("abcd"), "fin", "paused");
    node.testify(one, victim, "refused").testify(two, victim, "refused").run(900);
    expect(isConvicted()).toBe(false);
  });

  test.for(["answered", "listening"] as const)("that no witness reports %s", (finding) => {
    const { node, victim, one, two, three, isConvicted } = accusing(watching("abcd"));
    node.testify(one, victim, "refused").testify(two, victim, "refused");
    node.testify(three, victim, finding).run(900);
    expect(isConvicted()).toBe(false);
  });

  test.for([
    ["fin", true],
    ["reset", false],
  ] as const)("a FIN if the dials hang: %s gives %s", ([how, isVerdict]) => {
    const { node, victim, one, isConvicted } = accusing(watching("ab"), how, "silent");
    node.run(1500).testify(one, victim, "silent");
    expect(isConvicted()).toBe(isVerdict);
  });

  test("the only other member, even if that member is suspect", () => {
    const { node, victim, one, isConvicted } = accusing(watching("ab"));
    node.hosts.set(one, "silent");
    node.receive(victim, { type: "suspect", node: one, from: victim, incarnation: 1 as never });
    node.run(900);
    expect(isConvicted()).toBe(false);
  });

  test("nobody else between two members", () => {
    const { node } = accusing(watching("a"));
    expect(node.run(400).log.eventsOf("fail")).toMatchObject([
      { at: 2360, reason: { type: "crashed", by: "self", witnesses: ["self"] } },
    ]);
  });
});

describe("a watcher", () => {
  test("asks up to twelve members if its witnesses are silent, and then gives up", () => {
    const { node } = accusing(watching("abcdefghijklmnopqrst"));
    expect(node.run(500).receivers("witnessRequest")).toHaveLength(8);
    expect(node.run(2700).receivers("witnessRequest")).toHaveLength(12);
    expect(node.clear().run(1000).receivers("witnessRequest")).toEqual([]);
  });

  test("accuses the highest incarnation that a witness knows", () => {
    const { node, victim, one } = accusing(watching("ab"));
    expect(node.testify(one, victim, "refused", 7).run(200).sent("verdict")).toMatchObject([
      { incarnation: 7 },
    ]);
  });

  test.for(["nack", "ack"] as const)("asks older nodes for an indirect ping: %s", (type) => {
    const node = new ScriptedMembership().join("a").join("o", "previous").join("s", "serf");
    const { isConvicted } = accusing(node.run(2000).clear());
    const requests = node.log.sent("indirectPing");
    expect(node.receivers("indirectPing")).toEqual(["o", "s"]);
    node.run(300);
    expect(isConvicted()).toBe(false);
    for (const { to, seq } of requests) node.receive(to, { type, seq, payload: undefined });
    expect(isConvicted()).toBe(type === "nack");
    expect(node.run(200).receivers("dead")).toEqual(type === "nack" ? ["o", "s"] : []);
    expect(node.receivers("verdict")).toEqual([]);
  });
});
