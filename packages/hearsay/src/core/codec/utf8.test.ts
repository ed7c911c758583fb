import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sized } from "../../../../../scripts/gate.mjs";
import { HearsayError } from "../kernel/index.ts";
import { refusal } from "./test/limits.ts";
import { decodeUtf8, encodeUtf8, utf8Size, writeAscii, writeUtf8 } from "./utf8.ts";

const text = fc.string({
  unit: fc.oneof(
    fc.constantFrom("n", "ü", "€", "𝛑"),
    fc.string({ unit: "binary", minLength: 1, maxLength: 1 }),
  ),
});

test("well-formed text survives, and its size is known beforehand", async () => {
  await fc.assert(
    fc.property(text, (value) => {
      const bytes = encodeUtf8(value);
      expect(bytes).toEqual(new TextEncoder().encode(value));
      expect(utf8Size(value)).toBe(bytes.length);
      expect(decodeUtf8(bytes)).toBe(value);
    }),
  );
});

test.each([3, 100])("writeAscii writes %i characters only if all are ASCII", (length) => {
  const target = new Uint8Array(length);
  expect(writeAscii("ü".padStart(length), target)).toBe(false);
  expect(writeAscii("n".repeat(length), target)).toBe(true);
  expect(decodeUtf8(target)).toBe("n".repeat(length));
});

test("arbitrary bytes are read exactly as the platform's strict decoder reads them", async () => {
  const byte = fc.oneof(
    fc.nat(0x7f),
    fc.integer({ min: 0x80, max: 0xff }),
    fc.constantFrom(0xed, 0xf4, 0xe0),
  );
  await fc.assert(
    fc.property(fc.array(byte, { maxLength: 24 }), (values) => {
      const bytes = Uint8Array.from(values);
      let expected: string | undefined;
      try {
        expected = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
      } catch {
        expect(refusal(() => decodeUtf8(bytes))).toBe("notUtf8");
        return;
      }
      expect(decodeUtf8(bytes)).toBe(expected);
    }),
    { numRuns: sized(1250, 5000) },
  );
});

test.each([
  ["a lone continuation byte", [0x80]],
  ["a sequence cut short", [0xe2, 0x82]],
  ["an overlong slash", [0xc0, 0xaf]],
  ["an overlong slash of three bytes", [0xe0, 0x80, 0xaf]],
  ["half of a surrogate pair", [0xed, 0xa0, 0x80]],
  ["a code point beyond Unicode", [0xf4, 0x90, 0x80, 0x80]],
])("%s is refused, not replaced", (_, bytes) => {
  expect(refusal(() => decodeUtf8(Uint8Array.from(bytes)))).toBe("notUtf8");
});

test("a read stays within its bounds", () => {
  const bytes = Uint8Array.from([0x61, 0xc3, 0xbc, 0x62]);
  expect(decodeUtf8(bytes, 1, 3)).toBe("ü");
  expect(refusal(() => decodeUtf8(bytes, 1, 2))).toBe("notUtf8");
});

test.each(["\ud800", "a\udc00", "\ud83d!", "\udc00\ud800"])(
  "a lone surrogate is the caller's error",
  (value) => {
    for (const attempt of [utf8Size, encodeUtf8]) {
      let code: string | undefined;
      try {
        attempt(value);
      } catch (error) {
        code = (error as HearsayError).code;
      }
      expect(code).toBe("ERR_OPTION");
    }
  },
);

test.each(["", "\uFEFF", "ü", "𝛑"])(
  "a string that starts with %j survives at any length",
  (first) => {
    for (const length of [2, 63, 64, 65, 200]) {
      const value = first.padEnd(length, "x");
      const bytes = encodeUtf8(value);
      expect(bytes).toEqual(new TextEncoder().encode(value));
      expect(decodeUtf8(bytes)).toBe(value);
      const framed = new Uint8Array(bytes.length + 2);
      expect(writeUtf8(value, framed, 1)).toBe(1 + bytes.length);
      expect(framed).toEqual(Uint8Array.of(0, ...bytes, 0));
      expect(decodeUtf8(framed, 1, 1 + bytes.length)).toBe(value);
      expect(refusal(() => decodeUtf8(Uint8Array.of(...bytes, 0x80)))).toBe("notUtf8");
      expect(() => encodeUtf8(`${value}\uD800`)).toThrow(HearsayError);
      expect(() => writeUtf8(`${value}\uD800`, new Uint8Array(300), 0)).toThrow(HearsayError);
    }
  },
);

test("a long string is encoded exactly, wherever its other characters are", async () => {
  const run = fc.tuple(
    fc.constantFrom("n", "é", "€", "𝛑", "\ufffd"),
    fc.constantFrom(1, 2, 255, 3000),
  );
  await fc.assert(
    fc.property(fc.array(run, { maxLength: 4 }), (runs) => {
      const value = runs.map(([character, count]) => character.repeat(count)).join("");
      const bytes = encodeUtf8(value);
      expect(Buffer.from(value).equals(new Uint8Array(bytes.buffer))).toBe(true);
      expect(bytes.length).toBe(bytes.buffer.byteLength);
    }),
  );
});

test.each([0, 500, 1000])("a lone surrogate at %i of a long string is refused", (at) => {
  const value = `${"n".repeat(at)}\ud800${"n".repeat(1000 - at)}`;
  expect(() => encodeUtf8(value)).toThrow("no lone surrogates");
});
