/**
 * The contract between a node and its host, which may be real sockets, the simulator or a test.
 *
 * During `handle`, the host either queues effects or performs them immediately, but it never calls
 * the node from inside an effect. The host keeps one timer, for the node's `deadline`.
 * @module
 */
import type { HandshakeUse } from "../codec/index.ts";
import type {
  Address,
  Command,
  NodeEvent,
  PeerId,
  StreamFailure,
  StreamId,
  StreamPart,
} from "../kernel/index.ts";
import type { Packet } from "./packet.ts";

export type NodeInput =
  /** The first input, delivered once. */
  | { readonly type: "start" }
  /** The node's `deadline` has been reached. */
  | { readonly type: "timeout" }
  /** One datagram without its envelope. The bytes are valid only during `handle`. */
  | { readonly type: "datagram"; readonly from: Address; readonly bytes: Uint8Array }
  /** A packet that was never encoded. The simulator uses this input as a shortcut. */
  | { readonly type: "packet"; readonly from: Address; readonly packet: Packet }
  | {
      readonly type: "command";
      readonly tenant: string;
      readonly command: Command;
      /**
       * Whether another input follows immediately. Posted messages wait for that input, so that
       * they can share a frame.
       */
      readonly isOneOfMany?: boolean;
    }
  /** No further command follows immediately. */
  | { readonly type: "burstEnded" }
  | StreamInput;

/** An event on a stream. */
export type StreamInput =
  /** A peer has opened this stream. The host numbers such streams -1, -2, … */
  | { readonly type: "accepted"; readonly stream: StreamId; readonly from: Address }
  | { readonly type: "opened"; readonly stream: StreamId }
  /** Data has arrived. The bytes are valid only during `handle`. */
  | {
      readonly type: "chunk";
      readonly stream: StreamId;
      readonly bytes: Uint8Array;
      /** The same data in unencoded form. The simulator uses this field as a shortcut. */
      readonly part?: StreamPart;
    }
  /** The written data has been sent, and the stream can accept more. */
  | { readonly type: "writable"; readonly stream: StreamId }
  | { readonly type: "ended"; readonly stream: StreamId }
  | {
      readonly type: "failed";
      readonly stream: StreamId;
      readonly reason: StreamFailure;
      /** Whether an encrypted stream was closed without its last frame. @internal */
      readonly isTruncated?: true;
    };

/**
 * The effects that a node machine requests from its host: sending packets, using streams and
 * emitting events.
 */
export interface NodeEffects {
  /** Sends one datagram. `peer` is for routing inside the simulator; sockets use only `to`. */
  datagram(to: Address, peer: PeerId, packet: Packet, checksum: boolean): void;
  /**
   * Opens a stream; `opened` or `failed` follows. `handshake` is set if the node supports the
   * handshake.
   */
  open(stream: StreamId, to: Address, handshake?: HandshakeUse): void;
  /**
   * Reports that the remote end advertises the handshake. If the stream was opened without a
   * handshake, the host sends nothing more on it and fails it.
   * @internal
   */
  requireHandshake?(stream: StreamId): void;
  /** A connection has stopped making progress, so the host may test the path. @internal */
  stalled?(address: Address, name?: string): void;
  /** Writes to a stream. The host takes ownership of the bytes and buffers them until `opened`. */
  write(stream: StreamId, bytes: Uint8Array): void;
  /** With `isSoleUse`, nothing else refers to the bytes, so the host may free them. @internal */
  write(stream: StreamId, bytes: Uint8Array, isSoleUse: boolean): void;
  /** Writes a part without encoding it. A host that lacks this method receives encoded bytes. */
  writePart?(stream: StreamId, part: StreamPart): void;
  /**
   * Closes this side after the written data has been sent. The stream is closed when both sides
   * have finished.
   */
  finish(stream: StreamId): void;
  /** Aborts the stream. The node receives no further input for it. */
  abort(stream: StreamId): void;
  /** Emits an event to the application. */
  notify(event: NodeEvent): void;
}
