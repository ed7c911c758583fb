import { expect, test } from "vitest";
import { saveState } from "../kernel/index.ts";
import { frame, FrameReader } from "./frames.ts";

const frameOf = (size: number, byte: number) => frame(new Uint8Array(size).fill(byte));

test("interleaved frames of two links arrive intact, in reused buffers", () => {
  const readers = [new FrameReader(1 << 20), new FrameReader(1 << 20)];
  const buffers = new Set<ArrayBufferLike>();
  const got: string[] = [];
  const each = (bytes: Uint8Array): boolean => {
    buffers.add(bytes.buffer);
    return got.push(`${bytes.length} of ${[...new Set(bytes)]}`) > 0;
  };
  const sent: string[] = [];
  for (let round = 1; round <= 10; round++) {
    const frames = [frameOf(30_000, round), frameOf(30_000, 100 + round)];
    sent.push(`30000 of ${round}`, `30000 of ${100 + round}`);
    for (let at = 0; at < 30_004; at += 3000) {
      for (const [i, one] of readers.entries()) one.push(frames[i]!.subarray(at, at + 3000), each);
    }
  }
  expect(got).toEqual(sent);
  expect(buffers.size).toBeLessThanOrEqual(4);
});

test("the checkpoint of an incomplete frame contains nothing of an earlier frame", () => {
  const reader = new FrameReader(1 << 20);
  const push = (bytes: Uint8Array): void => reader.push(bytes, () => true);
  const [earlier, next] = [frameOf(8000, 7), frameOf(8000, 1)];
  push(earlier.subarray(0, 5000));
  push(earlier.subarray(5000));
  push(next.subarray(0, 5000));
  expect(new Set((saveState(reader) as { body: Uint8Array }).body)).toEqual(new Set([0, 1]));
});
