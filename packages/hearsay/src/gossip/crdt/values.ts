/**
 * Encodes and validates the caller's values. The size of a value is the size of its encoding.
 * @module
 */
import type { Field } from "../../core/codec/index.ts";
import { HearsayError, isBytes, optionError } from "../../core/kernel/index.ts";
import type { CrdtOptions } from "./delta-store.ts";

/**
 * Creates the wire encoding for values of at most `maxBytes`: `text`, `bytes`, or one of your own.
 */
export type ValueField<V> = (maxBytes: number) => Field<V>;

/** Options of a replicated type that holds values. */
export interface ValueOptions<V> extends CrdtOptions {
  /** The wire encoding of the values. */
  readonly value: ValueField<V>;
}

/** Rejects values that other replicas could not decode. */
export class ValueGuard<V> {
  readonly #field: Field<V>;
  readonly #maxBytes: number;

  constructor(value: ValueField<V>, maxBytes: number) {
    this.#field = value(maxBytes);
    this.#maxBytes = maxBytes;
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE` */
  check(value: V): void {
    if (value === undefined)
      throw optionError("value", "a value; use delete() to remove a key", value);
    const size = isBytes(value) ? value.length : this.#field.sizeOf(value);
    if (size <= this.#maxBytes) return;
    throw new HearsayError(
      "ERR_MESSAGE_TOO_LARGE",
      `limits.maxValueBytes: expected a value of at most ${this.#maxBytes} bytes, got ${size}`,
      { option: "limits.maxValueBytes", received: size },
    );
  }
}
