/**
 * Dials a stream, and performs its handshake.
 *
 *     connected ── offer ──▶ answered ──▶ the waiting writes go out
 *                     └────▶ declined ──▶ a second connection, in the old format
 *
 * The listener sees one stream. It gives each chunk to `wrapped`, and handles the errors of that.
 * @module
 */
import type { HandshakeUse, StreamEnvelope, WrappedStream } from "../../core/codec/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import type { StreamListener, Transport, TransportStream } from "../host/transport.ts";

/** A stream and its envelope. Both are replaced if the peer declines the handshake. */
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
    const { isHandshaking } = this.wrapped;
    this.stream = transport.open(to, isHandshaking ? this.#handshaking(to, listener) : listener);
  }

  /** Runs a write at once, or after the handshake. */
  whenReady(write: () => void): void {
    if (this.wrapped.isHandshaking) this.#waiting.push(write);
    else write();
  }

  #handshaking(to: Address, listener: StreamListener): StreamListener {
    const { wrapped } = this;
    return {
      opened: () => {
        this.stream.write(wrapped.offer());
        listener.opened();
      },
      chunk: (bytes, isAll) => {
        const wasHandshaking = wrapped.isHandshaking;
        listener.chunk(bytes, isAll);
        if (!wasHandshaking || wrapped.isHandshaking || wrapped.isClosed) return;
        if (wrapped.isOldFormat) this.#redial(to, listener);
        for (const write of this.#waiting.splice(0)) write();
      },
      writable: () => void (wrapped.isHandshaking || listener.writable()),
      // An end would tell the sender that its data was read.
      ended: () => {
        if (!wrapped.isHandshaking) return listener.ended();
        this.stream.abort();
        listener.failed("reset");
      },
      failed: (reason, code) => listener.failed(reason, code),
    };
  }

  #redial(to: Address, listener: StreamListener): void {
    this.wrapped.close();
    this.stream.finish();
    this.stream.abort();
    this.wrapped = this.#envelope.begin("dialer", { handshake: "none" });
    this.stream = this.#transport.open(to, { ...listener, opened: noop });
  }
}
