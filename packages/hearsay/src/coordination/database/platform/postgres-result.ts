/**
 * Reads the string that a function of the schema returns: records of fields. It creates no array for
 * a record, because a load reads 100,000 of them.
 * @module
 */

/** Escaped strings and base64 contain neither separator. */
export const FIELD_END = "\t";
export const RECORD_END = "\u001E";

export class ResultReader {
  /** The server's clock, with which the first record begins. */
  readonly nowMs: number;
  readonly #text: string;
  #at = 0;
  #recordEnd = -1;

  constructor(text: string) {
    this.#text = text;
    this.nextRecord();
    this.nowMs = Number(this.field());
  }

  /** Characters behind the current record. */
  get length(): number {
    return this.#text.length - this.#recordEnd;
  }

  /** Whether the current record has further fields. */
  get hasField(): boolean {
    return this.#at <= this.#recordEnd;
  }

  /** Returns false at the end of the result. */
  nextRecord(): boolean {
    if (this.#recordEnd === this.#text.length) return false;
    this.#at = this.#recordEnd + 1;
    const end = this.#text.indexOf(RECORD_END, this.#at);
    this.#recordEnd = end < 0 ? this.#text.length : end;
    return true;
  }

  /** The next field, or an empty string if the record has no more. */
  field(): string {
    const end = this.#text.indexOf(FIELD_END, this.#at);
    return this.#take(end < 0 || end > this.#recordEnd ? this.#recordEnd : end);
  }

  /** The remaining fields of the record, with their separators. */
  rest(): string {
    return this.#take(this.#recordEnd);
  }

  #take(end: number): string {
    const taken = this.#text.slice(this.#at, end);
    this.#at = end + 1;
    return taken;
  }
}
