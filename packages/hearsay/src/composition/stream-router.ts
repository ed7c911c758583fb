/**
 * Routes what arrives on streams to their owners. The first bytes of an accepted stream name its
 * owner:
 *
 *     00, 06, …      memberlist's own  → the tenant that answers them, bytes untouched
 *     09 …           memberlist's compression around one of those
 *     E0 letter …    an exchange of a hearsay tenant, without its opener
 *     E1 …           a link
 *
 * Later data goes to the owner, decompressed.
 * @module
 */
import { STREAM_OPENER, StreamInflater, TYPE_BYTE } from "../codec/index.ts";
import { DecodeError } from "../kernel/index.ts";
import type { StreamPart } from "../kernel/index.ts";
import type { Stream } from "./stream.ts";
import type { StreamAcceptors, StreamOwner } from "./stream-owner.ts";
import type { NodeCall } from "./node-call.ts";
import type { WireRegistry } from "./wire-registry.ts";

/** First byte of a stream between hearsay tenants; the channel letter follows. */
export const EXCHANGE_OPENER: number = STREAM_OPENER.exchange;
/** First byte of a link. */
export const LINK_OPENER: number = STREAM_OPENER.link;

/** Makes `owner` the owner of an accepted stream; false if it was closed instead. */
type Admission = (stream: Stream, owner: StreamOwner, call: NodeCall) => boolean;

export class StreamRouter {
  readonly #registry: WireRegistry;
  readonly #acceptors: StreamAcceptors;
  readonly #admit: Admission;

  constructor(registry: WireRegistry, acceptors: StreamAcceptors, admit: Admission) {
    this.#admit = admit;
    this.#registry = registry;
    this.#acceptors = acceptors;
  }

  /**
   * Hands bytes to the owner of the stream. The first bytes of a stream name its owner.
   * @throws DecodeError
   */
  chunk(stream: Stream, bytes: Uint8Array, call: NodeCall): void {
    if (stream.inflater !== undefined) this.#inflate(stream, bytes, call);
    else if (stream.compressible && bytes[0] === TYPE_BYTE.compress)
      this.#startInflating(stream, bytes, call);
    else this.#onPlain(stream, bytes, call);
    stream.compressible = false;
  }

  /** Passes a part to the owner unencoded. Returns false if its bytes are needed. */
  part(stream: Stream, part: StreamPart, call: NodeCall): boolean {
    if (stream.inflater !== undefined || stream.head.length > 0) return false;
    if (stream.owner === undefined) {
      const tenant = this.#registry.streamOwner(part.opener);
      if (tenant === undefined) return false;
      this.#assign(stream, tenant, call);
      if (stream.isGone) return true;
    }
    if (stream.owner?.part === undefined) return false;
    stream.compressible = false;
    stream.owner.part(stream.id, part, call);
    return true;
  }

  /** Routes decompressed bytes. */
  #onPlain(stream: Stream, bytes: Uint8Array, call: NodeCall): void {
    if (bytes.length === 0 || stream.isGone) return;
    if (stream.owner !== undefined) return stream.owner.chunk(stream.id, bytes, call);
    const first = stream.head[0] ?? (bytes[0] as number);
    if (first === LINK_OPENER && stream.inflater === undefined) {
      this.#admit(stream, this.#acceptors.links, call);
      this.#acceptors.links.accept(stream.id, call);
      return this.#onPlain(stream, bytes.subarray(1), call);
    }
    if (first === EXCHANGE_OPENER && stream.inflater === undefined) {
      return this.#onExchangeOpener(stream, bytes, call);
    }
    if (first === TYPE_BYTE.compress && stream.inflater === undefined) {
      return this.#startInflating(stream, bytes, call);
    }
    const tenant = this.#registry.streamOwner(first);
    if (tenant === undefined)
      throw new DecodeError("unknownType", `a stream opens with byte ${first}`);
    this.#assign(stream, tenant, call);
    this.#onPlain(stream, bytes, call);
  }

  /** `E0 letter`, which may come in two chunks. */
  #onExchangeOpener(stream: Stream, bytes: Uint8Array, call: NodeCall): void {
    const missing = 2 - stream.head.length;
    stream.head.push(...bytes.subarray(0, missing));
    const letter = stream.head[1];
    if (letter === undefined) return;
    const tenant = this.#registry.channelOwner(letter);
    if (tenant === undefined)
      throw new DecodeError("unknownType", `no tenant on channel ${letter}`);
    this.#assign(stream, tenant, call);
    this.#onPlain(stream, bytes.subarray(missing), call);
  }

  #assign(stream: Stream, tenant: number, call: NodeCall): void {
    if (!this.#admit(stream, this.#acceptors.exchanges, call)) return;
    this.#acceptors.exchanges.accept(stream.id, tenant, stream.from, call);
  }

  #startInflating(stream: Stream, bytes: Uint8Array, call: NodeCall): void {
    stream.inflater = new StreamInflater();
    this.#inflate(stream, bytes, call);
  }

  #inflate(stream: Stream, bytes: Uint8Array, call: NodeCall): void {
    stream.inflater?.push(bytes, (plain) => this.#onPlain(stream, plain, call));
  }
}
