/**
 * Tracks all streams of a node, with their owners, limits and timeouts. A dialed stream belongs to
 * the exchange or link that dialed it. The first bytes of an accepted stream identify its owner:
 *
 *     00, 06, …      a memberlist stream, passed unchanged to the tenant that handles it
 *     09 …           a compressed memberlist stream
 *     E0 letter …    an exchange of a hearsay tenant, passed on without these two bytes
 *     E1 …           a link
 *
 * Links have a separate limit, but a link looks like any other stream until its first byte arrives.
 * Each member therefore adds one slot for unidentified streams, so that a join is still accepted
 * when all members dial at once.
 *
 * A stream is aborted after `streamTimeoutMs` of inactivity, and after `streamLifeMs` even if it is
 * active. Otherwise a peer could keep it open forever by sending an occasional byte. Neither
 * timeout applies to links, or to an exchange that its tenant keeps open.
 * @module
 */
import { STREAM_OPENER, StreamInflater, TYPE_BYTE } from "../codec/index.ts";
import type { HandshakeUse } from "../codec/index.ts";
import {
  addressHost,
  assertNever,
  Deadlines,
  DecodeError,
  earlier,
  LazyMap,
} from "../kernel/index.ts";
import { CONVERGENCE_MS, later, NEVER } from "../kernel/index.ts";
import type { Address, Instant, StreamFailure, StreamId, StreamPart } from "../kernel/index.ts";
import type { CompositionConfig } from "./config.ts";
import type { StreamInput } from "./host.ts";
import type { NodeCall } from "./node-call.ts";
import type { TrafficMeter } from "./stats.ts";
import type { WireRegistry } from "./wire-registry.ts";

/** First byte of a stream between hearsay tenants; the channel letter follows. */
export const EXCHANGE_OPENER: number = STREAM_OPENER.exchange;
/** First byte of a link. */
export const LINK_OPENER: number = STREAM_OPENER.link;

/** The owner of a stream, which gets its events. */
export interface StreamOwner {
  opened(stream: StreamId): void;
  /** Without this method, received bytes are discarded. */
  chunk?(stream: StreamId, bytes: Uint8Array): void;
  /** Called instead of `chunk` if the owner accepts unencoded parts. */
  part?(stream: StreamId, part: StreamPart): void;
  writable?(stream: StreamId): void;
  ended(stream: StreamId): void;
  /** Both sides have finished, and the stream has been removed. */
  closed(stream: StreamId): void;
  /** The stream has failed and has been removed. */
  failed(stream: StreamId, reason: StreamFailure, isTruncated?: true): void;
}

/** What the streams need to know about the cluster. */
export interface StreamPeers {
  /** How many members may dial a link at the same moment. */
  expectedLinks(): number;
  /**
   * Returns whether a stream to `to` uses the handshake. `raw` means that the stream uses
   * memberlist's protocol.
   */
  handshakeWith(to: Address, raw: boolean): HandshakeUse | undefined;
  readonly meter?: TrafficMeter | undefined;
}

/** The two possible owners of an accepted stream. */
export interface StreamAcceptors {
  readonly exchanges: StreamOwner & {
    accept(stream: StreamId, tenant: number, from: Address): void;
  };
  readonly links: StreamOwner & { accept(stream: StreamId): void };
}

interface Stream {
  readonly id: StreamId;
  /** The address of the remote end. See also `nameSender`. */
  from: Address;
  /** The end of the stream's lifetime. It is not enforced for links. */
  readonly endsAt: Instant;
  /** When a dialed stream opened. */
  openedAt: Instant;
  owner: StreamOwner | undefined;
  /** Whether the data may begin with memberlist's compression wrapper. */
  compressible: boolean;
  inflater: StreamInflater | undefined;
  /** The first bytes of an accepted stream that has no owner yet. */
  readonly head: number[];
  finished: boolean;
  ended: boolean;
  isKept: boolean;
  /** Whether the stream has been removed, so that further data is dropped. */
  isGone: boolean;
}

/** Counts streams, in total and by source IP address. */
class AcceptedStreams {
  readonly #limits: CompositionConfig;
  private readonly bySource = new LazyMap<string, number>();
  private all = 0;

