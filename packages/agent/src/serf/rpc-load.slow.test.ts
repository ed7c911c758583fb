/** The RPC of a node with 1,000 members whose tags are full: no request gets more than its share of a turn of the event loop. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect } from "node:net";
import type { Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { decodeMulti, encode, Encoder } from "@msgpack/msgpack";
import { createNode } from "hearsay";
import { RE2JS } from "re2js";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { promptly, sized } from "../../../../scripts/gate.mjs";
import type { ClusterEvent } from "./cluster-events.ts";
import { LogRing } from "./log-ring.ts";
import { matchPattern } from "./match-pattern.ts";
import { serveRpc } from "./rpc-server.ts";
import type { RpcServer } from "./rpc-server.ts";
import { MAX_STEPS_PER_TURN } from "../turns.ts";

const MEMBERS = 1000;
const HOUR_MS = 3_600_000;
/** Of the preset `lan`. An iteration that computes for longer fails a probe. */
const PROBE_TIMEOUT_MS = 500;
/** The clients' share of an iteration, as in `turns.ts`. */
const MAX_SLICE_MS = 2;

/** Nearly the largest expression that is accepted for a text of 128 letters. It never matches. */
const COSTLY = "(?:a*a*){50}[bc]";

/** All members have this socket's address, and none is ever probed. */
const peers = createSocket("udp4");
const node = createNode({
  name: "self",
  bind: "127.0.0.1:0",
  secret: false,
  serf: { matchPattern },
  membership: { probeIntervalMs: HOUR_MS, pushPullIntervalMs: HOUR_MS },
});
const listeners = new Set<(event: ClusterEvent) => void>();
const logger = { warn: vi.fn<(facts: unknown) => void>(), error: vi.fn<() => void>() };
const sockets: Socket[] = [];
let server: RpcServer;
/** Records of members, comparisons with expressions, and lists of members so far. */
let work = 0;
/** The least time that each unit of `work` takes. */
let workMs = 0;

beforeAll(async () => {
  await once(peers.bind(0, "127.0.0.1"), "listening");
  await node.start();
  let joined = 0;
  node.on("join", ({ member }) => void (joined += Number(member.name !== "self")));
  for (let i = 1; i <= MEMBERS; i++) {
    peers.send(aliveMessage(i), Number(node.address.split(":")[1]), "127.0.0.1");
    if (i % 25 === 0) await vi.waitUntil(() => joined === i, { interval: 1 });
  }
  const on = (listener: (event: ClusterEvent) => void): (() => void) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
  const parts = { logs: new LogRing(), events: { on }, eventHandlers: { scripts: new Map() } };
  const host = { node, authKey: undefined, logger, ...parts, onLeft: () => {} };
  server = await serveRpc(host, { host: "127.0.0.1", port: 0 });
  countCalls(node.serf, "isLeaving");
  countCalls(RE2JS.prototype, "matcher");
  countCalls(node.serf, "coordinateOf");
});

afterEach(async () => {
  workMs = 0;
  for (const socket of sockets.splice(0)) socket.destroy();
  await vi.waitUntil(() => listeners.size === 0);
});

afterAll(async () => {
  await server.close();
  await node.stop();
  peers.close();
});

/** memberlist's `alive`, with one long tag and as many short ones as fit into 512 bytes. */
function aliveMessage(i: number): Uint8Array {
  const short = Array.from({ length: 92 }, (_, k) => [`${(k + 360).toString(36)}`, ""] as const);
  const tags = encode({ long: `${i}`.padStart(128, "a"), ...Object.fromEntries(short) });
  const [Addr, Vsn] = [Buffer.of(127, 0, 0, 1), Buffer.of(1, 5, 2, 2, 5, 4)];
  const Meta = Buffer.concat([Buffer.of(0xff), tags]);
  const Node = `${i}`.padStart(128, "a");
  const alive = { Incarnation: 1, Node, Addr, Port: peers.address().port, Meta, Vsn };
  return Buffer.concat([Buffer.of(4), encode(alive)]);
}

