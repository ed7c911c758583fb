/** What a node knows about one publisher. */
import { expect, test } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import { PublisherRecord, PROCESS_EPOCH } from "./publisher-record.ts";
import type { LogEntry } from "./log-entry.ts";

const NOW = 0 as Instant;

test("postponing shifts the stamps of evicted messages as far as those of kept messages", () => {
  const record = new PublisherRecord({ origin: "a", epoch: PROCESS_EPOCH }, 0, NOW);
  for (const number of [1, 2, 3]) record.add({ number, stamp: 10 * number } as LogEntry, NOW);
  record.shift();
  record.shift();
  record.postpone(100);
  const settledAt = (cutoff: number) => record.progressAt(cutoff)?.settled;
  expect([109, 110, 120, 130].map(settledAt)).toEqual([undefined, [1, 1], [1, 2], [1, 3]]);
});

test("postponing shifts both stamps of a mark, and leaves a record without messages alone", () => {
  const record = new PublisherRecord({ origin: "a", epoch: PROCESS_EPOCH }, 0, NOW);
  record.postpone(50);
  record.skip([1, 2], [{ first: 1, last: 2, firstStamp: 10, lastStamp: 20 }], NOW);
  record.postpone(100);
  expect(record).toMatchObject({ stamp: 120, marks: [{ firstStamp: 110, lastStamp: 120 }] });
});
