import { connect } from "node:net";
import type { Socket } from "node:net";
import { decodeMultiStream, encode } from "@msgpack/msgpack";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { ClusterEvents } from "./cluster-events.ts";
import type { LogLine } from "./log-line.ts";
import { LogRing } from "./log-ring.ts";
import { serveRpc } from "./rpc-server.ts";
import type { RpcServer } from "./rpc-server.ts";

let node: HearsayNode;
let server: RpcServer;
const logs = new LogRing();
const logger = { warn: vi.fn<(facts: unknown) => void>(), error: vi.fn<() => void>() };
const events = new ClusterEvents();
const sockets: Socket[] = [];

beforeAll(async () => {
  node = createNode({ name: "a", bind: "127.0.0.1:0", secret: false });
  events.follow(node);
  await node.start();
  const eventHandlers = { scripts: new Map([["user:deploy", "./deploy.sh"]]) };
  const host = {
    node,
    authKey: "secret",
    logs,
    logger,
    events,
    eventHandlers,
    onLeft: () => {},
  };
  server = await serveRpc(host, { host: "127.0.0.1", port: 0 });
});

afterEach(() => void vi.restoreAllMocks());

afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  await server.close();
  events.close();
  await node.stop();
});

/** The handshake and the key. */
const GREETING = [
  { Command: "handshake", Seq: 1 },
  { Version: 1 },
  { Command: "auth", Seq: 2 },
  { AuthKey: "secret" },
];

function client(): { send(...values: unknown[]): void; next(): Promise<unknown>; socket: Socket } {
  const socket = connect(Number(server.address.split(":")[1]), "127.0.0.1");
  sockets.push(socket);
  const values = decodeMultiStream(socket);
  return {
    socket,
    send: (...all) => all.forEach((value) => void socket.write(encode(value))),
    next: async () => (await values.next()).value,
  };
}

test("a client greets, gives the key, and is answered", async () => {
  const { send, next } = client();
  send({ Command: "handshake", Seq: 1 }, { Version: 1 }, { Command: "members", Seq: 2 });
  expect(await next()).toEqual({ Seq: 1, Error: "" });
  expect(await next()).toEqual({ Seq: 2, Error: "Authentication required" });
  send({ Command: "auth", Seq: 3 }, { AuthKey: "wrong" });
  expect(await next()).toEqual({ Seq: 3, Error: "Invalid authentication token" });
  send({ Command: "auth", Seq: 4 }, { AuthKey: "secret" }, { Command: "members", Seq: 5 });
  expect(await next()).toEqual({ Seq: 4, Error: "" });
  expect(await next()).toEqual({ Seq: 5, Error: "" });
  expect(await next()).toMatchObject({ Members: [{ Name: "a", Status: "alive" }] });
});

async function isStillServed(): Promise<void> {
  const { send, next } = client();
  send(...GREETING, { Command: "members", Seq: 3 });
  expect([await next(), await next(), await next()]).toMatchObject([{}, {}, { Error: "" }]);
  const Members = expect.arrayContaining([expect.objectContaining({ Name: "a" })]) as unknown;
  expect(await next()).toMatchObject({ Members });
}

test.each([
  ["another protocol", "GET / HTTP/1.1\r\n\r\n"],
  ["no msgpack", "\xc1"],
  ["a text of gigabytes", "\xdb\x7f\xff\xff\xff"],
  ["arrays in arrays, each with 65,535 places", "\xdc\xff\xff".repeat(30_000)],
  ["a number", "\x05"],
])("a client that sends %s loses its connection, and no other does", async (_, bytes) => {
  const good = client();
  good.send(...GREETING);
  expect(await good.next()).toEqual({ Seq: 1, Error: "" });
  const { socket } = client();
  const closed = new Promise((resolve) => socket.once("close", resolve));
  socket.on("error", () => {});
  socket.resume();
  socket.write(bytes, "latin1");
  await closed;
  expect(await good.next()).toEqual({ Seq: 2, Error: "" });
  await isStillServed();
});

test.each([
  ["nothing", []],
  ["only who they are", GREETING],
])("hundreds of clients that say %s do not keep others out", async (_, requests) => {
  const follower = client();
  follower.send(...GREETING, { Command: "monitor", Seq: 3 }, { LogLevel: "INFO" });
  for (let i = 0; i < 3; i++) await follower.next();
  for (let i = 0; i < 300; i++) {
    const { socket, send } = client();
    socket.on("error", () => {});
    send(...requests);
  }
  await isStillServed();
  logs.push(logLine("still here"));
  expect(await follower.next()).toEqual({ Seq: 3, Error: "" });
  expect(await follower.next()).toMatchObject({ Log: expect.stringContaining("still here") });
});

test("a client that follows the log and does not read it loses its connection", async () => {
  const { socket, send } = client();
  const closed = new Promise((resolve) => socket.once("close", resolve));
  socket.on("error", () => {});
  send(...GREETING, { Command: "monitor", Seq: 3 }, { LogLevel: "INFO" });
  const follow = vi.spyOn(logs, "follow");
  await vi.waitFor(() => expect(follow).toHaveBeenCalled());
  for (let i = 0; i < 24; i++) logs.push(logLine("x".repeat(1 << 20)));
  socket.resume();
  await closed;
  const why = "The client has left more than 8 MiB unread";
  expect(logger.warn).toHaveBeenCalledWith(expect.objectContaining({ why }), expect.any(String));
  await isStillServed();
});

