/**
 * Strict UTF-8: invalid text is refused, never replaced.
 *
 * Replacing invalid bytes with U+FFFD could make two different names equal, and their nodes would
 * conflict. For the same reason, a leading byte-order mark is part of the string.
 * @module
 */
import { borrowScratch, DecodeError, optionError, returnScratch } from "../kernel/index.ts";
import { TEXT_CODERS } from "./text-coders.ts";

/**
 * The length up to which a loop copies ASCII faster than the host's coders. V8 keeps arrays of this
 * size on its heap, and has to move them off the heap for a native call.
 */
const SHORT_BYTES = 64;
/** The length up to which a loop measures a string faster than a second call of the encoder. */
const MEASURED_UNITS = 256;

/**
 * Returns the size of `text` in UTF-8 bytes.
 * @throws HearsayError `ERR_OPTION` if `text` contains a lone surrogate
 */
export function utf8Size(text: string): number {
  let size = text.length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) continue;
    size += unit < 0x800 ? 1 : 2;
    // A surrogate pair is two code units in the string and four bytes on the wire.
    if ((unit & 0xf800) === 0xd800 && (text.codePointAt(i++) as number) < 0x10000) {
      throw loneSurrogate(text);
    }
  }
  return size;
}

/** Writes `text` at offset `at` and returns the end offset. Needs `utf8Size(text)` bytes. */
export function writeUtf8(text: string, target: Uint8Array, at: number): number {
  if (copyAscii(text, target, at)) return at + text.length;
  const end = at + utf8Size(text);
  TEXT_CODERS.encoder.encodeInto(text, target.subarray(at, end));
  return end;
}

/** Fills `target`, which is as long as `text`. Returns `false` if `text` is not ASCII. */
export function writeAscii(text: string, target: Uint8Array): boolean {
  if (text.length <= SHORT_BYTES) return copyAscii(text, target, 0);
  // A non-ASCII character needs more than one byte, so the string would not fit.
  return TEXT_CODERS.encoder.encodeInto(text, target).read === text.length;
}

/** Encodes a string as UTF-8. */
export function encodeUtf8(text: string): Uint8Array {
  if (text.length > MEASURED_UNITS) return encodeLong(text);
  const ascii = new Uint8Array(text.length);
  if (writeAscii(text, ascii)) return ascii;
  // Under Jest, `encode` returns an array of another realm, which fails a user's `instanceof`.
  const bytes = new Uint8Array(utf8Size(text));
  TEXT_CODERS.encoder.encodeInto(text, bytes);
  return bytes;
}

/** Encodes as much as fits into one byte for each code unit, and then the rest, if there is any. */
function encodeLong(text: string): Uint8Array {
  const head = new Uint8Array(text.length);
  const { encoder } = TEXT_CODERS;
  const { read, written } = encoder.encodeInto(text, head);
  if (read === text.length) return head;
  // The encoder replaces lone surrogates silently.
  if (!text.isWellFormed()) throw loneSurrogate(text);
  // A code unit takes at most three bytes.
  const tail = borrowScratch(3 * (text.length - read));
  const tailBytes = encoder.encodeInto(text.slice(read), tail).written;
  const bytes = new Uint8Array(written + tailBytes);
  bytes.set(head.subarray(0, written));
  bytes.set(tail.subarray(0, tailBytes), written);
  returnScratch(tail);
  return bytes;
}

function loneSurrogate(text: string): Error {
  return optionError("text", "well-formed Unicode, no lone surrogates", text);
}

/**
 * Decodes the UTF-8 in `bytes[start, end)`.
 * @throws DecodeError `notUtf8` for anything that a strict encoder would not have written
 */
export function decodeUtf8(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  const length = end - start;
  // Within a large array, the native call is already faster at half the length.
  const isShort = bytes.length <= SHORT_BYTES || length <= SHORT_BYTES / 2;
  const ascii = isShort ? readShortAscii(bytes, start, length) : undefined;
  if (ascii !== undefined) return ascii;
  const { decoder } = TEXT_CODERS;
  try {
    return decoder.decode(length === bytes.length ? bytes : bytes.subarray(start, end));
  } catch {
    throw new DecodeError("notUtf8", "a string is not valid UTF-8");
  }
}

function copyAscii(text: string, target: Uint8Array, at: number): boolean {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit >= 0x80) return false;
    target[at + i] = unit;
  }
  return true;
}

/** An array for each length, so that decoding a name or a key allocates only the string. */
const CODES: number[][] = /* @__PURE__ */ Array.from({ length: SHORT_BYTES + 1 }, () => []);

function readShortAscii(bytes: Uint8Array, start: number, length: number): string | undefined {
  const codes = CODES[length];
  if (codes === undefined) return undefined;
  let all = 0;
  for (let i = 0; i < length; i++) all |= codes[i] = bytes[start + i] as number;
  return all < 0x80 ? String.fromCharCode.apply(undefined, codes) : undefined;
}
