import { expect, test } from "vitest";
import { optionError } from "./errors.ts";
import { option, optionTable } from "./options.ts";

interface Config {
  readonly size: number;
  readonly limit?: number;
  readonly order: "a" | "b" | "c";
  readonly inner: { readonly isOn: boolean };
}

const inner = optionTable<Config["inner"]>(
  { isOn: option.boolean(false) },
  { group: "inner", isQualified: true },
);
const { resolve } = optionTable<Config>(
  {
    size: option.integer(1, 9, 3),
    limit: option.number(0, 9, undefined),
    order: option.oneOf(["a", "b", "c"], "a"),
    inner: option.table(inner),
  },
  {
    isShared: true,
    check({ size, limit = size }) {
      if (limit < size) throw optionError("limit", "at least size", limit);
    },
  },
);

test("missing and undefined options get their defaults", () => {
  const config = resolve({ size: undefined, order: "b", inner: {} });
  expect(config).toEqual({ size: 3, order: "b", inner: { isOn: false } });
  expect(resolve(config)).toBe(config);
});

test.each([
  [{ size: 1.5 }, "size: expected a whole number in 1..9, got 1.5"],
  [{ limit: NaN }, "limit: expected a number in 0..9, got NaN"],
  [{ limit: 2 }, "limit: expected at least size, got 2"],
  [{ order: null }, "order: expected a, b or c, got null"],
  [{ inner: { isOn: 1 } }, "inner.isOn: expected true or false, got 1"],
  [{ inner: null }, "inner: expected an object, got null"],
  [{ sise: 1 }, "sise: there is no such option; did you mean size?"],
])("%o is refused", (given, message) => {
  expect(() => resolve(given as never)).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", message }),
  );
});
