/**
 * The arithmetic of `map.add`, which works on JSON-encoded integers.
 * @module
 */
import { decodeUtf8 } from "../../../core/codec/index.ts";

/** @throws Error if the value or the sum is not a safe integer */
export function sumOf(key: string, value: Uint8Array | undefined, amount: number): number {
  const text = value === undefined ? "0" : decodeUtf8(value);
  const before = Number(text);
  if (text.trim() === "" || !Number.isSafeInteger(before)) {
    const shown = text.slice(0, 40);
    throw new Error(`${JSON.stringify(key)} does not hold a whole number: ${shown}`);
  }
  if (Number.isSafeInteger(before + amount)) return before + amount;
  throw new Error(
    `${JSON.stringify(key)} is ${before}: adding ${amount} would exceed the range of safe integers`,
  );
}
