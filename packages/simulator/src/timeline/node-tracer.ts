/**
 * Traces the messages and events of one node. It sees messages before encryption and after
 * decryption, whatever carries them.
 * @module
 */
import { crc32 } from "../../../hearsay/src/core/codec/index.ts";
import type {
  NodeObserver,
  ObservedInput,
  Packet,
} from "../../../hearsay/src/core/composition/index.ts";
import { describeThrown, encode } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  Message,
  MessageType,
  NodeEvent,
  PeerId,
  Peers,
  SessionInput,
  StreamPart,
  Tenant,
} from "../../../hearsay/src/core/kernel/index.ts";
import { contentOf } from "./contents.ts";
import type { Content } from "./contents.ts";
import type { Logged } from "./entry.ts";
import { ExchangeTracer } from "./exchange-tracer.ts";
import type { Flight } from "./flights.ts";
import { messageOf } from "./stream-messages.ts";
import { MEMBERSHIP, MEMBERSHIP_EVENTS } from "./timeline-log.ts";
import type { Tracer } from "./tracer.ts";

const REQUESTS = "requests";
/** The messages that go in the same direction as their request. */
const OF_REQUESTER: ReadonlySet<string> = new Set(["request", "more", "cancel"]);
const LOGGED_ANYWAY: ReadonlySet<string> = new Set(MEMBERSHIP_EVENTS);
/** The reasons for which a link refuses a message. */
const NOT_SENT: ReadonlySet<string> = new Set([
  "noLink",
  "noDatagrams",
  "ferryFull",
  "frameTooLarge",
  "linkBacklogFull",
]);

export class NodeTracer implements NodeObserver {
  readonly #tracer: Tracer;
  readonly #node: string;
  readonly #exchanges: ExchangeTracer;
  readonly #owners = new Map<MessageType, Tenant>();
  #tenants: readonly Tenant[] = [];
  #peers: Peers | undefined;
  /** The message that is being decoded, until its protocol gets it. */
  #arriving: Logged | undefined;
  /** The messages that have just gone to a link, which may refuse them. */
  #linked: readonly Logged[] = [];

  constructor(tracer: Tracer, node: string) {
    this.#tracer = tracer;
    this.#node = node;
    this.#exchanges = new ExchangeTracer(tracer, node);
  }

  started(tenants: readonly Tenant[], peers: Peers): void {
    this.#tenants = tenants;
    this.#peers = peers;
    for (const tenant of tenants) {
      this.#tracer.log.protocols.add(tenant.name);
      for (const type of tenant.wire.messages) this.#owners.set(type, tenant);
    }
  }

  packet(to: Address, packet: Packet, carrier: "datagram" | "link"): void {
    const name = this.#nameAt(to);
    const entries = packet.parts.flatMap(({ wire, message }) => {
      return this.#sent(wire, message, name, carrier) ?? [];
    });
    if (carrier === "datagram") this.#tracer.leaving = entries;
    else this.#linked = entries;
  }

  message(
    tenant: number,
    peer: PeerId,
    message: Message,
    carrier: "link" | "session",
    ticket?: number,
  ): void {
    const wire = this.#tenant(tenant).wire.messages.find(({ type }) => type === message.type);
    const entry = wire && this.#sent(wire, message, this.#nameOf(peer), carrier, ticket);
    this.#linked = entry && carrier === "link" ? [entry] : [];
  }

