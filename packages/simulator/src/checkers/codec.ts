/**
 * Checks that every packet survives a round trip: the checker encodes the packet, unpacks and
 * decodes it, and encodes it again.
 *
 *     messages ── encode ──▶ bytes, exactly as many as declared
 *              ── decode ──▶ the same messages
 *              ── encode ──▶ the same bytes
 *
 * @module
 */
import { DEFAULT_LAYER_LIMITS, readLayers } from "../../../hearsay/src/core/codec/index.ts";
import type { Outgoing, Packet } from "../../../hearsay/src/core/composition/index.ts";
import { DecodeError, isBytes } from "../../../hearsay/src/core/kernel/index.ts";
import type { Message } from "../../../hearsay/src/core/kernel/index.ts";
import type { WorldSend } from "../world/world-options.ts";
import type { Checker } from "./checker.ts";

export class Codec implements Checker {
  readonly name = "codec";
  looks = 0;

  sent({ packet }: WorldSend): string | undefined {
    return packet === undefined ? undefined : this.#differenceIn(packet);
  }

  #differenceIn(packet: Packet): string | undefined {
    this.looks++;
    const bytes = new Uint8Array(packet.size);
    const written = packet.encodeInto(bytes, 0);
    if (written !== packet.size)
      return `declares a packet of ${packet.size} bytes, but writes ${written}`;
    let seen: string | undefined;
    let at = 0;
    readLayers(bytes, DEFAULT_LAYER_LIMITS, {
      message: (from, start, end) => {
        const part = packet.parts[at++];
        seen ??=
          part === undefined
            ? "sends a packet with more messages than it declares"
            : differenceIn(part, from, start, end);
      },
      drop: (reason) => void (seen ??= `sends a packet that cannot be decoded: ${reason}`),
    });
    if (seen === undefined && at !== packet.parts.length)
      return "sends a packet with fewer messages than it declares";
    return seen;
  }
}

function differenceIn(
  { wire, message, size }: Outgoing,
  bytes: Uint8Array,
  start: number,
  end: number,
): string | undefined {
  const { type, prefix } = wire;
  if (end - start !== size) return `sends a ${type} of ${end - start} bytes, but declares ${size}`;
  if (!isEqual(prefix, bytes, start)) return `sends a ${type} with the prefix of another type`;
  let decoded: Message;
  try {
    decoded = wire.decode(bytes, start + prefix.length, end);
  } catch (error) {
    if (error instanceof DecodeError)
      return `sends a ${type} that cannot be decoded: ${error.message}`;
    throw error;
  }
  const fields = decoded as unknown as Record<string, unknown>;
  for (const name in message) {
    const value = (message as unknown as Record<string, unknown>)[name];
    if (!isSame(value, fields[name]))
      return `sends a ${type} whose ${name} decodes to a different value`;
  }
  const again = new Uint8Array(wire.sizeOf(decoded));
  wire.encodeInto(decoded, again, 0);
  if (again.length === size && isEqual(again, bytes, start)) return undefined;
  return `sends a ${type} whose bytes change when it is decoded and encoded again`;
}

/**
 * Whether `those` contains `bytes` at offset `start`. A plain loop is used because this runs for
 * every byte that is sent.
 */
function isEqual(bytes: ArrayLike<number>, those: Uint8Array, start: number): boolean {
  for (let i = 0; i < bytes.length; i++) {
    if (bytes[i] !== those[start + i]) return false;
  }
  return true;
}

/** Whether two field values of messages are equal. `undefined` equals an empty byte array. */
function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (isEmpty(a) && isEmpty(b)) return true;
  if (isBytes(a) && isBytes(b)) {
    return a.length === b.length && isEqual(a, b, 0);
  }
  if (Array.isArray(a) && Array.isArray(b)) {
    if (a.length !== b.length) return false;
    for (let i = 0; i < a.length; i++) if (!isSame(a[i], b[i])) return false;
    return true;
  }
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  const [left, right] = [a as Record<string, unknown>, b as Record<string, unknown>];
  for (const name in left) if (!isSame(left[name], right[name])) return false;
  return true;
}

function isEmpty(value: unknown): boolean {
  return value === undefined || (isBytes(value) && value.length === 0);
}
