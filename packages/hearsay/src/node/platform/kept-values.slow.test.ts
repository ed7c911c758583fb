/** Reused buffers never change a value that is kept, queued or recorded, on real sockets. */
import { expect, onTestFinished, test } from "vitest";
import { readRecording } from "../../core/recording/index.ts";
import { createGossip } from "../../entry/gossip.ts";
import { createNode } from "../../entry/index.ts";
import {
  ENCODINGS,
  indexesOf,
  keepValues,
  publishRange,
  range,
  SHORT_LOG,
  valueOf,
} from "../../gossip/topic/api/test/kept-values.ts";
import type { StreamListener, Transport, TransportStream } from "../../runtime/host/transport.ts";
import { udpTcp } from "../../runtime/platform/udp-tcp.ts";
import { replayNode } from "../machine/replayed-node.ts";

const COMMON = { bind: "127.0.0.1:0", secret: "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja" };
const LARGE_VALUES = { limits: { maxValueBytes: 1 << 17 } };

const KINDS = {
  createNode: (seeds: string[]) =>
    createNode({ ...COMMON, seeds, topics: { repair: SHORT_LOG }, maps: LARGE_VALUES }),
  createGossip: (seeds: string[]) => createGossip({ ...COMMON, seeds, repair: SHORT_LOG }),
};

test.for(["createNode", "createGossip"] as const)("values of %s stay intact", async (kind) => {
  const seeds: string[] = [];
  const opened = [];
  for (const encoding of [ENCODINGS[0]!, ...ENCODINGS]) {
    const node = KINDS[kind]([...seeds]);
    onTestFinished(() => node.stop());
    const topic = node.topic("bytes", { encoding });
    opened.push({ topic, values: keepValues(topic) });
    await node.start();
    await topic.ready();
    seeds.push(node.address);
  }
  // Each round fits into the log, so a late link loses nothing.
  for (let end = 16; end <= 128; end += 16) {
    await publishRange(opened[end % 32 === 0 ? 0 : 1]!.topic, end - 16, end);
    for (const { values } of opened) await expect.poll(() => values.length).toBe(end);
  }
  for (const { values } of opened) expect(indexesOf(values)).toEqual(range(0, 128));
  const large = opened[1]!.values.filter(({ length }) => length > 1024);
  expect(large.filter(({ length, buffer }) => buffer.byteLength !== length)).toEqual([]);
});

test("messages, requests, answers, channels and maps keep their values intact", async () => {
  const a = KINDS.createNode([]);
  await a.start();
  const b = KINDS.createNode([a.address]);
  await b.start();
  onTestFinished(async () => void (await Promise.all([a.stop(), b.stop()])));
  const kept: Record<"message" | "request" | "answer" | "channel" | "map", Uint8Array[]> = {
    message: [],
    request: [],
    answer: [],
    channel: [],
    map: [],
  };
  b.on("message", ({ payload }) => void kept.message.push(payload));
  b.handle("echo", (value) => (kept.request.push(value as Uint8Array), value));
  b.channel<Uint8Array>("bytes", { message: (value) => void kept.channel.push(value) });
  const { promise: isUp, resolve } = Promise.withResolvers<string>();
  const channel = a.channel<Uint8Array>("bytes", { up: (member) => resolve(member) });
  const [written, read] = [a, b].map((node) => node.map("bytes", { encoding: ENCODINGS[1]! }));
  await Promise.all([isUp, written!.ready(), read!.ready()]);
  for (const index of range(0, 16)) {
    const value = valueOf(index);
    await a.send(b.name, value, { reliable: true });
    kept.answer.push((await a.requestTo(b.name, "echo", value)) as Uint8Array);
    await channel.send(b.name, value);
    await written!.set("key", value);
    await expect.poll(() => read!.get("key")?.[0]).toBe(index);
    kept.map.push(read!.get("key")!);
  }
  await channel.flush();
  await expect.poll(() => kept.message.length).toBe(16);
  for (const [path, values] of Object.entries(kept)) {
    expect(indexesOf(values), path).toEqual(range(0, 16));
  }
});

/** Returns a transport that keeps every array that passes its streams, beside a copy. */
function keeping(inner: Transport, kept: [Uint8Array, Buffer][]): Transport {
  const keep = (bytes: Uint8Array): Uint8Array => (kept.push([bytes, Buffer.from(bytes)]), bytes);
  const listening = (listener: StreamListener): StreamListener => ({
    ...listener,
    chunk: (bytes) => listener.chunk(keep(new Uint8Array(bytes))),
  });
  const writing = (stream: TransportStream): TransportStream => ({
    write: (bytes) => stream.write(keep(bytes)),
    finish: () => stream.finish(),
    abort: () => stream.abort(),
  });
  return {
    bind: (listener) =>
      inner.bind({
        datagram: (from, bytes) => listener.datagram(from, bytes),
        trouble: (error) => listener.trouble(error),
        accept: (stream, from) => listening(listener.accept(writing(stream), from)),
      }),
    send: (to, bytes) => inner.send(to, bytes),
    open: (to, listener) => writing(inner.open(to, listening(listener))),
    close: () => inner.close(),
  };
}

test.for([COMMON.secret, false] as const)(
  "the arrays of a custom transport stay intact (secret: %s)",
  async (secret) => {
    const kept: [Uint8Array, Buffer][] = [];
    const seeds: string[] = [];
    const topics = [];
    for (const encoding of ENCODINGS) {
      const transport = keeping(udpTcp({ bind: COMMON.bind }), kept);
      const node = createNode({ transport, secret, seeds: [...seeds] });
      onTestFinished(() => node.stop());
      await node.start();
      seeds.push(node.address);
      topics.push(node.topic("bytes", { encoding }));
    }
    const values = keepValues(topics[1]!);
    await Promise.all(topics.map((topic) => topic.ready()));
    await publishRange(topics[0]!, 0, 32);
    await expect.poll(() => indexesOf(values)).toEqual(range(0, 32));
    expect(kept.filter(([bytes]) => bytes.length > 30_000).length).toBeGreaterThan(16);
    expect(kept.filter(([bytes, copy]) => !copy.equals(bytes)).length).toBe(0);
  },
);

test("the recordings of a publisher and a subscriber replay from their checkpoints", async () => {
  const texts: string[][] = [[], []];
  const nodes = [];
  for (const tapes of texts) {
    const sink = {
      begin: () => void tapes.push(""),
      write: (text: string) => void (tapes[tapes.length - 1] += text),
    };
    const seeds: string[] = nodes.map(({ address }) => address);
    const recording = { sink, maxBytes: 1 << 20, payloads: true };
    const node = createNode({ ...COMMON, seeds, recording, topics: { repair: SHORT_LOG } });
    onTestFinished(() => node.stop());
    await node.start();
    nodes.push(node);
  }
  const topics = nodes.map((node) => node.topic("bytes", { encoding: ENCODINGS[0]! }));
  const values = keepValues(topics[1]!);
  await Promise.all(topics.map((topic) => topic.ready()));
  await publishRange(topics[0]!, 0, 48);
  await expect.poll(() => values.length).toBe(48);
  await Promise.all(nodes.map((node) => node.stop()));
  expect(texts.map((tapes) => tapes.length > 1)).toEqual([true, true]);
  for (const text of texts.flat()) {
    const { replayer } = replayNode(readRecording(text));
    for (let step; (step = replayer.step()) !== undefined;) expect(step.difference).toBeUndefined();
  }
});
