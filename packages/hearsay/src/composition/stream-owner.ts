/**
 * The owners of streams, and the acceptors of new ones.
 * @module
 */
import type { Address, StreamFailure, StreamId, StreamPart } from "../kernel/index.ts";
import type { Turn } from "./turn.ts";

/** The owner of a stream, which gets its events. */
export interface StreamOwner {
  opened(stream: StreamId, turn: Turn): void;
  chunk(stream: StreamId, bytes: Uint8Array, turn: Turn): void;
  /** In place of `chunk`, for owners that read parts. */
  part?(stream: StreamId, part: StreamPart, turn: Turn): void;
  writable(stream: StreamId, turn: Turn): void;
  ended(stream: StreamId, turn: Turn): void;
  /** Both sides have finished; the stream is gone. */
  closed(stream: StreamId): void;
  /** The stream broke; it is gone. */
  failed(stream: StreamId, reason: StreamFailure, turn: Turn): void;
}

/** The two possible owners of an accepted stream. */
export interface StreamAcceptors {
  readonly exchanges: StreamOwner & {
    accept(stream: StreamId, tenant: number, from: Address, turn: Turn): void;
  };
  readonly links: StreamOwner & { accept(stream: StreamId, turn: Turn): void };
}
