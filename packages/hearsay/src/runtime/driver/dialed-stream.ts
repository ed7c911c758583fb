/**
 * Dials a stream, and performs its handshake.
 *
 *     connected ── offer ──▶ answered ──▶ the queued writes are sent
 *                     ├────▶ declined ──▶ a second connection, in the old format
 *                     └────▶ refused under a newer secret ──▶ a second connection, with a new offer
 *
 * The listener sees a single stream. It must pass each chunk to `wrapped`, and handle any error
 * that `wrapped` throws.
 * @module
 */
import type { HandshakeUse, StreamEnvelope, WrappedStream } from "../../core/codec/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import type { StreamListener, Transport, TransportStream } from "../host/transport.ts";

/** A stream and its envelope. Both are replaced if a second connection is dialed. */
export interface Connection {
  readonly stream: TransportStream;
  readonly wrapped: WrappedStream;
}

export class DialedStream implements Connection {
  stream: TransportStream;
  wrapped: WrappedStream;
  readonly #transport: Transport;
  readonly #envelope: StreamEnvelope;
  #waiting: (() => void)[] = [];

  constructor(
    transport: Transport,
    envelope: StreamEnvelope,
    to: Address,
    handshake: HandshakeUse | undefined,
    listener: StreamListener,
  ) {
    this.#transport = transport;
    this.#envelope = envelope;
    this.wrapped = envelope.begin("dialer", { handshake });
    this.stream = this.#open(to, handshake, listener);
  }

  /** Runs a write immediately, or queues it until the handshake has finished. */
  whenReady(write: () => void): void {
    if (this.wrapped.isHandshaking) this.#waiting.push(write);
    else write();
  }

  #open(
    to: Address,
    handshake: HandshakeUse | undefined,
    listener: StreamListener,
  ): TransportStream {
    const { wrapped } = this;
    if (!wrapped.isHandshaking) return this.#transport.open(to, listener);
    return this.#transport.open(to, {
      opened: () => {
        this.stream.write(wrapped.offer());
        listener.opened();
      },
      chunk: (bytes, isAll) => {
        const wasHandshaking = wrapped.isHandshaking;
        listener.chunk(bytes, isAll);
        if (!wasHandshaking || wrapped.isClosed) return;
        if (wrapped.needsNewOffer) return this.#redial(to, handshake, listener);
        if (wrapped.isHandshaking) return;
        if (wrapped.isOldFormat) this.#redial(to, "none", listener);
        for (const write of this.#waiting.splice(0)) write();
      },
      writable: () => void (wrapped.isHandshaking || listener.writable()),
      // An end during the handshake is reported as a failure, because a normal end would tell the
      // sender that its data was read.
      ended: () => {
        if (!wrapped.isHandshaking) return listener.ended();
        this.stream.abort();
        listener.failed("reset");
      },
      failed: (reason, code) => listener.failed(reason, code),
    });
  }

  #redial(to: Address, handshake: HandshakeUse | undefined, listener: StreamListener): void {
    this.wrapped.close();
    this.stream.finish();
    this.stream.abort();
    this.wrapped = this.#envelope.begin("dialer", { handshake });
    this.stream = this.#open(to, handshake, { ...listener, opened: noop });
  }
}
