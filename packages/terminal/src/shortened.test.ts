import { expect, test } from "vitest";
import { shortened } from "./shortened.ts";

test.each(["x", '"', "\\"])("only the long value of %j is shortened", (unit) => {
  const message = `no key ${JSON.stringify(unit.repeat(100_000))} in map "flags"`;
  expect(shortened(message)).toMatch(/^no key ".{100}…" in map "flags"$/u);
});
