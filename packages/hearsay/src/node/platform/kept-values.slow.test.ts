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
} from "../../gossip/topic/api/test/kept-values.ts";
import { replayNode } from "../machine/replayed-node.ts";

const COMMON = { bind: "127.0.0.1:0", secret: "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja" };

const KINDS = {
  createNode: (seeds: string[]) => createNode({ ...COMMON, seeds, topics: { repair: SHORT_LOG } }),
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

test("the recordings of a publisher and a subscriber replay from their checkpoints", async () => {
  const texts: string[][] = [[], []];
  const nodes = [];
  for (const tapes of texts) {
    const sink = {
      begin: () => void tapes.push(""),
      write: (text: string) => void (tapes[tapes.length - 1] += text),
    };
    const seeds: string[] = nodes.map(({ address }) => address);
    const recording = { sink, maxBytes: 1 << 20 };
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
