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
import type { TcpFallback } from "./tcp-fallback.ts";
import type { Links } from "./links.ts";
import type { Outbox } from "./outbox.ts";
import { Outgoing } from "./packet.ts";
import type { Sessions } from "./sessions/sessions.ts";
import type { NodeCall } from "./node-call.ts";
import type { WireRegistry } from "./wire-registry.ts";

/** The parts of a node that effects reach. */
export interface BoundEffectsParts {
  readonly tenants: number;
  readonly peers: Peers;
  readonly registry: WireRegistry;
  readonly outbox: Outbox;
  readonly exchanges: Exchanges;
  readonly links: Links;
  readonly fallback: TcpFallback;
  readonly sessions: Sessions;
  readonly call: NodeCall;
  /** Indexes of tenants whose messages on links are never dropped for lack of room. */
  readonly paced: ReadonlySet<number>;
}

const POSTED = /* @__PURE__ */ new Slab(BURST_SLAB_BYTES);

export class BoundEffects implements DirectoryEffects {
  readonly #tenant: number;
  readonly #tenants: number;
  readonly #peers: Peers;
  readonly #registry: WireRegistry;
  readonly #outbox: Outbox;
  readonly #exchanges: Exchanges;
  readonly #links: Links;
  readonly #fallback: TcpFallback;
  readonly #sessions: Sessions;
  readonly #call: NodeCall;
  readonly #isPaced: boolean;
  /** The last message that was sent on a link. Cached, because most go to several peers. */
  #linked: Outgoing | undefined;
  /** The last posted message. All sessions that send it share its bytes. */
  #posted: Message | undefined;
  #postedBytes: Uint8Array | undefined;

  constructor(tenant: number, parts: BoundEffectsParts) {
    this.#tenant = tenant;
    this.#tenants = parts.tenants;
    this.#peers = parts.peers;
    this.#registry = parts.registry;
    this.#outbox = parts.outbox;
    this.#exchanges = parts.exchanges;
    this.#links = parts.links;
    this.#fallback = parts.fallback;
    this.#sessions = parts.sessions;
    this.#call = parts.call;
    this.#isPaced = parts.paced.has(tenant);
  }

  send(peer: PeerId, message: Message, second?: Message): void {
    const to = this.#peers.addressOf(peer);
    this.#outbox.send(this.#tenant, to, peer, message, this.#call, second);
  }

  sendTo(address: Address, message: Message, more?: "alone" | Message): void {
    if (more === "alone") this.#outbox.sendAlone(this.#tenant, address, message, this.#call);
    else this.#outbox.send(this.#tenant, address, NO_PEER, message, this.#call, more);
  }

  gossip(peer: PeerId): void {
    this.#outbox.gossip(peer, this.#call);
  }

  offer(message: Message, transmits: number, key: string): void {
    this.#outbox.offer(this.#tenant, message, transmits, key, this.#call);
  }

  dial(exchange: ExchangeId, to: Address): void {
    this.#exchanges.dial(this.#tenant, exchange, to, this.#call);
  }

  write(exchange: ExchangeId, bytes: Uint8Array): void {
    this.#exchanges.write(this.#tenant, exchange, bytes, this.#call);
  }

  writePart(exchange: ExchangeId, part: StreamPart): void {
    this.#exchanges.writePart(this.#tenant, exchange, part, this.#call);
  }

  finish(exchange: ExchangeId): void {
    this.#exchanges.finish(this.#tenant, exchange, this.#call);
  }

  abort(exchange: ExchangeId): void {
    this.#exchanges.abort(this.#tenant, exchange, this.#call);
  }

  link(peer: PeerId): void {
    this.#links.hold(this.#tenant, peer, this.#call);
  }

  sendLinked(peer: PeerId, message: Message): void {
    if (this.#linked?.message !== message) {
      this.#linked = new Outgoing(this.#registry.typeOf(this.#tenant, message), message);
    }
    this.#links.writer.send(peer, this.#linked, this.#isPaced, this.#call);
  }

  awaitLink(peer: PeerId): void {
    this.#links.writer.awaitFree(this.#tenant, peer);
  }

  unlink(peer: PeerId): void {
    this.#links.release(this.#tenant, peer, this.#call);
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

  isRelayed(peer: PeerId): boolean {
    return this.#sessions.isRelayed(peer);
  }

  hurry(peer: PeerId): void {
    this.#sessions.hurry(peer);
  }

  signal(signal: NodeSignal): void {
    this.#sessions.handleSignal(signal);
    this.#fallback.handleSignal(signal, this.#call);
    this.#outbox.handleSignal(signal, this.#call);
    for (let other = 0; other < this.#tenants; other++) {
      if (other !== this.#tenant) this.#call.deliver(other, { type: "signal", signal });
    }
  }

  signalDirectory(input: DirectoryInput): void {
    this.#call.deliverDirectory(this.#tenant, input);
  }

  notify(event: NodeEvent): void {
    this.#call.host.notify(event);
  }

  drop(reason: string): void {
    this.#call.drop(reason);
  }
}
