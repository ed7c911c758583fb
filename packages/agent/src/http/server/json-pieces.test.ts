import * as fc from "fast-check";
import { expect, it } from "vitest";
import { jsonParts, Listing, textOf } from "./json-pieces.ts";
import { jsonValue } from "./json-value.ts";

const whole = (value: unknown): string => [...jsonParts(value)].join("");

it("the parts of any value are its JSON", async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const answer = { value, gone: undefined, list: [value, undefined], at: new Date(0) };
      expect(whole(answer)).toBe(JSON.stringify(answer));
    }),
  );
});

it("listings are lists, without their pauses", () => {
  const inner = { keys: new Listing([1, undefined, null]) };
  const value = { some: new Listing([undefined, inner]), none: new Listing([undefined]) };
  expect(whole(value)).toBe('{"some":[{"keys":[1,null]}],"none":[]}');
});

it("a long text is made piece by piece, and ends its source when it is given up", async () => {
  let [made, hasEnded] = [0, false];
  function* items(): Generator<string> {
    try {
      for (; ; made++) yield "x".repeat(1000);
    } finally {
      hasEnded = true;
    }
  }
  const pieces = textOf(jsonParts({ items: new Listing(items()) })) as AsyncIterator<string, void>;
  await pieces.next();
  await pieces.next();
  expect(made).toBeLessThan(40);
  await pieces.return?.();
  expect([hasEnded, (await pieces.next()).done]).toEqual([true, true]);
});

it("a value may be deep within a limit, and have any brackets in its texts", () => {
  const read = (text: string): unknown => jsonValue(Buffer.from(text));
  const deep = (levels: number): string => "[".repeat(levels) + "]".repeat(levels);
  expect(JSON.stringify(read(deep(512)))).toBe(deep(512));
  expect(() => read(deep(513))).toThrow("at most 512 levels");
  const text = `"${"[".repeat(600)}`;
  expect(read(JSON.stringify([text]))).toEqual([text]);
  expect(() => read("9".repeat(400))).toThrow("more digits");
  expect(read(`0.${"3".repeat(60_000)}`)).toBe(1 / 3);
});
