/**
 * Records the effects of a node, and passes them on to its host.
 * @module
 */
import type { HandshakeUse } from "../codec/index.ts";
import type { NodeEffects, Packet } from "../composition/index.ts";
import { isBytes } from "../kernel/index.ts";
import type { Address, NodeEvent, PeerId, Saved, StreamId, StreamPart } from "../kernel/index.ts";
import { crcOf } from "./format.ts";
import type { BytesDigest, RecordedOutput } from "./format.ts";
import { StreamKeyFilter, withoutKeys } from "./key-filter.ts";

export class Outputs implements NodeEffects {
  readonly #payloads: boolean;
  #host: NodeEffects | undefined;
  #taken: RecordedOutput[] = [];
  readonly #received = new Map<StreamId, StreamKeyFilter>();
  readonly #written = new Map<StreamId, StreamKeyFilter>();

  /** With `payloads`, the bytes are kept in addition to their digests. */
  constructor(payloads: boolean) {
    this.#payloads = payloads;
  }

  /** Starts a new list. Effects also go to `host`, if given. */
  begin(host?: NodeEffects): void {
    this.#host = host;
    this.#taken = [];
  }

  /** Returns the effects that were recorded since `begin`. */
  take(): readonly RecordedOutput[] {
    return this.#taken;
  }

  /** @internal Whether a stream is in the middle of a key. */
  get isInKey(): boolean {
    return [...this.#received.values(), ...this.#written.values()].some((one) => one.isInKey);
  }

  /**
   * @internal Returns a received chunk with its keys overwritten, or `undefined` if the chunk must
   * be omitted.
   */
  filterChunk(stream: StreamId, bytes: Uint8Array): Uint8Array | undefined {
    return filterOf(this.#received, stream).filter(bytes);
  }

  /** @internal No more chunks will arrive on a stream. */
  endStream(stream: StreamId, hasFailed: boolean): void {
    this.#received.delete(stream);
    if (hasFailed) this.#written.delete(stream);
  }

  datagram(to: Address, peer: PeerId, packet: Packet, checksum: boolean): void {
    const messages = packet.parts.map(({ message }) => message.type);
    const content = this.#digest(packetBytes(packet));
    this.#taken.push({ type: "datagram", to, messages, checksum, content });
    this.#host?.datagram(to, peer, packet, checksum);
  }

  open(stream: StreamId, to: Address, handshake?: HandshakeUse): void {
    this.#taken.push({ type: "open", stream, to });
    this.#host?.open(stream, to, handshake);
  }

  /** @internal */
  requireHandshake(stream: StreamId): void {
    this.#host?.requireHandshake?.(stream);
  }

  /** @internal */
  stalled(address: Address, name?: string): void {
    this.#host?.stalled?.(address, name);
  }

  write(stream: StreamId, bytes: Uint8Array): void {
    this.#recordWrite(stream, bytes);
    // The host must not free the bytes, because the record is written after the input.
    this.#host?.write(stream, bytes);
  }

  writePart(stream: StreamId, part: StreamPart): void {
    const bytes = part.encode();
    const host = this.#host;
    if (host?.writePart === undefined) return this.write(stream, bytes);
    this.#recordWrite(stream, bytes);
    host.writePart(stream, part);
  }

  finish(stream: StreamId): void {
    this.#taken.push({ type: "finish", stream });
    this.#written.delete(stream);
    this.#host?.finish(stream);
  }

  abort(stream: StreamId): void {
    this.#taken.push({ type: "abort", stream });
    this.endStream(stream, true);
    this.#host?.abort(stream);
  }

  notify(event: NodeEvent): void {
    this.#taken.push({ type: "notify", event: this.#withoutPayload(event) });
    this.#host?.notify(event);
  }

  /** Replaces the application's data in an event, the field `payload`, by its digest. */
  #withoutPayload(event: NodeEvent & { readonly payload?: unknown; event?: NodeEvent }): Saved {
    if (event.type === "tenant" && event.event !== undefined) {
      return { ...event, event: this.#withoutPayload(event.event) };
    }
    const { payload } = event;
    return isBytes(payload) ? { ...event, payload: this.#digest(payload) } : event;
  }

  #recordWrite(stream: StreamId, bytes: Uint8Array): void {
    const filtered = filterOf(this.#written, stream).filter(bytes) ?? new Uint8Array(bytes.length);
    this.#taken.push({ type: "write", stream, content: this.#digest(filtered) });
  }

  /**
   * The checksum covers the filtered bytes, so that it reveals nothing about a key and a replay
   * produces the same checksum.
   */
  #digest(original: Uint8Array): BytesDigest {
    const bytes = withoutKeys(original);
    const [size, hash] = [bytes.length, crcOf(bytes)];
    return this.#payloads ? { size, hash, bytes } : { size, hash };
  }
}

function filterOf(filters: Map<StreamId, StreamKeyFilter>, stream: StreamId): StreamKeyFilter {
  let filter = filters.get(stream);
  if (filter === undefined) filters.set(stream, (filter = new StreamKeyFilter()));
  return filter;
}

/** The bytes of a packet without its envelope. */
export function packetBytes(packet: Packet): Uint8Array {
  const bytes = new Uint8Array(packet.size);
  packet.encodeInto(bytes, 0);
  return bytes;
}
