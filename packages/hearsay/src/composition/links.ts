/**
 * Links: persistent streams between two hearsay nodes, shared by all tenants.
 *
 *     dialer    E1 [hello] ──────────▶            hello: name, address, channels
 *                          ◀────────── [hello]    acceptor
 *               ◀──── [message] [message] … ────▶
 *
 * Each peer has one link. If both nodes dial at once, the dial of the node with the smaller name
 * wins. That node keeps the other's stream as a spare until its own is up or has failed.
 *
 * A hello from a peer whose link is already up means that the peer has lost its end, so the new
 * stream replaces the old one. The exception is a hello just after this node's own dial came up. It
 * may be a late simultaneous dial, so it becomes a spare, too.
 *
 * A link lives while a tenant on either side holds it; it is closed by the side that dialed.
 * @module
 */
import { DecodeError, later } from "../kernel/index.ts";
import type {
  Address,
  ChannelSet,
  PeerId,
  Peers,
  StreamFailure,
  StreamId,
  TenantInput,
} from "../kernel/index.ts";
import { frame } from "./frames.ts";
import { readHello, writeHello } from "./hello.ts";
import type { Hello } from "./hello.ts";
import { Link } from "./link.ts";
import type { SavedLink } from "./link.ts";
import { LinkWriter } from "./link-writer.ts";
import type { LinkWriterConfig } from "./link-writer.ts";
import type { StreamOwner } from "./stream-owner.ts";
import { LINK_OPENER } from "./stream-router.ts";
import type { Streams } from "./streams.ts";
import type { NodeCall } from "./node-call.ts";

export interface LinksConfig extends LinkWriterConfig {
  /** Links, also those being opened. More are closed (`tooManyLinks`). */
  readonly maxLinks: number;
}

/** This node's name, address and channels for hellos. */
export interface LinksSelf {
  readonly name: string;
  readonly address: Address;
  readonly channels: ChannelSet;
}

/** Events of a link. */
export type LinkInput = Extract<TenantInput, { readonly type: "linkUp" | "linkDown" | "linkFree" }>;

/** Reports of links to the node machine. */
export interface LinkEvents {
  up(peer: PeerId, call: NodeCall): void;
  down(peer: PeerId, reason: StreamFailure | "closed", call: NodeCall): void;
  /** Reports to one holder of a link: a tenant, the TCP fallback or the sessions. */
  notifyHolder(holder: number, input: LinkInput, call: NodeCall): void;
  message(peer: PeerId, bytes: Uint8Array, call: NodeCall): void;
  /** A frame to go with the hello of a dial. */
  opening(peer: PeerId): Uint8Array | undefined;
  /** The limit of links is reached and another is wanted: close one that is not needed. */
  makeRoom(): void;
}

/**
 * How long after this node's dial is up a dial of the peer still counts as simultaneous. It covers
 * one TCP retransmission. Longer delays the link of a restarted peer.
 */
const CROSSING_MS = 2000;

export interface SavedLinks {
  readonly links: readonly SavedLink[];
  readonly byPeer: ReadonlyMap<PeerId, StreamId>;
  readonly spares: ReadonlyMap<PeerId, StreamId>;
}

export class Links implements StreamOwner {
  readonly writer: LinkWriter;
  readonly #config: LinksConfig;
  readonly #self: LinksSelf;
  readonly #peers: Peers;
  readonly #streams: () => Streams;
  readonly #events: LinkEvents;
  readonly #byStream = new Map<StreamId, Link>();
  /** The one link of each peer, up or being opened. */
  readonly #byPeer = new Map<PeerId, Link>();
  /** Accepted links that wait for the result of this node's dial to the same peer. */
  readonly #spares = new Map<PeerId, Link>();

