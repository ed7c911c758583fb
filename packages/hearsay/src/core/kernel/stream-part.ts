/**
 * A part of a stream that is encoded only when its bytes are needed.
 *
 *     real sockets   part ─ encode ─▶ bytes ─▶ … ─▶ chunk of any size
 *     simulator      part ────────────────────────▶ chunk with the same part
 *
 * The simulator skips the encoding, as it does for packets, but still counts the exact size.
 * @module
 */
export interface StreamPart {
  /** The exact size in bytes, at least 1. */
  readonly size: number;
  /** The first byte of the part's stream, which is the stream's type. */
  readonly opener: number;
  /** The bytes of the part. */
  encode(): Uint8Array;
}

/** A `chunk` input that holds a part, and encodes it on demand. */
export abstract class ChunkOfPart {
  readonly type = "chunk";
  readonly part: StreamPart;

  constructor(part: StreamPart) {
    this.part = part;
  }

  /** The bytes of the part. */
  get bytes(): Uint8Array {
    return this.part.encode();
  }
}
