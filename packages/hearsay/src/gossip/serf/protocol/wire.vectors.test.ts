/**
 * Recorded traffic of Serf agents must decode and re-encode to the same bytes.
 * @module
 */
import { expect, test } from "vitest";
import {
  crc32,
  DEFAULT_LAYER_LIMITS,
  PlainEnvelope,
  readLayers,
  StreamEnvelope,
  StreamInflater,
  StreamReader,
  TYPE_BYTE,
} from "../../../core/codec/index.ts";
import { fromHex, loadVectors, toHex } from "../../../core/codec/test/vectors.ts";
import { encode } from "../../../core/kernel/index.ts";
import type { MessageType } from "../../../core/kernel/index.ts";
import { PUSH_NODE_STATE, PUSH_PULL_HEADER } from "../../swim/wire.ts";
import { decodeState, encodeState } from "./shared-state.ts";
import { SERF_MESSAGES } from "./wire.ts";
import type { Query, Relayed, UserEvent } from "./wire.ts";

const vectors = ["serf094-plain.json", "serf094-plain-nocompress.json"].flatMap(loadVectors);

/** Every message of Serf's in the recorded packets. */
const recorded = vectors.flatMap(({ transport, hex }) => {
  const found: Uint8Array[] = [];
  if (transport !== "udp") return found;
  readLayers(new PlainEnvelope(crc32).open(fromHex(hex)), DEFAULT_LAYER_LIMITS, {
    message: (bytes, start, end) => {
      if (bytes[start] === TYPE_BYTE.user) found.push(bytes.slice(start, end));
    },
    drop: (reason) => expect.unreachable(reason),
  });
  return found;
});

/** The user states of the recorded exchanges. */
const states = vectors.flatMap(({ transport, hex, decoded }) => {
  const state = decoded.type === "compress" ? decoded.inner : decoded;
  if (transport !== "tcp" || state?.type !== "pushPull") return [];
  const reader = new StreamReader(1 << 20);
  const opened = new StreamEnvelope().begin("acceptor").open(fromHex(hex));
  if (decoded.type === "compress") new StreamInflater().push(opened, (slice) => reader.push(slice));
  else reader.push(opened);
  reader.take(1);
  const header = reader.tryRead((cursor) => PUSH_PULL_HEADER.read(cursor), 4096);
  for (let i = 0; i < (header?.nodes ?? 0); i++) {
    reader.tryRead((cursor) => PUSH_NODE_STATE.read(cursor), 4096);
  }
  return [reader.takeUpTo(Infinity)];
});

function typeOf(bytes: Uint8Array): MessageType {
  return SERF_MESSAGES.find(({ prefix }) => prefix[1] === bytes[1]) as unknown as MessageType;
}

test("every recorded message is read and written again as it was", () => {
  const kinds = new Set<string>();
  for (const bytes of recorded) {
    const type = typeOf(bytes);
    const message = type.decode(bytes, 2, bytes.length);
    kinds.add(message.type);
    expect(toHex(encode(type, message))).toBe(toHex(bytes));
  }
  expect([...kinds].toSorted()).toEqual(SERF_MESSAGES.map(({ type }) => type).toSorted());
});

test("fields mean what they meant to the agents", () => {
  const decoded = recorded.map((bytes) => typeOf(bytes).decode(bytes, 2, bytes.length));
  expect(decoded.find(({ type }) => type === "userEvent") as UserEvent).toEqual({
    type: "userEvent",
    ltime: 1,
    name: "deploy",
    payload: fromHex("76312e322e33"),
    coalesce: true,
  });
  expect(decoded.find(({ type }) => type === "query") as Query).toMatchObject({
    ltime: 1,
    id: 61469760,
    addr: Uint8Array.of(127, 0, 0, 1),
    port: 7946,
    sourceNode: "n1",
    timeoutNs: 3_200_000_000,
    name: "_serf_list-keys",
  });
  expect(decoded.find(({ type }) => type === "relay") as Relayed).toMatchObject({
    to: { address: { ip: Uint8Array.of(127, 0, 0, 1), port: 7946 }, name: "n1" },
    answer: { type: "answer", from: "n1", flags: 1, payload: undefined },
  });
});

test("every recorded state is read and written again, nil events included", () => {
  expect(states.length).toBeGreaterThan(5);
  for (const bytes of states) {
    const state = decodeState(bytes);
    expect(state.events).toHaveLength(512);
    // Go writes maps in random order; ours are sorted.
    if (state.statusTimes.size < 2) expect(toHex(encodeState(state))).toBe(toHex(bytes));
    else expect(decodeState(encodeState(state))).toEqual(state);
  }
});