  constructor(
    config: LinksConfig,
    self: LinksSelf,
    peers: Peers,
    streams: () => Streams,
    events: LinkEvents,
  ) {
    this.#config = config;
    this.writer = new LinkWriter(config, this.#byPeer, streams);
    this.#self = self;
    this.#peers = peers;
    this.#streams = streams;
    this.#events = events;
  }

  /** Links that are up or being opened. */
  get size(): number {
    return this.#byStream.size;
  }

  /** Whether `maxLinks` is reached. */
  get isFull(): boolean {
    return this.#byStream.size >= this.#config.maxLinks;
  }

  isUp(peer: PeerId): boolean {
    return this.#byPeer.get(peer)?.up === true;
  }

  /** Whether the link is up, and its other end has sessions. */
  hasSessions(peer: PeerId): boolean {
    const link = this.#byPeer.get(peer);
    return link !== undefined && link.up && link.hasSessions;
  }

  isDialed(peer: PeerId): boolean {
    return this.#byPeer.get(peer)?.dialed === true;
  }

  /** Whether there is a link that no other holder wants. */
  isOnlyFor(holder: number, peer: PeerId): boolean {
    const holders = this.#byPeer.get(peer)?.holders;
    return holders !== undefined && holders.size === (holders.has(holder) ? 1 : 0);
  }

  /** Like `hold`, but it never dials and reports nothing. */
  keep(holder: number, peer: PeerId): void {
    this.#byPeer.get(peer)?.holders.add(holder);
  }

  /** Takes a reference to the link to `peer`, and dials if there is none. */
  hold(holder: number, peer: PeerId, call: NodeCall): void {
    const known = this.#byPeer.get(peer);
    if (known !== undefined) {
      known.holders.add(holder);
      if (known.up) this.#events.notifyHolder(holder, { type: "linkUp", peer }, call);
      return;
    }
    if (this.isFull) this.#events.makeRoom();
    if (this.isFull) {
      call.drop("tooManyLinks");
      this.#events.notifyHolder(holder, { type: "linkDown", peer, reason: "overLimit" }, call);
      return;
    }
    const stream = this.#streams().dial(this, this.#peers.addressOf(peer), false, call);
    const link = new Link(stream, true, this.#config.maxFrameBytes);
    link.holders.add(holder);
    link.peer = peer;
    this.#peers.retain(peer);
    this.#byStream.set(stream, link);
    this.#byPeer.set(peer, link);
  }

  /** Drops the reference of `holder`. */
  release(holder: number, peer: PeerId, call: NodeCall): void {
    const link = this.#byPeer.get(peer);
    if (link === undefined || !link.holders.delete(holder)) return;
    if (link.holders.size === 0 && link.dialed) this.close(peer, call);
  }

  /** Closes the link for all holders, after the data that was written. */
  close(peer: PeerId, call: NodeCall): void {
    const link = this.#byPeer.get(peer);
    if (link === undefined) return;
    if (link.up) this.#streams().finish(link.stream, call);
    else this.#streams().abort(link.stream, call);
    this.#end(link, "closed", call);
  }

  /** Aborts a broken link for all holders. */
  drop(peer: PeerId, call: NodeCall): void {
    const link = this.#byPeer.get(peer);
    if (link === undefined) return;
    this.#streams().abort(link.stream, call);
    this.#end(link, "timedOut", call);
  }

  /** An accepted stream has opened as a link; its hello follows. */
  accept(stream: StreamId, call: NodeCall): void {
    if (this.isFull) this.#events.makeRoom();
    if (this.isFull) {
      call.drop("tooManyLinks");
      return this.#streams().abort(stream, call);
    }
    this.#byStream.set(stream, new Link(stream, false, this.#config.maxFrameBytes));
  }

  opened(stream: StreamId, call: NodeCall): void {
    this.#streams().write(stream, Uint8Array.of(LINK_OPENER), call);
    const peer = this.#byStream.get(stream)?.peer;
    this.#sendHello(stream, call, peer === undefined ? undefined : this.#events.opening(peer));
  }

  chunk(stream: StreamId, bytes: Uint8Array, call: NodeCall): void {
    const link = this.#byStream.get(stream);
    link?.frames.push(bytes, (body) => {
      if (link.up) this.#events.message(link.peer as PeerId, body, call);
      else this.#onHello(link, readHello(body), call);
      return this.#byStream.get(stream) === link;
    });
  }

  writable(stream: StreamId, call: NodeCall): void {
    const link = this.#byStream.get(stream);
    if (link === undefined) return;
    this.writer.empty(link, call);
    if (link.awaiting.size === 0 || link.peer === undefined) return;
    const tenants = [...link.awaiting];
    link.awaiting.clear();
    const free: LinkInput = { type: "linkFree", peer: link.peer };
    for (const tenant of tenants) this.#events.notifyHolder(tenant, free, call);
  }

  ended(stream: StreamId, call: NodeCall): void {
    const link = this.#byStream.get(stream);
    this.#streams().finish(stream, call);
    if (link !== undefined) this.#end(link, "closed", call);
  }

  closed(): void {
    // A link that has ended on both sides was forgotten when the first side did.
  }

  failed(stream: StreamId, reason: StreamFailure, call: NodeCall): void {
    const link = this.#byStream.get(stream);
    if (link !== undefined) this.#end(link, reason, call);
  }

  save(): SavedLinks {
    const links = [...this.#byStream.values()].map((link) => link.save());
    const byPeer = new Map([...this.#byPeer].map(([peer, { stream }]) => [peer, stream]));
    const spares = new Map([...this.#spares].map(([peer, { stream }]) => [peer, stream]));
    return { links, byPeer, spares };
  }

  restore({ links, byPeer, spares }: SavedLinks): void {
    for (const saved of links) {
      const link = Link.restored(saved, this.#config.maxFrameBytes);
      this.writer.restore(link);
      this.#byStream.set(link.stream, link);
    }
    const linkOn = (stream: StreamId): Link => this.#byStream.get(stream) as Link;
    for (const [peer, stream] of byPeer) this.#byPeer.set(peer, linkOn(stream));
    for (const [peer, stream] of spares) this.#spares.set(peer, linkOn(stream));
  }

  #sendHello(stream: StreamId, call: NodeCall, opening?: Uint8Array): void {
    const hello = writeHello({ ...this.#self, hasSessions: true, opening });
    this.#streams().write(stream, frame(hello), call);
  }

  #onHello(link: Link, hello: Hello, call: NodeCall): void {
    link.channels = hello.channels;
    link.hasSessions = hello.hasSessions === true;
    if (link.dialed) this.#onAcceptorHello(link, hello, call);
    else this.#onDialerHello(link, hello, call);
    const isRead = link.up && hello.opening !== undefined && hello.opening.length > 0;
    if (isRead) this.#events.message(link.peer as PeerId, hello.opening, call);
  }

  /** The dialed peer answers. */
  #onAcceptorHello(link: Link, hello: Hello, call: NodeCall): void {
    const peer = link.peer as PeerId;
    if (hello.name !== this.#peers.nameOf(peer)) {
      // Another node has this address now; its channels must not be taken for the peer's.
      throw new DecodeError("malformed", `expected a hello of ${this.#peers.nameOf(peer)}`);
    }
    const spare = this.#spares.get(peer);
    if (spare !== undefined) this.#discard(spare, call);
    this.#markUp(link, peer, call);
  }

  /** A hello of a peer that has dialed this node. */
  #onDialerHello(link: Link, hello: Hello, call: NodeCall): void {
    if (hello.name === this.#self.name)
      throw new DecodeError("malformed", "a hello with our own name");
    const peer = this.#peers.intern(hello.name, hello.address);
    link.peer = peer;
    const other = this.#byPeer.get(peer);
    if (other !== undefined && this.#mayCross(other, hello, call)) {
      const older = this.#spares.get(peer);
      if (older !== undefined) this.#discard(older, call);
      this.#spares.set(peer, link);
      return;
    }
    if (other !== undefined) {
      for (const holder of other.holders) link.holders.add(holder);
      this.#discard(other, call);
      if (other.up) this.#events.down(peer, "closed", call);
    }
    this.#byPeer.set(peer, link);
    this.#sendHello(link.stream, call);
    this.#markUp(link, peer, call);
  }

  /** Whether the two dials may be simultaneous, and this node's wins. */
  #mayCross(ours: Link, hello: Hello, { now }: NodeCall): boolean {
    if (!ours.dialed || this.#self.name > hello.name) return false;
    return !ours.up || now < later(ours.upAt, CROSSING_MS);
  }

  #markUp(link: Link, peer: PeerId, call: NodeCall): void {
    link.up = true;
    link.upAt = call.now;
    this.#streams().keep(link.stream);
    this.#peers.setChannels(peer, link.channels);
    this.#events.up(peer, call);
  }

  /** Aborts a link without an event. */
  #discard(link: Link, call: NodeCall): void {
    this.#streams().abort(link.stream, call);
    this.#forget(link, call);
  }

  /** The stream of `link` is over. */
  #end(link: Link, reason: StreamFailure | "closed", call: NodeCall): void {
    const peer = link.peer;
    const current = peer !== undefined && this.#byPeer.get(peer) === link;
    const spare = current ? this.#spares.get(peer) : undefined;
    this.#forget(link, call);
    if (!current) return;
    if (link.up) this.#events.down(peer, reason, call);
    if (spare !== undefined) return this.#promote(spare, link, peer, call);
    if (link.up) return;
    for (const holder of link.holders) {
      this.#events.notifyHolder(holder, { type: "linkDown", peer, reason }, call);
    }
  }

  /** This node's dial has failed or ended, so the peer's spare becomes the link. */
  #promote(spare: Link, failed: Link, peer: PeerId, call: NodeCall): void {
    for (const holder of failed.holders) spare.holders.add(holder);
    this.#spares.delete(peer);
    this.#byPeer.set(peer, spare);
    this.#sendHello(spare.stream, call);
    this.#markUp(spare, peer, call);
  }

  #forget(link: Link, call: NodeCall): void {
    this.#byStream.delete(link.stream);
    this.writer.empty(link, call);
    const peer = link.peer;
    if (peer === undefined) return;
    if (this.#byPeer.get(peer) === link) this.#byPeer.delete(peer);
    if (this.#spares.get(peer) === link) this.#spares.delete(peer);
    this.#peers.release(peer);
  }
}
