/**
 * Parcels: messages of any size as pieces that fit into requests, and back.
 *
 *     message, message, … ──▶ [length u32][bytes][length u32][bytes]… ──cut──▶ parcel, parcel, …
 *
 * @module
 */

const LENGTH_BYTES = 4;
/** A session as a UUID, and the number of the parcel. */
const HEADER_BYTES = 44;

/** Messages that wait for one receiver. */
export class Outbound {
  #waiting: Uint8Array[] = [];
  #bytes = 0;
  /** Of the first message, what has been taken. */
  #taken = 0;

  get bytes(): number {
    return this.#bytes;
  }

  push(message: Uint8Array): void {
    const length = new Uint8Array(LENGTH_BYTES);
    new DataView(length.buffer).setUint32(0, message.length);
    this.#waiting.push(length, message);
    this.#bytes += LENGTH_BYTES + message.length;
  }

  /** Takes out up to `most` bytes; none if nothing waits. */
  take(most: number): Uint8Array {
    const parcel = new Uint8Array(Math.min(most, this.#bytes));
    let at = 0;
    let done = 0;
    while (at < parcel.length) {
      const first = this.#waiting[done] as Uint8Array;
      const part = first.subarray(this.#taken, this.#taken + parcel.length - at);
      parcel.set(part, at);
      at += part.length;
      this.#taken += part.length;
      if (this.#taken < first.length) break;
      this.#taken = 0;
      done++;
    }
    this.#waiting = this.#waiting.slice(done);
    this.#bytes -= parcel.length;
    return parcel;
  }
}

/** Puts the messages of one sender together again. */
export class Inbound {
  #parts: Uint8Array[] = [];
  #bytes = 0;
  /** What must be here before there is anything new to read: parts are joined no sooner. */
  #needed = LENGTH_BYTES;

  /** The messages that are whole now. */
  push(parcel: Uint8Array): Uint8Array[] {
    this.#parts.push(parcel);
    this.#bytes += parcel.length;
    if (this.#bytes < this.#needed) return [];
    const bytes = joined(this.#parts, this.#bytes);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const messages: Uint8Array[] = [];
    let at = 0;
    this.#needed = LENGTH_BYTES;
    while (at + LENGTH_BYTES <= bytes.length) {
      const size = LENGTH_BYTES + view.getUint32(at);
      if (at + size > bytes.length) {
        this.#needed = size;
        break;
      }
      messages.push(bytes.subarray(at + LENGTH_BYTES, at + size));
      at += size;
    }
    this.#parts = [bytes.subarray(at)];
    this.#bytes = bytes.length - at;
    return messages;
  }
}

function joined(parts: readonly Uint8Array[], size: number): Uint8Array {
  const [only] = parts;
  if (only?.length === size) return only;
  const all = new Uint8Array(size);
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

export function withHeader(session: string, number: number, bytes: Uint8Array): Uint8Array {
  const parcel = new Uint8Array(HEADER_BYTES + bytes.length);
  new TextEncoder().encodeInto(session, parcel);
  new DataView(parcel.buffer).setFloat64(HEADER_BYTES - 8, number);
  parcel.set(bytes, HEADER_BYTES);
  return parcel;
}

export function readHeader(parcel: Uint8Array): {
  session: string;
  number: number;
  bytes: Uint8Array;
} {
  const session = new TextDecoder().decode(parcel.subarray(0, HEADER_BYTES - 8));
  const view = new DataView(parcel.buffer, parcel.byteOffset, parcel.byteLength);
  return {
    session,
    number: view.getFloat64(HEADER_BYTES - 8),
    bytes: parcel.subarray(HEADER_BYTES),
  };
}
