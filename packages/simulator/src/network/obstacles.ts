/**
 * Obstacles in the network: its topology, cut links, firewalls, MTUs and clogged links.
 *
 *     reach        drops all traffic; see reach.ts
 *     block        drops UDP or TCP
 *     reject       drops UDP and TCP, and answers the sender of a stream segment
 *     mtu          silently drops larger datagrams
 *     black hole   drops larger packets: a datagram is lost, and a stream stalls
 *     clog         holds all traffic until the link is unclogged
 *
 * @module
 */
import type { Protocol, Rejection } from "./place.ts";
import { Reach } from "./reach.ts";
import { WayMap } from "./ways.ts";
import type { Way } from "./ways.ts";

export class Obstacles {
  readonly reach: Reach = new Reach();
  readonly #blocked: Readonly<Record<Protocol, WayMap<Rejection | "drop">>> = {
    udp: new WayMap(),
    tcp: new WayMap(),
  };
  readonly #clogged = new WayMap<true>();
  /** The maximum size of a datagram on each link, in bytes. */
  readonly #mtu = new WayMap<number>();
  /** The maximum size of a datagram or stream segment on each link, in bytes. */
  readonly #blackHoles = new WayMap<number>();

  get areNone(): boolean {
    const { udp, tcp } = this.#blocked;
    const areOpen = udp.size === 0 && tcp.size === 0 && this.#mtu.size === 0;
    return this.reach.isWhole && areOpen && this.#clogged.size === 0 && this.#blackHoles.size === 0;
  }

  block(protocol: Protocol, ways: readonly Way[]): void {
    for (const way of ways) this.#blocked[protocol].set(way, "drop");
  }

  reject(answer: Rejection, ways: readonly Way[]): void {
    this.block("udp", ways);
    for (const way of ways) this.#blocked.tcp.set(way, answer);
  }

  /** Unblocks these links, and all links that they include. */
  unblock(protocol: Protocol, ways: readonly Way[]): void {
    for (const way of ways) this.#blocked[protocol].deleteWithin(way);
  }

  clog(ways: readonly Way[]): void {
    for (const way of ways) this.#clogged.set(way, true);
  }

  /** Unclogs these links, and all links that they include. */
  unclog(ways: readonly Way[]): void {
    for (const way of ways) this.#clogged.deleteWithin(way);
  }

  /** Removes the clog that covers exactly these links. */
  endClog(ways: readonly Way[]): void {
    for (const way of ways) this.#clogged.delete(way);
  }

  /**
   * Sets the maximum datagram size for these links and all links that they include. `undefined`
   * removes the limit.
   */
  narrow(bytes: number | undefined, ways: readonly Way[]): void {
    setLimit(this.#mtu, bytes, ways);
  }

  /** Like `narrow`, but limits both datagrams and stream segments. */
  setBlackHole(bytes: number | undefined, ways: readonly Way[]): void {
    setLimit(this.#blackHoles, bytes, ways);
  }

  /** Whether a black hole drops a packet of this size. */
  swallows(from: number, to: number, bytes: number): boolean {
    return from !== to && bytes > (this.#blackHoles.get(from, to) ?? Infinity);
  }

  /** Whether a datagram of this size is too large for this link. */
  cutsOff(from: number, to: number, bytes: number): boolean {
    if (this.swallows(from, to, bytes)) return true;
    return from !== to && bytes > (this.#mtu.get(from, to) ?? Infinity);
  }

  blocks(protocol: Protocol, from: number, to: number): boolean {
    return from !== to && this.#blocked[protocol].get(from, to) !== undefined;
  }

  /** Returns the firewall's answer to a stream segment. A cut or clogged link hides the firewall. */
  rejection(from: number, to: number): Rejection | undefined {
    const answer = this.#blocked.tcp.get(from, to);
    if (from === to || answer === undefined || answer === "drop") return undefined;
    const isReached = this.reach.reaches(from, to) && this.reach.reaches(to, from);
    return isReached && !this.clogs(from, to) ? answer : undefined;
  }

  clogs(from: number, to: number): boolean {
    return from !== to && this.#clogged.get(from, to) === true;
  }

  /** Whether traffic of this protocol passes without being blocked or held. */
  lets(protocol: Protocol, from: number, to: number): boolean {
    if (!this.reach.reaches(from, to)) return false;
    return !this.blocks(protocol, from, to) && !this.clogs(from, to);
  }
}

function setLimit(limits: WayMap<number>, bytes: number | undefined, ways: readonly Way[]): void {
  for (const way of ways) {
    limits.deleteWithin(way);
    if (bytes !== undefined) limits.set(way, bytes);
  }
}
