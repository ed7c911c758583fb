/**
 * The contract between a node and the world that hosts it: real sockets, the simulator, a test.
 *
 * The host queues effects during `handle` or performs them at once; it never calls the node from
 * inside an effect. It keeps one timer, for the node's `deadline`.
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
  /** One datagram without its envelope. Valid only during `handle`. */
  | { readonly type: "datagram"; readonly from: Address; readonly bytes: Uint8Array }
  /** A packet that was never encoded: a shortcut for the simulator. */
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

/** What happened on a stream. */
export type StreamInput =
  /** A peer has opened this stream. The host numbers such streams -1, -2, … */
  | { readonly type: "accepted"; readonly stream: StreamId; readonly from: Address }
  | { readonly type: "opened"; readonly stream: StreamId }
  /** Valid only during `handle`. */
  | {
      readonly type: "chunk";
      readonly stream: StreamId;
      readonly bytes: Uint8Array;
      /** The same data, unencoded: a shortcut for the simulator. */
      readonly part?: StreamPart;
    }
  /** The written data has been sent; there is room for more. */
  | { readonly type: "writable"; readonly stream: StreamId }
  | { readonly type: "ended"; readonly stream: StreamId }
  | { readonly type: "failed"; readonly stream: StreamId; readonly reason: StreamFailure };

/** What a node machine asks of its host: packets, streams, events. */
export interface NodeEffects {
  /** Sends one datagram. `peer` is for routing inside the simulator; sockets use only `to`. */
  datagram(to: Address, peer: PeerId, packet: Packet, checksum: boolean): void;
  /**
   * Opens a stream; `opened` or `failed` follows. `handshake` is set if the node supports the
   * handshake.
   */
  open(stream: StreamId, to: Address, handshake?: HandshakeUse): void;
  /** The other end advertises the handshake: if the stream went without one, nothing more is sent, and it fails. @internal */
  requireHandshake?(stream: StreamId): void;
  /** A connection has stopped making progress, so the host may test the path. @internal */
  stalled?(address: Address, name?: string): void;
  /** The host owns the bytes from now on, and buffers them until `opened`. */
  write(stream: StreamId, bytes: Uint8Array): void;
  /** Writes a part unencoded. Without this method, the host gets bytes. */
  writePart?(stream: StreamId, part: StreamPart): void;
  /**
   * Closes this side after the written data has been sent. The stream is closed when both sides
   * have finished.
   */
  finish(stream: StreamId): void;
  /** Drops the stream; no input about it follows. */
  abort(stream: StreamId): void;
  /** An event for the application. */
  notify(event: NodeEvent): void;
}
