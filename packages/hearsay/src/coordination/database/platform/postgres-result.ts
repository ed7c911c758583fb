/**
 * Parses the string that a function of the schema returns, which is a sequence of records that
 * consist of fields. The parser creates no array per record, because a load reads 100,000 records.
 * @module
 */

/** Escaped strings and base64 contain neither separator. */
export const FIELD_END = "\t";
export const RECORD_END = "\u001E";

export class ResultReader {
  /** The time on the server's clock, which is the first field of the first record. */
  readonly nowMs: number;
  readonly #text: string;
  #at = 0;
  #recordEnd = -1;

  constructor(text: string) {
    this.#text = text;
    this.nextRecord();
    this.nowMs = Number(this.field());
  }

  /** The number of characters after the current record. */
  get length(): number {
    return this.#text.length - this.#recordEnd;
  }

  /** Whether the current record has further fields. */
  get hasField(): boolean {
    return this.#at <= this.#recordEnd;
  }

  /** Advances to the next record. Returns false at the end of the result. */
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
