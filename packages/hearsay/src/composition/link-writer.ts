/**
 * Writes messages on links, and counts what each link has taken and not handed on. `links.ts` decides
 * which link a peer has.
 * @module
 */
import type { Instant, PeerId } from "../kernel/index.ts";
import { Congestion } from "./congestion.ts";
import { frameOf, HEADER_BYTES } from "./frames.ts";
import type { Link } from "./link.ts";
import type { Outgoing } from "./packet.ts";
import type { Streams } from "./streams.ts";
import type { Turn } from "./turn.ts";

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
  /** The last message that was sent, as a frame: it is made once for all links that it goes to. */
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

  /** The same, but for links that hold up all others: those are left behind after a while. */
  isWaitedFor(now: Instant): boolean {
    return this.#congestion.isWaitedFor(now, this.#byPeer.size);
  }

  /** Bytes that were sent to a peer and not handed on yet. */
  backlogOf(peer: PeerId): number {
    return this.#byPeer.get(peer)?.backlogBytes ?? 0;
  }

  /** Bytes that were sent on links and not handed on yet. */
  get backlogBytes(): number {
    return this.#congestion.backlogBytes;
  }

  /** Sends on the link if it is up and its backlog has room; a paced tenant keeps its own share of that small. */
  send(peer: PeerId, outgoing: Outgoing, isPaced: boolean, turn: Turn): void {
    const { size } = outgoing;
    const link = this.#roomFor(peer, size, isPaced, turn);
    if (link === undefined) return;
    if (this.#framed?.outgoing !== outgoing) {
      const bytes = frameOf(size, (target, at) => void outgoing.encodeInto(target, at));
      this.#framed = { outgoing, bytes };
    }
    this.#streams().write(link.stream, this.#framed.bytes, turn);
  }

  /** The same of a whole frame, with its length. */
  sendFramed(peer: PeerId, framed: Uint8Array, isPaced: boolean, turn: Turn): void {
    const link = this.#roomFor(peer, framed.length - HEADER_BYTES, isPaced, turn);
    if (link !== undefined) this.#streams().write(link.stream, framed, turn);
  }

  /** `tenant` wants to know when all that was sent has been handed on. */
  awaitFree(tenant: number, peer: PeerId): void {
    const link = this.#byPeer.get(peer);
    if (link?.up === true) link.awaiting.add(tenant);
  }

  /** The link has handed on all that it had taken, or is gone. */
  empty(link: Link, turn: Turn): void {
    this.#congestion.update(link, 0, turn);
  }

  /** A link was read back as it was saved. */
  restore(link: Link): void {
    this.#congestion.restore(link, link.upAt);
  }

  /** The link to a peer, with so many bytes more in its backlog; `undefined` if it does not take them. */
  #roomFor(peer: PeerId, size: number, isPaced: boolean, turn: Turn): Link | undefined {
    const link = this.#byPeer.get(peer);
    const isUp = link?.up === true;
    const fits = isPaced || (isUp && this.#congestion.hasRoom(link, size));
    if (isUp && size <= this.#config.maxFrameBytes && fits) {
      this.#congestion.update(link, link.backlogBytes + size, turn);
      return link;
    }
    const isTooLarge = size > this.#config.maxFrameBytes;
    turn.drop(!isUp ? "noLink" : isTooLarge ? "frameTooLarge" : "linkBacklogFull");
    return undefined;
  }
}