/** Unlike a spy, it keeps nothing of the calls. */
function countCalls<T extends object>(target: T, method: keyof T): void {
  const original = target[method] as (...given: unknown[]) => unknown;
  target[method] = function counted(this: unknown, ...given: unknown[]) {
    work++;
    for (const end = performance.now() + workMs; performance.now() < end;);
    return original.apply(this, given);
  } as T[keyof T];
}

function bytesOf(values: readonly unknown[]): Buffer {
  // `encode` takes 2 KB for each value, and collecting them would count as a long turn.
  const encoder = new Encoder();
  return Buffer.concat(values.map((value) => encoder.encode(value)));
}

async function greeted(): Promise<Socket> {
  const socket = connect(Number(server.address.split(":")[1]), "127.0.0.1");
  sockets.push(socket.on("error", () => {}));
  socket.write(bytesOf([{ Command: "handshake", Seq: 0 }, { Version: 1 }]));
  await once(socket, "readable");
  socket.read();
  return socket;
}

/** Waits for `busy`, and checks every turn meanwhile. @returns how much work there was */
async function inShortTurns(busy: () => Promise<unknown>): Promise<number> {
  const state = { isOver: false, mostWork: 0, longestMs: 0 };
  const [workBefore, done] = [work, busy().finally(() => (state.isOver = true))];
  for (let seen = workBefore; !state.isOver; seen = work) {
    const [start, used] = [performance.now(), process.cpuUsage()];
    await nextTurn();
    state.mostWork = Math.max(state.mostWork, work - seen);
    // A busy machine adds to the elapsed time, and other threads add to the CPU time.
    const { user, system } = process.cpuUsage(used);
    const ms = Math.min(performance.now() - start, (user + system) / 1000);
    state.longestMs = Math.max(state.longestMs, ms);
  }
  await done;
  expect(logger.error).not.toHaveBeenCalled();
  // At most two slices lie between two checks. A slower processor only fits less work into them.
  const fitting = 2 * Math.ceil(MAX_SLICE_MS / workMs);
  expect(state.mostWork).toBeLessThanOrEqual(Math.min(MAX_STEPS_PER_TURN, fitting));
  expect(state.longestMs).toBeLessThan(promptly(PROBE_TIMEOUT_MS));
  return work - workBefore;
}

/** Each client sends all requests in one piece. @returns the answers of the last client, and how much work there was */
async function ask(requests: readonly unknown[], clients = 1): Promise<[unknown[], number]> {
  const bytes = bytesOf(requests);
  const all = await Promise.all(Array.from({ length: clients }, greeted));
  const chunks: Buffer[] = [];
  all.at(-1)?.on("data", (chunk: Buffer) => chunks.push(chunk));
  const done = await inShortTurns(() => {
    return Promise.all(all.map((socket) => once(socket.resume().end(bytes), "close")));
  });
  return [[...decodeMulti(Buffer.concat(chunks))], done];
}

const listOf = (length: number): unknown => ({ Members: expect.objectContaining({ length }) });
const OK = { Seq: 1, Error: "" };

test("many clients at once get all members", async () => {
  const clients = sized(5, 50);
  const [answers, done] = await ask([{ Command: "members", Seq: 1 }], clients);
  expect(answers).toEqual([OK, listOf(MEMBERS + 1)]);
  expect(done).toBe(clients * (MEMBERS + 1));
});

test("the tags of members are not decoded again for each list", () => {
  const [one, other] = [node.members()[0]?.tags, node.members()[0]?.tags];
  expect(one?.size).toBe(93);
  expect(one).toBe(other);
});

test("a costly filter is compared with a few members in each turn", async () => {
  const pattern = sized("(?:a*a*){5}[bc]|a*77", `${COSTLY}|a*77`);
  const filter = { Tags: { long: `(${pattern})` }, Status: "alive" };
  const [answers, done] = await ask([{ Command: "members-filtered", Seq: 1 }, filter]);
  expect(answers).toEqual([OK, listOf(1)]);
  expect(done).toBeGreaterThan(2 * MEMBERS);
});

test("so is the filter of a query, which the node compares with all members at once", async () => {
  const FilterTags = { long: sized("a*a*[bc]", COSTLY) };
  const [answers, done] = await ask([
    { Command: "query", Seq: 1 },
    { Name: "q", FilterTags },
  ]);
  expect(answers.filter((answer) => (answer as { Error?: string }).Error)).toEqual([]);
  expect(done).toBe(MEMBERS + 1);
});

