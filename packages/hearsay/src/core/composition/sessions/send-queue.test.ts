import { expect, test } from "vitest";
import { MAIN_FLOW, restoreState, saveState } from "../../kernel/index.ts";
import { SendQueue } from "./send-queue.ts";

function queueOf(count: number): SendQueue {
  const queue = new SendQueue();
  for (let ticket = 1; ticket <= count; ticket++) {
    queue.post(0, MAIN_FLOW, ticket, Uint8Array.of(ticket >> 8, ticket));
  }
  return queue;
}

function drain(queue: SendQueue): number[] {
  const tickets: number[] = [];
  while (queue.isReady) {
    for (const { bytes } of queue.take(1000)) tickets.push(256 * (bytes[0] ?? 0) + (bytes[1] ?? 0));
    queue.acknowledge(queue.cursor);
  }
  return tickets;
}

test.each([[[1]], [[2]], [[5]], [[4, 2]], [[3, 1, 5]], [[5, 4, 3, 2, 1]]])(
  "recalling %j keeps the order of the other messages",
  (recalled) => {
    const queue = queueOf(5);
    for (const ticket of recalled) expect(queue.recall(0, MAIN_FLOW, ticket)?.ticket).toBe(ticket);
    for (const ticket of recalled) expect(queue.recall(0, MAIN_FLOW, ticket)).toBeUndefined();
    expect(drain(queue)).toEqual([1, 2, 3, 4, 5].filter((ticket) => !recalled.includes(ticket)));
  },
);

test("a long queue is saved, restored and sent in order", () => {
  const restored = new SendQueue();
  restoreState(restored, saveState(queueOf(30_000)));
  expect(drain(restored)).toEqual(Array.from({ length: 30_000 }, (_, i) => i + 1));
});
