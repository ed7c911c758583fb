/**
 * Reassembles messages that were split into pieces, for all sessions of a node.
 * @module
 */
import type { PeerId } from "../../kernel/index.ts";
import { BOOKKEEPING_BYTES } from "./send-queue.ts";
import type { Piece } from "./wire.ts";

/**
 * Bytes of all incomplete messages, enough for 16 messages of the largest size, 64 MiB. A session
 * that exceeds the limit is closed (`tooManyParts`).
 */
const MAX_PARTIAL_BYTES: number = 1 << 30;

export class Reassembly {
  /** By peer and flow. */
  private readonly parts = new Map<PeerId, Map<number, Uint8Array[]>>();
  private bytes = 0;

  get isFull(): boolean {
    return this.bytes > MAX_PARTIAL_BYTES;
  }

  /** Returns the message if this piece completes it. */
  add(peer: PeerId, { flow, bytes, isLast }: Piece): Uint8Array | undefined {
    const flows = this.parts.size === 0 ? undefined : this.parts.get(peer);
    const parts = flows?.get(flow);
    if (!isLast) {
      this.#keep(peer, flow, bytes.slice());
      return undefined;
    }
    if (flows === undefined || parts === undefined) return bytes;
    flows.delete(flow);
    if (flows.size === 0) this.parts.delete(peer);
    this.#release(parts);
    return joined([...parts, bytes]);
  }

  /** The session with this peer has ended. */
  forget(peer: PeerId): void {
    for (const parts of this.parts.get(peer)?.values() ?? []) this.#release(parts);
    this.parts.delete(peer);
  }

  #keep(peer: PeerId, flow: number, part: Uint8Array): void {
    const flows = this.parts.get(peer) ?? new Map<number, Uint8Array[]>();
    const parts = flows.get(flow) ?? [];
    parts.push(part);
    this.parts.set(peer, flows.set(flow, parts));
    this.bytes += BOOKKEEPING_BYTES + part.length;
  }

  #release(parts: readonly Uint8Array[]): void {
    for (const part of parts) this.bytes -= BOOKKEEPING_BYTES + part.length;
  }
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((size, part) => size + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
