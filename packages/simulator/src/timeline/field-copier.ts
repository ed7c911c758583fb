/**
 * Copies the fields of a message or event into plain data of limited size. The original may change
 * later, or be a view of a large buffer. Getters are skipped, because calling them could change
 * the run.
 * @module
 */
import { isBytes } from "../../../hearsay/src/core/kernel/index.ts";

/** Longer strings and bytes are truncated. */
export const MAX_FIELD_LENGTH = 1024;
/** The approximate memory of one copy, beyond which further items and fields are omitted. */
const MAX_COPY_BYTES = 8192;
/** Deeper values are omitted, which also ends a cycle. */
const MAX_DEPTH = 8;
/** The approximate memory of a field, an object and a typed array, without their content. */
const FIELD_BYTES = 16;
const OBJECT_BYTES = 56;
const TYPED_ARRAY_BYTES = 200;
const OMITTED = "…";

export class FieldCopier {
  /** The approximate memory of the copy. */
  bytes = 0;

  fields(source: object, depth = 0): Record<string, unknown> {
    const fields: [string, unknown][] = [];
    this.bytes += OBJECT_BYTES;
    for (const key of Object.keys(source)) {
      const value: unknown = Object.getOwnPropertyDescriptor(source, key)?.value;
      if (value === undefined || typeof value === "function") continue;
      if (depth > 0 && this.bytes > MAX_COPY_BYTES) {
        fields.push([OMITTED, OMITTED]);
        break;
      }
      fields.push([key, this.value(value, depth)]);
    }
    return Object.fromEntries(fields);
  }

  value(value: unknown, depth = 0): unknown {
    this.bytes += FIELD_BYTES;
    if (typeof value === "string") {
      const text = truncated(value);
      this.bytes += text.length;
      return text;
    }
    if (typeof value !== "object" || value === null) return value;
    if (isBytes(value)) {
      const copy = new Uint8Array(value.subarray(0, MAX_FIELD_LENGTH));
      this.bytes += TYPED_ARRAY_BYTES + copy.length;
      return copy;
    }
    if (depth >= MAX_DEPTH) return OMITTED;
    const isList = Array.isArray(value) || value instanceof Set || value instanceof Map;
    return isList ? this.#items(value, depth + 1) : this.fields(value, depth + 1);
  }

  #items(source: Iterable<unknown>, depth: number): unknown[] {
    const items: unknown[] = [];
    this.bytes += OBJECT_BYTES;
    for (const item of source) {
      if (this.bytes > MAX_COPY_BYTES) return [...items, OMITTED];
      items.push(this.value(item, depth));
    }
    return items;
  }
}

/** Joins characters, because a slice would keep the whole string in memory. */
export function truncated(text: string): string {
  if (text.length <= MAX_FIELD_LENGTH) return text;
  return [...text.slice(0, MAX_FIELD_LENGTH), OMITTED].join("");
}