  constructor(limits: CompositionConfig) {
    this.#limits = limits;
  }

  /**
   * Returns the drop reason if another stream from `from` would exceed the limits plus `extra`
   * slots.
   */
  refusal(from: Address, extra: number): string | undefined {
    const { maxAcceptedStreams, maxAcceptedPerSource } = this.#limits;
    if (this.all >= maxAcceptedStreams + extra) return "tooManyStreams";
    const fromThere = this.bySource.get(addressHost(from)) ?? 0;
    return fromThere >= maxAcceptedPerSource + extra ? "tooManyOfOneSource" : undefined;
  }

  /** Adds or removes one stream of this source. */
  count(from: Address, change: 1 | -1): void {
    this.all += change;
    const source = addressHost(from);
    const left = (this.bySource.get(source) ?? 0) + change;
    if (left === 0) this.bySource.delete(source);
    else this.bySource.set(source, left);
  }
}

export class Streams {
  bytesSent = 0;
  bytesReceived = 0;
  /** The shortest time that a dial has taken, or `undefined` until the first dial has succeeded. */
  roundTripMs: number | undefined = undefined;
  /** Set by the node, because the acceptors are created after the streams. */
  acceptors!: StreamAcceptors;
  readonly #config: CompositionConfig;
  readonly #registry: WireRegistry;
  readonly #call: NodeCall;
  readonly #peers: StreamPeers;
  /** The stream of the latest chunk. */
  #reading: StreamId | undefined;
  private readonly rows = new Map<StreamId, Stream>();
  private readonly silence = new Deadlines<StreamId>();
  private dialed = 0;
  /** Accepted streams that are not known to be links, and the exchanges among them. */
  private readonly accepted: AcceptedStreams;
  private readonly exchanges: AcceptedStreams;

  constructor(
    config: CompositionConfig,
    registry: WireRegistry,
    call: NodeCall,
    peers: StreamPeers,
  ) {
    this.#config = config;
    this.#registry = registry;
    this.#call = call;
    this.#peers = peers;
    this.accepted = new AcceptedStreams(config);
    this.exchanges = new AcceptedStreams(config);
  }

  get deadline(): Instant {
    return this.silence.next;
  }

  get size(): number {
    return this.rows.size;
  }

  /** Opens a stream. `raw` streams use memberlist's own protocol, which may be compressed. */
  dial(owner: StreamOwner, to: Address, raw: boolean): StreamId {
    const id = ++this.dialed as StreamId;
    this.#add(id, to, owner, raw);
    this.#call.host.open(id, to, this.#peers.handshakeWith(to, raw));
    return id;
  }

  write(id: StreamId, bytes: Uint8Array, isSoleUse = false): void {
    const stream = this.rows.get(id);
    if (stream?.finished !== false) return;
    this.bytesSent += bytes.length;
    this.#peers.meter?.(stream.from, bytes.length);
    this.#call.host.write(id, bytes, isSoleUse);
  }

