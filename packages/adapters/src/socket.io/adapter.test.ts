/** Three socket.io servers, each with a client and a node, as one cluster. */
import { createServer } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, beforeEach, expect, test, vi } from "vitest";
import type { HearsayNode } from "hearsay";
import { Server } from "socket.io";
import type { Socket as ServerSocket } from "socket.io";
import { io as connect } from "socket.io-client";
import type { Socket } from "socket.io-client";
import { PATIENCE_MS, promptly } from "../../../../scripts/gate.mjs";
import { createAdapter } from "../entry/socket.io.ts";
import { startOnLoopback } from "../test/cluster.ts";

/** It has no types. */
const parser: unknown = createRequire(import.meta.url)("socket.io-msgpack-parser");

interface Place {
  readonly node: HearsayNode;
  readonly io: Server;
  readonly client: Socket;
  readonly socket: ServerSocket;
}

const nodes: HearsayNode[] = [];
const places: Place[] = [];

async function open(name: string): Promise<Place> {
  const node = await startOnLoopback(name, nodes);
  const http = createServer();
  const io = new Server(http, { adapter: createAdapter(node) });
  await new Promise<void>((resolve) => http.listen(0, "127.0.0.1", resolve));
  const { port } = http.address() as AddressInfo;
  const connected = new Promise<ServerSocket>((resolve) => io.once("connection", resolve));
  const client = connect(`http://127.0.0.1:${port}`, { transports: ["websocket"] });
  return { node, io, client, socket: await connected };
}

/** The events that each client gets until all live servers have sent theirs. */
async function received(event: string, cause: () => void): Promise<unknown[][]> {
  const all: unknown[][] = places.map(() => []);
  const live = places.filter(({ client }) => client.connected);
  const ends = live.map(({ client }) => {
    return new Promise<void>((resolve) => {
      let left = live.length;
      client.on("end", () => void (--left === 0 && resolve()));
    });
  });
  for (const [i, { client }] of places.entries()) {
    client.on(event, (...args: unknown[]) => all[i]?.push(args.length > 1 ? args : args[0]));
  }
  cause();
  for (const { io } of live) io.emit("end");
  await Promise.all(ends);
  for (const { client } of places) client.off(event).off("end");
  return all;
}

const countOf = ({ io }: Place) => io.of("/").adapter.serverCount();

beforeAll(async () => {
  places.push(await open("one"), await open("two"), await open("three"));
  for (const place of places) await vi.waitUntil(async () => (await countOf(place)) === 3);
});

beforeEach(() => {
  for (const { socket } of places) for (const room of ["a", "b"]) void socket.leave(room);
});

afterAll(async () => {
  for (const { client, io, node } of places) {
    client.close();
    await io.close();
    await node.stop();
  }
});

test("an event reaches the clients of all servers, with its binary data, dates and texts as usual", async () => {
  const [one] = places as [Place];
  const value = { at: new Date(0), bytes: Buffer.from([0, 1, 255]), text: "Zoë", none: null };
  const all = await received("news", () => one.io.emit("news", value, 7));
  const expected = [{ ...value, at: "1970-01-01T00:00:00.000Z" }, 7];
  expect(all).toEqual([[expected], [expected], [expected]]);
});

test("events come once, and in the order in which their server has sent them", async () => {
  const [one, two] = places as [Place, Place];
  const all = await received("count", () => {
    for (let i = 0; i < 500; i++) one.io.emit("count", i);
    two.io.emit("count", "large".repeat(500_000));
  });
  for (const events of all) {
    expect(events.filter((event) => typeof event === "number")).toEqual(
      Array.from({ length: 500 }, (_, i) => i),
    );
    expect(events.filter((event) => typeof event === "string")).toHaveLength(1);
  }
});

test("with a msgpack parser, clients of both servers get a date, and so does the server from their acks", async () => {
  const ends = await Promise.all(
    nodes.slice(0, 2).map(async (node) => {
      const http = createServer();
      const io = new Server(http, { adapter: createAdapter(node, { key: "msgpack" }), parser });
      await new Promise<void>((resolve) => http.listen(0, "127.0.0.1", resolve));
      const { port } = http.address() as AddressInfo;
      const client = connect(`http://127.0.0.1:${port}`, { transports: ["websocket"], parser });
      client.on("echo", (value: unknown, answer: (value: unknown) => void) => answer(value));
      await new Promise<void>((resolve) => client.once("connect", resolve));
      return { io, client };
    }),
  );
  const value = { at: new Date(1234), ratio: Infinity, bytes: Buffer.from([7]) };
  expect(await ends[0]?.io.timeout(600_000).emitWithAck("echo", value)).toEqual([value, value]);
  for (const { io, client } of ends) {
    client.close();
    await io.close();
  }
});

test("rooms, exceptions and local events", async () => {
  const [one, two, three] = places as [Place, Place, Place];
  await one.socket.join("a");
  three.io.in(two.socket.id).socketsJoin(["a", "b"]);
  await vi.waitUntil(() => two.socket.rooms.has("b"));
  expect(await received("x", () => three.io.to("a").emit("x", 1))).toEqual([[1], [1], []]);
  expect(await received("x", () => three.io.to("a").except("b").emit("x", 1))).toEqual([
    [1],
    [],
    [],
  ]);
  expect(await received("x", () => three.io.local.emit("x", 1))).toEqual([[], [], [1]]);
  expect(await received("x", () => one.socket.broadcast.emit("x", 1))).toEqual([[], [1], [1]]);
});

test("fetchSockets, acknowledgements and serverSideEmit ask all servers", async () => {
  const [one, two, three] = places as [Place, Place, Place];
  two.socket.data["user"] = "bob";
  const sockets = await one.io.fetchSockets();
  expect(new Set(sockets.map(({ id }) => id))).toEqual(
    new Set(places.map(({ socket }) => socket.id)),
  );
  expect(sockets.find(({ id }) => id === two.socket.id)?.data).toEqual({ user: "bob" });
  for (const [i, { client }] of places.entries()) {
    client.once("ask", (answer: (value: number) => void) => answer(i));
  }
  const answers = (await three.io.timeout(PATIENCE_MS).emitWithAck("ask")) as number[];
  expect(answers.toSorted()).toEqual([0, 1, 2]);
  for (const { io, node } of places) {
    io.once("who", (answer: (name: string) => void) => answer(node.name));
  }
  const names = (await one.io.serverSideEmitWithAck("who")) as string[];
  expect(names.toSorted()).toEqual(["three", "two"]);
});

test("a server that dies is counted no more, and nobody waits for it", async () => {
  const [one, two, three] = places as [Place, Place, Place];
  await three.node.stop();
  three.client.close();
  const began = performance.now();
  expect(await one.io.fetchSockets()).toHaveLength(2);
  expect(performance.now() - began).toBeLessThan(promptly(2000));
  await vi.waitUntil(async () => (await countOf(two)) === 2);
  expect(await received("after", () => two.io.emit("after", 1))).toEqual([[1], [1], []]);
});
