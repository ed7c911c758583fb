/**
 * The owners of streams, and the acceptors of new ones.
 * @module
 */
import type { Address, StreamFailure, StreamId, StreamPart } from "../kernel/index.ts";
import type { NodeCall } from "./node-call.ts";

/** The owner of a stream, which gets its events. */
export interface StreamOwner {
  opened(stream: StreamId, call: NodeCall): void;
  chunk(stream: StreamId, bytes: Uint8Array, call: NodeCall): void;
  /** In place of `chunk`, for owners that read parts. */
  part?(stream: StreamId, part: StreamPart, call: NodeCall): void;
  writable(stream: StreamId, call: NodeCall): void;
  ended(stream: StreamId, call: NodeCall): void;
  /** Both sides have finished; the stream is gone. */
  closed(stream: StreamId): void;
  /** The stream broke; it is gone. */
  failed(stream: StreamId, reason: StreamFailure, call: NodeCall): void;
}

/** The two possible owners of an accepted stream. */
export interface StreamAcceptors {
  readonly exchanges: StreamOwner & {
    accept(stream: StreamId, tenant: number, from: Address, call: NodeCall): void;
  };
  readonly links: StreamOwner & { accept(stream: StreamId, call: NodeCall): void };
}