test("expressions that no step could compile are refused", async () => {
  const Name = "(?i)" + "[b-\\x{1e900}]".repeat(60);
  const query = [
    { Command: "query", Seq: 1 },
    { Name: "q", FilterTags: { long: Name } },
  ];
  const [answers] = await ask([{ Command: "members-filtered", Seq: 1 }, { Name }, ...query]);
  const refusal = { Seq: 1, Error: expect.stringContaining("would take too long") as string };
  expect(answers).toEqual([refusal, { Members: [] }, refusal]);
});

test("thousands of commands in one chunk are spread over turns, and all are answered", async () => {
  const count = sized(3000, 30_000);
  const request = [{ Command: "get-coordinate", Seq: 1 }, null];
  const [answers, done] = await ask(Array.from({ length: count }, () => request).flat());
  expect([answers.length, done]).toEqual([2 * count, count]);
});

test("slow commands end a slice long before its limit of steps", async () => {
  workMs = 1;
  const request = [{ Command: "get-coordinate", Seq: 1 }, null];
  const [, done] = await ask(Array.from({ length: 100 }, () => request).flat());
  expect(done).toBe(100);
});

const NAMES = Array.from({ length: 4096 }, (_, i) => `${i}`);

test.each([
  ["stats", undefined, ""],
  ["event", { Name: "e", padding: Array.from({ length: 60_000 }, () => []) }, ""],
  ["query", { Name: "q", FilterNodes: NAMES.slice(0, 200), Timeout: 1e6 }, ""],
  ["query", { Name: "q", FilterNodes: NAMES }, "query exceeds limit of 1024 bytes"],
  [
    "tags",
    { DeleteTags: NAMES, Tags: Object.fromEntries(NAMES.map((name) => [name, ""])) },
    "Encoded length of tags exceeds limit of 512 bytes",
  ],
  ["stream", { Type: "user,".repeat(10_000) }, "Invalid event filter: expected at most 256 parts"],
  ["force-leave", { Node: "unknown" }, ""],
])("%s is short too, also with the largest body (%#)", async (Command, body, refusal) => {
  // A query is refused a moment after its command. Further commands keep the connection until then.
  const last = Array.from({ length: 200 }, () => [{ Command: "stop", Seq: 2 }, null]).flat();
  const [answers] = await ask([{ Command, Seq: 1 }, ...(body ? [body] : []), ...last]);
  const errors = answers.map((answer) => (answer as { Error?: string }).Error ?? "");
  expect(errors.join("")).toBe(refusal);
});

test("streams have a limit", async () => {
  const requests = Array.from({ length: 513 }, (_, Seq) => [{ Command: "stream", Seq }, null]);
  const [answers] = await ask(requests.flat());
  expect(answers.slice(-2)).toEqual([
    { Seq: 511, Error: "" },
    { Seq: 512, Error: "Clients already follow 512 streams: stop one first" },
  ]);
});

test("clients that do not read share one limit, and one that reads gets every event", async () => {
  const [reader, ...slow] = await Promise.all(Array.from({ length: 41 }, greeted));
  for (const socket of [reader, ...slow])
    socket?.write(bytesOf([{ Command: "stream", Seq: 1 }, null]));
  await vi.waitUntil(() => listeners.size === 41);
  let received = 0;
  reader?.on("data", (chunk: Buffer) => (received += chunk.length));
  const event = { kind: "member-update", members: node.members() } as const;
  logger.warn.mockClear();
  const done = await inShortTurns(async () => {
    for (let sent = 1; logger.warn.mock.calls.length === 0; sent++) {
      for (const listener of listeners) listener(event);
      await vi.waitUntil(() => received > sent * MEMBERS * 700, { interval: 1 });
    }
  });
  const why = "Clients have left more than 64 MiB unread, and this client has left the most";
  expect(logger.warn).toHaveBeenCalledWith(expect.objectContaining({ why }), expect.any(String));
  expect([reader?.destroyed, done]).toEqual([false, MEMBERS + 1]);
});
