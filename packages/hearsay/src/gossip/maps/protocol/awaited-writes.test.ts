import { expect, test } from "vitest";
import { AwaitedWrites } from "./awaited-writes.ts";

test("each write of a group waits for its own number of distinct replicas", () => {
  const writes = new AwaitedWrites();
  for (const ticket of [1, 2, 3, 4]) writes.add({ ticket, copies: ticket });
  writes.add({ ticket: 5, copies: 0, isForAll: true });
  const { ticket, ...needs } = writes.group([1, 2, 3, 4, 5])!;
  expect(needs).toEqual({ copies: 4, isForAll: true });
  expect(["b", "b", "c"].map((name) => writes.confirmed(ticket, name))).toEqual([[1], [], [2]]);
  expect([writes.settle(ticket, 1), writes.everywhere(ticket), writes.has(ticket)]).toEqual([
    [3],
    [5],
    true,
  ]);
  writes.delete(4);
  expect([writes.has(ticket), writes.tickets]).toEqual([false, []]);
});

test("at most 65,536 writes wait at the same time", () => {
  const writes = new AwaitedWrites();
  for (let ticket = 1; ticket <= 65_536; ticket++) writes.add({ ticket, copies: 1 });
  expect(() => writes.checkCapacity()).toThrow("65536 writes are already waiting");
  writes.confirmed(1, "b");
  expect(() => writes.checkCapacity()).not.toThrow();
});
