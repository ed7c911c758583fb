/** What nodes of different versions must agree on: bytes, fingerprints and the limits of lists. */
import { expect, test } from "vitest";
import { uint32 } from "../../core/codec/index.ts";
import { DecodeError, encode, registeredChannel } from "../../core/kernel/index.ts";
import { markOf } from "./eviction-marks.ts";
import { compareTallies, HASHES, minus, plus } from "./tally.ts";
import { agedNode, messageOf, rowOf, ScriptedNode, summaryOf, upTo } from "./test/scripted-node.ts";
import { mergedRows, Page, reliableMessages, rowOf as limitedRow } from "./wire.ts";
import type { ReliableMessage } from "./wire.ts";

/** So many ranges of one number each. */
const scattered = (count: number) => upTo(count).flatMap((i) => [2 * i, 2 * i]);

test("each message keeps its bytes", () => {
  const rows = [rowOf("p", [2, 9], 8, { first: 3, last: 4, firstStamp: 5, lastStamp: 6 })];
  const ranges = [{ from: 4, to: 5, count: 6, hash: 7 }];
  const messages: ReliableMessage[] = [
    summaryOf({ time: 9, cutoff: 8, horizon: 7, startStamp: -6, lostUntil: 5 }),
    { type: "compare", ticket: 1, horizon: 2, cutoff: 3, ranges },
    { type: "differences", ticket: 1, parts: ranges, rows },
    { type: "fetch", ticket: 1, isUrgent: true, isBusy: false, wanted: rows },
    { type: "fetched", ticket: 1, isLast: true, messages: [messageOf("p", 2, 3, 4)] },
    { type: "offer", ticket: 1, fetches: true, closing: "q", unconfirmedSince: 2, rows },
    { type: "receipt", ticket: 1, isConfirmed: false, hasAll: true },
    { type: "askAge", ticket: 1, origin: "p", epoch: 2, number: 3 },
    { type: "age", ticket: 1, origin: "p", epoch: 2, number: 3, stamp: 4, ageMs: 5 },
  ];
  const types = reliableMessages(registeredChannel("plumtree"));
  const encoded = messages.map((message) =>
    encode(
      types.find(({ type }) => type === message.type)!,
      message,
    ),
  );
  expect(encoded.map((bytes) => Buffer.from(bytes).toString("hex"))).toEqual([
    "0862e498090807920101920000fa05c2",
    "0862e594010203919404050607",
    "0862e693019194040506079195a1700192020908919403040506",
    "0862e79401c3c29193a17001920209",
    "0862e89301c39198a1700102a17401a1020403",
    "0862e99501c3a171029195a1700192020908919403040506",
    "0862ea9301c2c3",
    "0862eb9401a1700203",
    "0862ec9601a17002030405",
  ]);
});

test("the fingerprints and the order of publishers are fixed, because peers compare them", () => {
  const node = agedNode([1, 2, 4]);
  const summary = node.summary();
  const { ranges } = node.hear({ ...summary, recent: { count: 1, hash: 1 } }).only("compare");
  expect([summary.recent.hash, summary.old?.hash, ranges[0]?.from]).toEqual([
    238285612227683, 23652112893453, 409681956,
  ]);
});

test("tallies wrap around within the range of the wire", () => {
  const one = { count: 1, hash: 1 };
  expect(plus({ count: HASHES, hash: HASHES - 1 }, one)).toEqual({ count: 1 - HASHES, hash: 0 });
  expect(minus({ count: -HASHES, hash: 0 }, one)).toEqual({ count: HASHES - 1, hash: HASHES - 1 });
  expect(minus(one, one)).toEqual({ count: 0, hash: 0 });
});

test("tallies are ordered by their count, and then by their hash", () => {
  expect(compareTallies({ count: 1, hash: 9 }, { count: 2, hash: 1 })).toBeLessThan(0);
  expect(compareTallies({ count: 1, hash: 9 }, { count: 1, hash: 1 })).toBeGreaterThan(0);
});

test("a row with unordered ranges, or with more than 1,024, is invalid", () => {
  const node = new ScriptedNode();
  expect(node.offer([rowOf("p", scattered(1024))]).sent("receipt")).toHaveLength(1);
  for (const numbers of [[3, 1], scattered(1025)]) {
    expect(() => node.offer([rowOf("p", numbers)])).toThrow(DecodeError);
  }
});

test("a row to send keeps its first 1,024 ranges, and a merged row keeps its last", () => {
  const row = rowOf("p", scattered(1025));
  expect(limitedRow(row, row.numbers, 1, 1 << 20).numbers).toEqual(scattered(1024));
  expect(mergedRows(undefined, row).numbers).toEqual(row.numbers.slice(2));
});

test("a merged row has the numbers and marks of both rows, and the later stamp", () => {
  const [early, late] = [markOf(1, 1, 10), markOf(3, 3, 30)];
  expect(mergedRows(rowOf("p", [3, 4], 40, late), rowOf("p", [1, 2], 20, early))).toEqual(
    rowOf("p", [1, 4], 40, early, late),
  );
});

test.for([
  { bytes: 0, queued: 5, taken: 1 },
  { bytes: 3, queued: 5, taken: 3 },
  { bytes: 9, queued: 5, taken: 5 },
  { bytes: 9000, queued: 4097, taken: 4096 },
])("a page of $bytes bytes takes $taken of $queued one-byte items", ({ bytes, queued, taken }) => {
  const queue = upTo(queued).fill(1);
  expect(new Page(uint32(), bytes).take(queue)).toHaveLength(taken);
  expect(queue).toHaveLength(queued - taken);
});