test.each(["127.0.0.1", "localhost"])(
  "a join counts the agent's own address as %s, although another seed is dead",
  async (host) => {
    const gone = createNode({ name: "gone", bind: "127.0.0.1:0" });
    await gone.start();
    const Existing = [node.address.replace("127.0.0.1", host), gone.address];
    await gone.stop();
    const { send, next } = client();
    send(...GREETING, { Command: "join", Seq: 3 }, { Existing });
    const [, , ...answer] = [await next(), await next(), await next(), await next()];
    expect(answer).toEqual([{ Seq: 3, Error: "" }, { Num: 1 }]);
  },
);

test("what a client follows ends with it, even if it went before it was answered", async () => {
  const other = createNode({ name: "b", bind: "127.0.0.1:0", secret: false });
  await other.start();
  const unfollow = vi.fn<() => void>();
  const follow = vi.spyOn(logs, "follow").mockReturnValue(unfollow);
  const { socket, send } = client();
  const join = [{ Command: "join", Seq: 3 }, { Existing: [other.address] }];
  send(...GREETING, ...join, { Command: "monitor", Seq: 4 }, { LogLevel: "INFO" });
  socket.resume();
  socket.end(() => socket.destroy());
  await vi.waitFor(() => expect(follow).toHaveBeenCalled());
  await vi.waitFor(() => expect(unfollow).toHaveBeenCalled());
  await other.stop();
});

test("a client that reads late gets all answers, however large", async () => {
  const tags = new Map([["a", "x".repeat(1 << 20)]]);
  const members = vi.spyOn(node, "members").mockReturnValue([{ ...node.local, tags }]);
  const { socket, send, next } = client();
  const count = 24;
  send(...GREETING);
  for (let i = 0; i < count; i++) send({ Command: "members", Seq: i });
  socket.pause();
  // The server answers until the socket is full, and then waits.
  let answered = 0;
  await vi.waitUntil(() => {
    const before = answered;
    answered = members.mock.calls.length;
    return answered > 0 && answered === before;
  });
  for (let i = 0; i < 2; i++) await next();
  for (let Seq = 0; Seq < count; Seq++) {
    expect(await next()).toEqual({ Seq, Error: "" });
    expect(await next()).toMatchObject({ Members: [{ Name: "a" }] });
  }
});

/** A client that has greeted and given the key. */
async function trusted(): Promise<ReturnType<typeof client>> {
  const one = client();
  one.send(...GREETING);
  for (let i = 0; i < 2; i++) await one.next();
  return one;
}

test("requests are read as Go reads them: bytes as a string, nil bodies, numbers as flags", async () => {
  const { socket, send, next } = await trusted();
  send({ Command: "stream", Seq: 3 }, null);
  expect(await next()).toEqual({ Seq: 3, Error: "" });
  const follower = await trusted();
  for (const Coalesce of [0, 1]) {
    follower.send({ Command: "event", Seq: 4 });
    const body = Buffer.from(encode({ Name: Buffer.from("raw"), Coalesce, Payload: "....." }));
    body.set([0xff, 0x00, 0xc3, 0x28, 0x80], body.length - 5);
    follower.socket.write(body);
    expect(await follower.next()).toEqual({ Seq: 4, Error: "" });
  }
  let record: unknown;
  for (const Coalesce of [false, true]) {
    do record = await next();
    while ((record as { Event?: string }).Event !== "user");
    expect(record).toMatchObject({ Name: "raw", Coalesce });
    expect([...(record as { Payload: Uint8Array }).Payload]).toEqual([255, 0, 195, 40, 128]);
  }
  socket.destroy();
  follower.send({ Command: "members-filtered", Seq: 5 }, null);
  expect(await follower.next()).toEqual({ Seq: 5, Error: "" });
  expect(await follower.next()).toMatchObject({
    Members: expect.arrayContaining([expect.anything()]),
  });
});

test.each([
  ["a number for a name", encode({ Name: 5 }), "Name: expected text or bytes"],
  [
    "a body of 100 KB",
    encode({ Name: "x".repeat(100_000) }).subarray(0, 99),
    "exceeds 65536 bytes",
  ],
  ["a deep body", Buffer.alloc(100, 0x91), "more than 16 levels"],
  ["no msgpack", Buffer.of(0xc1), "expected a value"],
])(
  "%s is refused with a sentence, and with the body that the client waits for",
  async (_, body, requests) => {
    const { socket, send, next } = await trusted();
    send({ Command: "members-filtered", Seq: 3 });
    socket.write(body);
    expect(await next()).toEqual({ Seq: 3, Error: expect.stringContaining(requests) });
    expect([await next(), await next()]).toEqual([{ Members: [] }, undefined]);
  },
);

test("an invalid expression is refused with a sentence, and the connection goes on", async () => {
  const { send, next } = await trusted();
  send({ Command: "members-filtered", Seq: 3 }, { Name: "[" }, { Command: "stats", Seq: 4 });
  expect(await next()).toEqual({ Seq: 3, Error: expect.stringContaining("missing closing ]") });
  expect([await next(), await next()]).toEqual([{ Members: [] }, { Seq: 4, Error: "" }]);
});

function logLine(message: string): LogLine {
  return { level: 30, time: 0, message, facts: "" };
}

test("serf info has the names and event handlers that scripts look for", async () => {
  const { send, next } = client();
  send(...GREETING, { Command: "stats", Seq: 3 });
  expect([await next(), await next(), await next()]).toMatchObject([{}, {}, { Error: "" }]);
  expect(await next()).toMatchObject({
    agent: { name: "a" },
    serf: { members: expect.any(String), health_score: expect.any(String), encrypted: "false" },
    event_handlers: { "user:deploy": "./deploy.sh" },
  });
});