  writePart(id: StreamId, part: StreamPart): void {
    if (this.#call.host.writePart === undefined) return this.write(id, part.encode());
    const stream = this.rows.get(id);
    if (stream?.finished !== false) return;
    this.bytesSent += part.size;
    this.#peers.meter?.(stream.from, part.size);
    this.#call.host.writePart(id, part);
  }

  finish(id: StreamId): void {
    const stream = this.rows.get(id);
    if (stream === undefined || stream.finished) return;
    stream.finished = true;
    this.#call.host.finish(id);
    if (stream.ended) this.#close(stream);
  }

  /** Aborts the stream. Its owner gets no event, because the owner requested the abort. */
  abort(id: StreamId): void {
    const stream = this.rows.get(id);
    if (stream === undefined) return;
    this.#forget(stream);
    this.#call.host.abort(id);
  }

  /** Removes the timeouts of a stream, which may then be silent without counting as stalled. */
  keep(id: StreamId): void {
    const stream = this.rows.get(id);
    if (stream !== undefined) stream.isKept = true;
    this.silence.delete(id);
  }

  /**
   * Sets the peer address of the link that is being read, because an accepted link comes from an
   * arbitrary port.
   */
  nameSender(address: Address): void {
    const stream = this.rows.get(this.#reading as StreamId);
    if (stream?.owner === this.acceptors.links) stream.from = address;
  }

  handle(input: StreamInput): void {
    if (input.type === "accepted") return this.#onAccepted(input.stream, input.from);
    const stream = this.rows.get(input.stream);
    if (stream === undefined) return;
    if (this.silence.get(stream.id) < Infinity) this.#awaitMore(stream);
    switch (input.type) {
      case "chunk":
        this.#reading = stream.id;
        this.bytesReceived += input.part?.size ?? input.bytes.length;
        if (input.part !== undefined && this.#routePart(stream, input.part)) return;
        return this.#onChunk(stream, input.bytes);
      case "writable":
        return stream.owner?.writable?.(stream.id);
      case "opened":
        stream.openedAt = this.#call.now;
        this.#measureDial(stream);
        return stream.owner?.opened(stream.id);
      case "ended":
        return this.#onEnded(stream);
      case "failed":
        return this.#fail(stream, input.reason, input.isTruncated);
      default:
        assertNever(input);
    }
  }

  /** Drops the streams that have timed out. */
  timeout(): void {
    for (;;) {
      const id = this.silence.takeDue(this.#call.now);
      if (id === undefined) return;
      this.#call.host.abort(id);
      this.#fail(this.rows.get(id) as Stream, "timedOut");
    }
  }

  #measureDial({ endsAt }: Stream): void {
    const ms = this.#call.now - (endsAt - this.#config.streamLifeMs);
    this.roundTripMs = Math.min(this.roundTripMs ?? ms, ms);
  }

  #onAccepted(id: StreamId, from: Address): void {
    const refusal = this.accepted.refusal(from, this.#peers.expectedLinks());
    if (refusal !== undefined) {
      this.#call.drop(refusal);
      return this.#call.host.abort(id);
    }
    this.#add(id, from, undefined, false);
  }

  /**
   * Assigns an accepted stream to the owner that its first bytes identify, unless that owner's
   * limit is reached.
   */
  #admit(stream: Stream, owner: StreamOwner): boolean {
    const isLink = owner === this.acceptors.links;
    const refusal = isLink ? undefined : this.exchanges.refusal(stream.from, 0);
    if (refusal !== undefined) {
      this.#call.drop(refusal);
      this.abort(stream.id);
      return false;
    }
    this.#count(stream, -1);
    stream.owner = owner;
    this.#count(stream, 1);
    return true;
  }

  #add(id: StreamId, from: Address, owner: StreamOwner | undefined, compressible: boolean): void {
    const stream: Stream = {
      id,
      from,
      endsAt: later(this.#call.now, this.#config.streamLifeMs),
      openedAt: NEVER,
      owner,
      compressible,
      inflater: undefined,
      head: [],
      finished: false,
      ended: false,
      isKept: false,
      isGone: false,
    };
    this.rows.set(id, stream);
    this.#count(stream, 1);
    this.#awaitMore(stream);
  }

  #awaitMore(stream: Stream): void {
    const silentUntil = later(this.#call.now, this.#config.streamTimeoutMs);
    this.silence.set(stream.id, earlier(silentUntil, stream.endsAt));
  }

  /** Adds an accepted stream to the counts, or removes it. */
  #count({ id, from, owner }: Stream, change: 1 | -1): void {
    if (id > 0 || owner === this.acceptors.links) return;
    this.accepted.count(from, change);
    if (owner !== undefined) this.exchanges.count(from, change);
  }

  #onChunk(stream: Stream, bytes: Uint8Array): void {
    if (bytes.length === 0) {
      if (stream.owner === this.acceptors.links) stream.owner.chunk?.(stream.id, bytes);
      return;
    }
    try {
      this.#route(stream, bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#call.drop(error.reason);
      this.#call.host.abort(stream.id);
      this.#fail(stream, "malformed");
    }
  }

