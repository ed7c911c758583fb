import { expect, test } from "vitest";
import { intercept } from "./intercept.ts";
import type { Method } from "./intercept.ts";

class Counter {
  readonly #step = 1;

  next(count: number): number {
    return count + this.#step;
  }
}

function doubled(original: Method): Method {
  return (count: number) => 2 * original(count);
}

test("a method is wrapped on one object, until it is restored", () => {
  const counter = new Counter();
  const restore = intercept(counter, "next", doubled);
  expect([counter.next(2), new Counter().next(2)]).toEqual([6, 3]);
  restore();
  expect([counter.next(2), Object.hasOwn(counter, "next")]).toEqual([3, false]);
});

test("a property that is no method is neither wrapped nor restored", () => {
  const target = { next: 1 };
  const restore = intercept(target, "next", doubled);
  expect(target.next++).toBe(1);
  restore();
  expect(target.next).toBe(2);
});
