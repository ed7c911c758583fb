import { expect, test } from "vitest";
import { decodeUtf8, encodeUtf8, useNativeUtf8 } from "../../core/codec/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import { nativeUtf8 } from "./utf8.ts";

useNativeUtf8(nativeUtf8());

test.each(["", "\uFEFF", "ü", "𝛑"])("a long string that starts with %j survives", (first) => {
  const value = first + "x".repeat(100);
  const bytes = encodeUtf8(value);
  expect(bytes).toEqual(new TextEncoder().encode(value));
  expect([decodeUtf8(bytes), decodeUtf8(bytes, bytes.length - 40)]).toEqual([
    value,
    value.slice(-40),
  ]);
  expect(() => decodeUtf8(bytes.with(50, 0x80))).toThrow("not valid UTF-8");
  expect(() => encodeUtf8(`${value}\uD800`)).toThrow(HearsayError);
});
