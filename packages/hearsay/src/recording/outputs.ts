/**
 * Records the effects of a node, and passes them on to its host.
 * @module
 */
import type { NodeEffects, Packet } from "../composition/index.ts";
import type { Address, NodeEvent, PeerId, Saved, StreamId, StreamPart } from "../kernel/index.ts";
import { crcOf } from "./format.ts";
import type { BytesDigest, RecordedOutput } from "./format.ts";

export class Outputs implements NodeEffects {
  readonly #payloads: boolean;
  #host: NodeEffects | undefined;
  #taken: RecordedOutput[] = [];

  /** `payloads` keeps the bytes beside their digests. */
  constructor(payloads: boolean) {
    this.#payloads = payloads;
  }

  /** Starts a new list. Effects also go to `host`, if given. */
  begin(host?: NodeEffects): void {
    this.#host = host;
    this.#taken = [];
  }

  /** The effects since `begin`. */
  take(): readonly RecordedOutput[] {
    return this.#taken;
  }

  datagram(to: Address, peer: PeerId, packet: Packet, checksum: boolean): void {
    const messages = packet.parts.map(({ message }) => message.type);
    const content = this.#digest(packetBytes(packet));
    this.#taken.push({ type: "datagram", to, messages, checksum, content });
    this.#host?.datagram(to, peer, packet, checksum);
  }

  open(stream: StreamId, to: Address): void {
    this.#taken.push({ type: "open", stream, to });
    this.#host?.open(stream, to);
  }

  write(stream: StreamId, bytes: Uint8Array): void {
    this.#taken.push({ type: "write", stream, content: this.#digest(bytes) });
    this.#host?.write(stream, bytes);
  }

  writePart(stream: StreamId, part: StreamPart): void {
    const bytes = part.encode();
    const host = this.#host;
    if (host?.writePart === undefined) return this.write(stream, bytes);
    this.#taken.push({ type: "write", stream, content: this.#digest(bytes) });
    host.writePart(stream, part);
  }

  finish(stream: StreamId): void {
    this.#taken.push({ type: "finish", stream });
    this.#host?.finish(stream);
  }

  abort(stream: StreamId): void {
    this.#taken.push({ type: "abort", stream });
    this.#host?.abort(stream);
  }

  notify(event: NodeEvent): void {
    this.#taken.push({ type: "notify", event: this.#withoutPayload(event) });
    this.#host?.notify(event);
  }

  /** Replaces the application's data in an event, the field `payload`, by its digest. */
  #withoutPayload(event: NodeEvent & { readonly payload?: unknown }): Saved {
    const { payload } = event;
    return payload instanceof Uint8Array ? { ...event, payload: this.#digest(payload) } : event;
  }

  #digest(bytes: Uint8Array): BytesDigest {
    const [size, hash] = [bytes.length, crcOf(bytes)];
    return this.#payloads ? { size, hash, bytes } : { size, hash };
  }
}

/** The bytes of a packet without its envelope. */
export function packetBytes(packet: Packet): Uint8Array {
  const bytes = new Uint8Array(packet.size);
  packet.encodeInto(bytes, 0);
  return bytes;
}
