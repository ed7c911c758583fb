/**
 * A message with payloads that waits for a paced link, and its division into smaller messages.
 * @module
 */
import type { Instant } from "../../core/kernel/index.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import type { Batch, Gossip, Piece } from "./wire.ts";

export interface Parcel {
  readonly message: Gossip | Batch;
  /** The name of the tree on which the message travels. */
  readonly tree: string;
  readonly bytes: number;
  readonly queuedAt: Instant;
}

/** The approximate size of a message without its payloads, and of the header of a payload. */
const HEADER_BYTES = { message: 64, payload: 2 } as const;

export function parcelOf(message: Gossip | Batch, tree: string, now: Instant): Parcel {
  return { message, tree, bytes: sizeOf(message), queuedAt: now };
}

export function sizeOf(message: Gossip | Batch | Piece): number {
  let bytes: number = HEADER_BYTES.message;
  if (message.type !== "batch") return bytes + (message.payload?.length ?? 0);
  for (const payload of message.payloads) bytes += HEADER_BYTES.payload + (payload?.length ?? 0);
  return bytes;
}

export function includes({ message }: Parcel, { origin, epoch, number }: PublicationId): boolean {
  const count = message.type === "batch" ? message.payloads.length : 1;
  const isInRange = number >= message.number && number < message.number + count;
  return isInRange && message.origin === origin && message.epoch === epoch;
}

/**
 * Returns the next message of about `maxBytes`, and the offset of the rest, if there is a rest. An
 * offset counts the payloads of a batch, or the bytes of a single payload.
 */
export function sliceOf(
  { message, bytes }: Parcel,
  offset: number,
  maxBytes: number,
): [Gossip | Batch | Piece, number | undefined] {
  if (offset === 0 && bytes <= maxBytes + HEADER_BYTES.message) return [message, undefined];
  if (message.type === "batch") {
    const { payloads, number } = message;
    const end = offset + Math.ceil((payloads.length * maxBytes) / bytes);
    const slice = { ...message, number: number + offset, payloads: payloads.slice(offset, end) };
    return [slice, end < payloads.length ? end : undefined];
  }
  const [end, totalBytes] = [offset + maxBytes, bytes - HEADER_BYTES.message];
  const payload = message.payload?.subarray(offset, end);
  const piece = { ...message, type: "piece", offset, totalBytes, payload } as const;
  return [piece, end < totalBytes ? end : undefined];
}
