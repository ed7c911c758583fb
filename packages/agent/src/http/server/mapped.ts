/**
 * Maps an async iterator.
 * @module
 */
import { isTurnOver, nextTurn } from "../../turns.ts";

/**
 * Yields `first`, and then each item mapped. `return` ends the source iterator immediately, even
 * while a call to `next` is pending.
 */
export function mapped<T, U>(
  first: U,
  items: AsyncIterator<T>,
  map: (item: T) => U,
): AsyncIterator<U, void> {
  let isFirst = true;
  return {
    async next() {
      if (isFirst) {
        isFirst = false;
        return { done: false, value: first };
      }
      const { done, value } = await items.next();
      // One item wakes all streams of its source, so they may need more than one event-loop
      // iteration.
      if (isTurnOver()) await nextTurn();
      return done === true ? { done, value: undefined } : { done: false, value: map(value) };
    },
    async return() {
      await items.return?.();
      return { done: true, value: undefined };
    },
  };
}
