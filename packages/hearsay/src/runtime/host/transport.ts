/**
 * The contract of what carries bytes: datagrams that may be lost, streams that may break.
 *
 * `hearsay/node` has one on UDP and TCP; `MemoryNetwork` has one for pages and tests; write your own to
 * run over anything else, and prove it with `transportConformance`.
 *
 * Rules for implementations:
 *
 * - Nothing is delivered before `bind` has resolved, and nothing after `close` was called.
 * - No method calls a listener back before it has returned: deliver when the caller's stack has
 *   unwound; a microtask is late enough.
 * - `send`, `write`, `finish` and `abort` never throw for what the network does. A datagram that cannot
 *   be sent is reported to `listener.trouble` or lost; a stream that breaks is `failed`.
 * - A transport is bound once. `close` may be called at any time and more than once; a `bind` that it
 *   overtakes rejects with `ERR_STATE`. A transport that is not bound, or is closed, does nothing.
 * - Each limit has a name. Beyond it, datagrams are lost, and streams fail with `overLimit`.
 * @module
 */
import type { Address, StreamFailure } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";

/** Receives datagrams from a transport. */
export interface DatagramListener {
  /** One datagram; the bytes are valid only during the call. */
  datagram(from: Address, bytes: Uint8Array): void;
  /**
   * Receives an error that belongs to no call, such as a socket error or a datagram that the
   * operating system refused.
   */
  trouble(error: Error): void;
}

/** Receives streams that others open. */
export interface StreamAcceptor {
  /**
   * Another node opened a stream. Returns its listener. `from` is the source address of the stream;
   * its port need not be the one that the dialer is bound to.
   */
  accept(stream: TransportStream, from: Address): StreamListener;
  /** Receives an error that belongs to no stream. */
  trouble(error: Error): void;
}

/** Receives everything from a transport. */
export type TransportListener = DatagramListener & StreamAcceptor;

/**
 * Listens to one stream. After `failed`, after `ended` with the own side finished, or after
 * `abort`, no more calls follow.
 *
 *     dialed      opened ─┐
 *                         ├─ (chunk | writable)* ─ ended ─ writable* ─ failed?
 *     accepted           ─┘
 *     at any moment, at most once, and last:  failed
 */
export interface StreamListener {
  /** A stream that we opened is connected. */
  opened(): void;
  /**
   * Bytes in order; valid only during the call.
   * @param isAll true if the transport knows that no further bytes of this stream wait to be read
   */
  chunk(bytes: Uint8Array, isAll?: boolean): void;
  /** All written data has been passed to the operating system. */
  writable(): void;
  /** The other side has finished writing, and all its data was delivered. */
  ended(): void;
  /**
   * The stream is gone: `refused` if no process listens at the address, `timedOut` if the address
   * cannot be reached, and `reset` if the other side aborted.
   * @param code the system's reason for a failed dial, such as `EHOSTUNREACH`, for error messages
   */
  failed(reason: StreamFailure, code?: string): void;
}

/** The local end of a stream. Calls after `finish` or on a closed stream do nothing. */
export interface TransportStream {
  /**
   * Queues bytes. Neither the caller nor the transport may change them afterwards. May be called
   * before `opened`. `writable` follows, once for several writes made together.
   */
  write(bytes: Uint8Array): void;
  /** Closes the local side after all data is written. No further `writable` is guaranteed. */
  finish(): void;
  /**
   * Drops the stream immediately. If the local side had not finished, the other side gets `failed`,
   * not `ended`.
   */
  abort(): void;
  /**
   * Makes the stream encrypt all further writes, and its end. A stream that combines small writes
   * offers this method, because a record costs far more than its bytes.
   * @internal
   */
  sealWith?(records: RecordSealer): void;
}

/** Encrypts one direction of a stream. @internal */
export interface RecordSealer {
  /** The records for `plain`; without bytes, the record that ends the stream. */
  seal(plain: Uint8Array): Uint8Array;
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

/** A transport for datagrams and streams at one address, as a node needs it. */
export interface Transport {
  /** Opens the sockets. Resolves with the address that others reach. */
  bind(listener: TransportListener): Promise<Address>;
  /** Sends a datagram, best effort. */
  send(to: Address, bytes: Uint8Array): void;
  /** Opens a stream to an address. */
  open(to: Address, listener: StreamListener): TransportStream;
  /** Closes everything. */
  close(): Promise<void>;
}
