/**
 * The sending half of the driver: what a machine asks for, sealed and handed to the transport.
 * @module
 */
import { StreamEnvelope } from "../../core/codec/index.ts";
import type { Envelope, StreamRole, WrappedStream } from "../../core/codec/index.ts";
import type { NodeEffects, NodeInput, Packet } from "../../core/composition/index.ts";
import type { Address, NodeEvent, PeerId, StreamId } from "../../core/kernel/index.ts";
import type { Clock } from "./clock.ts";
import { Pacer, pacingOf } from "./pacer.ts";
import type { Pacing } from "./pacer.ts";
import type { StreamListener, Transport, TransportStream } from "./transport.ts";

/** The next power of two above the default packet size. It grows on demand. */
const FIRST_BUFFER_BYTES = 2048;

// A datagram costs about 0.1 ms. Gossip goes to 3 members at once, and Serf's query to a hundred.
const UNPACED_RECEIVERS = 8;

type FollowUp = Extract<NodeInput, { readonly stream: StreamId }>;

const NONE: readonly FollowUp[] = [];

interface OpenStream {
  readonly stream: TransportStream;
  readonly wrapped: WrappedStream;
  /** Known with the first bytes from the dialer. */
  pacing: Pacing | undefined;
  finished: boolean;
  ended: boolean;
}

/** The transport of a node, and the envelopes of its packets and streams. */
export interface HostIo {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly envelope: Envelope;
  /** @default nothing around streams */
  readonly streams?: StreamEnvelope;
}

/** Carries out the effects of the machine. */
export class HostEffects implements NodeEffects {
  readonly #transport: Transport;
  readonly #envelope: Envelope;
  readonly #streamEnvelope: StreamEnvelope;
  readonly #listenerOf: (stream: StreamId, to: Address) => StreamListener;
  readonly #streams = new Map<StreamId, OpenStream>();
  /** Inputs that the transport will not cause: a write was only buffered for encryption, or was too large. */
  readonly #followUps = new Map<StreamId, FollowUp>();
  readonly #pacer: Pacer;
  /** The first receivers of datagrams since `takeEvents`, which ends each input. */
  readonly #receivers: Address[] = [];
  #receiverCount = 0;
  #events: NodeEvent[] = [];
  /** Every packet is made here: transports copy what they keep. */
  #buffer = new Uint8Array(FIRST_BUFFER_BYTES);

  constructor(io: HostIo, listenerOf: (stream: StreamId, to: Address) => StreamListener) {
    this.#transport = io.transport;
    this.#envelope = io.envelope;
    this.#streamEnvelope = io.streams ?? new StreamEnvelope();
    this.#listenerOf = listenerOf;
    this.#pacer = new Pacer(io.clock);
  }

  datagram(to: Address, _peer: PeerId, packet: Packet, checksum: boolean): void {
    const { headroomBytes: start, overheadBytes } = this.#envelope;
    const needed = packet.size + overheadBytes;
    if (!this.#isEarlyReceiver(to)) return this.#sendPaced(to, packet, checksum);
    if (this.#buffer.length < needed) this.#buffer = new Uint8Array(needed);
    const buffer = this.#buffer;
    const end = packet.encodeInto(buffer, start);
    this.#transport.send(to, this.#envelope.seal(buffer, start, end, checksum));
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
      this.#transport.send(to, envelope.seal(buffer, envelope.headroomBytes, end, checksum));
    });
  }

  open(stream: StreamId, to: Address): void {
    this.adopt(stream, this.#transport.open(to, this.#listenerOf(stream, to)), "dialer");
  }

  write(stream: StreamId, bytes: Uint8Array): void {
    const row = this.#streams.get(stream);
    if (row === undefined || row.finished) return;
    if (bytes.length > 0) row.pacing ??= pacingOf(bytes);
    const sealed = row.wrapped.seal(bytes);
    if (sealed === undefined) {
      this.abort(stream);
      this.#followUps.set(stream, { type: "failed", stream, reason: "overLimit" });
    } else if (sealed.length > 0) row.stream.write(sealed);
    else this.#followUps.set(stream, { type: "writable", stream });
  }

  finish(stream: StreamId): void {
    const row = this.#streams.get(stream);
    if (row === undefined || row.finished) return;
    const last = row.wrapped.finish();
    if (last.length > 0) row.stream.write(last);
    row.stream.finish();
    row.finished = true;
    if (row.ended) this.release(stream);
  }

  abort(stream: StreamId): void {
    this.release(stream)?.abort();
  }

  notify(event: NodeEvent): void {
    this.#events.push(event);
  }

  adopt(id: StreamId, stream: TransportStream, role: StreamRole): void {
    const wrapped = this.#streamEnvelope.begin(role);
    this.#streams.set(id, { stream, wrapped, pacing: undefined, finished: false, ended: false });
  }

  wrapped(stream: StreamId): WrappedStream | undefined {
    return this.#streams.get(stream)?.wrapped;
  }

  /** Until its first bytes, a stream may be a state exchange. @internal */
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
    row.wrapped.close();
    return row.stream;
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
