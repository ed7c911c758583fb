/**
 * Reassembles the payloads that a paced link sends in pieces, because they exceed a part of its
 * window.
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";
import type { PeerId } from "../../core/kernel/index.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import type { Gossip, Piece } from "./wire.ts";

interface Assembly {
  readonly id: PublicationId;
  readonly payload: Uint8Array;
  filled: number;
}

export class Pieces {
  static {
    stateClass("PlumtreePieces", this);
  }

  private readonly maxPayloadBytes: number;
  /** A link carries the pieces of one payload at a time. */
  private readonly byPeer = new Map<PeerId, Assembly>();

  constructor(maxPayloadBytes: number) {
    this.maxPayloadBytes = maxPayloadBytes;
  }

  hasBegun(peer: PeerId, { origin, epoch, number }: PublicationId): boolean {
    const id = this.byPeer.get(peer)?.id;
    return id?.number === number && id.origin === origin && id.epoch === epoch;
  }

  /** Returns the whole message after its last piece. A payload with a gap is discarded. */
  add(peer: PeerId, piece: Piece): Gossip | undefined {
    const { offset, totalBytes, payload: bytes = new Uint8Array(0), ...fields } = piece;
    if (offset === 0 && totalBytes <= this.maxPayloadBytes)
      this.byPeer.set(peer, { id: fields, payload: new Uint8Array(totalBytes), filled: 0 });
    const assembly = this.hasBegun(peer, piece) ? this.byPeer.get(peer) : undefined;
    if (assembly?.filled !== offset || offset + bytes.length > assembly.payload.length)
      return void this.forget(peer);
    assembly.payload.set(bytes, offset);
    assembly.filled += bytes.length;
    if (assembly.filled < assembly.payload.length) return undefined;
    this.forget(peer);
    return { ...fields, type: "gossip", payload: assembly.payload };
  }

  forget(peer: PeerId): void {
    this.byPeer.delete(peer);
  }
}
