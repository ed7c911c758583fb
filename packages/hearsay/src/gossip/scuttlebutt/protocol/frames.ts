/**
 * Length-prefixed framing of the messages on a stream.
 *
 *     ┌ length: 4 bytes ┬ message, without its prefix ┐ ┌ length …
 * @module
 */
import type { WireMessage } from "../../../core/codec/index.ts";
import { DecodeError, stateClass } from "../../../core/kernel/index.ts";
import type { Message } from "../../../core/kernel/index.ts";

/** The length of a frame is a 32-bit number. */
const LENGTH_BYTES = 4;

/** Encodes one message as a frame. */
export function framed<M extends Message>(type: WireMessage<M>, message: M): Uint8Array {
  const { length: prefixBytes } = type.prefix;
  const size = type.sizeOf(message) - prefixBytes;
  // The length replaces the type prefix, because a stream carries messages of only one type.
  const bytes = new Uint8Array(LENGTH_BYTES + size);
  const whole = new Uint8Array(prefixBytes + size);
  type.encodeInto(message, whole, 0);
  bytes.set(whole.subarray(prefixBytes), LENGTH_BYTES);
  new DataView(bytes.buffer).setUint32(0, size);
  return bytes;
}

/** Buffers the chunks of a stream until they form whole messages. */
export class FrameInbox {
  static {
    stateClass("FrameInbox", this);
  }

  private chunks: Uint8Array[] = [];
  private size = 0;

  /**
   * Adds a chunk, and returns the messages that it completes.
   * @throws DecodeError
   */
  push<M extends Message>(chunk: Uint8Array, type: WireMessage<M>, maxBytes: number): M[] {
    this.chunks.push(chunk.slice());
    this.size += chunk.length;
    const messages: M[] = [];
    for (;;) {
      const head = this.head();
      if (head === undefined) return messages;
      if (head > maxBytes)
        throw new DecodeError("tooLarge", `the state is too large: ${head} bytes`);
      const end = LENGTH_BYTES + head;
      if (this.size < end) return messages;
      const bytes = this.joined();
      messages.push(type.decode(bytes, LENGTH_BYTES, end));
      this.chunks = end < bytes.length ? [bytes.subarray(end)] : [];
      this.size -= end;
    }
  }

  /**
   * Returns the length of the first buffered message, or `undefined` if the length is incomplete.
   */
  private head(): number | undefined {
    if (this.size < LENGTH_BYTES) return undefined;
    const first = this.chunks[0] as Uint8Array;
    const { buffer, byteOffset } = first.length >= LENGTH_BYTES ? first : this.joined();
    return new DataView(buffer, byteOffset).getUint32(0);
  }

  private joined(): Uint8Array {
    const [first, ...rest] = this.chunks;
    if (first !== undefined && rest.length === 0) return first;
    const bytes = new Uint8Array(this.size);
    let at = 0;
    for (const chunk of this.chunks) {
      bytes.set(chunk, at);
      at += chunk.length;
    }
    this.chunks = [bytes];
    return bytes;
  }
}