  #onEnded(stream: Stream): void {
    stream.ended = true;
    if (stream.owner === undefined) {
      this.#call.host.abort(stream.id);
      this.#forget(stream);
      return;
    }
    stream.owner.ended(stream.id);
    if (stream.finished) this.#close(stream);
  }

  #close(stream: Stream): void {
    if (this.#forget(stream)) stream.owner?.closed(stream.id);
  }

  #fail(stream: Stream, reason: StreamFailure, isTruncated?: true): void {
    this.#forget(stream);
    stream.owner?.failed(stream.id, reason, isTruncated);
  }

  /** Removes the stream. Returns false if it was already removed. */
  #forget(stream: Stream): boolean {
    if (!this.rows.delete(stream.id)) return false;
    stream.isGone = true;
    this.silence.delete(stream.id);
    this.#count(stream, -1);
    // Only exchanges are reported as stalled here, because links have their own watchdog.
    const isUnanswered =
      stream.owner === this.acceptors.exchanges && !stream.ended && !stream.isKept;
    if (isUnanswered && this.#call.now - stream.openedAt >= CONVERGENCE_MS) {
      this.#call.host.stalled?.(stream.from);
    }
    return true;
  }

  /**
   * Hands bytes to the owner of the stream. The first bytes of a stream name its owner.
   * @throws DecodeError
   */
  #route(stream: Stream, bytes: Uint8Array): void {
    if (stream.inflater !== undefined) this.#inflate(stream, bytes);
    else if (stream.compressible && bytes[0] === TYPE_BYTE.compress)
      this.#startInflating(stream, bytes);
    else this.#onPlain(stream, bytes);
    stream.compressible = false;
  }

  /**
   * Passes a part to the owner without encoding it. Returns `false` if the encoded bytes are needed
   * instead.
   */
  #routePart(stream: Stream, part: StreamPart): boolean {
    if (stream.inflater !== undefined || stream.head.length > 0) return false;
    if (stream.owner === undefined) {
      const tenant = this.#registry.streamOwner(part.opener);
      if (tenant === undefined) return false;
      this.#assign(stream, tenant);
      if (stream.isGone) return true;
    }
    if (stream.owner?.part === undefined) return false;
    stream.compressible = false;
    stream.owner.part(stream.id, part);
    return true;
  }

  #onPlain(stream: Stream, bytes: Uint8Array): void {
    if (bytes.length === 0 || stream.isGone) return;
    if (stream.owner !== undefined) return stream.owner.chunk?.(stream.id, bytes);
    const first = stream.head[0] ?? (bytes[0] as number);
    if (first === LINK_OPENER && stream.inflater === undefined) {
      this.#admit(stream, this.acceptors.links);
      this.acceptors.links.accept(stream.id);
      return this.#onPlain(stream, bytes.subarray(1));
    }
    if (first === EXCHANGE_OPENER && stream.inflater === undefined) {
      return this.#onExchangeOpener(stream, bytes);
    }
    if (first === TYPE_BYTE.compress && stream.inflater === undefined) {
      return this.#startInflating(stream, bytes);
    }
    const tenant = this.#registry.streamOwner(first);
    if (tenant === undefined) throw new DecodeError("unknownType", `unknown stream type ${first}`);
    this.#assign(stream, tenant);
    this.#onPlain(stream, bytes);
  }

  /** Reads the opener of an exchange, `E0 letter`, which may be split across two chunks. */
  #onExchangeOpener(stream: Stream, bytes: Uint8Array): void {
    const missing = 2 - stream.head.length;
    stream.head.push(...bytes.subarray(0, missing));
    const letter = stream.head[1];
    if (letter === undefined) return;
    const tenant = this.#registry.channelOwner(letter);
    if (tenant === undefined)
      throw new DecodeError("unknownType", `no tenant on channel ${letter}`);
    this.#assign(stream, tenant);
    this.#onPlain(stream, bytes.subarray(missing));
  }

  #assign(stream: Stream, tenant: number): void {
    if (!this.#admit(stream, this.acceptors.exchanges)) return;
    this.acceptors.exchanges.accept(stream.id, tenant, stream.from);
  }

  #startInflating(stream: Stream, bytes: Uint8Array): void {
    stream.inflater = new StreamInflater();
    this.#inflate(stream, bytes);
  }

  #inflate(stream: Stream, bytes: Uint8Array): void {
    stream.inflater?.push(bytes, (plain) => this.#onPlain(stream, plain));
  }
}
