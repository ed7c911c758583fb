/** Slow clients of Serf's RPC, on a stream in memory and with a fake clock. */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { encode } from "@msgpack/msgpack";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { RpcHost } from "./rpc-call.ts";
import { RpcConnection } from "./rpc-connection.ts";

const bytesOf = (...values: object[]): Buffer =>
  Buffer.concat(values.map((value) => encode(value)));
const GREETING = bytesOf(
  { Command: "handshake", Seq: 1 },
  { Version: 1 },
  { Command: "auth", Seq: 2 },
  { AuthKey: "secret" },
);
const HEADER = bytesOf({ Command: "stop", Seq: 3 });
const REQUEST = Buffer.concat([HEADER, bytesOf({ Stop: 9 })]);

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

function connect(reads = true) {
  const reasons: string[] = [];
  const socket = new Duplex({
    read() {},
    write: (_chunk, _encoding, done) => void (reads && done()),
  });
  const logger = { warn: ({ why }: { why: string }) => reasons.push(why) };
  void new RpcConnection(
    socket as Socket,
    { authKey: "secret", logger } as unknown as RpcHost,
  ).run();
  /** Sends bytes, lets the agent handle them, and then lets time pass. */
  const send = async (bytes: Uint8Array, thenMs: number): Promise<void> => {
    socket.push(bytes);
    for (let i = 0; i < 30; i++) await setImmediate();
    vi.advanceTimersByTime(thenMs);
  };
  return { socket, reasons, send };
}

it("a greeting that drips in times out after 10 s", async () => {
  const { socket, reasons, send } = connect();
  for (let i = 0; i < 9; i++) await send(GREETING.subarray(i, i + 1), 1000);
  expect(socket.destroyed).toBe(false);
  await send(GREETING.subarray(9, 10), 1000);
  expect([socket.destroyed, reasons]).toEqual([true, [expect.stringContaining("within 10 s")]]);
});

it("wrong keys do not extend the time for the greeting", async () => {
  const { socket, send } = connect();
  await send(bytesOf({ Command: "handshake", Seq: 1 }, { Version: 1 }), 5000);
  await send(bytesOf({ Command: "auth", Seq: 2 }, { AuthKey: "wrong" }), 5000);
  expect(socket.destroyed).toBe(true);
});

it.each([
  ["half a header", 3],
  ["a header without its body", HEADER.length],
])("%s times out after 30 s, although more bytes drip in", async (_what, length) => {
  const { socket, reasons, send } = connect();
  await send(GREETING, 0);
  await send(REQUEST.subarray(0, length), 29_000);
  expect(socket.destroyed).toBe(false);
  await send(REQUEST.subarray(length, length + 1), 1000);
  expect([socket.destroyed, reasons]).toEqual([
    true,
    ["Expected the rest of the request within 30 s"],
  ]);
});

it("a client may be idle between requests", async () => {
  const { socket, send } = connect();
  await send(GREETING, 3_600_000);
  await send(REQUEST.subarray(0, 3), 29_000);
  await send(REQUEST.subarray(3), 3_600_000);
  expect(socket.destroyed).toBe(false);
  socket.destroy();
});

it("a client that reads nothing times out after 60 s", async () => {
  const { socket, reasons, send } = connect(false);
  await send(GREETING, 59_000);
  expect(socket.destroyed).toBe(false);
  await send(REQUEST, 1000);
  expect([socket.destroyed, reasons]).toEqual([true, [expect.stringContaining("has not read")]]);
});
