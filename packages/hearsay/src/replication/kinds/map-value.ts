/**
 * Values of maps on the wire and in snapshots.
 * @module
 */
import { bytes } from "../../codec/index.ts";
import type { Field } from "../../codec/index.ts";

/** A value is the bytes that the application has encoded. */
export const mapValue = (maxBytes: number): Field<Uint8Array> => {
  return bytes(maxBytes) as Field<Uint8Array>;
};
