/**
 * The sending half of the driver. It encodes and encrypts what the machine wants to send, and
 * passes it to the transport.
 * @module
 */
import { NO_BYTES, StreamEnvelope } from "../../core/codec/index.ts";
import type { Envelope, HandshakeUse, WrappedStream } from "../../core/codec/index.ts";
import type { NodeEffects, NodeInput, NodeObserver, Packet } from "../../core/composition/index.ts";
import type {
  Address,
  NodeEvent,
  PeerId,
  StreamFailure,
  StreamId,
} from "../../core/kernel/index.ts";
import type { Clock } from "../host/clock.ts";
import { DialedStream } from "./dialed-stream.ts";
import type { Connection } from "./dialed-stream.ts";
import { Pacer, pacingOf } from "./pacer.ts";
import type { Pacing } from "./pacer.ts";
import type { StreamListener, Transport, TransportStream } from "../host/transport.ts";

/**
 * The initial size of the packet buffer, which grows on demand. It is the next power of two above
 * the default packet size.
 */
const FIRST_BUFFER_BYTES = 2048;

/**
 * All nodes of a process encode their packets in this buffer, which is safe because transports copy
 * any bytes that they keep. The buffer is checked out during a send, in case the transport calls
 * another node synchronously.
 */
let spareBuffer: Uint8Array = NO_BYTES;

// One input sends datagrams to this many receivers immediately, and the rest are paced. A datagram
// costs about 0.1 ms. Gossip goes to 3 members at once, but a Serf query can go to a hundred.
const UNPACED_RECEIVERS = 8;

type FollowUp = Extract<NodeInput, { readonly stream: StreamId }>;

const NONE: readonly FollowUp[] = [];

interface OpenStream {
  readonly connection: Connection | DialedStream;
  /** The pacing mode, which is determined by the first bytes from the dialer. */
  pacing: Pacing | undefined;
  /** Whether the transport's stream has taken over the encryption. */
  sealsItself: boolean;
  finished: boolean;
  ended: boolean;
}

/**
 * Lets the transport's stream do the encryption, so that many small writes share one record.
 * Returns whether the stream has taken it over.
 */
function delegateSealing({ stream, wrapped: { records } }: Connection): boolean {
  if (records === undefined || stream.sealWith === undefined) return false;
  stream.sealWith(records);
  return true;
}

/** The transport of a node, and the envelopes of its packets and streams. */
export interface HostIo {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly envelope: Envelope;
  /** @default streams have no label and no encryption */
  readonly streams?: StreamEnvelope;
}

/** Carries out the effects of the machine. */
export class HostEffects implements NodeEffects {
  /** Tests the paths of stalled connections. @internal */
  paths: { suspect(address: Address, name?: string): void } | undefined;
  /** @internal */
  observer: NodeObserver | undefined;
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #envelope: Envelope;
  readonly #streamEnvelope: StreamEnvelope;
  readonly #listenerOf: (stream: StreamId, to: Address) => StreamListener;
  readonly #streams = new Map<StreamId, OpenStream>();
  /**
   * Inputs that the transport will not produce, because a write was only buffered for encryption,
   * or because this class aborted the stream.
   */
  readonly #followUps = new Map<StreamId, FollowUp>();
  readonly #pacer: Pacer;
  /**
   * The first receivers of datagrams during the current input. `takeEvents` resets them at the end
   * of each input.
   */
  readonly #receivers: Address[] = [];
  #receiverCount = 0;
  #events: NodeEvent[] = [];

  constructor(io: HostIo, listenerOf: (stream: StreamId, to: Address) => StreamListener) {
    this.#transport = io.transport;
    this.#clock = io.clock;
    this.#envelope = io.envelope;
    this.#streamEnvelope = io.streams ?? new StreamEnvelope();
    this.#listenerOf = listenerOf;
    this.#pacer = new Pacer(io.clock);
  }

