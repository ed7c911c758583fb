/**
 * The contract of a transport, which carries datagrams that may be lost and streams that may break.
 *
 * `hearsay/node` has a transport on UDP and TCP, and `MemoryNetwork` has one for web pages and
 * tests. To run over anything else, write your own transport, and test it with
 * `transportConformance`.
 *
 * Rules for implementations:
 *
 * - Nothing is delivered before `bind` has resolved, or after `close` was called.
 * - No method calls a listener synchronously. Deliver after the caller's stack has unwound; a
 *   microtask is late enough.
 * - `send`, `write`, `finish` and `abort` never throw because of a network error. A datagram that
 *   cannot be sent is reported to `listener.trouble` or dropped. A broken stream is reported to
 *   `failed`.
 * - A transport is bound only once. `close` may be called at any time and more than once, and makes
 *   a pending `bind` reject with `ERR_STATE`. A transport that is not bound, or is closed, does
 *   nothing.
 * - Each limit is a named constant. Beyond a limit, datagrams are dropped, and streams fail with
 *   `overLimit`.
 * @module
 */
import type { Address, StreamFailure } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";

/** Receives datagrams from a transport. */
export interface DatagramListener {
  /** Receives one datagram. The bytes are valid only during the call. */
  datagram(from: Address, bytes: Uint8Array): void;
  /**
   * Receives an error that belongs to no call, such as a socket error or a datagram that the
   * operating system refused.
   */
  trouble(error: Error): void;
}

/** Receives the streams that other nodes open. */
export interface StreamAcceptor {
  /**
   * Called when another node has opened a stream, and returns the listener for that stream. `from`
   * is the source address of the stream, whose port may differ from the port that the other node
   * listens on.
   */
  accept(stream: TransportStream, from: Address): StreamListener;
  /** Receives an error that belongs to no stream. */
  trouble(error: Error): void;
}

/** Receives everything from a transport. */
export type TransportListener = DatagramListener & StreamAcceptor;

/**
 * Listens to one stream. No more calls follow after `failed`, after `abort`, or after `ended` if
 * the local side has finished too.
 *
 *     dialed      opened ─┐
 *                         ├─ (chunk | writable)* ─ ended ─ writable* ─ failed?
 *     accepted           ─┘
 *
 * `failed` can be called at any time. It is called at most once, and is always the last call.
 */
export interface StreamListener {
  /** Called when a stream that this node opened has connected. */
  opened(): void;
  /**
   * Receives the next bytes of the stream, in order. They are valid only during the call.
   * @param isAll true if the transport knows that no further bytes of this stream are waiting to be
   * read
   */
  chunk(bytes: Uint8Array, isAll?: boolean): void;
  /** All written data has been passed to the operating system. */
  writable(): void;
  /** The other side has finished writing, and all its data was delivered. */
  ended(): void;
  /**
   * Called when the stream has failed. The reason is `refused` if no process listens at the
   * address, `timedOut` if the address cannot be reached, and `reset` if the other side aborted.
   * @param code the system's error code for a failed connection attempt, such as `EHOSTUNREACH`,
   * for use in error messages
   */
  failed(reason: StreamFailure, code?: string): void;
}

/** The local end of a stream. Calls after `finish` or on a closed stream do nothing. */
export interface TransportStream {
  /**
   * Queues bytes for sending. Neither the caller nor the transport may change them afterwards. This
   * method may be called before `opened`. The listener then gets `writable`, once for several
   * writes that were made together.
   */
  write(bytes: Uint8Array): void;
  /** With `isSoleUse`, the stream may free the bytes when it has encrypted them. @internal */
  write(bytes: Uint8Array, isSoleUse: boolean): void;
  /** Closes the local side after all data is written. No further `writable` is guaranteed. */
  finish(): void;
  /**
   * Drops the stream immediately. If the local side had not finished, the other side gets `failed`,
   * not `ended`.
   */
  abort(): void;
  /**
   * Makes the stream encrypt all further writes, and its end marker. A stream that combines small
   * writes offers this method, because the cost per encrypted record is far higher than the cost of
   * its bytes.
   * @internal
   */
  sealWith?(records: RecordSealer): void;
}

/** Encrypts one direction of a stream. */
export interface RecordSealer {
  /**
   * Returns the encrypted records for `plain`. If `plain` is empty, returns the record that ends
   * the stream.
   * @param allocate returns the array for the result
   */
  seal(plain: Uint8Array, allocate?: (size: number) => Uint8Array): Uint8Array;
}

/** A stream whose methods do nothing. */
export const INERT_STREAM: TransportStream = { write: noop, finish: noop, abort: noop };

/** A listener that ignores everything. */
export const DEAF_LISTENER: StreamListener = {
  opened: noop,
  chunk: noop,
  writable: noop,
  ended: noop,
  failed: noop,
};

/** The part of a transport that carries datagrams. */
export interface DatagramTransport {
  /**
   * Opens the socket, and resolves with its address, including the actual port.
   * @throws HearsayError `ERR_ADDRESS_IN_USE`, `ERR_ADDRESS_UNAVAILABLE`, `ERR_SOCKET`, `ERR_STATE`
   */
  bind(listener: DatagramListener): Promise<Address>;
  /** Sends a datagram, best effort. The caller may reuse the bytes once this method returns. */
  send(to: Address, bytes: Uint8Array): void;
  /** Closes the socket. */
  close(): Promise<void>;
}

/** The part of a transport that carries streams. */
export interface StreamTransport {
  /**
   * Starts to listen, and resolves with the address, including the actual port.
   * @throws HearsayError `ERR_ADDRESS_IN_USE`, `ERR_ADDRESS_UNAVAILABLE`, `ERR_SOCKET`, `ERR_STATE`
   */
  bind(listener: StreamAcceptor): Promise<Address>;
  /**
   * Opens a stream; `opened` or `failed` follows. There is no timeout, so the caller must `abort` a
   * stream that takes too long.
   */
  open(to: Address, listener: StreamListener): TransportStream;
  /** Drops every stream. The peers get `failed`, unless the local side had already finished. */
  close(): Promise<void>;
}

/**
 * A transport that carries both datagrams and streams at one address. A node needs such a
 * transport.
 */
export interface Transport {
  /** Whether only this process can reach the transport, whatever its address. @internal */
  readonly isInMemory?: boolean;
  /** Opens the sockets, and resolves with the address at which other nodes can reach them. */
  bind(listener: TransportListener): Promise<Address>;
  /** Sends a datagram, best effort. */
  send(to: Address, bytes: Uint8Array): void;
  /** Opens a stream to an address. */
  open(to: Address, listener: StreamListener): TransportStream;
  /** Closes the sockets and all streams. */
  close(): Promise<void>;
}
