import { expect, test } from "vitest";
import { CONTROL_FLOW, MAIN_FLOW, restoreState, saveState } from "../../kernel/index.ts";
import { NO_TENANT, SendQueue } from "./send-queue.ts";
import type { SentPiece } from "./send-queue.ts";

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
    for (const { bytes, tenant } of queue.take(1000, 0)) {
      if (tenant !== NO_TENANT) tickets.push(256 * (bytes[0] ?? 0) + (bytes[1] ?? 0));
    }
    queue.acknowledge(queue.cursor, 0);
  }
  return tickets;
}

test.each([[[1]], [[2]], [[5]], [[4, 2]], [[3, 1, 5]], [[5, 4, 3, 2, 1]]])(
  "recalling %j keeps the order of the other messages",
  (recalled) => {
    const queue = queueOf(5);
    for (const ticket of recalled) expect(queue.recall(0, ticket)?.ticket).toBe(ticket);
    for (const ticket of recalled) expect(queue.recall(0, ticket)).toBeUndefined();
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
    for (const { bytes, isLast, ticket } of queue.take(TINY_FRAME, 0)) {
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
  queue.take(TINY_FRAME, 0);
  expect([queue.recall(0, 1), piecesOf(queue)]).toEqual([undefined, ["bb"]]);
});

test("many small messages share one turn", () => {
  const queue = new SendQueue();
  queue.post(0, 2, 0, new Uint8Array(1e6));
  for (let i = 0; i < 48; i++) post(queue, 1, "a");
  const flows = sendAll(queue, 0).map(({ flow }) => flow);
  expect(flows.filter((flow) => flow !== 0).slice(0, 50)).toEqual([2, ...Array(48).fill(1), 2]);
});

function sendAll(queue: SendQueue, now: number): SentPiece[] {
  const pieces: SentPiece[] = [];
  while (queue.isReady) pieces.push(...queue.take(1 << 16, now));
  return pieces;
}

/** Returns the KiB that a bulk transfer sends after its first window was acknowledged at `now`. */
function secondWindow(now: number, between?: (queue: SendQueue) => void): number {
  const queue = new SendQueue();
  queue.post(0, MAIN_FLOW, 0, new Uint8Array(1 << 22));
  sendAll(queue, 0);
  between?.(queue);
  queue.acknowledge(2, now / 4);
  queue.acknowledge(queue.cursor, now);
  sendAll(queue, now);
  return Math.round(queue.sentBytes / 1024);
}

test("the window follows the acknowledgements, except those of retransmitted pieces", () => {
  expect(secondWindow(4)).toBeGreaterThanOrEqual(1024);
  expect(secondWindow(3000)).toBeLessThan(32);
  const resend = (queue: SendQueue) => (queue.rewind(), sendAll(queue, 0));
  expect(secondWindow(3000, resend)).toBe(25);
});

test("an acknowledgement skips a retransmission, and one for unsent pieces is ignored", () => {
  const queue = new SendQueue();
  post(queue, 1, "aabbcc");
  piecesOf(queue);
  queue.rewind();
  expect([4, 2, 1].map((count) => queue.acknowledge(count, 0).length)).toEqual([0, 2, 0]);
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
