import { expect, test } from "vitest";
import { RangeBacklog } from "../../anti-entropy/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { Pipeline } from "./pipeline.ts";
import { Transfer } from "./transfer.ts";

const at = (ms: number) => ms as Instant;

function fromBob(): Transfer {
  const transfer = new Transfer();
  transfer.goesOn("bob", 5, at(0));
  return transfer;
}

test.for([
  ["bob", 4, 0, false],
  ["bob", 5, 0, false],
  ["bob", 6, 0, true],
  ["cee", 4, 1499, true],
  ["cee", 4, 1500, false],
] as const)(
  "an active transfer excludes other senders and higher comparisons: %s, %i, after %i ms",
  ([from, id, ms, isExcluded]) => expect(fromBob().isElsewhere(from, id, at(ms))).toBe(isExcluded),
);

test.for(["bob", "cee"])("only its sender ends a transfer: %s", (from) => {
  const transfer = fromBob();
  transfer.ends(from);
  expect(transfer.mayGoOn(at(0))).toBe(from !== "bob");
});

test("a silent stream stalls after 1.5 s, but may continue until it is closed", () => {
  const transfer = fromBob();
  transfer.streamed(true, true, at(1000));
  expect([
    transfer.isStalled(at(2499)),
    transfer.isStalled(at(2500)),
    transfer.mayGoOn(at(9000)),
  ]).toEqual([false, true, true]);
  transfer.streamed(false, false, at(9000));
  expect(transfer.mayGoOn(at(9000))).toBe(false);
});

test.for([5, 6])("only the stream of its own comparison renews a silent transfer: %i", (id) => {
  const transfer = fromBob();
  transfer.answers("bob", id, at(2000));
  transfer.streamed(true, true, at(2000));
  expect(transfer.isInFlight(at(2000))).toBe(id === 5);
});

test("the latest 64 pipelines are kept for a minute, each for one message of its peer", () => {
  const transfer = new Transfer();
  const take = (id: number, peer = "bob") => transfer.takePipeline(peer, id)?.id;
  for (let id = 0; id <= 64; id++)
    transfer.keepPipeline("bob", new Pipeline(id, new RangeBacklog(), id, at(id)), at(id));
  expect([take(0), take(1, "cee"), take(1), take(1)]).toEqual([undefined, undefined, 1, undefined]);
  transfer.prune(at(60_010));
  expect([take(10), take(11)]).toEqual([undefined, 11]);
});

test("a source is silent after three of its recent pauses", () => {
  const transfer = fromBob();
  transfer.goesOn("bob", 5, at(1000));
  expect([transfer.isInFlight(at(3999)), transfer.isInFlight(at(4000))]).toEqual([true, false]);
});

test.for([
  [10, false],
  [600, true],
] as const)("with a round trip of %i ms, a request excludes other peers: %s", ([ms, excludes]) => {
  const transfer = new Transfer();
  transfer.asked(undefined, 0, at(0));
  transfer.onMessage("bob", 1, at(ms));
  transfer.asked("bob", 2, at(ms));
  const contested = (trips: number) => transfer.onMessage("cee", 0, at(ms + trips * ms));
  expect([contested(2), contested(3)]).toEqual([excludes, false]);
});
