import * as fc from "fast-check";
import { expect, it } from "vitest";
import { decodeBase64, encodeBase64 } from "./base64.ts";

it("base64 is that of Node, and reads back", async () => {
  const large = Uint8Array.from({ length: 65_536 }, (_, i) => i * 31);
  const property = fc.property(fc.uint8Array(), (bytes) => {
    const text = encodeBase64(bytes);
    expect(text).toBe(Buffer.from(bytes).toString("base64"));
    expect(Buffer.from(decodeBase64(text)!).equals(bytes)).toBe(true);
  });
  await fc.assert(property, { examples: [[large]] });
});

it.each(["A", "AA", "AB==", "AAB=", "A===", "====", "AA=A", "AA==AAAA", "AAA\n", "AAAé", "AA-_"])(
  "%j is no canonical base64",
  (text) => expect(decodeBase64(text)).toBeUndefined(),
);
