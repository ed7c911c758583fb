import { expect, test } from "vitest";
import { CONTROL_FLOW, MAIN_FLOW, restoreState, saveState } from "../../kernel/index.ts";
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

/** With this capacity, a frame has one piece of at most two bytes. */
const TINY_FRAME = 10;

function post(queue: SendQueue, flow: number, text: string, tenant = 0, ticket = 0): void {
  queue.post(tenant, flow, ticket, new TextEncoder().encode(text));
}

/** The pieces that are ready. `+` marks a message that continues, and `#` the end of a flush. */
function piecesOf(queue: SendQueue): string[] {
  const texts: string[] = [];
  while (queue.isReady) {
    for (const { bytes, isLast, ticket } of queue.take(TINY_FRAME)) {
      texts.push(`${new TextDecoder().decode(bytes) || `#${ticket}`}${isLast ? "" : "+"}`);
    }
  }
  return texts;
}

test("a flush ends after the last piece of the last earlier message, in any flow", () => {
  const queue = new SendQueue();
  post(queue, 1, "aa");
  post(queue, 2, "bbccdd");
  queue.flush(0, 1);
  post(queue, 2, "ee");
  queue.flush(0, 2);
  queue.flush(1, 3);
  post(queue, 2, "ff");
  expect(piecesOf(queue)).toEqual(["aa", "bb+", "cc+", "dd", "#1", "ee", "#2", "#3", "ff"]);
});

test("flows and tenants take turns, but control messages go first", () => {
  const queue = new SendQueue();
  post(queue, 1, "aabb");
  post(queue, 1, "ccdd", 1);
  post(queue, CONTROL_FLOW, "xxyy", 1);
  expect(piecesOf(queue)).toEqual(["xx+", "yy", "aa+", "cc+", "bb", "dd"]);
});

test("a message cannot be recalled once a piece of it is sent", () => {
  const queue = new SendQueue();
  post(queue, MAIN_FLOW, "aabb", 0, 1);
  queue.take(TINY_FRAME);
  expect([queue.recall(0, MAIN_FLOW, 1), piecesOf(queue)]).toEqual([undefined, ["bb"]]);
});

test("the window holds 1 MiB including bookkeeping, and acknowledgements free all of it", () => {
  const queue = queueOf(0);
  for (let i = 0; i < 12; i++) queue.post(0, MAIN_FLOW, 0, new Uint8Array((1 << 18) - 128));
  for (const count of [4, 8, 12]) {
    expect([queue.take(1 << 22).length, queue.isReady]).toEqual([4, false]);
    queue.acknowledge(count);
  }
  expect(queue.isEmpty).toBe(true);
});

test("an acknowledgement skips a retransmission, and one for unsent pieces is ignored", () => {
  const queue = new SendQueue();
  post(queue, 1, "aabbcc");
  piecesOf(queue);
  queue.rewind();
  expect([4, 2, 1].map((count) => queue.acknowledge(count).length)).toEqual([0, 2, 0]);
  expect(piecesOf(queue)).toEqual(["cc"]);
});

test("abandoning a tenant removes only its messages and flushes", () => {
  const queue = queueOf(3);
  queue.flush(0, 1);
  post(queue, 1, "aa", 1, 9);
  queue.flush(1, 2);
  expect([queue.abandon(0), piecesOf(queue)]).toEqual([
    [1, 2, 3],
    ["aa", "#2"],
  ]);
});
