import { expect, test } from "vitest";
import { LatestOptions } from "./latest-options.ts";

class Repeating {
  readonly #times: number;

  constructor(times: number) {
    this.#times = times;
  }

  encode(byte: number): Uint8Array {
    return new Uint8Array(this.#times).fill(byte);
  }
}

test("each topic keeps one encoding, which passes for the program's and calls the latest", () => {
  const options = new LatestOptions();
  const open = (name: string, times: number): Repeating => {
    const [, given] = options.arguments("topic", [name, { encoding: new Repeating(times) }]);
    return (given as { encoding: Repeating }).encoding;
  };
  const encoding = open("news", 1);
  expect(open("news", 2) === encoding).toBe(true);
  expect(open("other", 3) === encoding).toBe(false);
  expect(encoding.encode(7)).toEqual(Uint8Array.of(7, 7));
  expect(encoding instanceof Repeating).toBe(true);
  expect(["encode" in encoding, "takesViews" in encoding]).toEqual([true, false]);
});
