/** Which member serves a key when some members lack the handler. */
import { describe, expect, test } from "vitest";
import { ScriptedRequests } from "./test/scripted-requests.ts";

const route = (members: readonly string[], isWhole = true) => ({
  to: members[0]!,
  passesOn: true,
  line: { members, isWhole },
});

class Node extends ScriptedRequests {
  #ids = 100;

  /** Makes a request for a key with this preference list. */
  call(members: readonly string[], isWhole = true): this {
    return this.request(++this.#ids, { isOwned: true, ...route(members, isWhole) });
  }

  reroute(members: readonly string[]): this {
    return this.command({ type: "route", id: this.#ids, ...route(members) });
  }

  /** Receives a request, and asks to serve it although these members precede this node. */
  claim(before: readonly string[], handler = "job"): this {
    const [event] = this.requestedBy("h", ++this.#ids, { handler }).events;
    return this.command({ ...(event as { handling: number }), type: "claim", before });
  }

  reports(name: string, isPresent: boolean, handler = "job"): this {
    return this.receive(name, { type: "presence", handler, isPresent });
  }

  questionedBy(name: string, handler = "job"): this {
    return this.requestedBy(name, 0, { handler, isQuestion: true });
  }

  setHandler(isPresent: boolean, handler = "job"): this {
    return this.command({ type: "handler", handler, isPresent });
  }

  /** Whether the cache says that the member lacks the handler. */
  skips(name: string, handler = "job"): boolean {
    return !this.machine.endsLine(handler, name, 0);
  }
}

/** A node that has asked these members at time 0, and has their answers. */
function knowing(presences: Record<string, boolean>): Node {
  const node = new Node().claim(Object.keys(presences));
  for (const [name, isPresent] of Object.entries(presences)) node.reports(name, isPresent);
  return node;
}

describe("a caller", () => {
  test("sends to an unknown owner without a question", () => {
    const node = new Node().call(["a", "b"]);
    expect(node.sent()).toMatchObject([{ to: "a", id: 1, isPassedOn: undefined }]);
  });

  test.for(["ERR_NO_HANDLER", "ERR_PEER_INCAPABLE"])("passes over an owner after %s", (code) => {
    const node = new Node().call(["a", "b"]).refusedBy("a", 1, code);
    expect([node.questioned, node.events]).toEqual([["a"], []]);
    expect(node.reroute(["a", "b"]).sent()).toMatchObject([{ to: "b", isQuestion: true }]);
    node.reports("b", true).reroute(["a", "b"]);
    expect(node.sent()).toMatchObject([{ to: "b", id: 2, isPassedOn: true }]);
    node.refusedBy("b", 2, "ERR_SEND").reroute(["b"]);
    expect(node.sent()).toMatchObject([{ to: "b", id: 3, isPassedOn: undefined }]);
  });

  test("believes a refusal over its cache, and does not subscribe twice", () => {
    const node = knowing({ a: true }).run(2000).call(["a"]).refusedBy("a", 1, "ERR_NO_HANDLER");
    expect([node.skips("a"), node.questioned]).toEqual([true, []]);
    expect(node.reroute(["a"]).events).toMatchObject([{ code: "ERR_NO_HANDLER" }]);
  });

  test("needs no question for itself, or for a member without requests", () => {
    const node = new Node().setHandler(true).call(["old", "self"]);
    expect(node.effects).toMatchObject([{ event: { type: "requestReceived", isPassedOn: true } }]);
    node.setHandler(false).call(["old", "self"]);
    expect(node.effects).toMatchObject([{ event: { code: "ERR_NO_HANDLER", member: "old" } }]);
  });

  test("asks the unknown members up to four times the rank that it has reached", () => {
    const line = [..."abcdefgh"];
    const node = knowing({ a: false, c: true }).run(2000).call(line);
    expect(node.questioned).toEqual(["b", "d"]);
    expect(node.run(2000).call(line).sent()).toEqual([]);
  });

  test("restarts its backoff after a search, and only then", () => {
    const node = knowing({ a: false }).call(["a", "b"]).reroute(["a", "b"]).reroute(["a", "b"]);
    expect(node.machine.deadline).toBe(40);
    node.reports("b", true).reroute(["a", "b"]).refusedBy("b", 1, "ERR_NO_OWNER");
    expect(node.machine.deadline).toBe(10);
    node.reroute(["a", "b"]).refusedBy("b", 2, "ERR_NO_OWNER");
    expect(node.machine.deadline).toBe(20);
  });

  test.for([
    [1000, "ERR_NO_OWNER", []],
    [1001, "ERR_NO_OWNER", ["a", "b"]],
    [1001, "ERR_QUEUE_FULL", []],
  ] as const)("with answers that are %i ms old, asks again after %s: %j", ([ms, code, asked]) => {
    const node = knowing({ a: false, b: true }).run(ms).call(["a", "b"]);
    expect(node.refusedBy("b", 1, code).questioned).toEqual(asked);
  });

  test("waits if nobody in a partial preference list has the handler", () => {
    const node = knowing({ a: false }).call(["a"], false);
    expect([node.effects, node.machine.deadline]).toEqual([[], 10]);
  });

  test.for([
    [1000, ["a"]],
    [1001, ["a", "b"]],
  ] as const)("confirms that nobody has the handler: after %i ms it asks %j", ([ms, asked]) => {
    const node = knowing({ a: false, b: false }).run(ms).call(["a", "b"]);
    expect([node.questioned, node.events]).toEqual([asked, []]);
    for (const name of asked) node.reports(name, false);
    node.run(5).reroute(["a", "b"]);
    expect(node.events).toMatchObject([{ code: "ERR_NO_HANDLER", mayHaveRun: false }]);
  });

  test("waits 500 ms for that confirmation", () => {
    const node = knowing({ a: false }).run(100).call(["a"]);
    expect(node.run(499).reroute(["a"]).events).toEqual([]);
    expect(node.run(1).reroute(["a"]).events).toMatchObject([{ code: "ERR_NO_HANDLER" }]);
  });
});

describe("a receiver that does not own the key", () => {
  const GRANTED = [{ type: "requestGranted" }];
  const CANCELLED = [{ type: "requestCancelled" }];

  test("serves it only if all members before it lack the handler", () => {
    const node = knowing({ a: false, b: true });
    expect(node.claim(["a", "old"]).events).toMatchObject(GRANTED);
    for (const member of ["b", "c", "stranger"]) {
      expect(node.claim([member, "a"]).events).toMatchObject(CANCELLED);
      expect(node.sent().at(-1)).toMatchObject({ to: "h", code: "ERR_NO_OWNER", hasRun: false });
    }
    expect(node.reports("a", true).claim(["a"]).events).toMatchObject(CANCELLED);
    expect(node.command({ type: "claim", handling: 1, before: [] }).effects).toEqual([]);
  });

  test("asks all unknown members, past those that it cannot ask", () => {
    expect(new Node().claim(["stranger", "old", "a", "b"]).questioned).toEqual(["a", "b"]);
  });

  test.for([
    ["lacks the handler", 5000, () => knowing({ a: false })],
    ["has the handler", 1000, () => knowing({ a: true })],
    ["has lost its session", 1000, () => knowing({ a: false }).sessionDown("a", "overLimit")],
    ["was lost before it answered", 1000, () => new Node().claim(["a"]).sessionDown("a", "dead")],
  ] as const)("asks a member that %s again after %i ms", ([, ms, start]) => {
    const node = start();
    expect(node.run(ms).claim(["a"]).questioned).toEqual([]);
    expect(node.run(1).claim(["a"]).questioned).toEqual(["a"]);
  });

  test("keeps serving while its new question is unanswered", () => {
    const node = knowing({ a: false }).run(6000).claim(["a"]).run(6000).claim(["a"]);
    expect(node.effects).toMatchObject([{ event: GRANTED[0] }]);
  });
});

describe("the cache of handlers", () => {
  test("ignores a report that nobody has asked for", () => {
    expect(new Node().reports("a", false).skips("a")).toBe(false);
  });

  test("outlives a session, but not a restart or the membership", () => {
    const node = knowing({ a: false, b: false, c: false });
    node.sessionDown("a", "overLimit").sessionDown("b", "replaced").down("c").up("c");
    expect([..."abc"].map((name) => node.skips(name))).toEqual([true, false, false]);
  });

  test("counts a question as a request in flight, until the answer or the member's end", () => {
    const node = new Node({ maxRequests: 1 }).claim(["a", "b"]);
    expect(node.request(1).events).toMatchObject([{ code: "ERR_QUEUE_FULL" }]);
    expect(node.reports("a", true).expectations).toEqual([false]);
    expect(node.reports("a", false).request(2).expectations).toEqual([true]);
    expect(node.down("b").expectations).toEqual([false]);
  });

  test("forgets the oldest of 1,024 handlers of a member, and closes its question", () => {
    const node = new Node({ maxRequests: 1 });
    for (let i = 0; i < 1024; i++) node.claim(["a"], `h${i}`);
    expect(node.drops).toEqual([]);
    expect(node.claim(["a"], "h1024").drops).toEqual(["tooManyRemembered"]);
    for (let i = 0; i <= 1024; i++) node.reports("a", false, `h${i}`);
    expect(node.expectations).toEqual([false]);
    expect([node.skips("a", "h0"), node.skips("a", "h1")]).toEqual([false, true]);
  });
});

describe("a member that is asked for a handler", () => {
  const presence = (isPresent: boolean) => [
    { to: "a", type: "presence", handler: "job", isPresent },
  ];

  test("answers, and reports changes of that handler until the session ends", () => {
    const node = new Node().questionedBy("b", "other").questionedBy("a");
    expect([node.sent(), node.events]).toEqual([presence(false), []]);
    expect(node.setHandler(true).sent()).toEqual(presence(true));
    expect(node.questionedBy("a").sent()).toEqual(presence(true));
    expect(node.setHandler(false).sent()).toEqual(presence(false));
    expect(node.sessionDown("a", "overLimit").setHandler(true).sent()).toEqual([]);
  });

  test("reports changes of 1,024 handlers to one member, and still answers for more", () => {
    const node = new Node();
    for (let i = 0; i < 1024; i++) node.questionedBy("a", `h${i}`);
    expect(node.questionedBy("a", "h0").drops).toEqual([]);
    expect([node.questionedBy("a").drops, node.sent()]).toEqual([
      ["tooManyWatched"],
      presence(false),
    ]);
    expect(node.setHandler(true).sent()).toEqual([]);
    expect(node.setHandler(true, "h1023").sent()).toHaveLength(1);
  });
});
