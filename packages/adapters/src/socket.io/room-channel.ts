/**
 * A channel that sends a message only to the servers that have a client in one of the message's
 * rooms.
 *
 *     server b                                  server a
 *     a client joins "tea" ── rooms ──┐         emits 7 to "tea": withheld from b
 *     holds 8 back         ◀──────────┼──────── emits 8 to all
 *                                     └───────▶ learns of the room
 *     delivers 7 and 8     ◀── 7, confirmed ───
 *
 * @see docs/internals/adapters.md#rooms
 * @module
 */
import { HearsayError } from "hearsay";
import type { ReliableChannel } from "hearsay";
import { CONVERGENCE_MS, isBytes } from "hearsay/internal";
import type { ProgramNode } from "../node/program-node.ts";
import { reportLoss, unsentReporter } from "../node/troubles.ts";
import { readFrame, withAge, writeFrame } from "./frames.ts";
import type { Frame } from "./frames.ts";
import { Inbox } from "./inbox.ts";
import { OwnRooms } from "./own-rooms.ts";
import type { Announcement, Value } from "./room-values.ts";
import { WithheldMessages } from "./withheld-messages.ts";

export interface RoomListener {
  up(server: string): void;
  down(server: string): void;
  message(message: Uint8Array, server: string): void;
}

interface Peer {
  readonly inbox: Inbox;
  /**
   * The peer's rooms, or `undefined` until it has announced them. Until then, the peer is sent all
   * messages.
   */
  rooms: Set<number> | undefined;
  /** The version of the room list that the peer announced last. */
  version: number;
  /** The ids of the peer's sockets that this server has addressed. */
  readonly sockets: Set<string>;
  isGivenUp: boolean;
}

export class RoomChannel {
  readonly #program: ProgramNode;
  readonly #name: string;
  readonly #listener: RoomListener;
  readonly #channel: ReliableChannel<Value>;
  readonly #unsent: (error: unknown) => void;
  readonly #peers = new Map<string, Peer>();
  readonly #rooms = new OwnRooms();
  readonly #withheld = new WithheldMessages();
  /** For each local socket id, the servers that know that the socket is on this server. */
  readonly #addressers = new Map<string, Set<string>>();
  #count = 0;
  /** The current delivery, which is set while the listener is handling a message. */
  #delivery: { readonly server: string; hasJoined: boolean } | undefined;
  /** Messages are withheld only in the state `"open"`. */
  #state: "starting" | "open" | "closing" | "closed" = "starting";

