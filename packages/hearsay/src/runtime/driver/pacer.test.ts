import { expect, test } from "vitest";
import { TYPE_BYTE } from "../../core/codec/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { Pacer } from "./pacer.ts";

/** Each step takes `stepMs`. `turns` runs all turns of the event loop, and returns the steps of each. */
function pacerOf(stepMs: number) {
  let now = 0;
  const resumptions: (() => void)[] = [];
  const steps: string[] = [];
  const pacer = new Pacer({
    now: () => now as Instant,
    afterIo: (callback) => void resumptions.push(callback),
  });
  const note = (step: string): void => {
    now += stepMs;
    steps.push(step);
  };
  const turns = (): string[] => {
    const all = [steps.splice(0).join(" ")];
    for (const resume of resumptions) {
      resume();
      all.push(steps.splice(0).join(" "));
    }
    return all;
  };
  const readerOf = (name: string) => pacer.reader(name, ({ length }) => note(`${name}:${length}`));
  return { pacer, note, turns, readerOf };
}

test("streams take turns, each in its own order, and a slice ends after 2 ms", () => {
  const { pacer, note, turns, readerOf } = pacerOf(1);
  readerOf("a")(new Uint8Array(4 * 8192 + 1));
  pacer.run("a", () => note("a:ended"));
  readerOf("b")(new Uint8Array(300).fill(TYPE_BYTE.compress));
  expect(turns()).toEqual(["a:8192 a:8192", "a:8192 b:256", "a:8192 b:44", "a:1 a:ended"]);
});

test("nothing waits in virtual time", () => {
  const { turns, readerOf } = pacerOf(0);
  readerOf("a")(new Uint8Array(3 * 8192));
  expect(turns()).toEqual(["a:8192 a:8192 a:8192"]);
});

test("a chunk may be reused by its transport while its pieces wait", () => {
  const { pacer, note, turns } = pacerOf(2);
  const chunk = new Uint8Array(8193).fill(1);
  pacer.reader("a", (piece) => note(`${piece[0]}`))(chunk);
  chunk.fill(2);
  expect(turns()).toEqual(["1", "1"]);
});

test("bytes beyond the limit do not wait", () => {
  const { turns, readerOf } = pacerOf(2);
  readerOf("a")(new Uint8Array((8 << 20) + 3 * 8192));
  expect(turns().slice(0, 2)).toEqual(["a:8192 a:8192 a:8192", "a:8192"]);
});

test("a step that a step adds runs after it, and each runs once", () => {
  const { pacer, note, turns } = pacerOf(0);
  pacer.run("a", () => {
    pacer.run("b", () => note("inner"));
    note("outer");
  });
  expect(turns()).toEqual(["outer inner"]);
});

test("of whole packets, however small, 1,024 wait at most, each as a copy", () => {
  const { pacer, note, turns } = pacerOf(2);
  const packet = new Uint8Array(1);
  for (let i = 0; i < 1027; i++) {
    pacer.whole("a", packet.fill(i), ([first]) => note(`${first}`));
  }
  expect(turns().slice(0, 2)).toEqual(["0 1 2", "3"]);
});

test("a whole chunk is copied only if it must wait", () => {
  const { pacer, note, turns } = pacerOf(2);
  const buffer = Uint8Array.of(1);
  for (const byte of [2, 3]) {
    pacer.whole("a", buffer, (bytes) => note(`${bytes[0]}:${bytes === buffer ? "same" : "copy"}`));
    buffer[0] = byte;
  }
  expect(turns()).toEqual(["1:same", "2:copy"]);
});
