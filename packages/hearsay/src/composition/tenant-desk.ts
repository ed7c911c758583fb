/**
 * The implementation of `TenantEffects`: one object for each tenant, bound to its index.
 * @module
 */
import { BURST_SLAB_BYTES, MAIN_FLOW, NO_PEER, Slab } from "../kernel/index.ts";
import type {
  Address,
  DirectoryEffects,
  DirectoryInput,
  ExchangeId,
  Message,
  NodeEvent,
  NodeSignal,
  PeerId,
  Peers,
  StreamPart,
} from "../kernel/index.ts";
import type { Exchanges } from "./exchanges.ts";
import type { Ferry } from "./ferry.ts";
import type { Links } from "./links.ts";
import type { Outbox } from "./outbox.ts";
import { Outgoing } from "./packet.ts";
import type { Sessions } from "./sessions/sessions.ts";
import type { Turn } from "./turn.ts";
import type { WireRegistry } from "./wire-registry.ts";

/** The parts of a node that effects reach. */
export interface DeskParts {
  readonly tenants: number;
  readonly peers: Peers;
  readonly registry: WireRegistry;
  readonly outbox: Outbox;
  readonly exchanges: Exchanges;
  readonly links: Links;
  readonly ferry: Ferry;
  readonly sessions: Sessions;
  readonly turn: Turn;
  /** Indexes of tenants whose messages on links are never dropped for lack of room. */
  readonly paced: ReadonlySet<number>;
}

const POSTED = /* @__PURE__ */ new Slab(BURST_SLAB_BYTES);

export class TenantDesk implements DirectoryEffects {
  readonly #tenant: number;
  readonly #tenants: number;
  readonly #peers: Peers;
  readonly #registry: WireRegistry;
  readonly #outbox: Outbox;
  readonly #exchanges: Exchanges;
  readonly #links: Links;
  readonly #ferry: Ferry;
  readonly #sessions: Sessions;
  readonly #turn: Turn;
  readonly #isPaced: boolean;
  /** The last message that was sent on a link. Cached, because most go to several peers. */
  #linked: Outgoing | undefined;
  /** The last posted message. All sessions that send it share its bytes. */
  #posted: Message | undefined;
  #postedBytes: Uint8Array | undefined;

  constructor(tenant: number, parts: DeskParts) {
    this.#tenant = tenant;
    this.#tenants = parts.tenants;
    this.#peers = parts.peers;
    this.#registry = parts.registry;
    this.#outbox = parts.outbox;
    this.#exchanges = parts.exchanges;
    this.#links = parts.links;
    this.#ferry = parts.ferry;
    this.#sessions = parts.sessions;
    this.#turn = parts.turn;
    this.#isPaced = parts.paced.has(tenant);
  }

  send(peer: PeerId, message: Message, second?: Message): void {
    const to = this.#peers.addressOf(peer);
    this.#outbox.send(this.#tenant, to, peer, message, this.#turn, second);
  }

  sendTo(address: Address, message: Message, more?: "alone" | Message): void {
    if (more === "alone") this.#outbox.sendAlone(this.#tenant, address, message, this.#turn);
    else this.#outbox.send(this.#tenant, address, NO_PEER, message, this.#turn, more);
  }

  gossip(peer: PeerId): void {
    this.#outbox.gossip(peer, this.#turn);
  }

  offer(message: Message, transmits: number, key: string): void {
    this.#outbox.offer(this.#tenant, message, transmits, key, this.#turn);
  }

  dial(exchange: ExchangeId, to: Address): void {
    this.#exchanges.dial(this.#tenant, exchange, to, this.#turn);
  }

  write(exchange: ExchangeId, bytes: Uint8Array): void {
    this.#exchanges.write(this.#tenant, exchange, bytes, this.#turn);
  }

  writePart(exchange: ExchangeId, part: StreamPart): void {
    this.#exchanges.writePart(this.#tenant, exchange, part, this.#turn);
  }

  finish(exchange: ExchangeId): void {
    this.#exchanges.finish(this.#tenant, exchange, this.#turn);
  }

  abort(exchange: ExchangeId): void {
    this.#exchanges.abort(this.#tenant, exchange, this.#turn);
  }

  link(peer: PeerId): void {
    this.#links.hold(this.#tenant, peer, this.#turn);
  }

  sendLinked(peer: PeerId, message: Message): void {
    if (this.#linked?.message !== message) {
      this.#linked = new Outgoing(this.#registry.typeOf(this.#tenant, message), message);
    }
    this.#links.writer.send(peer, this.#linked, this.#isPaced, this.#turn);
  }

  awaitLink(peer: PeerId): void {
    this.#links.writer.awaitFree(this.#tenant, peer);
  }

  unlink(peer: PeerId): void {
    this.#links.release(this.#tenant, peer, this.#turn);
  }

  post(peer: PeerId, message: Message, flow: number = MAIN_FLOW, ticket = 0): void {
    if (this.#posted !== message || this.#postedBytes === undefined) {
      const type = this.#registry.typeOf(this.#tenant, message);
      this.#postedBytes = POSTED.room(type.sizeOf(message));
      type.encodeInto(message, this.#postedBytes, 0);
      this.#posted = message;
    }
    this.#sessions.post(this.#tenant, peer, this.#postedBytes, flow, ticket);
  }

  recall(peer: PeerId, ticket: number): void {
    this.#sessions.recall(this.#tenant, peer, ticket);
  }

  flush(peer: PeerId, ticket: number): void {
    this.#sessions.flush(this.#tenant, peer, ticket);
  }

  expect(peer: PeerId, isExpected: boolean): void {
    this.#sessions.expect(this.#tenant, peer, isExpected);
  }

  signal(signal: NodeSignal): void {
    this.#sessions.handleSignal(signal);
    this.#ferry.handleSignal(signal, this.#turn);
    this.#outbox.handleSignal(signal, this.#turn);
    for (let other = 0; other < this.#tenants; other++) {
      if (other !== this.#tenant) this.#turn.deliver(other, { type: "signal", signal });
    }
  }

  signalDirectory(input: DirectoryInput): void {
    this.#turn.informOfDirectory(this.#tenant, input);
  }

  notify(event: NodeEvent): void {
    this.#turn.host.notify(event);
  }

  drop(reason: string): void {
    this.#turn.drop(reason);
  }
}
