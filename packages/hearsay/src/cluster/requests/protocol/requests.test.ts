/** The rules of requests. Attempts and handlings are numbered from 1, in the order of a test. */
import { describe, expect, test } from "vitest";
import { PeerTable } from "../../../core/composition/index.ts";
import { NEVER } from "../../../core/kernel/index.ts";
import type { Address } from "../../../core/kernel/index.ts";
import { Requests } from "./requests.ts";
import { ScriptedRequests, VALUE } from "./test/scripted-requests.ts";

const WINDOW = 256 << 10;
const OWNED = { isOwned: true, key: "k" };
const STREAM = { isStream: true };
const DRAINED = [{ type: "requestsDrained" }];
const start = (config = {}) => new ScriptedRequests(config);
const failed = (code: string, mayHaveRun: boolean, more = {}) => [
  { type: "requestFailed", code, mayHaveRun, ...more },
];
/** A part that takes so many bytes of the window, including its overhead. */
const part = (bytes: number) =>
  ({ type: "part", payload: new Uint8Array(bytes - 128), isJson: false }) as const;
const answer = (handling: number) => ({ type: "answer", handling, ...VALUE }) as const;
const take = (bytes: number) => ({ type: "take", id: 1, bytes }) as const;

describe("a caller", () => {
  test("posts a request with its attempt as the ticket, and reports the answer once", () => {
    const node = start().request(9, { key: "k", trace: "t" });
    const fields = { id: 1, handler: "job", key: "k", trace: "t", isRetry: false, ...VALUE };
    expect(node.sent()).toEqual([{ to: "a", type: "request", isStream: false, ...fields }]);
    expect(node.effects.at(-1)).toMatchObject({ ticket: 1 });
    expect(node.answeredBy("a", 1).events).toEqual([{ type: "requestAnswered", id: 9, ...VALUE }]);
    expect(node.machine.deadline).toBe(NEVER);
    expect(node.answeredBy("a", 1).effects).toEqual([{ type: "drop", reason: "lateAnswer" }]);
  });

  test("drops an answer of another member or outside a session, and stream messages", () => {
    const node = start().request(1);
    expect(node.answeredBy("b", 1).drops).toEqual(["lateAnswer"]);
    expect(node.receive("a", { type: "end", id: 1 }).drops).toEqual(["lateAnswer"]);
    expect(node.receive("a", { ...part(200), id: 1 }).drops).toEqual(["lateAnswer"]);
    const message = { type: "answer", id: 1, ...VALUE } as const;
    const from = "10.0.0.1:1" as Address;
    node.input({ type: "message", message, peer: node.peer("a"), from, carrier: "link" });
    expect([node.drops, node.machine.deadline]).toEqual([["notLinked"], 1000]);
  });

  test("watches a member from the first open request to the last, in either direction", () => {
    const node = start();
    expect(node.request(1).expectations).toEqual([true]);
    expect(node.requestedBy("a", 5).expectations).toEqual([]);
    expect(node.answeredBy("a", 1).expectations).toEqual([]);
    expect(node.command(answer(1)).expectations).toEqual([false]);
    expect(node.requestedBy("a", 6).expectations).toEqual([true]);
  });

  test.for([
    ["stranger", "ERR_UNKNOWN_MEMBER"],
    ["old", "ERR_PEER_INCAPABLE"],
    ["b", "ERR_UNKNOWN_MEMBER"],
  ] as const)("fails a request to %s at once with %s", ([to, code]) => {
    const node = start().down("b").request(1, { to, retry: true });
    expect(node.events).toMatchObject(failed(code, false, { member: to }));
    expect([node.sent(), node.machine.deadline]).toEqual([[], NEVER]);
  });

  test("limits the requests in flight to one member, until one of them ends", () => {
    const node = start({ maxRequests: 2 }).request(1);
    expect(node.request(2).sent()).toHaveLength(1);
    expect(node.request(3).events).toMatchObject(failed("ERR_QUEUE_FULL", false));
    expect(node.request(4, { to: "b" }).sent()).toHaveLength(1);
    expect(node.refusedBy("a", 1, "ERR_HANDLER").request(5).sent()).toHaveLength(1);
    expect(node.request(6).sent()).toEqual([]);
  });

  test("limits all requests in flight to eight times the limit for one member", () => {
    const node = start({ maxRequests: 1 });
    for (const [id, to] of [..."abcdefgh"].entries()) {
      expect(node.request(id, { to }).events).toEqual([]);
    }
    expect(node.request(8, { to: "self" }).events).toMatchObject(failed("ERR_QUEUE_FULL", false));
    node.answeredBy("a", 1).request(9, { to: "self" });
    expect(node.events).toMatchObject([{ type: "requestReceived" }]);
  });

  test.for(["sessionFree", "sessionDown"] as const)("refuses at a full queue until %s", (type) => {
    const node = start().request(1);
    node.session("sessionFull", "a");
    expect(node.request(2).events).toMatchObject(failed("ERR_QUEUE_FULL", false));
    node.session(type, "a", { reason: "overLimit", unsent: [] });
    expect(node.request(3).sent()).toHaveLength(1);
  });

  test("passes its limits on to the sessions, and leaves a margin in each frame", () => {
    const { wire } = start({ maxWaitingBytes: 2 << 20, maxMembers: 3 }).machine;
    expect(wire.sessions).toEqual({ fullBytes: 2 << 20, maxLinks: 3 });
    const sizes = [10_000, 4 << 20].map((maxFrameBytes) => {
      return new Requests({ name: "self", peers: new PeerTable(), maxFrameBytes }).maxValueBytes;
    });
    expect(sizes).toEqual([10_000 - 2048, (1 << 20) - 2048]);
  });

  test.for([true, false])("recalls a request at its timeout (sent: %s)", (wasSent) => {
    const node = start().run(50).request(9);
    expect(node.run(999).effects).toEqual([]);
    expect(node.run(1).effects).toEqual([{ type: "recall", peer: node.peer("a"), ticket: 1 }]);
    node.recalled("a", 1, wasSent);
    const message = "a has not answered within 1000 ms";
    expect(node.events).toMatchObject(failed("ERR_TIMEOUT", wasSent, { id: 9, message }));
    expect(node.sent()).toEqual(wasSent ? [{ to: "a", type: "cancel", id: 1 }] : []);
    expect(node.expectations).toEqual([false]);
    expect(node.recalled("a", 1, wasSent).effects).toEqual([]);
  });

  test("cancels a request without an event, also during a backoff", () => {
    const node = start().request(1).command({ type: "cancel", id: 1 }).recalled("a", 1, true);
    expect([node.sent(), node.events]).toEqual([[{ to: "a", type: "cancel", id: 1 }], []]);
    node.request(2, { ...OWNED, to: "", noOwner: "none" }).command({ type: "cancel", id: 2 });
    expect([node.effects, node.machine.deadline]).toEqual([[], NEVER]);
    expect(node.command({ type: "route", id: 2, to: "a" }).effects).toEqual([]);
  });

  test("does not retry a recalled request whose session ends", () => {
    const node = start().request(1, { retry: true }).request(2).request(3, { timeoutMs: 5000 });
    node.run(1000).command({ type: "cancel", id: 3 }).sessionDown("a", "replaced", [2]);
    expect(node.events).toMatchObject([
      ...failed("ERR_TIMEOUT", true),
      ...failed("ERR_TIMEOUT", false),
    ]);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test.for([
    ["dead", [], "ERR_UNANSWERED", true],
    ["replaced", [], "ERR_UNANSWERED", true],
    ["overLimit", [], "ERR_UNANSWERED", true],
    ["refused", [1], "ERR_SEND", false],
    ["overLimit", [1], "ERR_QUEUE_FULL", false],
  ] as const)("reports a session that ends as %s, with %j unsent, as %s", (given) => {
    const [reason, unsent, code, mayHaveRun] = given;
    const node = start().request(9).request(10, { to: "b" });
    node.sessionDown("a", reason, [...unsent]);
    expect(node.events).toMatchObject(failed(code, mayHaveRun, { id: 9 }));
  });

  test("sends an unsent request to the restarted member, and not as a retry", () => {
    const node = start().request(1).sessionDown("a", "replaced", [1]);
    expect(node.events).toEqual([]);
    expect(node.run(10).sent()).toMatchObject([{ to: "a", id: 2, isRetry: false }]);
    expect(node.answeredBy("a", 1).drops).toEqual(["lateAnswer"]);
  });

  test("retries a lost request if allowed, within the first timeout, and says it may have run", () => {
    const node = start().request(1, { retry: true });
    expect(node.machine.attemptsOf(1)).toEqual({ member: "a", mayHaveRun: false });
    node.sessionDown("a", "overLimit");
    expect(node.machine.attemptsOf(1)).toEqual({ member: "a", mayHaveRun: true });
    expect(node.run(10).sent()).toMatchObject([{ id: 2, isRetry: true }]);
    expect(node.machine.deadline).toBe(1000);
    expect(node.refusedBy("a", 2, "ERR_NO_HANDLER").events).toMatchObject(
      failed("ERR_NO_HANDLER", true),
    );
  });

  test("keeps the application's mark that a request is a retry", () => {
    const node = start().request(1, { ...OWNED, isRetry: true });
    node.refusedBy("a", 1, "ERR_NO_OWNER").command({ type: "route", id: 1, to: "b" });
    expect(node.sent()).toMatchObject([{ isRetry: true }]);
  });
});

describe("a request to the owner of a key", () => {
  test("backs off from 10 to 200 ms while there is no owner, and fails at its timeout", () => {
    const node = start().request(1, { ...OWNED, to: "", noOwner: "first", timeoutMs: 800 });
    const times = [];
    while (node.machine.deadline < 800) {
      times.push(node.machine.deadline);
      node.run(node.machine.deadline - node.now);
      expect(node.events).toEqual([{ type: "requestOwnerWanted", id: 1 }]);
      node.command({ type: "route", id: 1, to: "", noOwner: "last" });
    }
    expect(times).toEqual([10, 30, 70, 150, 310, 510, 710]);
    const message = "no owner has answered within 800 ms: last";
    expect(node.run(90).events).toMatchObject(
      failed("ERR_TIMEOUT", false, { message, member: undefined }),
    );
  });

  test("times out if the application never names an owner", () => {
    const node = start().request(1, OWNED).refusedBy("a", 1, "ERR_NO_OWNER").run(10);
    expect(node.run(990).events).toMatchObject(failed("ERR_TIMEOUT", false, { member: "a" }));
  });

  test.for(["ERR_NO_OWNER", "ERR_SEND", "ERR_UNKNOWN_MEMBER"])("moves after %s", (code) => {
    const node = start().request(1, OWNED).refusedBy("a", 1, code);
    expect([node.events, node.expectations]).toEqual([[], [false]]);
    node.run(10).command({ type: "route", id: 1, to: "b" });
    expect(node.sent()).toMatchObject([{ to: "b", id: 2, isRetry: false }]);
    expect(node.command({ type: "route", id: 1, to: "c" }).effects).toEqual([]);
    expect(node.run(990).recalled("b", 2, true).events).toMatchObject([
      { member: "b", message: "b has not answered within 1000 ms" },
    ]);
  });

  test.for([
    ["ERR_NO_OWNER", true, OWNED],
    ["ERR_NO_OWNER", false, {}],
    ["ERR_NO_HANDLER", false, OWNED],
    ["ERR_QUEUE_FULL", false, { ...OWNED, passesOn: true }],
    ["ERR_NO_HANDLER", true, { ...OWNED, passesOn: true }],
  ] as const)("fails with %s (has run: %s) for %j", ([code, hasRun, options]) => {
    const node = start().request(1, options).refusedBy("a", 1, code, hasRun);
    expect(node.events).toMatchObject(failed(code, hasRun, { message: "refused" }));
    expect(node.sent()).toEqual([]);
  });

  test("signals a missed update when the owner still refuses at the longest backoff", () => {
    const node = start().request(1, { ...OWNED, timeoutMs: 5000 });
    const signals = () => node.effects.filter(({ type }) => type === "signal");
    for (let id = 1; id <= 6; id++) {
      node.refusedBy("a", id, "ERR_NO_OWNER");
      expect(signals()).toEqual([]);
      node.run(200).command({ type: "route", id: 1, to: "a" });
    }
    node.refusedBy("a", 7, "ERR_NO_OWNER");
    const signal = { type: "backlog", peer: node.peer("a"), isStale: true };
    expect(signals()).toEqual([{ type: "signal", signal }]);
    node.command({ type: "route", id: 1, to: "a" }).refusedBy("a", 8, "ERR_SEND");
    expect(signals()).toEqual([]);
    node.command({ type: "route", id: 1, to: "self" });
    node.command({ type: "refuse", handling: 1, code: "ERR_NO_OWNER", words: "", hasRun: false });
    expect(signals()).toEqual([]);
  });
});

describe("the reader of a stream", () => {
  const reading = (...sizes: number[]) => {
    const node = start().request(1, { ...STREAM, retry: true });
    for (const bytes of sizes) node.receive("a", { ...part(bytes), id: 1 });
    return node;
  };

  test("has no timeout while parts are unread, and a new one when it has read all", () => {
    const node = reading(200, 300);
    expect(node.events).toMatchObject([{ type: "requestPart", id: 1, bytes: 300 }]);
    expect([node.run(5000).effects, node.command(take(200)).effects]).toEqual([[], []]);
    expect(node.machine.deadline).toBe(NEVER);
    expect(node.command(take(300)).sent()).toEqual([{ to: "a", type: "more", id: 1, bytes: 500 }]);
    expect(node.run(999).effects).toEqual([]);
    expect(node.run(1).effects).toMatchObject([{ type: "recall" }]);
  });

  test("returns credit at half of the window, and each byte once", () => {
    const node = reading(WINDOW).command(take(WINDOW / 2 - 1));
    expect(node.sent()).toEqual([]);
    expect(node.command(take(1)).sent()).toMatchObject([{ bytes: WINDOW / 2 }]);
    expect(node.command(take(WINDOW / 2)).sent()).toMatchObject([{ bytes: WINDOW / 2 }]);
  });

  test("drops parts beyond the window", () => {
    expect(reading(WINDOW - 1, 200).drops).toEqual([]);
    expect(reading(WINDOW, 200).effects).toEqual([{ type: "drop", reason: "lateAnswer" }]);
  });

  test("reports the end, and then returns no credit", () => {
    const node = reading(200).receive("a", { type: "end", id: 1 });
    expect(node.events).toEqual([{ type: "requestEnded", id: 1 }]);
    expect([node.command(take(200)).effects, node.machine.deadline]).toEqual([[], NEVER]);
  });

  test("never retries after the first part", () => {
    expect(reading().sessionDown("a", "dead").events).toEqual([]);
    expect(reading(200).sessionDown("a", "dead").events).toMatchObject(
      failed("ERR_UNANSWERED", true),
    );
  });
});

describe("a receiver", () => {
  const BUSY = [{ type: "refusal", code: "ERR_QUEUE_FULL", hasRun: false }];

  test("passes a request to the application, and answers it once with the caller's id", () => {
    const fields = { key: "k", trace: "t", isRetry: true, isPassedOn: true, isStream: false };
    const node = start().requestedBy("a", 7, fields);
    expect(node.events).toEqual([
      { type: "requestReceived", handling: 1, from: "a", handler: "job", ...fields, ...VALUE },
    ]);
    expect(node.command(answer(1)).sent()).toEqual([{ to: "a", type: "answer", id: 7, ...VALUE }]);
    expect(node.command(answer(1)).effects).toEqual([]);
    expect(node.receive("a", { type: "cancel", id: 7 }).effects).toEqual([]);
  });

  test("drops a repeated id only while the same member's request is open", () => {
    const node = start().requestedBy("a", 7).requestedBy("a", 8);
    expect(node.requestedBy("a", 7).effects).toEqual([{ type: "drop", reason: "repeatedRequest" }]);
    expect(node.requestedBy("b", 7).events).toMatchObject([{ isPassedOn: false }]);
    expect(node.command(answer(1)).requestedBy("a", 7).events).toHaveLength(1);
  });

  test.for<[string, (node: ScriptedRequests) => unknown]>([
    ["an answer", (node) => node.command(answer(1))],
    ["the end of a stream", (node) => node.command({ type: "end", handling: 1 })],
    ["a cancellation", (node) => node.receive("a", { type: "cancel", id: 1 })],
    ["the end of a session", (node) => node.sessionDown("a", "dead")],
  ])("limits the requests of one handler, and %s frees one slot", ([, end]) => {
    const node = start({ maxHandled: 2 }).requestedBy("a", 1).requestedBy("b", 1);
    expect(node.requestedBy("c", 1).sent()).toMatchObject(BUSY);
    expect([node.drops, node.events]).toEqual([["tooManyHandled"], []]);
    expect(node.requestedBy("c", 2, { handler: "other" }).events).toHaveLength(1);
    end(node);
    expect(node.requestedBy("c", 3).events).toHaveLength(1);
    expect(node.requestedBy("c", 4).sent()).toMatchObject(BUSY);
  });

  test("limits all handlers together to eight times the limit for one", () => {
    const node = start({ maxHandled: 1 });
    for (let id = 0; id < 8; id++) {
      expect(node.requestedBy("a", id, { handler: `h${id}` }).sent()).toEqual([]);
    }
    expect(node.requestedBy("a", 8).sent()).toMatchObject(BUSY);
    expect(node.command(answer(1)).requestedBy("a", 9, { handler: "h0" }).sent()).toEqual([]);
  });

  test("keeps no counter for a handler without requests", () => {
    const node = start().requestedBy("a", 1);
    expect(JSON.stringify(node.machine.save())).toContain("job");
    expect(JSON.stringify(node.command(answer(1)).machine.save())).not.toContain("job");
  });

  test("cancels only the requests of the member that cancels or is lost", () => {
    const node = start().requestedBy("a", 7).requestedBy("b", 7).requestedBy("b", 8);
    node.requestedBy("b", 9).receive("b", { type: "cancel", id: 7 });
    expect(node.events).toEqual([{ type: "requestCancelled", handling: 2 }]);
    expect(node.sessionDown("b", "dead").effects).toMatchObject([
      { event: { type: "requestCancelled", handling: 3 } },
      { event: { type: "requestCancelled", handling: 4 } },
    ]);
    expect(node.requestedBy("b", 8).expectations).toEqual([true]);
  });

  test("replaces an answer by a refusal at a full send queue, but sends parts", () => {
    const node = start().requestedBy("a", 7).requestedBy("a", 8, STREAM);
    node.session("sessionFull", "a").command(answer(1));
    expect(node.sent()).toMatchObject([{ id: 7, code: "ERR_QUEUE_FULL", hasRun: true }]);
    expect(node.command({ ...part(200), handling: 2 }).sent()).toMatchObject([{ type: "part" }]);
    node.command({ type: "end", handling: 2 });
    expect(node.sent()).toEqual([{ to: "a", type: "end", id: 8 }]);
  });

  test("asks the handler for parts only while the window has capacity", () => {
    const node = start().requestedBy("a", 7, STREAM);
    const wanted = [{ type: "requestPartWanted", handling: 1 }];
    const send = (bytes: number) => node.command({ ...part(bytes), handling: 1 }).events;
    const credit = (bytes: number) => node.receive("a", { type: "more", id: 7, bytes }).events;
    expect(send(WINDOW - 1)).toEqual(wanted);
    expect(send(201)).toEqual([]);
    expect([credit(200), credit(1), credit(10 * WINDOW)]).toEqual([[], wanted, []]);
    expect(send(WINDOW)).toEqual([]);
    expect(node.receive("b", { type: "more", id: 7, bytes: 1 }).effects).toEqual([]);
  });
});

describe("a request of a node to itself", () => {
  test("uses no session", () => {
    const node = start().request(9, { to: "self" });
    expect(node.effects).toMatchObject([{ event: { type: "requestReceived", from: "self" } }]);
    expect(node.command(answer(1)).effects).toMatchObject([{ event: { id: 9, ...VALUE } }]);
  });

  test("cancels its handler at the timeout", () => {
    expect(start().request(1, { to: "self" }).run(1000).events).toMatchObject([
      { type: "requestCancelled", handling: 1 },
      ...failed("ERR_TIMEOUT", true),
    ]);
  });

  test.for([42, "42", undefined])("reports the thrown code %j, and a shortened text", (code) => {
    const thrown = { name: "RangeError", code };
    const refusal = { code: "ERR_HANDLER", words: "€".repeat(2000), hasRun: true, thrown } as const;
    const node = start().request(1, { to: "self" });
    node.command({ type: "refuse", handling: 1, ...refusal });
    const message = expect.stringMatching(/^€{1300,1364}.$/u);
    expect(node.events).toMatchObject(failed("ERR_HANDLER", true, { thrown, message }));
  });
});

describe("a node that leaves", () => {
  test("is drained at once if it has only talked to itself", () => {
    const node = start().request(1, { to: "self" }).command({ type: "drain" });
    expect([node.events, node.sent()]).toEqual([DRAINED, []]);
    expect(start().command({ type: "drain" }).request(1, { to: "self" }).sent()).toEqual([]);
  });

  test("is drained once, when each partner has released it or is lost", () => {
    const node = start().request(1).answeredBy("a", 1).requestedBy("b", 1);
    expect(node.receive("a", { type: "released" }).effects).toEqual([]);
    expect(node.command({ type: "drain" }).sent()).toEqual([
      { to: "a", type: "leaving" },
      { to: "b", type: "leaving" },
    ]);
    expect([node.expectations, node.events]).toEqual([[true, true], []]);
    expect(node.requestedBy("c", 1).sent()).toEqual([{ to: "c", type: "leaving" }]);
    expect(node.receive("a", { type: "released" }).events).toEqual([]);
    expect(node.command(answer(1)).sessionDown("b", "dead").events).toEqual([]);
    expect(node.receive("c", { type: "released" }).events).toEqual(DRAINED);
    expect(node.receive("c", { type: "released" }).events).toEqual([]);
  });

  test("is released once, when it has answered all requests, and gets no new ones", () => {
    const node = start().request(1).request(2).requestedBy("a", 1);
    expect(node.receive("a", { type: "leaving" }).sent()).toEqual([]);
    expect(node.request(3).events).toMatchObject(failed("ERR_UNKNOWN_MEMBER", false));
    expect(node.answeredBy("a", 1).sent()).toEqual([]);
    expect(node.answeredBy("a", 2).sent()).toEqual([{ to: "a", type: "released" }]);
    expect(node.command(answer(1)).effects).toMatchObject([{ message: { type: "answer" } }]);
    expect(node.request(4).sent()).toEqual([]);
  });

  test.for(["returns", "restarts"])("is watched, and gets requests again when it %s", (how) => {
    const node = start().receive("a", { type: "leaving" });
    expect([node.expectations, node.sent()]).toEqual([[true], [{ to: "a", type: "released" }]]);
    if (how === "returns") node.up("a");
    else node.sessionDown("a", "replaced");
    expect(node.request(1).sent()).toMatchObject([{ type: "request" }]);
  });
});

describe("the first requests in a session", () => {
  const GREETINGS = [{ to: "a", type: "request", id: 0, handler: "" }];
  const fresh = (config = {}) => new ScriptedRequests(config, { repliesToGreetings: false });

  test("wait for the reply to one greeting, and later requests do not", () => {
    const node = fresh().request(1);
    expect([node.sent(), node.expectations]).toMatchObject([GREETINGS, [true]]);
    expect(node.request(2).effects).toEqual([]);
    expect(node.greetedBy("b").effects).toEqual([]);
    expect(node.greetedBy("a").sent()).toMatchObject([{ id: 1 }, { id: 2 }]);
    expect(node.greetedBy("a").effects).toEqual([]);
    expect(node.request(3).sent()).toMatchObject([{ id: 3 }]);
    expect(node.sessionDown("a", "replaced").request(4).sent()).toMatchObject(GREETINGS);
  });

  test("are not sent to a member that is leaving", () => {
    const node = fresh().request(1).request(2, OWNED).receive("a", { type: "leaving" });
    expect(node.greetedBy("a").sent()).toEqual([{ to: "a", type: "released" }]);
    expect(node.events).toMatchObject(failed("ERR_UNKNOWN_MEMBER", false, { id: 1 }));
    expect(node.run(10).events).toEqual([{ type: "requestOwnerWanted", id: 2 }]);
  });

  test("have not run if the member exits before it replies", () => {
    const node = fresh().request(1).request(2, OWNED).sessionDown("a", "refused");
    expect(node.events).toMatchObject(failed("ERR_SEND", false, { id: 1 }));
    node.run(10).command({ type: "route", id: 2, to: "b" }).greetedBy("b");
    expect(node.sent()).toMatchObject([{ to: "b", isRetry: false }]);
  });

  test("are never sent after their timeout or cancellation", () => {
    const node = fresh().request(1).request(2).command({ type: "cancel", id: 2 });
    expect(node.run(1000).events).toMatchObject(failed("ERR_TIMEOUT", false, { id: 1 }));
    expect(node.request(3).sent()).toEqual([]);
    expect(node.greetedBy("a").sent()).toMatchObject([{ id: 3 }]);
  });

  test("count towards the limit of waiting bytes", () => {
    const half = { payload: new Uint8Array(1 << 19) };
    const node = fresh({ maxWaitingBytes: 1 << 20 });
    node.request(1, half).request(2, half);
    expect(node.request(3).events).toMatchObject(failed("ERR_QUEUE_FULL", false));
    expect(node.command({ type: "cancel", id: 1 }).request(4, half).events).toEqual([]);
    expect(node.greetedBy("a").request(5).sent()).toHaveLength(1);
  });

  test("make their caller a partner of the receiver, without an event", () => {
    const reply = { type: "refusal", id: 0 };
    const node = start().requestedBy("a", 0, { handler: "" });
    expect([node.sent(), node.events]).toMatchObject([[reply], []]);
    expect(node.command({ type: "drain" }).sent()).toEqual([{ to: "a", type: "leaving" }]);
    expect(node.receive("a", { type: "released" }).events).toEqual(DRAINED);
    node.requestedBy("b", 0, { handler: "" });
    expect(node.sent()).toMatchObject([{ to: "b", type: "leaving" }, reply]);
  });
});

describe("the flows of the session", () => {
  const LARGE = { payload: new Uint8Array(8 << 10), isJson: false };
  const flowOf = (node: ScriptedRequests) =>
    node.effects.find((effect) => effect.type === "post")?.flow;

  test("a large request leaves the flow of small requests, and its cancel follows it", () => {
    const node = start();
    const [small, large] = [flowOf(node.request(1)), flowOf(node.request(2, LARGE))];
    expect(large).not.toBe(small);
    expect(flowOf(node.command({ type: "cancel", id: 2 }).recalled("a", 2, true))).toBe(large);
  });

  test("large answers and each stream have flows of their own, and a stream ends in its flow", () => {
    const node = start().requestedBy("a", 1).requestedBy("a", 2);
    node.requestedBy("a", 3, STREAM).requestedBy("a", 4, STREAM);
    const replies = [answer(1), { ...answer(2), ...LARGE }];
    const parts = [3, 4].map((handling) => Object.assign(part(200), { handling }));
    const flows = [...replies, ...parts].map((reply) => flowOf(node.command(reply)));
    expect(new Set(flows).size).toBe(4);
    expect(flowOf(node.command({ type: "end", handling: 3 }))).toBe(flows[2]);
    const refusal = { code: "ERR_NO_HANDLER", words: "", hasRun: true } as const;
    expect(flowOf(node.command({ type: "refuse", handling: 4, ...refusal }))).toBe(flows[3]);
  });
});
