/**
 * The streams of one host. This layer sits between the host's machine, which handles plaintext, and
 * the network.
 *
 *     machine ── write ──▶ encrypt ──▶ tcp
 *             ◀─ chunk ─── decrypt ◀──
 *
 * A stream that cannot be decrypted is closed, as in the driver of real nodes.
 * @module
 */
import type {
  HandshakeUse,
  StreamEnvelope,
  WrappedStream,
} from "../../../hearsay/src/core/codec/index.ts";
import type { NodeInput, StreamInput } from "../../../hearsay/src/core/composition/index.ts";
import { DecodeError } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Address,
  StreamFailure,
  StreamId,
  StreamPart,
} from "../../../hearsay/src/core/kernel/index.ts";
import type { Socket, TcpHost } from "../network/socket.ts";
import type { VirtualTcp } from "../network/tcp.ts";
import { poison } from "../network/udp.ts";
import type { WireMode } from "../network/udp.ts";

/** The interface of the machine that the streams use. */
export interface StreamUser {
  readonly host: TcpHost & { readonly now: number };
  /** Delivers an input to the machine. */
  handle(input: NodeInput): void;
  /** Delivers an input to the machine after the current input. */
  handleLater(input: StreamInput): void;
  /** Counts data that could not be decrypted. */
  refused(error: DecodeError, from: Address): void;
}

export class HostStreams {
  readonly #user: StreamUser;
  readonly #host: TcpHost;
  readonly #tcp: VirtualTcp;
  readonly #envelope: StreamEnvelope;
  /** Whether parts of streams can be passed on without being encoded. */
  readonly #carriesParts: boolean;
  readonly #wrapped = new Map<StreamId, WrappedStream>();
  /** The writes of dialed streams that wait for the handshake. */
  readonly #waiting = new Map<StreamId, (() => void)[]>();
  /** Streams that were dialed again after a declined handshake, and have not connected yet. */
  readonly #redialed = new Set<StreamId>();

  constructor(user: StreamUser, tcp: VirtualTcp, envelope: StreamEnvelope, mode: WireMode) {
    this.#user = user;
    this.#host = user.host;
    this.#tcp = tcp;
    this.#envelope = envelope;
    this.#carriesParts = mode === "objects" && envelope.isPlain;
  }

  get hasHandshake(): boolean {
    return this.#envelope.hasHandshake;
  }

  open(stream: StreamId, to: Address, handshake?: HandshakeUse): void {
    const wrapped = this.#envelope.begin("dialer", { handshake });
    this.#wrapped.set(stream, wrapped);
    if (wrapped.isHandshaking) this.#waiting.set(stream, []);
    this.#tcp.open(this.#host, stream, to);
  }

