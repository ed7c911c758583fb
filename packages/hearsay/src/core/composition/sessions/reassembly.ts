/**
 * Reassembles messages that were split into pieces, for all sessions of a node.
 * @module
 */
import { borrowScratch, NEVER, returnScratch } from "../../kernel/index.ts";
import type { Instant, PeerId } from "../../kernel/index.ts";
import { BOOKKEEPING_BYTES } from "./send-queue.ts";
import type { Piece } from "./wire.ts";

/**
 * The maximum size, in bytes, of all incomplete messages, enough for 16 messages of the largest
 * size, 64 MiB. A session that exceeds the limit is closed (`tooManyParts`).
 */
const MAX_PARTIAL_BYTES: number = 1 << 30;

interface PartialMessage {
  readonly parts: Uint8Array[];
  /** When the first byte arrived. */
  readonly since: Instant;
}

export class Reassembly {
  /** The incomplete messages, keyed by peer and then by flow. */
  private readonly parts = new Map<PeerId, Map<number, PartialMessage>>();
  private bytes = 0;

  get isFull(): boolean {
    return this.bytes > MAX_PARTIAL_BYTES;
  }

  has(peer: PeerId): boolean {
    return this.parts.has(peer);
  }

  /** When the incomplete message of this flow began to arrive, or `NEVER`. */
  sinceOfFlow(peer: PeerId, flow: number): Instant {
    return this.parts.get(peer)?.get(flow)?.since ?? NEVER;
  }

  /** Like `sinceOfFlow`, but for an incomplete message that may start with `prefix`. */
  sinceOfPrefix(peer: PeerId, prefix: readonly number[]): Instant {
    for (const { parts, since } of this.parts.get(peer)?.values() ?? []) {
      if (prefix.every((byte, i) => byte === (parts[0]?.[i] ?? byte))) return since;
    }
    return NEVER;
  }

  /**
   * Returns the message if this piece completes it. The message is either the piece's own bytes, or
   * a borrowed array, which the caller should pass to `returnScratch` after decoding it.
   */
  add(peer: PeerId, { flow, bytes, isLast }: Piece, since: Instant): Uint8Array | undefined {
    const flows = this.parts.size === 0 ? undefined : this.parts.get(peer);
    const parts = flows?.get(flow)?.parts;
    if (!isLast) {
      this.#keep(peer, flow, joined([bytes]), since);
      return undefined;
    }
    if (flows === undefined || parts === undefined) return bytes;
    flows.delete(flow);
    if (flows.size === 0) this.parts.delete(peer);
    const message = joined([...parts, bytes]);
    this.#release(parts);
    return message;
  }

  /** Discards a peer's incomplete messages when its session has ended. */
  forget(peer: PeerId): void {
    for (const { parts } of this.parts.get(peer)?.values() ?? []) this.#release(parts);
    this.parts.delete(peer);
  }

  #keep(peer: PeerId, flow: number, part: Uint8Array, since: Instant): void {
    const flows = this.parts.get(peer) ?? new Map<number, PartialMessage>();
    const message = flows.get(flow) ?? { parts: [], since };
    message.parts.push(part);
    this.parts.set(peer, flows.set(flow, message));
    this.bytes += BOOKKEEPING_BYTES + part.length;
  }

  #release(parts: readonly Uint8Array[]): void {
    for (const part of parts) {
      this.bytes -= BOOKKEEPING_BYTES + part.length;
      returnScratch(part);
    }
  }
}

/** Copies the parts into a borrowed array. */
function joined(parts: readonly Uint8Array[]): Uint8Array {
  const whole = borrowScratch(parts.reduce((size, part) => size + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
