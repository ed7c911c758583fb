import { expect, test } from "vitest";
import type {
  MessagesLost,
  BatchReceived,
} from "../../../hearsay/src/cluster/topics/protocol/index.ts";
import { Subscriptions } from "./subscriptions.ts";

const STREAM = { topic: "t", origin: "a", epoch: 1 };

/** `a` has published two messages. `b` was ready, and `c` was not. */
function scene() {
  const checker = new Subscriptions();
  for (const node of ["a", "b", "c"]) checker.started(node);
  checker.ready("b");
  for (const number of [1, 2]) checker.published("a", { ...STREAM, number }, Uint8Array.of(number));
  const receive = (number: number, byte = number) => {
    const run = { number, count: 1, payloads: Uint8Array.of(1, byte), hops: 1, ageMs: 0 };
    const event: BatchReceived = { type: "runReceived", ...STREAM, ...run, isPaced: true };
    return checker.event("b", event);
  };
  return { checker, receive };
}

test("finds a message that is repeated, reordered or altered", () => {
  const { receive } = scene();
  expect(receive(2)).toBeUndefined();
  expect(receive(2)).toMatch(/twice/);
  expect(receive(1)).toMatch(/after publication 2/);
  expect(receive(1, 9)).toMatch(/did not publish/);
  expect(receive(1, 2)).toMatch(/did not publish/);
});

test("a ready subscriber must receive or report each message that a live process has", () => {
  const { checker, receive } = scene();
  expect(checker.missing(["a", "b", "c"])).toHaveLength(2);
  expect(checker.missing(["b", "c"])).toEqual([]);
  const lost: MessagesLost = { type: "messagesLost", ...STREAM, count: 1, from: 1, to: 1 };
  checker.event("b", lost);
  expect(checker.missing(["a", "b"])).toEqual(["b has not received publication 2 of a (epoch 1)"]);
  receive(2);
  expect(checker.missing(["a", "b", "c"])).toEqual([]);
});
