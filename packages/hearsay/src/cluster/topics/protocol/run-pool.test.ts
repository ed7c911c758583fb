import { expect, test } from "vitest";
import { restoreState, saveState, Sfc32 } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant } from "../../../core/kernel/index.ts";
import { payloadsOf, batchAt } from "./stream.ts";
import { TopicStreams } from "./streams.ts";
import type { PubSubContext } from "./wire.ts";

const NOW = 0 as Instant;
const LIMITS = { maxCount: 200, maxBytes: 1 << 20 };

function logOf(count: number) {
  const streams = new TopicStreams({} as DirectoryView, LIMITS);
  for (let id = 0; id < count; id++) {
    streams.add({ id, topic: "t", origin: `n${id}`, epoch: 1 }, id === 0);
  }
  return streams;
}

function append(streams: TopicStreams, id: number, payloads?: Uint8Array, mustHold = () => false) {
  const stream = streams.get(id)!;
  const position = stream.head + 1;
  const run = { position, count: 1, number: position, hops: 0, publishedAt: NOW, cameAt: NOW };
  streams.append(stream, { ...run, payloads, isHeld: false });
  streams.trim({ mustHold }, {} as PubSubContext);
}

test.each([1, 2, 3])("the log keeps its payloads through holds, gaps and restores: %i", (seed) => {
  const rng = new Sfc32(seed);
  let streams = logOf(3);
  const sent = new Map();
  const given = [];
  for (let step = 0; step < 3000; step++) {
    const id = rng.below(3);
    const size = [0, 10, 10, 300, 5000, 80_000][rng.below(6)]!;
    const payloads = size === 0 ? undefined : Buffer.alloc(1 + rng.below(size), `${step},`);
    sent.set(`${id} ${streams.get(id)!.head + 1}`, payloads?.toString());
    given.push([payloads, payloads?.toString()]);
    append(streams, id, payloads, () => step % 500 < 200);
    if (id > 0 && rng.below(200) === 0) {
      streams.skip(
        streams.get(id)!,
        { position: streams.get(id)!.head + 5, number: 0, ageMs: 0 },
        NOW,
      );
    }
    if (step % 100 !== 0) continue;
    const saved = saveState(streams);
    restoreState((streams = logOf(0)), saved);
    for (const stream of streams.all) {
      for (let position = stream.floor + 1; position <= stream.head; position++) {
        const kept = payloadsOf(batchAt(stream, position));
        expect(kept && Buffer.from(kept).toString()).toBe(
          sent.get(`${stream.name.id} ${position}`),
        );
      }
    }
  }
  // Subscribers may still have views of these arrays.
  expect(given.filter(([payloads, text]) => payloads?.toString() !== text)).toEqual([]);
});

test("a full log reuses its records and buffers", () => {
  const streams = logOf(1);
  const [records, buffers] = [new Set(), new Set<ArrayBufferLike>()];
  for (let step = 1; step <= 20_000; step++) {
    append(streams, 0, new Uint8Array(100 + ((step * 397) % 900)));
    const run = batchAt(streams.get(0)!, step);
    records.add(run);
    buffers.add(payloadsOf(run)!.buffer);
  }
  expect(records.size).toBeLessThanOrEqual(LIMITS.maxCount + 1);
  // Without reuse, they would have the 11 MB of all payloads.
  expect([...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(1 << 20);
});

test("a full log reuses the buffers of large batches, and wastes at most an eighth", () => {
  const streams = logOf(1);
  const buffers = new Set<ArrayBufferLike>();
  for (let step = 1; step <= 400; step++) {
    const size = (step <= 200 ? 100_000 : 70_000) + ((step * 397) % 900);
    append(streams, 0, new Uint8Array(size));
    const { buffer } = payloadsOf(batchAt(streams.get(0)!, step))!;
    expect(buffer.byteLength / size).toBeLessThanOrEqual(9 / 8);
    buffers.add(buffer);
  }
  expect(buffers.size).toBeLessThan(40);
});
