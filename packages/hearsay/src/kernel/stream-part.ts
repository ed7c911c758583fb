/**
 * A part of a stream that stays a value until its bytes are needed.
 *
 *     real sockets   part ─ encode ─▶ bytes ─▶ … ─▶ chunk of any size
 *     simulator      part ─────────────────────▶ chunk with the same part       its exact size is counted
 *
 * The same saving that packets have: where bytes prove nothing new, they are not made.
 * @module
 */
export interface StreamPart {
  /** Exact bytes, at least one. */
  readonly size: number;
  /** First byte of the stream to which this part belongs, which is its type. */
  readonly opener: number;
  /** The bytes of the part. */
  encode(): Uint8Array;
}

/** A chunk of an input that is a part: its bytes are made only when they are read. */
export abstract class ChunkOfPart {
  readonly type = "chunk";
  readonly part: StreamPart;

  constructor(part: StreamPart) {
    this.part = part;
  }

  /** The bytes of the part, made when they are read. */
  get bytes(): Uint8Array {
    return this.part.encode();
  }
}
