/** What needs no database. `interop/postgres-arbiter.test.ts` has the rest. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { escapeText, unescapeText } from "../../../runtime/platform/services/escaping.ts";
import { postgresArbiter } from "./postgres-arbiter.ts";

const noRows = async (): Promise<unknown> => [];

test.each([
  ["tabel", { tabel: "a" }],
  ["table", { table: "" }],
  ["table", { table: "a\0b" }],
  ["table", { table: "\uD800" }],
  ["table", { table: "\u00E9".repeat(32) }],
  ["schema", { schema: 7 }],
  ["cluster", { cluster: "x".repeat(129) }],
  ["options", null],
])("the option %s is checked: %j", (option, options) => {
  expect(() => postgresArbiter(noRows, options as never)).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", option }),
  );
});

test("a connection string is refused, and not repeated", () => {
  expect(() => postgresArbiter("postgres://me:secret@127.0.0.1/db" as never)).toThrow(
    /^database: expected a pool .* got "string"$/u,
  );
});

test.each([[undefined], [{ rowCount: 0 }], [[[], 0]]])("%j is no result", async (result) => {
  const swap = postgresArbiter(async () => result).swap("a", undefined, "1");
  await expect(swap).rejects.toMatchObject({ code: "ERR_ARBITER" });
});

test("any text is stored as printable ASCII, in a form that does not change", async () => {
  expect(escapeText('a "%\0\u00E9\u{1F600}')).toBe('a "%0025%0000%00e9%d83d%de00');
  const unit = fc.oneof(fc.constantFrom(0x25, 0x30), fc.nat(0xff_ff));
  await fc.assert(
    fc.property(fc.array(unit), (units) => {
      const text = String.fromCharCode(...units);
      expect(escapeText(text)).toMatch(/^[ -~]*$/u);
      expect(unescapeText(escapeText(text))).toBe(text);
    }),
  );
});
