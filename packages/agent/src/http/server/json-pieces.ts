/**
 * Serializes JSON of any size incrementally, at the speed of its reader.
 *
 *     value ──jsonParts──▶ "{" "entries": "[" {…} , {…} "" , {…} "]" "}"
 *           ──textOf─────▶ one string, or chunks spread over event-loop iterations
 *
 * An empty part marks a point at which work that has no output yet may yield to the event loop.
 * @module
 */
import { isTurnOver, nextTurn } from "../../turns.ts";

/**
 * A short text as one string, or a long text as an iterator of chunks. `return` ends the iterator
 * early.
 */
export type LongText = string | AsyncIterator<string, void>;

/**
 * A list in a response whose items are generated while the response is written. An `undefined` item
 * is not written; it marks a point at which the writer may pause.
 */
export class Listing<T> {
  readonly items: Iterable<T | undefined>;

  constructor(items: Iterable<T | undefined>) {
    this.items = items;
  }
}

/** A top-level field of a response that is serialized early, because its text is needed twice. */
export class JsonText {
  readonly text: string;

  constructor(value: unknown) {
    this.text = JSON.stringify(value);
  }
}

/** A response type in which a `Listing` may replace any array. */
export type Listed<T> = {
  [K in keyof T]: T[K] | (T[K] extends readonly (infer I)[] ? Listing<I | Listed<I>> : never);
};

/**
 * The maximum number of characters of a response that are generated in one step, plus the rest of
 * the last item. Longer responses are streamed. Larger pieces would need fewer writes, but would
 * block the event loop for longer.
 */
const MAX_PIECE_CHARS = 16_384;
/**
 * Objects and lists nested deeper than this are written in one step, unless they hold a `Listing`.
 * This suffices because long lists are near the top level of a response.
 */
const SPLIT_LEVELS = 2;

/** A list whose items are converted while it is written. */
export function listing<T, U>(items: Iterable<T>, convert: (item: T) => U | undefined): Listing<U> {
  function* converted(): Generator<U | undefined> {
    for (const item of items) yield convert(item);
  }
  return new Listing(converted());
}

/**
 * Yields the output of `JSON.stringify` in parts. A property is read only after the preceding
 * properties have been written.
 */
export function* jsonParts(value: unknown, level = 0): Generator<string, void> {
  if (value instanceof JsonText) {
    yield value.text;
  } else if (!isSplit(value, level)) {
    yield JSON.stringify(value) ?? "null";
  } else if (value instanceof Listing) {
    yield* listParts(value.items, level, true);
  } else if (Array.isArray(value)) {
    yield* listParts(value, level, false);
  } else {
    let before = "{";
    for (const key of Object.keys(value as object)) {
      const field = (value as Record<string, unknown>)[key];
      if (field === undefined) continue;
      yield `${before}${JSON.stringify(key)}:`;
      yield* jsonParts(field, level + 1);
      before = ",";
    }
    yield before === "{" ? "{}" : "}";
  }
}

/**
 * Generates the first chunk immediately, so that an error in that chunk can still produce an error
 * status.
 */
export function textOf(parts: Iterator<string, void>): LongText {
  let { text, isLast } = takePiece(parts);
  if (isLast) return text;
  return {
    async next() {
      while (text === "" && !isLast) {
        if (isTurnOver()) await nextTurn();
        if (!isLast) ({ text, isLast } = takePiece(parts));
      }
      const value = text;
      text = "";
      return value === "" ? { done: true, value: undefined } : { done: false, value };
    },
    async return() {
      [text, isLast] = ["", true];
      parts.return?.();
      return { done: true, value: undefined };
    },
  };
}

function* listParts(items: Iterable<unknown>, level: number, mayPause: boolean): Generator<string> {
  let before = "[";
  for (const item of items) {
    if (item === undefined && mayPause) {
      yield "";
      continue;
    }
    if (isSplit(item, level + 1)) {
      yield before;
      yield* jsonParts(item, level + 1);
    } else yield before + (JSON.stringify(item) ?? "null");
    before = ",";
  }
  yield before === "[" ? "[]" : "]";
}

function isSplit(value: unknown, level: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  if (value instanceof Listing) return true;
  if (Array.isArray(value)) return level <= SPLIT_LEVELS;
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  return level < SPLIT_LEVELS || Object.values(value).some((field) => field instanceof Listing);
}

function takePiece(parts: Iterator<string, void>): { text: string; isLast: boolean } {
  let text = "";
  while (text.length < MAX_PIECE_CHARS) {
    const { done, value } = parts.next();
    if (done === true) return { text, isLast: true };
    if (value === "" && isTurnOver()) break;
    text += value;
  }
  return { text, isLast: false };
}
