/**
 * A field that is built at first use, so that importing the library stays fast.
 * @module
 */
import type { Field } from "./field.ts";
import type { Reader } from "./reader.ts";
import type { Writer } from "./writer.ts";

export function lazily<T>(make: () => Field<T>): Field<T> {
  return new LazyField(make);
}

class LazyField<T> implements Field<T> {
  readonly #make: () => Field<T>;
  #made: Field<T> | undefined;

  constructor(make: () => Field<T>) {
    this.#make = make;
  }

  // This is a method because V8 makes a runtime call for a private getter, which costs more than
  // reading a short message.
  #field(): Field<T> {
    return (this.#made ??= this.#make());
  }

  get zero(): T {
    return this.#field().zero;
  }

  get mandatory(): boolean {
    return this.#field().mandatory;
  }

  read(reader: Reader): T {
    return this.#field().read(reader);
  }

  write(writer: Writer, value: T): void {
    this.#field().write(writer, value);
  }

  sizeOf(value: T): number {
    return this.#field().sizeOf(value);
  }

  isEmpty(value: T): boolean {
    return this.#field().isEmpty(value);
  }
}
