import { expect, it } from "vitest";
import { directionParts, isolated, visible } from "./visible-text.ts";

it.each([0x61c, 0x200e, 0x200f, 0x202a, 0x202b, 0x202c, 0x202d, 0x202e, 0x2066, 0x2067, 0x2069])(
  "shows the direction mark %i instead of obeying it",
  (code) => {
    const text = `a${String.fromCodePoint(code)}b died`;
    expect(visible(text)).toBe(`a\\u{${code.toString(16)}}b died`);
    expect(directionParts(text)).toEqual([visible(text)]);
  },
);

it("keeps commas and numbers out of words that run from right to left", () => {
  expect(directionParts("שרת ראשי, خادم 59 s")).toEqual(["", "שרת ראשי", ", ", "خادم", " 59 s"]);
  expect(isolated("שרת 3")).toBe("\u2067שרת\u2069 3");
});
