/**
 * All streams of a node, with their owners and timeouts.
 *
 *     dialed      by an exchange or a link, which owns it from the first moment
 *     accepted    owned once its first bytes are read: see `stream-router.ts`
 *
 * A stream is dropped after `streamTimeoutMs` of silence, and after `streamLifeMs` even if it is
 * busy. Otherwise a peer could hold it for ever with an occasional byte. Links have neither limit.
 * @module
 */
import { assertNever, DecodeError, Deadlines, earlier, later } from "../kernel/index.ts";
import type { Address, Instant, StreamFailure, StreamId, StreamPart } from "../kernel/index.ts";
import { AcceptedStreams } from "./accepted-streams.ts";
import type { AcceptedLimits } from "./accepted-streams.ts";
import type { StreamInput } from "./host.ts";
import { Stream } from "./stream.ts";
import type { SavedStream } from "./stream.ts";
import type { StreamAcceptors, StreamOwner } from "./stream-owner.ts";
import { StreamRouter } from "./stream-router.ts";
import type { NodeCall } from "./node-call.ts";
import type { WireRegistry } from "./wire-registry.ts";

export interface StreamsConfig extends AcceptedLimits {
  /** Ms of silence after which a stream ends. */
  readonly streamTimeoutMs: number;
  /** Ms after which a stream ends that is not a link, also if it is busy. */
  readonly streamLifeMs: number;
}

export interface SavedStreams {
  readonly rows: readonly SavedStream[];
  readonly silence: readonly (readonly [stream: StreamId, at: Instant])[];
  readonly dialed: number;
  readonly bytesSent: number;
  readonly bytesReceived: number;
}

export class Streams {
  bytesSent = 0;
  bytesReceived = 0;
  readonly #config: StreamsConfig;
  readonly #router: StreamRouter;
  readonly #acceptors: StreamAcceptors;
  readonly #rows = new Map<StreamId, Stream>();
  readonly #silence = new Deadlines<StreamId>();
  #dialed = 0;
  /** Accepted streams that are not known to be links, and the exchanges among them. */
  readonly #accepted: AcceptedStreams;
  readonly #exchanges: AcceptedStreams;
  readonly #expectedLinks: () => number;

