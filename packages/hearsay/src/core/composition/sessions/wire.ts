/**
 * The wire format of session frames on a link. Numbers are 32-bit big-endian integers, and counts
 * wrap around.
 *
 *     E4 kind from to received …    a frame of a session
 *
 *        1 ping    mark             `mark` is the number of pieces sent before the ping
 *        2 pong    mark             the response to a ping, on the same route
 *        3 data    first piece …    a data frame without pieces is an acknowledgement
 *        4 rest                     the link is being closed deliberately
 *        5 reset                    the sender has no session `from`, so session `to` must end
 *
 * `from` and `to` are the IDs of the two ends of the session. In a ping, `to` is 0 until the other
 * end is known. `received` is the number of pieces that have arrived. A piece consists of its flow,
 * its length and its bytes. The top bit of the length is set if the message continues in another
 * piece.
 *
 *     E5 kind length name frame     a frame relayed by a third member; `length` has 8 bits
 *
 *        1 forward                  to the relay: forward the frame to `name`
 *        2 forwarded                from the relay: `name` has sent the frame
 *        3 unreachable              from the relay: it cannot open a link to `name`
 *        4 dropped                  from the relay: its link to `name` has ended
 *
 * @module
 */
import { decodeUtf8, encodeUtf8 } from "../../codec/index.ts";
import { DecodeError } from "../../kernel/index.ts";

export const SESSION_FRAME = 0xe4;
export const RELAY_FRAME = 0xe5;

export const SESSION_PING = 1;
export const SESSION_PONG = 2;
export const DATA = 3;
export const REST = 4;
export const RESET = 5;

export const FORWARD = 1;
export const FORWARDED = 2;
export const UNREACHABLE = 3;
export const DROPPED = 4;

// A session header has two bytes and four numbers, and a piece header has two numbers. See the
// diagram above.
export const SESSION_HEADER_BYTES = 18;
export const PIECE_HEADER_BYTES = 8;
/**
 * The maximum size, in bytes, of a session's header, with the longest header of a relay: 3 bytes
 * and a name.
 */
export const MAX_HEADER_BYTES: number = SESSION_HEADER_BYTES + 3 + 255;

const CONTINUES = 0x8000_0000;

/** The start of each frame of a session. */
export interface Header {
  readonly kind: number;
  readonly from: number;
  readonly to: number;
  readonly received: number;
  /**
   * The `mark` of a ping or pong. In a data frame, the number of pieces that precede its first
   * piece.
   */
  readonly count: number;
}

/** A message or a part of a message. An empty piece requests an immediate acknowledgement. */
export interface Piece {
  readonly flow: number;
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

export function frameSize(pieces: readonly Piece[]): number {
  let size = SESSION_HEADER_BYTES;
  for (const { bytes } of pieces) size += PIECE_HEADER_BYTES + bytes.length;
  return size;
}

export function writeFrame(
  header: Header,
  pieces: readonly Piece[],
  target: Uint8Array,
  offset: number,
): void {
  target[offset] = SESSION_FRAME;
  target[offset + 1] = header.kind;
  writeNumber(target, offset + 2, header.from);
  writeNumber(target, offset + 6, header.to);
  writeNumber(target, offset + 10, header.received);
  writeNumber(target, offset + 14, header.count);
  let at = offset + SESSION_HEADER_BYTES;
  for (const { flow, bytes, isLast } of pieces) {
    writeNumber(target, at, flow);
    writeNumber(target, at + 4, isLast ? bytes.length : CONTINUES + bytes.length);
    target.set(bytes, at + PIECE_HEADER_BYTES);
    at += PIECE_HEADER_BYTES + bytes.length;
  }
}

/** @throws DecodeError `truncated`, `malformed` */
export function readHeader(frame: Uint8Array): Header {
  if (frame.length < SESSION_HEADER_BYTES)
    throw new DecodeError("truncated", "truncated session frame");
  const from = readNumber(frame, 2);
  if (frame[0] !== SESSION_FRAME || from === 0) {
    throw new DecodeError("malformed", "a session frame without a session id");
  }
  return {
    kind: frame[1] as number,
    from,
    to: readNumber(frame, 6),
    received: readNumber(frame, 10),
    count: readNumber(frame, 14),
  };
}

/** Returns the pieces of a data frame, as views into the frame. @throws DecodeError `truncated` */
export function readPieces(frame: Uint8Array): Piece[] {
  const pieces: Piece[] = [];
  for (let at = SESSION_HEADER_BYTES; at < frame.length;) {
    const start = at + PIECE_HEADER_BYTES;
    const length = readNumber(frame, at + 4);
    const end = start + (length % CONTINUES);
    if (start > frame.length || end > frame.length)
      throw new DecodeError("truncated", "truncated message fragment");
    const bytes = frame.subarray(start, end);
    pieces.push({ flow: readNumber(frame, at), bytes, isLast: length < CONTINUES });
    at = end;
  }
  return pieces;
}

/**
 * Undoes the 32-bit wrap-around. Returns the count nearest to `near` whose low 32 bits equal
 * `wrapped`.
 */
export function unwrap(wrapped: number, near: number): number {
  return near + ((wrapped - near) | 0);
}

/** A frame to or from a relay. */
export interface RelayedFrame {
  readonly kind: number;
  readonly name: string;
  readonly frame: Uint8Array;
}

export function relayHeader(kind: number, name: string): Uint8Array {
  const text = encodeUtf8(name);
  return Uint8Array.of(RELAY_FRAME, kind, text.length, ...text);
}

/** @throws DecodeError `truncated` */
export function readRelayed(bytes: Uint8Array): RelayedFrame {
  const end = 3 + (bytes[2] ?? 0);
  if (end > bytes.length) throw new DecodeError("truncated", "truncated relay frame");
  const name = decodeUtf8(bytes.subarray(3, end));
  return { kind: bytes[1] as number, name, frame: bytes.subarray(end) };
}

function writeNumber(target: Uint8Array, at: number, value: number): void {
  target[at] = value >>> 24;
  target[at + 1] = value >>> 16;
  target[at + 2] = value >>> 8;
  target[at + 3] = value;
}

function readNumber(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
  return (high | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0;
}