  requireHandshake(stream: StreamId): void {
    if (this.#wrapped.get(stream)?.isOldFormat === true) this.#fail(stream, "reset");
  }

  write(stream: StreamId, bytes: Uint8Array): void {
    const host = this.#host;
    const socket = host.sockets.get(stream);
    if (socket === undefined || this.#defers(stream, () => this.write(stream, bytes))) return;
    const wrapped = this.#wrap(socket);
    if (wrapped.isRevoked) return this.#fail(stream, "reset");
    const sealed = wrapped.seal(bytes);
    if (sealed === undefined) this.#fail(stream, "overLimit");
    else if (sealed.length > 0) this.#tcp.write(host, stream, sealed);
    else this.#user.handleLater({ type: "writable", stream });
  }

  writePart(stream: StreamId, part: StreamPart): void {
    if (this.#carriesParts) this.#tcp.write(this.#host, stream, part);
    else this.write(stream, part.encode());
  }

  finish(stream: StreamId): void {
    if (this.#defers(stream, () => this.finish(stream))) return;
    const last = this.#wrapped.get(stream)?.finish();
    if (last !== undefined && last.length > 0) this.#tcp.write(this.#host, stream, last);
    this.#tcp.finish(this.#host, stream);
  }

  abort(stream: StreamId): void {
    this.#unwrap(stream);
    this.#tcp.abort(this.#host, stream);
  }

  /** Discards all streams after the process has been killed. */
  clear(): void {
    for (const wrapped of this.#wrapped.values()) wrapped.close();
    this.#wrapped.clear();
    this.#waiting.clear();
    this.#redialed.clear();
  }

  /** Delivers an input of a stream to the process. */
  deliver(socket: Socket, input: StreamInput): void {
    if (!this.#tcp.consume(socket, input)) return;
    const host = this.#host;
    const { stream } = input;
    const wrapped = this.#wrap(socket);
    if (input.type === "opened" && this.#redialed.delete(stream)) return;
    if (wrapped.isRevoked || (wrapped.isHandshaking && input.type === "ended")) {
      return this.#fail(stream, "reset");
    }
    if (wrapped.isHandshaking && input.type === "writable") return;
    if (wrapped.isHandshaking && input.type === "opened") {
      this.#tcp.write(host, stream, wrapped.offer());
    }
    try {
      if (input.type === "chunk") {
        this.#deliverChunk(input, wrapped);
        this.#continueHandshake(socket, wrapped);
      } else {
        if (input.type === "ended") wrapped.ended();
        this.#user.handle(input);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#user.refused(error, socket.to);
      const lastBytes = wrapped.refuse(error);
      if (lastBytes.length > 0) this.#tcp.write(host, stream, lastBytes);
      this.#tcp.finish(host, stream);
      // Keep the closed envelope, so that later data counts as part of the refused stream and does
      // not start a new stream.
      wrapped.close();
      this.#waiting.delete(stream);
      this.#user.handle({ type: "failed", stream, reason: "undecryptable" });
    }
    if (input.type === "failed" || !host.sockets.has(stream)) this.#unwrap(stream);
  }

  #deliverChunk(input: Extract<StreamInput, { type: "chunk" }>, wrapped: WrappedStream): void {
    const { stream, part } = input;
    if (part !== undefined && this.#envelope.isPlain) {
      // The first byte of a stream selects the envelope.
      wrapped.open(Uint8Array.of(part.opener));
      return this.#user.handle(input);
    }
    // The caller's bytes may be shared, so they must not be overwritten: pass a copy.
    const copy = input.bytes.slice();
    const plain = wrapped.open(copy);
    if (plain.length > 0) this.#user.handle({ type: "chunk", stream, bytes: plain });
    poison(plain);
    poison(copy);
  }

  #continueHandshake({ id: stream, to }: Socket, wrapped: WrappedStream): void {
    const reply = wrapped.takeReply();
    if (reply.length > 0) this.#tcp.write(this.#host, stream, reply);
    const writes = this.#waiting.get(stream);
    if (writes === undefined || wrapped.isHandshaking) return;
    this.#waiting.delete(stream);
    if (wrapped.isOldFormat) {
      this.abort(stream);
      this.open(stream, to, "none");
      this.#redialed.add(stream);
    }
    for (const write of writes) write();
  }

  #defers(stream: StreamId, write: () => void): boolean {
    return this.#waiting.get(stream)?.push(write) !== undefined;
  }

  #fail(stream: StreamId, reason: StreamFailure): void {
    this.abort(stream);
    this.#user.handleLater({ type: "failed", stream, reason });
  }

  /**
   * Returns the envelope of a stream. The envelope of an accepted stream is created on the stream's
   * first input.
   */
  #wrap({ id: stream, to: from }: Socket): WrappedStream {
    let wrapped = this.#wrapped.get(stream);
    if (wrapped === undefined) {
      wrapped = this.#envelope.begin("acceptor", { source: { from, now: this.#user.host.now } });
      this.#wrapped.set(stream, wrapped);
    }
    return wrapped;
  }

  #unwrap(stream: StreamId): void {
    this.#wrapped.get(stream)?.close();
    this.#wrapped.delete(stream);
    this.#waiting.delete(stream);
    this.#redialed.delete(stream);
  }
}
