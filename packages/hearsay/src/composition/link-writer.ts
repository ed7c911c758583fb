/**
 * Writes messages on links, and counts the unsent bytes of each. `links.ts` decides which link a
 * peer has.
 * @module
 */
import type { Instant, PeerId } from "../kernel/index.ts";
import { Congestion } from "./congestion.ts";
import { frameOf, HEADER_BYTES } from "./frames.ts";
import type { Link } from "./link.ts";
import type { Outgoing } from "./packet.ts";
import type { Streams } from "./streams.ts";
import type { NodeCall } from "./node-call.ts";

export interface LinkWriterConfig {
  /** Bytes of the largest message on a link. Larger ones are dropped (`frameTooLarge`). */
  readonly maxFrameBytes: number;
  /** Bytes of a link that are not sent yet. Further messages are dropped (`linkBacklogFull`). */
  readonly maxLinkBacklogBytes: number;
}

export class LinkWriter {
  readonly #config: LinkWriterConfig;
  readonly #byPeer: ReadonlyMap<PeerId, Link>;
  readonly #streams: () => Streams;
  readonly #congestion: Congestion;
  /** The last message and its frame, so that a message to several peers is encoded once. */
  #framed: { readonly outgoing: Outgoing; readonly bytes: Uint8Array } | undefined;

  constructor(config: LinkWriterConfig, byPeer: ReadonlyMap<PeerId, Link>, streams: () => Streams) {
    this.#config = config;
    this.#byPeer = byPeer;
    this.#streams = streams;
    this.#congestion = new Congestion(config.maxLinkBacklogBytes);
  }

  /** Whether a link has so much unsent data that senders should wait for `linksDrained`. */
  get isCongested(): boolean {
    return this.#congestion.isCongested;
  }

  /** Like `isCongested`, but it ignores a slow link after a while if others flow. */
  isWaitedFor(now: Instant): boolean {
    return this.#congestion.isWaitedFor(now, this.#byPeer.size);
  }

  /** Unsent bytes on the link to a peer. */
  backlogOf(peer: PeerId): number {
    return this.#byPeer.get(peer)?.backlogBytes ?? 0;
  }

  /** Unsent bytes on all links. */
  get backlogBytes(): number {
    return this.#congestion.backlogBytes;
  }

  /** Sends if the link is up and has room. A paced tenant limits itself, so it always has room. */
  send(peer: PeerId, outgoing: Outgoing, isPaced: boolean, call: NodeCall): void {
    const { size } = outgoing;
    const link = this.#roomFor(peer, size, isPaced, call);
    if (link === undefined) return;
    if (this.#framed?.outgoing !== outgoing) {
      const bytes = frameOf(size, (target, at) => void outgoing.encodeInto(target, at));
      this.#framed = { outgoing, bytes };
    }
    this.#streams().write(link.stream, this.#framed.bytes, call);
  }

  /** The same for a complete frame, with its length prefix. */
  sendFramed(peer: PeerId, framed: Uint8Array, isPaced: boolean, call: NodeCall): void {
    const link = this.#roomFor(peer, framed.length - HEADER_BYTES, isPaced, call);
    if (link !== undefined) this.#streams().write(link.stream, framed, call);
  }

  /** Sends `linkFree` to `tenant` when the link has drained. */
  awaitFree(tenant: number, peer: PeerId): void {
    const link = this.#byPeer.get(peer);
    if (link?.up === true) link.awaiting.add(tenant);
  }

  /** The link has drained, or is gone. */
  empty(link: Link, call: NodeCall): void {
    this.#congestion.update(link, 0, call);
  }

  /** Counts a restored link. */
  restore(link: Link): void {
    this.#congestion.restore(link, link.upAt);
  }

  /**
   * Adds `size` to the backlog of the peer's link, and returns the link. Counts a drop if it does
   * not fit.
   */
  #roomFor(peer: PeerId, size: number, isPaced: boolean, call: NodeCall): Link | undefined {
    const link = this.#byPeer.get(peer);
    const isUp = link?.up === true;
    const fits = isPaced || (isUp && this.#congestion.hasRoom(link, size));
    if (isUp && size <= this.#config.maxFrameBytes && fits) {
      this.#congestion.update(link, link.backlogBytes + size, call);
      return link;
    }
    const isTooLarge = size > this.#config.maxFrameBytes;
    call.drop(!isUp ? "noLink" : isTooLarge ? "frameTooLarge" : "linkBacklogFull");
    return undefined;
  }
}
