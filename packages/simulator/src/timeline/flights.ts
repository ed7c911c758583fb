/**
 * The messages that have been sent and have not arrived. A message is one entry, whose fate is
 * filled in later.
 *
 *     sent ─┬─▶ arrived
 *           ├─▶ lost        the network has dropped its datagram
 *           └─▶ given up    its process, session or stream has ended; it may still arrive
 *
 * Nothing on the wire identifies a message, so an arrival is matched with the oldest message that
 * has the same sender, receiver and bytes.
 * @module
 */
import type { Logged } from "./entry.ts";

export interface Flight {
  readonly entry: Logged;
  readonly key: string;
  readonly carrier: "datagram" | "link" | "session" | "exchange";
  readonly ticket?: number | undefined;
}

export class Flights {
  /** The flights by sender and receiver, and then by key, oldest first. */
  readonly #routes = new Map<string, Map<string, Flight[]>>();
  readonly #byEntry = new Map<Logged, Flight>();

  add(flight: Flight): void {
    const { entry, key } = flight;
    const name = routeOf(entry.node, entry.to);
    const route = this.#routes.get(name) ?? new Map<string, Flight[]>();
    const flights = route.get(key) ?? [];
    flights.push(flight);
    this.#routes.set(name, route.set(key, flights));
    this.#byEntry.set(entry, flight);
  }

  /** Returns the entry of the message that has arrived, if its sending was seen. */
  find(from: string, to: string, key: string): Logged | undefined {
    const flights = this.#routes.get(routeOf(from, to))?.get(key);
    return (flights?.find(({ entry }) => entry.lost === undefined) ?? flights?.at(-1))?.entry;
  }

  arrive(entry: Logged, at: number): void {
    entry.arrivedAt = at;
    entry.lost = undefined;
    this.forget(entry);
  }

  lose(entry: Logged, why: string): void {
    entry.lost = why;
    entry.arrivedAt = undefined;
    this.forget(entry);
  }

  /** Marks the chosen messages as lost until they arrive. Without a route, all are candidates. */
  giveUp(why: string, isChosen: (flight: Flight) => boolean, route?: [string, string]): void {
    const flights = route
      ? [...(this.#routes.get(routeOf(...route))?.values() ?? [])].flat()
      : this.#byEntry.values();
    for (const flight of flights) if (isChosen(flight)) giveUp(flight.entry, why);
  }

  forget(entry: Logged): void {
    const flight = this.#byEntry.get(entry);
    if (flight === undefined) return;
    this.#byEntry.delete(entry);
    const name = routeOf(entry.node, entry.to);
    const route = this.#routes.get(name) as Map<string, Flight[]>;
    const flights = route.get(flight.key) as Flight[];
    flights.splice(flights.indexOf(flight), 1);
    if (flights.length === 0) route.delete(flight.key);
    if (route.size === 0) this.#routes.delete(name);
  }
}

/** The obstacle that a message has met is the cause, and `why` is the consequence. */
export function giveUp(entry: Logged, why: string): void {
  if (entry.arrivedAt !== undefined) return;
  entry.lost ??= entry.delayedBy === undefined ? why : `${entry.delayedBy}, then ${why}`;
}

function routeOf(from: string | undefined, to: string | undefined): string {
  return `${from}\0${to}`;
}
