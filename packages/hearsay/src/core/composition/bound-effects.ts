/**
 * The implementation of `TenantEffects`: one object for each tenant, bound to its index.
 * @module
 */
import { BURST_SLAB_BYTES, MAIN_FLOW, NO_PEER, Slab } from "../kernel/index.ts";
import type { Address, DirectoryEffects, DirectoryInput, ExchangeId } from "../kernel/index.ts";
import type { Message, NodeEvent, NodeSignal, PeerId, Peers, StreamPart } from "../kernel/index.ts";
import type { Command, Tenant } from "../kernel/index.ts";
import type { Exchanges } from "./exchanges.ts";
import type { Links } from "./links.ts";
import type { NodeCall } from "./node-call.ts";
import type { Outbox } from "./outbox.ts";
import { Outgoing } from "./packet.ts";
import type { Sessions } from "./sessions/sessions.ts";
import type { TcpFallback } from "./tcp-fallback.ts";
import type { WireRegistry } from "./wire-registry.ts";

/** The parts of a node that effects reach. */
export interface BoundEffectsParts {
  readonly tenants: readonly Tenant[];
  readonly peers: Peers;
  readonly registry: WireRegistry;
  readonly outbox: Outbox;
  readonly exchanges: Exchanges;
  readonly links: Links;
  readonly fallback: TcpFallback;
  readonly sessions: Sessions;
  readonly call: NodeCall;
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
    this.#tenants = parts.tenants.length;
    this.#peers = parts.peers;
    this.#registry = parts.registry;
    this.#outbox = parts.outbox;
    this.#exchanges = parts.exchanges;
    this.#links = parts.links;
    this.#fallback = parts.fallback;
    this.#sessions = parts.sessions;
    this.#call = parts.call;
    this.#isPaced = parts.tenants[tenant]?.wire.isPaced === true;
  }

  send(peer: PeerId, message: Message, second?: Message): void {
    const to = this.#peers.addressOf(peer);
    this.#outbox.send(this.#tenant, to, peer, message, second);
  }

  sendTo(address: Address, message: Message, more?: "alone" | Message): void {
    if (more === "alone") this.#outbox.sendAlone(this.#tenant, address, message);
    else this.#outbox.send(this.#tenant, address, NO_PEER, message, more);
  }

  gossip(peer: PeerId): void {
    this.#outbox.gossip(peer);
  }

  offer(message: Message, transmits: number, key: string): void {
    this.#outbox.offer(this.#tenant, message, transmits, key);
  }

  dial(exchange: ExchangeId, to: Address): void {
    this.#exchanges.dial(this.#tenant, exchange, to);
  }

  write(exchange: ExchangeId, bytes: Uint8Array): void {
    this.#exchanges.write(this.#tenant, exchange, bytes);
  }

  writePart(exchange: ExchangeId, part: StreamPart): void {
    this.#exchanges.writePart(this.#tenant, exchange, part);
  }

  finish(exchange: ExchangeId): void {
    this.#exchanges.finish(this.#tenant, exchange);
  }

  abort(exchange: ExchangeId): void {
    this.#exchanges.abort(this.#tenant, exchange);
  }

  link(peer: PeerId): void {
    this.#links.hold(this.#tenant, peer);
  }

  sendLinked(peer: PeerId, message: Message): void {
    if (this.#linked?.message !== message) {
      this.#linked = new Outgoing(this.#registry.typeOf(this.#tenant, message), message);
    }
    this.#links.send(peer, this.#linked, this.#isPaced);
  }

  awaitLink(peer: PeerId): void {
    this.#links.awaitFree(this.#tenant, peer);
  }

  unlink(peer: PeerId): void {
    this.#links.release(this.#tenant, peer);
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
    this.#fallback.handleSignal(signal);
    this.#outbox.handleSignal(signal);
    for (let other = 0; other < this.#tenants; other++) {
      if (other !== this.#tenant) this.#call.deliver(other, { type: "signal", signal });
    }
  }

  signalDirectory(input: DirectoryInput): void {
    this.#call.deliverDirectory(this.#tenant, input);
  }

  notify(event: NodeEvent): void {
    this.#call.notify(event);
  }

  command(tenant: string, command: Command): void {
    this.#call.deliverCommand(tenant, command);
  }

  drop(reason: string): void {
    this.#call.drop(reason);
  }
}
