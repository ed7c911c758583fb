/**
 * The part of a trace that all nodes share. It adds messages to the log, and learns their fate from
 * the network.
 *
 *     node ── NodeTracer ──▶ Tracer ──▶ TimelineLog
 *     UDP, hosts ───────────▶   └─────▶ Flights
 *
 * @module
 */
import type { Datagram, DatagramTap } from "../network/udp.ts";
import type { Fleet } from "../world/fleet.ts";
import type { Content } from "./contents.ts";
import type { Logged } from "./entry.ts";
import { Flights } from "./flights.ts";
import type { Flight } from "./flights.ts";
import type { TimelineLog } from "./timeline-log.ts";

/** The number of recent requests whose answers get the request's name and value. */
const MAX_REQUESTS = 5000;

export interface Sending extends Omit<Flight, "entry"> {
  readonly from: string;
  readonly to: string;
  readonly protocol: string | undefined;
  readonly size: number;
}

/** One end of an exchange. */
export interface TracedExchange {
  readonly node: string;
  readonly peer: string;
  readonly protocol: string;
  readonly isDialed: boolean;
  /** The writes that the other end has not read, with the offsets at which they end. */
  readonly unread: { readonly entry: Logged; readonly end: number }[];
  head?: Uint8Array;
  written: number;
  read: number;
  other?: TracedExchange;
}

export class Tracer implements DatagramTap {
  readonly log: TimelineLog;
  readonly flights: Flights = new Flights();
  /** The exchanges that were dialed and whose other end is not known yet, oldest first. */
  readonly dials: Set<TracedExchange> = new Set();
  /** The messages of the packet that a node is passing to its transport. */
  leaving: readonly Logged[] = [];
  /** The messages of the datagram that a node is opening. */
  opening: readonly Logged[] = [];
  readonly #fleet: Fleet;
  readonly #datagrams = new WeakMap<Datagram, readonly Logged[]>();
  readonly #requests = new Map<string, Content>();

  constructor(log: TimelineLog, fleet: Fleet) {
    this.log = log;
    this.#fleet = fleet;
    fleet.udp.tap = this;
    log.whenDropped((entry) => this.flights.forget(entry));
  }

  get now(): number {
    return this.#fleet.timeline.now;
  }

  sent(content: Content, sending: Sending): Logged {
    const { from: node, to, protocol, key, carrier, ticket } = sending;
    const { type, name, fields, bytes } = content;
    const delayedBy = this.#obstacleOf(sending);
    const entry = this.log.trace(
      { kind: "message", type, node, to, protocol, name, fields, delayedBy },
      bytes,
    );
    this.flights.add({ entry, key, carrier, ticket });
    return entry;
  }

  /** Remembers a request under a key, or gives a later message about it the request's name. */
  aboutRequest(key: string, content: Content): Content {
    if (content.type === "request") {
      this.#requests.delete(key);
      this.#requests.set(key, content);
      // Finding the oldest key scans the deleted keys, so many keys are removed at once.
      if (this.#requests.size === 2 * MAX_REQUESTS) {
        for (const old of this.#requests.keys().take(MAX_REQUESTS)) this.#requests.delete(old);
      }
      return content;
    }
    const request = this.#requests.get(key);
    if (request === undefined) return content;
    const { value, key: routingKey } = request.fields;
    const fields = {
      ...content.fields,
      ...(routingKey !== undefined && { key: routingKey }),
      ...(value !== undefined && { request: value }),
    };
    return { ...content, name: request.name, fields, bytes: content.bytes + request.bytes };
  }

  /** A datagram that has left its sender is not affected by the sender's end. */
  killed(name: string): void {
    this.flights.giveUp(`${name} was killed`, ({ entry, carrier }) => {
      return entry.to === name || (entry.node === name && carrier !== "datagram");
    });
  }

  // The network calls the following methods.

  carried(datagram: Datagram): void {
    this.#datagrams.set(datagram, this.leaving);
    this.leaving = [];
  }

  lost(why: string, datagram?: Datagram): void {
    const entries = datagram === undefined ? this.leaving : this.#datagrams.get(datagram);
    for (const entry of entries ?? []) this.flights.lose(entry, why);
    this.leaving = [];
  }

  reading(datagram: Datagram | undefined): void {
    this.opening = (datagram && this.#datagrams.get(datagram)) ?? [];
  }

  #obstacleOf({ from, to, carrier, size }: Sending): string | undefined {
    const [sender, receiver] = [this.#fleet.find(from), this.#fleet.find(to)];
    if (sender === undefined || receiver === undefined) return undefined;
    const protocol = carrier === "datagram" ? "udp" : "tcp";
    const obstacle = this.#fleet.network.obstacle(protocol, sender.index, receiver.index, size);
    if (obstacle !== undefined) return obstacle;
    if (!receiver.alive) return `${to} is down`;
    return receiver.loop.isPaused ? `${to} is paused` : undefined;
  }
}
