/**
 * One end of a stream, as the operating system of its host sees it.
 * @module
 */
import type { StreamInput } from "../../../hearsay/src/core/composition/index.ts";
import type { Address, StreamId, StreamPart } from "../../../hearsay/src/core/kernel/index.ts";

/**
 * Written bytes that the other process has not read yet. Further ones wait in the writing process.
 * About Linux' default buffer of a socket.
 */
const WINDOW_BYTES: number = 256 << 10;

/** What streams need of a host. */
export interface TcpHost {
  readonly index: number;
  readonly address: Address;
  /** The address at which others see it: its own, unless NAT rewrites it. */
  readonly seenAs: Address;
  /** Whether a process runs here. It can be paused. */
  readonly alive: boolean;
  /** Sockets of the process. */
  readonly sockets: Map<StreamId, Socket>;
  /** An id for a stream that is being accepted. */
  nextAccepted(): StreamId;
  /** Gives an input to the process, now or when it continues. */
  receiveStream(socket: Socket, input: StreamInput): void;
}

/** A part of a stream, either as bytes or as an object, or a signal. */
export type Segment = Uint8Array | StreamPart | "syn" | "synAck" | "ack" | "refuse" | "fin" | "rst";

/** One end of a stream: what it sends to the other end. */
export class Socket {
  readonly host: TcpHost;
  readonly id: StreamId;
  /** The system's code, if the network has answered that the dial cannot get through. @internal */
  dialError: string | undefined;
  /**
   * The host at the other end. For a dialer, the host that has the address when the SYN arrives.
   */
  readonly to: Address;
  other: Socket | undefined;
  /** Index of the host at the other end. */
  otherIndex = -1;
  connected = false;
  /** The process gets no more inputs of the stream: it has failed, was aborted, or is over. */
  isClosed = false;
  /** This process has finished writing. */
  finishing = false;
  /** This process has received the end of the other side. */
  ended = false;
  finSent = false;
  /** Written by the process, but the window is full. */
  readonly unsent: (Uint8Array | StreamPart)[] = [];
  room: number = WINDOW_BYTES;
  wrote = false;
  /** Sent by the system, but nothing gets through yet. */
  readonly held: Segment[] = [];
  heldSince = 0;
  lastArrival = 0;

  constructor(host: TcpHost, id: StreamId, to: Address) {
    this.host = host;
    this.id = id;
    this.to = to;
  }

  /** Sent, but not yet read by the other process. */
  get unreadBytes(): number {
    return WINDOW_BYTES - this.room;
  }
}