  constructor(program: ProgramNode, name: string, listener: RoomListener) {
    this.#program = program;
    this.#name = name;
    this.#listener = listener;
    this.#unsent = unsentReporter(program, name);
    this.#channel = program.node.channel<Value>(name, {
      up: (server) => this.#onUp(server),
      down: (server, lost) => this.#onDown(server, lost),
      message: (value, server) => this.#onValue(value, server),
    });
    this.startWithholding();
  }

  /** The other servers. */
  get servers(): string[] {
    return [...this.#peers.keys()];
  }

  /** Whether another server may still announce a room for which it has missed a message. */
  get mayOweMessages(): boolean {
    return this.#withheld.hasRecent(this.#program.platform.now());
  }

  /** Resolves when `servers` is complete, or the channel has closed. */
  ready(): Promise<void> {
    return this.#channel.ready().catch(() => {});
  }

  join(key: number): void {
    this.#announceSoon();
    this.#rooms.join(key, this.#program.platform.now(), this.#delivery?.server);
    if (this.#delivery !== undefined) this.#delivery.hasJoined = true;
  }

  leave(key: number): void {
    this.#announceSoon();
    this.#rooms.leave(key);
  }

  /**
   * Tells a server that has addressed a local socket by id where that socket is, so that the server
   * need not broadcast its next messages for that id.
   */
  claimSocket(id: string, server: string): void {
    const servers = this.#addressers.get(id) ?? new Set();
    if (servers.has(server)) return;
    this.#addressers.set(id, servers.add(server));
    this.#sendValue(server, { type: "socket", id, isHere: true });
  }

  dropSocket(id: string): void {
    for (const server of this.#addressers.get(id) ?? []) {
      this.#sendValue(server, { type: "socket", id, isHere: false });
    }
    this.#addressers.delete(id);
  }

  /**
   * Sends a message to all servers. No send method waits for capacity, because socket.io cannot
   * apply back-pressure to the program.
   */
  publish(message: Uint8Array): void {
    this.#announce();
    this.#channel.publish(writeFrame(++this.#count, [], message)).catch(this.#unsent);
  }

  send(server: string, message: Uint8Array): void {
    this.#announce();
    this.#sendValue(server, writeFrame(++this.#count, [], message));
  }

  /**
   * Sends a message to the servers with clients in the rooms. `ids` lists the room names that may
   * be the id of a socket on another server.
   */
  sendToRooms(keys: readonly number[], ids: readonly string[], message: Uint8Array): void {
    const receivers = this.#state === "open" ? this.#receiversOf(keys, ids) : undefined;
    if (receivers === undefined || receivers.length === this.#peers.size) {
      return this.publish(message);
    }
    this.#announce();
    const number = ++this.#count;
    const frame = writeFrame(number, keys, message);
    for (const server of receivers) this.#sendValue(server, frame);
    this.#withheld.keep(keys, { number, atMs: this.#program.platform.now(), frame, receivers });
  }

  /** Stops withholding messages, because this server is closing and could not send them later. */
  stopWithholding(): void {
    this.#state = "closing";
  }

  startWithholding(): void {
    this.#state = "starting";
    void this.ready().then(() => this.#state === "starting" && (this.#state = "open"));
  }

  /**
   * Resolves when the other servers have received all messages. The timeout is the same as for
   * `close`, and `down` reports lost messages.
   */
  async flush(): Promise<void> {
    const limit = new AbortController();
    const cancel = this.#program.platform.setTimeout(() => limit.abort(), CONVERGENCE_MS);
    await this.#channel.flush(undefined, { signal: limit.signal }).then(cancel, cancel);
  }

  async close(): Promise<void> {
    this.#state = "closed";
    await this.#channel.close();
    // The server may outlive its node, and must not keep waiting for responses from other servers.
    for (const server of this.servers) this.#onDown(server, 0);
  }

  /** Returns the servers that need a message, or `undefined` if it must go to all servers. */
  #receiversOf(keys: readonly number[], ids: readonly string[]): string[] | undefined {
    const receivers: string[] = [];
    const unplaced = new Set(ids);
    for (const [server, { rooms, sockets }] of this.#peers) {
      const own = ids.filter((id) => sockets.has(id));
      for (const id of own) unplaced.delete(id);
      const isWanted = own.length > 0 || rooms === undefined || keys.some((key) => rooms.has(key));
      if (isWanted) receivers.push(server);
    }
    return unplaced.size === 0 ? receivers : undefined;
  }

  #announceSoon(): void {
    if (!this.#rooms.hasChanges) void Promise.resolve().then(() => this.#announce());
  }

  #announce(): void {
    if (!this.#rooms.hasChanges) return;
    const { version } = this.#rooms;
    const announcement: Announcement = { type: "rooms", version, ...this.#rooms.takeChanges() };
    for (const server of this.#peers.keys()) this.#sendValue(server, announcement);
  }

  #sendValue(server: string, value: Value): void {
    const peer = this.#peers.get(server);
    if (peer === undefined || peer.isGivenUp || this.#state === "closed") return;
    this.#channel.send(server, value).catch((error: HearsayError) => {
      if (peer.isGivenUp) return;
      this.#unsent(error);
      if (error.code !== "ERR_QUEUE_FULL") return;
      // The peer must not continue with an incomplete room table. `publish` disconnects a member
      // that is too far behind, which causes `down` and then `up`.
      peer.isGivenUp = true;
      this.#channel.publish(null).then(() => (peer.isGivenUp = false), this.#unsent);
    });
  }

  #onUp(server: string): void {
    const inbox = new Inbox({
      version: () => this.#rooms.version,
      deliver: (frame) => this.#deliver(frame, server),
      overflowed: () => this.#reportMissed(server),
    });
    this.#announce();
    const peer = { inbox, rooms: undefined, version: 0, sockets: new Set<string>() };
    this.#peers.set(server, { ...peer, isGivenUp: false });
    const { version, keys } = this.#rooms;
    this.#sendValue(server, { type: "rooms", version, added: keys, removed: [] });
    this.#listener.up(server);
  }

  #onDown(server: string, lost: number): void {
    const peer = this.#peers.get(server);
    this.#peers.delete(server);
    if (this.#state !== "closed") this.#withheld.giveUp(server);
    if (peer?.inbox.isConfirmed === false && this.#isDead(server)) this.#reportMissed(server);
    peer?.inbox.release();
    for (const servers of this.#addressers.values()) servers.delete(server);
    this.#listener.down(server);
    reportLoss(this.#program, this.#channel, server, lost);
  }

  /**
   * Returns whether a server was declared dead. A server that closed gracefully has already sent
   * its withheld messages.
   */
  #isDead(server: string): boolean {
    if (this.#state !== "open") return false;
    const members = this.#program.node.members({ gone: true });
    return members.some(({ name, state }) => name === server && state === "dead");
  }

  #onValue(value: Value, server: string): void {
    const peer = this.#peers.get(server);
    if (peer === undefined || value === null) return;
    const now = this.#program.platform.now();
    if (isBytes(value)) peer.inbox.add(readFrame(value, now));
    else if (value.type === "rooms") this.#onAnnouncement(value, server, peer);
    else if (value.type === "confirmed") {
      const { keys = [], ageMs = 0 } = value.forgotten ?? {};
      if (this.#rooms.hadAny(keys, now - ageMs)) this.#reportMissed(server);
      peer.inbox.confirm(value.version);
    } else if (value.isHere) peer.sockets.add(value.id);
    else peer.sockets.delete(value.id);
  }

  #onAnnouncement({ version, added, removed }: Announcement, server: string, peer: Peer): void {
    const rooms = (peer.rooms ??= new Set());
    for (const key of removed) rooms.delete(key);
    for (const key of added) rooms.add(key);
    if (version === peer.version && added.length === 0) return;
    peer.version = version;
    const now = this.#program.platform.now();
    const { messages, forgottenMs: ageMs } = this.#withheld.takeFor(server, added, now);
    for (const { frame, atMs } of messages) this.#sendValue(server, withAge(frame, now - atMs));
    const forgotten = ageMs === undefined ? undefined : { ageMs, keys: added };
    this.#sendValue(server, { type: "confirmed", version, forgotten });
  }

  /**
   * A withheld message is delivered only if it was emitted after the join: either according to the
   * clock, or according to the message order of a sender that caused the join.
   */
  #deliver({ message, keys, emittedMs }: Frame, server: string): boolean {
    const isEarly = emittedMs !== undefined && !this.#rooms.hadAny(keys, emittedMs);
    if (isEarly && !this.#rooms.isCausedBy(keys, server)) return false;
    const [outer, delivery] = [this.#delivery, { server, hasJoined: false }];
    this.#delivery = delivery;
    this.#listener.message(message, server);
    this.#delivery = outer;
    return delivery.hasJoined;
  }

  #reportMissed(server: string): void {
    const text =
      `clients that have just joined a room may have missed events from ${server} (adapter "${this.#name}"): ` +
      "that server did not learn about the room in time, because it was unreachable, was overloaded or crashed";
    const error = new HearsayError("ERR_MISSED", text, { received: server });
    this.#program.node.dispatchEvent({ type: "trouble", error });
  }
}
