import { expect, test } from "vitest";
import { addressParts, isNamed, parseAddress } from "./address.ts";

test("`isNamed` compares the port and every byte of the IP address", () => {
  const parts = addressParts(parseAddress("10.0.0.1:7946"));
  expect(isNamed(parts, parts.ip, 7946)).toBe(true);
  expect(isNamed(parts, Uint8Array.of(10, 0, 0, 1), 7946)).toBe(true);
  expect(isNamed(parts, parts.ip, 7947)).toBe(false);
  expect(isNamed(parts, Uint8Array.of(10, 0, 0, 2), 7946)).toBe(false);
  expect(isNamed(parts, Uint8Array.of(10, 0, 0), 7946)).toBe(false);
});
