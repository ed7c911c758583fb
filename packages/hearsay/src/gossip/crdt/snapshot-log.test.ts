import { describe, expect, test } from "vitest";
import { text } from "../../core/codec/index.ts";
import type { Delta } from "./delta-crdt.ts";
import { DotSet } from "./dots.ts";
import { HybridClock } from "./hlc.ts";
import { CRDT_DEFAULTS } from "./limits.ts";
import { LWWMap } from "./lww-map.ts";
import { indexSnapshot } from "./snapshot-reader.ts";
import { segmentPieces } from "./snapshot-writer.ts";
import { readSnapshot, snapshotPieces } from "./snapshot.ts";

const FORM = { value: text, limits: CRDT_DEFAULTS };
const HEAD = { of: "flags", writtenAtMs: 1 };

const sorted = (saved: Delta<string>): Delta<string> => {
  return { ...saved, rows: saved.rows.toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
};

/** A file with three segments, and the state at the end of its base and of each segment. */
function history(): { bytes: Uint8Array; commits: { end: number; saved: Delta<string> }[] } {
  const map = new LWWMap({ replica: "ann", value: text, clock: new HybridClock() });
  let bytes = new Uint8Array(0);
  const commits: { end: number; saved: Delta<string> }[] = [];
  const add = (pieces: Iterable<Uint8Array>): void => {
    bytes = Uint8Array.from(Buffer.concat([bytes, ...pieces]));
    commits.push({ end: bytes.length, saved: sorted(map.save()) });
  };
  const append = (...keys: string[]): void => {
    add(segmentPieces(keys, (key) => map.rowsAt(key), map.save(), FORM));
  };
  for (const key of "abcd") map.set(key, "first", 1000);
  add(snapshotPieces(map.save(), HEAD, FORM));
  map.set("a", "second", 2000);
  map.delete("b", 2000);
  append("a", "b");
  // The log never gets the deletion of `c`, only its absence.
  map.delete("c", 3000);
  map.forget(4000, 4000);
  map.set("e", "third", 4000);
  append("b", "c", "e");
  map.set("b", "fourth", 5000);
  append("b");
  return { bytes, commits };
}

describe("a snapshot with a log", () => {
  const { bytes, commits } = history();
  const baseEnd = commits[0]?.end ?? 0;

  test("has format 3, and no row that was replaced or forgotten", () => {
    const { format, saved } = readSnapshot(bytes, FORM);
    expect(format).toBe(3);
    const values = sorted(saved).rows.map(({ key, value }) => `${key} ${value}`);
    expect(values).toEqual(["a second", "b fourth", "d first", "e third"]);
  });

  test("that is cut off at any byte has exactly its last committed state", () => {
    for (let end = baseEnd; end <= bytes.length; end++) {
      const { saved, damage } = readSnapshot(bytes.subarray(0, end), FORM);
      expect(damage, `at ${end}`).toBeUndefined();
      expect(sorted(saved)).toEqual(commits.findLast((one) => one.end <= end)?.saved);
    }
  });

  test("reports any flipped bit, and then claims no write that it lacks", () => {
    for (let bit = 8 * baseEnd; bit < 8 * bytes.length; bit++) {
      const flipped = bytes.slice();
      flipped[bit >> 3] = (flipped[bit >> 3] as number) ^ (1 << (bit & 7));
      const { saved, damage } = readSnapshot(flipped, FORM);
      expect(damage, `at ${bit >> 3}`).toBeDefined();
      expect(DotSet.from(saved.context).size).toBe(saved.rows.length);
      expect(saved.rows.map(({ key }) => key)).toContain("d");
    }
  });
});

test("a large snapshot is checked in steps of a few thousand rows", () => {
  const map = new LWWMap({ replica: "ann", value: text, clock: new HybridClock() });
  for (let i = 0; i < 12_000; i++) map.set(`key ${i}`, "x", 1000);
  let rows = 0;
  const bytes = Buffer.concat([...snapshotPieces(map.save(), HEAD, FORM)]);
  const steps = indexSnapshot(bytes, { ...FORM, keeps: () => ++rows > 0 });
  for (let isDone = false, before = 0; !isDone; before = rows) {
    isDone = steps.next().done === true;
    expect(rows - before).toBeLessThan(3000);
  }
  expect(rows).toBe(12_000);
});