  datagram(to: Address, _peer: PeerId, packet: Packet, checksum: boolean): void {
    const { headroomBytes: start, overheadBytes } = this.#envelope;
    const needed = packet.size + overheadBytes;
    if (!this.#isEarlyReceiver(to)) return this.#sendPaced(to, packet, checksum);
    let buffer = spareBuffer;
    spareBuffer = NO_BYTES;
    if (buffer.length < needed) buffer = new Uint8Array(Math.max(needed, FIRST_BUFFER_BYTES));
    const end = packet.encodeInto(buffer, start);
    this.observer?.packet(to, packet, "datagram");
    this.#transport.send(to, this.#envelope.seal(buffer, start, end, checksum));
    spareBuffer = buffer;
  }

  #isEarlyReceiver(to: Address): boolean {
    for (let i = 0; i < this.#receiverCount; i++) if (this.#receivers[i] === to) return true;
    if (this.#receiverCount === UNPACED_RECEIVERS) return false;
    this.#receivers[this.#receiverCount++] = to;
    return true;
  }

  #sendPaced(to: Address, packet: Packet, checksum: boolean): void {
    const envelope = this.#envelope;
    const buffer = new Uint8Array(packet.size + envelope.overheadBytes);
    const end = packet.encodeInto(buffer, envelope.headroomBytes);
    this.#pacer.run(this, () => {
      this.observer?.packet(to, packet, "datagram");
      this.#transport.send(to, envelope.seal(buffer, envelope.headroomBytes, end, checksum));
    });
  }

  open(stream: StreamId, to: Address, handshake?: HandshakeUse): void {
    const listener = this.#listenerOf(stream, to);
    this.#add(
      stream,
      new DialedStream(this.#transport, this.#streamEnvelope, to, handshake, listener),
    );
  }

  requireHandshake(stream: StreamId): void {
    if (this.wrapped(stream)?.isOldFormat === true) this.#fail(stream, "reset");
  }

  /** @internal */
  stalled(address: Address, name?: string): void {
    this.paths?.suspect(address, name);
  }

  /** Fails the streams whose cluster key was removed. @internal */
  abortRevoked(): void {
    for (const [id, { connection }] of this.#streams) {
      if (connection.wrapped.isRevoked) this.#fail(id, "reset");
    }
  }

  write(stream: StreamId, bytes: Uint8Array, isSoleUse = false): void {
    const row = this.#streams.get(stream);
    if (row === undefined || row.finished) return;
    if (bytes.length > 0) row.pacing ??= pacingOf(bytes);
    const { connection } = row;
    if (connection.wrapped.isHandshaking) {
      return (connection as DialedStream).whenReady(() => this.write(stream, bytes));
    }
    row.sealsItself ||= delegateSealing(connection);
    const sealed = row.sealsItself ? bytes : connection.wrapped.seal(bytes);
    if (sealed === undefined) this.#fail(stream, "overLimit");
    else if (row.sealsItself && bytes.length > 0) connection.stream.write(bytes, isSoleUse);
    else if (sealed.length > 0) connection.stream.write(sealed);
    else this.#followUps.set(stream, { type: "writable", stream });
  }

  finish(stream: StreamId): void {
    const row = this.#streams.get(stream);
    if (row === undefined || row.finished) return;
    const { connection } = row;
    if (connection.wrapped.isHandshaking) {
      return (connection as DialedStream).whenReady(() => this.finish(stream));
    }
    const last = row.sealsItself ? NO_BYTES : connection.wrapped.finish();
    if (last.length > 0) connection.stream.write(last);
    connection.stream.finish();
    row.finished = true;
    if (row.ended) this.release(stream);
  }

  abort(stream: StreamId): void {
    this.release(stream)?.abort();
  }

  notify(event: NodeEvent): void {
    this.#events.push(event);
  }

  accept(id: StreamId, stream: TransportStream, from: Address): void {
    const source = { from, now: this.#clock.now() };
    this.#add(id, { stream, wrapped: this.#streamEnvelope.begin("acceptor", { source }) });
  }

  /** Sends the acceptor's part of the handshake, if a chunk has completed an offer. */
  reply(stream: StreamId): void {
    const connection = this.#streams.get(stream)?.connection;
    const reply = connection?.wrapped.takeReply();
    if (reply !== undefined && reply.length > 0) connection?.stream.write(reply);
  }

  #add(id: StreamId, connection: Connection): void {
    this.#streams.set(id, {
      connection,
      pacing: undefined,
      sealsItself: false,
      finished: false,
      ended: false,
    });
  }

  #fail(stream: StreamId, reason: StreamFailure): void {
    this.abort(stream);
    this.#followUps.set(stream, { type: "failed", stream, reason });
  }

  wrapped(stream: StreamId): WrappedStream | undefined {
    return this.#streams.get(stream)?.connection.wrapped;
  }

  /**
   * Returns the pacing mode of a stream. Until its first bytes are known, the stream is paced like
   * a state exchange, because it may be one.
   * @internal
   */
  pacing(stream: StreamId, received?: Uint8Array): Pacing {
    const row = this.#streams.get(stream);
    if (row === undefined) return "none";
    if (received !== undefined) row.pacing ??= pacingOf(received);
    return row.pacing ?? "pieces";
  }

  ended(stream: StreamId): void {
    const row = this.#streams.get(stream);
    if (row === undefined) return;
    row.ended = true;
    if (row.finished) this.release(stream);
  }

  /** Forgets a stream, and returns it. */
  release(stream: StreamId): TransportStream | undefined {
    const row = this.#streams.get(stream);
    if (row === undefined) return undefined;
    this.#streams.delete(stream);
    row.connection.wrapped.close();
    return row.connection.stream;
  }

  abortAll(): void {
    for (const stream of this.#streams.keys()) this.abort(stream);
  }

  takeFollowUps(): readonly FollowUp[] {
    if (this.#followUps.size === 0) return NONE;
    const inputs = [...this.#followUps.values()];
    this.#followUps.clear();
    return inputs;
  }

  takeEvents(): readonly NodeEvent[] {
    this.#receiverCount = 0;
    const events = this.#events;
    if (events.length > 0) this.#events = [];
    return events;
  }
}