  /** @param expectedLinks how many members may dial a link at the same moment */
  constructor(
    config: StreamsConfig,
    registry: WireRegistry,
    acceptors: StreamAcceptors,
    expectedLinks: () => number,
  ) {
    this.#config = config;
    this.#router = new StreamRouter(registry, acceptors, (stream, owner, call) => {
      return this.#admit(stream, owner, call);
    });
    this.#acceptors = acceptors;
    this.#accepted = new AcceptedStreams(config);
    this.#exchanges = new AcceptedStreams(config);
    this.#expectedLinks = expectedLinks;
  }

  get deadline(): Instant {
    return this.#silence.next;
  }

  get size(): number {
    return this.#rows.size;
  }

  /** Opens a stream. `raw` streams use memberlist's own protocol, which may be compressed. */
  dial(owner: StreamOwner, to: Address, raw: boolean, call: NodeCall): StreamId {
    const id = ++this.#dialed as StreamId;
    this.#add(new Stream({ id, from: to, endsAt: this.#endsAt(call) }, owner, raw), call);
    call.host.open(id, to);
    return id;
  }

  write(id: StreamId, bytes: Uint8Array, call: NodeCall): void {
    if (this.#rows.get(id)?.finished !== false) return;
    this.bytesSent += bytes.length;
    call.host.write(id, bytes);
  }

  writePart(id: StreamId, part: StreamPart, call: NodeCall): void {
    if (call.host.writePart === undefined) return this.write(id, part.encode(), call);
    if (this.#rows.get(id)?.finished !== false) return;
    this.bytesSent += part.size;
    call.host.writePart(id, part);
  }

  finish(id: StreamId, call: NodeCall): void {
    const stream = this.#rows.get(id);
    if (stream === undefined || stream.finished) return;
    stream.finished = true;
    call.host.finish(id);
    if (stream.ended) this.#close(stream);
  }

  /** Drops the stream without an event for its owner, which asked for it. */
  abort(id: StreamId, call: NodeCall): void {
    const stream = this.#rows.get(id);
    if (stream === undefined) return;
    this.#forget(stream);
    call.host.abort(id);
  }

  /** Removes the stream's timeouts: it is a link. */
  keep(id: StreamId): void {
    this.#silence.delete(id);
  }

  handle(input: StreamInput, call: NodeCall): void {
    if (input.type === "accepted") return this.#onAccepted(input.stream, input.from, call);
    const stream = this.#rows.get(input.stream);
    if (stream === undefined) return;
    if (this.#silence.get(stream.id) < Infinity) this.#awaitMore(stream, call);
    switch (input.type) {
      case "chunk":
        this.bytesReceived += input.part?.size ?? input.bytes.length;
        if (input.part !== undefined && this.#router.part(stream, input.part, call)) return;
        return this.#onChunk(stream, input.bytes, call);
      case "writable":
        return stream.owner?.writable(stream.id, call);
      case "opened":
        return stream.owner?.opened(stream.id, call);
      case "ended":
        return this.#onEnded(stream, call);
      case "failed":
        return this.#fail(stream, input.reason, call);
      default:
        assertNever(input);
    }
  }

  /** Drops the streams that have timed out. */
  timeout(call: NodeCall): void {
    for (;;) {
      const id = this.#silence.takeDue(call.now);
      if (id === undefined) return;
      call.host.abort(id);
      this.#fail(this.#rows.get(id) as Stream, "timedOut", call);
    }
  }

  save(): SavedStreams {
    const rows = [...this.#rows.values()].map((stream) => stream.save(this.#ownerName(stream)));
    const { bytesSent, bytesReceived } = this;
    return {
      rows,
      silence: this.#silence.entries(),
      dialed: this.#dialed,
      bytesSent,
      bytesReceived,
    };
  }

  restore({ rows, silence, dialed, bytesSent, bytesReceived }: SavedStreams): void {
    this.bytesSent = bytesSent;
    this.bytesReceived = bytesReceived;
    for (const saved of rows) {
      const owner = saved.owner === undefined ? undefined : this.#acceptors[saved.owner];
      const stream = Stream.restored(saved, owner);
      this.#rows.set(stream.id, stream);
      this.#count(stream, 1);
    }
    for (const [id, at] of silence) this.#silence.set(id, at);
    this.#dialed = dialed;
  }

  #ownerName({ owner }: Stream): keyof StreamAcceptors | undefined {
    if (owner === undefined) return undefined;
    return owner === this.#acceptors.links ? "links" : "exchanges";
  }

  #onAccepted(id: StreamId, from: Address, call: NodeCall): void {
    const refusal = this.#accepted.refusal(from, this.#expectedLinks());
    if (refusal !== undefined) {
      call.drop(refusal);
      return call.host.abort(id);
    }
    const stream = new Stream({ id, from, endsAt: this.#endsAt(call) }, undefined, false);
    this.#count(stream, 1);
    this.#add(stream, call);
  }

  /** Gives an accepted stream to the owner that its first bytes name, if that has room. */
  #admit(stream: Stream, owner: StreamOwner, call: NodeCall): boolean {
    const isLink = owner === this.#acceptors.links;
    const refusal = isLink ? undefined : this.#exchanges.refusal(stream.from, 0);
    if (refusal !== undefined) {
      call.drop(refusal);
      this.abort(stream.id, call);
      return false;
    }
    this.#count(stream, -1);
    stream.owner = owner;
    this.#count(stream, 1);
    return true;
  }

  #add(stream: Stream, call: NodeCall): void {
    this.#rows.set(stream.id, stream);
    this.#awaitMore(stream, call);
  }

  #endsAt(call: NodeCall): Instant {
    return later(call.now, this.#config.streamLifeMs);
  }

  #awaitMore(stream: Stream, call: NodeCall): void {
    const silentUntil = later(call.now, this.#config.streamTimeoutMs);
    this.#silence.set(stream.id, earlier(silentUntil, stream.endsAt));
  }

  /** Adds an accepted stream to the counts, or removes it. */
  #count({ id, from, owner }: Stream, change: 1 | -1): void {
    if (id > 0 || owner === this.#acceptors.links) return;
    this.#accepted.count(from, change);
    if (owner !== undefined) this.#exchanges.count(from, change);
  }

  #onChunk(stream: Stream, bytes: Uint8Array, call: NodeCall): void {
    if (bytes.length === 0) return;
    try {
      this.#router.chunk(stream, bytes, call);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      call.drop(error.reason);
      call.host.abort(stream.id);
      this.#fail(stream, "malformed", call);
    }
  }

  #onEnded(stream: Stream, call: NodeCall): void {
    stream.ended = true;
    if (stream.owner === undefined) {
      call.host.abort(stream.id);
      this.#forget(stream);
      return;
    }
    stream.owner.ended(stream.id, call);
    if (stream.finished) this.#close(stream);
  }

  #close(stream: Stream): void {
    if (this.#forget(stream)) stream.owner?.closed(stream.id);
  }

  #fail(stream: Stream, reason: StreamFailure, call: NodeCall): void {
    this.#forget(stream);
    stream.owner?.failed(stream.id, reason, call);
  }

  /** Removes the stream. Returns false if it was already removed. */
  #forget(stream: Stream): boolean {
    if (!this.#rows.delete(stream.id)) return false;
    stream.isGone = true;
    this.#silence.delete(stream.id);
    this.#count(stream, -1);
    return true;
  }
}