  received(address: Address, bytes: Uint8Array, start: number, end: number): void {
    const { flights, now } = this.#tracer;
    const from = this.#nameAt(address);
    const encoded = bytes.subarray(start, end);
    const entry = flights.find(from, this.#node, keyOf(encoded)) ?? this.#unseen(from, encoded);
    flights.arrive(entry, now);
    this.#arriving = entry;
    this.#linked = [];
  }

  dialed(tenant: number, exchange: ExchangeId, to: Address): void {
    this.#linked = [];
    this.#exchanges.begin(this.#tenant(tenant), exchange, this.#nameAt(to), true);
  }

  wrote(tenant: number, exchange: ExchangeId, data: Uint8Array | StreamPart): void {
    this.#exchanges.wrote(this.#tenant(tenant), exchange, data);
  }

  closed(tenant: number, exchange: ExchangeId, isAborted: boolean): void {
    this.#exchanges.closed(this.#tenant(tenant), exchange, isAborted);
  }

  input(index: number, input: ObservedInput): void {
    const tenant = this.#tenant(index);
    this.#arriving = undefined;
    this.#linked = [];
    switch (input.type) {
      case "accepted":
        return this.#exchanges.begin(tenant, input.exchange, this.#nameAt(input.from), false);
      case "chunk":
      case "failed":
        return this.#exchanges.input(tenant, input);
      case "linkDown":
        return this.#giveUp(input.peer, `the link ended (${input.reason})`, ({ carrier }) => {
          return carrier === "link";
        });
      case "session":
        return this.#onSession(tenant, input.update);
      case "command":
        if (tenant.name === REQUESTS && input.command.type === "request") {
          this.#aboutRequest(`call ${this.#node}`, contentOf(input.command));
        }
        return;
      default:
    }
  }

  event(tenant: number, event: NodeEvent): void {
    const { name: protocol } = this.#tenant(tenant);
    if (protocol === MEMBERSHIP && LOGGED_ANYWAY.has(event.type)) return;
    const content = contentOf(event);
    const isOfCall = protocol === REQUESTS;
    this.#event(protocol, isOfCall ? this.#aboutRequest(`call ${this.#node}`, content) : content);
  }

  dropped(reason: string, tenant?: number): void {
    const { flights } = this.#tracer;
    if (this.#arriving !== undefined) {
      flights.lose(this.#arriving, `${this.#node} dropped it (${reason})`);
    } else if (tenant === undefined && this.#linked.length > 0 && NOT_SENT.has(reason)) {
      for (const entry of this.#linked) flights.lose(entry, `not sent (${reason})`);
    } else {
      const event = { type: "drop", reason };
      this.#event(this.#tenants[tenant ?? -1]?.name, contentOf(event));
    }
    this.#arriving = undefined;
    this.#linked = [];
  }

  refused(reason: string): void {
    const { flights, opening } = this.#tracer;
    for (const entry of opening) flights.lose(entry, `${this.#node} refused it (${reason})`);
    const event = { type: "refuse", reason };
    if (opening.length === 0) this.#event(undefined, contentOf(event));
  }

  trouble(error: Error): void {
    const { code, message } = describeThrown(error);
    const event = { type: "trouble", code, message };
    this.#event(undefined, contentOf(event));
  }

  #sent(
    wire: MessageType,
    message: Message,
    to: string,
    carrier: Flight["carrier"],
    ticket?: number,
  ): Logged | undefined {
    let bytes: Uint8Array;
    try {
      bytes = encode(wire, message);
    } catch {
      // The node fails on this message too, and reports the error.
      return undefined;
    }
    const protocol = this.#owners.get(wire)?.name;
    const from = this.#node;
    const content = this.#contentOf(protocol, messageOf([wire], bytes) ?? message, from, to);
    const sending = { from, to, protocol, carrier, ticket, key: keyOf(bytes), size: bytes.length };
    return this.#tracer.sent(content, sending);
  }

  /** Logs a message whose sending was not seen: a duplicate, or a message of another release. */
  #unseen(from: string, bytes: Uint8Array): Logged {
    const raw = { type: "bytes", size: bytes.length, bytes };
    const message = messageOf([...this.#owners.keys()], bytes);
    const owner = message && this.#tenants.find(({ wire }) => messageOf(wire.messages, bytes));
    const [protocol, to] = [owner?.name, this.#node];
    const { bytes: size, ...content } = this.#contentOf(protocol, message ?? raw, from, to);
    return this.#tracer.log.trace({ kind: "message", node: from, to, protocol, ...content }, size);
  }

  #contentOf(protocol: string | undefined, message: Message, from: string, to: string): Content {
    const content = contentOf(message);
    if (protocol !== REQUESTS) return content;
    return this.#aboutRequest(
      OF_REQUESTER.has(message.type) ? `${from} ${to}` : `${to} ${from}`,
      content,
    );
  }

  #aboutRequest(scope: string, content: Content): Content {
    const { id } = content.fields;
    return typeof id === "number" ? this.#tracer.aboutRequest(`${id} ${scope}`, content) : content;
  }

  #event(protocol: string | undefined, { bytes, ...content }: Content): void {
    this.#tracer.log.trace({ kind: "event", node: this.#node, protocol, ...content }, bytes);
  }

  #onSession({ name }: Tenant, input: SessionInput): void {
    const isOwn = ({ carrier, entry }: Flight): boolean =>
      carrier === "session" && entry.protocol === name;
    if (input.type === "sessionDown") {
      this.#giveUp(input.peer, `the session ended (${input.reason})`, isOwn);
    } else if (input.type === "recalled" && !input.wasSent) {
      const why = `${this.#node} withdrew it`;
      this.#giveUp(input.peer, why, (flight) => isOwn(flight) && flight.ticket === input.ticket);
    }
  }

  #giveUp(peer: PeerId, why: string, isChosen: (flight: Flight) => boolean): void {
    this.#tracer.flights.giveUp(why, isChosen, [this.#node, this.#nameOf(peer)]);
  }

  #tenant(index: number): Tenant {
    return this.#tenants[index] as Tenant;
  }

  #nameOf(peer: PeerId): string {
    return this.#nameAt((this.#peers as Peers).addressOf(peer));
  }

  #nameAt(address: Address): string {
    return this.#tracer.log.around.nameAt(address);
  }
}

function keyOf(bytes: Uint8Array): string {
  return `${bytes.length} ${crc32(bytes)}`;
}
