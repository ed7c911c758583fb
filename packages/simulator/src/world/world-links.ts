/**
 * Faults of the network between the nodes of a world, by their names.
 *
 *     world.links.clog(way(["a"], ["b"]), 2000);
 *     world.links.block("udp", around("c"));
 *     world.links.bridge([["a", "b"], ["c"], ["d", "e"]]);
 *     world.links.calm();
 *
 * @see network.ts
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Latency } from "../network/distributions.ts";
import { EVERY_WAY } from "../network/network.ts";
import type { Network } from "../network/network.ts";
import type { Obstacles } from "../network/obstacles.ts";
import { around, EVERYWHERE } from "../network/place.ts";
import type { Place, Protocol } from "../network/place.ts";
import type { Shape } from "../network/reach.ts";
import { ANY_HOST } from "../network/ways.ts";
import type { Way } from "../network/ways.ts";

/** What the links need of their world. */
export interface LinkSurroundings {
  /** @throws HearsayError if there is no such node */
  indexOf(name: string): number;
  after(ms: number, act: () => void): void;
  /** Called when something may get through again. */
  freed(): void;
}

export class WorldLinks {
  readonly #network: Network;
  readonly #around: LinkSurroundings;
  /** The latest clog of each place. An earlier one with a time limit must not end it. */
  readonly #clogs = new Map<string, number>();
  #clogCount = 0;

  constructor(network: Network, surroundings: LinkSurroundings) {
    this.#network = network;
    this.#around = surroundings;
  }

  /**
   * Sets the latency: a number of ms, a range `[least, most]`, `{ type: "exponential", meanMs,
   * leastMs }`, or `{ type: "lognormal", medianMs, sigma }`. @throws HearsayError `ERR_OPTION`
   */
  setLatency(latencyMs: Latency, place: Place = EVERYWHERE): void {
    this.#network.setLatency(latencyMs, this.#ways(place));
  }

  /**
   * Share of datagrams that are lost. Streams deliver lost data later. @throws HearsayError
   * `ERR_OPTION`
   */
  setLoss(loss: number, place: Place = EVERYWHERE): void {
    this.#network.setLoss(loss, this.#ways(place));
  }

  /**
   * Bits per second for each direction, with a queue of 64 KiB; `undefined` removes the limit.
   * @throws HearsayError `ERR_OPTION`
   */
  setBandwidth(bitsPerSecond: number | undefined, place: Place = EVERYWHERE): void {
    this.#network.setBandwidth(bitsPerSecond, this.#ways(place));
  }

  /**
   * Larger datagrams are lost without a message; `undefined` removes the limit. @throws
   * HearsayError `ERR_OPTION`
   */
  setMtu(bytes: number | undefined, place: Place = EVERYWHERE): void {
    this.#network.setMtu(bytes, this.#ways(place));
  }

  /**
   * Additional ms, uniform from 0, so that datagrams overtake each other. @throws HearsayError
   * `ERR_OPTION`
   */
  setJitter(ms: number): void {
    this.#network.setJitter(ms);
  }

  /** Share of datagrams that arrive twice. @throws HearsayError `ERR_OPTION` */
  setDuplication(share: number): void {
    this.#network.mischief.set("duplicate", share);
  }

  /**
   * Share of datagrams after which one of the last 256 arrives again. @throws HearsayError
   * `ERR_OPTION`
   */
  setReplay(share: number): void {
    this.#network.mischief.set("replay", share);
  }

  /**
   * Share of datagrams with one to four changed bytes. The checksum of UDP is off. @throws
   * HearsayError `ERR_OPTION`
   */
  setCorruption(share: number): void {
    this.#network.mischief.set("corrupt", share);
  }

  /** Groups cannot reach each other. A node in no group reaches all. Replaces an earlier shape. */
  partition(groups: readonly (readonly string[])[]): void {
    this.#shape("partition", groups);
  }

  /** A group reaches only itself and its neighbours in the list. Replaces an earlier shape. */
  bridge(groups: readonly (readonly string[])[]): void {
    this.#shape("bridge", groups);
  }

  /**
   * Each node reaches only its two neighbours in the list; the last one is next to the first.
   * Replaces an earlier shape.
   */
  ring(names: readonly string[]): void {
    if (names.length < 3) throw optionError("names", "three nodes or more", names.join(" "));
    this.#shape(
      "ring",
      names.map((name) => [name]),
    );
  }

  /** Cuts these nodes off from all others. */
  isolate(names: readonly string[]): void {
    this.cut(around(...names));
  }

  /** Nothing gets through here any more. */
  cut(place: Place): void {
    const ways = this.#ways(place);
    this.#network.obstruct(({ reach }) => reach.cut(ways));
  }

  /** Ends cuts; without a place, also the shape. Waiting data of streams is then sent. */
  repair(place: Place = EVERYWHERE): void {
    const ways = this.#ways(place);
    this.#free(({ reach }) => {
      if (ways === EVERY_WAY) reach.repair();
      else reach.mend(ways);
    });
  }

  /**
   * Packets wait here, up to 1000 in each direction, until `unclog` or for `forMs`. Then they
   * arrive together.
   */
  clog(place: Place = EVERYWHERE, forMs?: number): void {
    const ways = this.#ways(place);
    this.#network.obstruct((obstacles) => obstacles.clog(ways));
    const key = JSON.stringify(place);
    const count = ++this.#clogCount;
    this.#clogs.set(key, count);
    if (forMs === undefined) return;
    this.#around.after(forMs, () => {
      if (this.#clogs.get(key) !== count) return;
      this.#free((obstacles) => obstacles.endClog(ways));
    });
  }

  /** Ends clogs: everything that waits continues. */
  unclog(place: Place = EVERYWHERE): void {
    const ways = this.#ways(place);
    this.#free((obstacles) => obstacles.unclog(ways));
  }

  /** Blocks a protocol (`udp` or `tcp`), as a firewall does. */
  block(protocol: Protocol, place: Place = EVERYWHERE): void {
    const ways = this.#ways(place);
    this.#network.obstruct((obstacles) => obstacles.block(protocol, ways));
  }

  /** Ends such blocks; without a protocol, for both. */
  unblock(protocol?: Protocol, place: Place = EVERYWHERE): void {
    const ways = this.#ways(place);
    this.#free((obstacles) => {
      if (protocol !== "tcp") obstacles.unblock("udp", ways);
      if (protocol !== "udp") obstacles.unblock("tcp", ways);
    });
  }

  /** Whether streams pass between two nodes now, in both directions. */
  connects(one: string, other: string): boolean {
    const [a, b] = [this.#around.indexOf(one), this.#around.indexOf(other)];
    return this.#network.carriesStreams(a, b) && this.#network.carriesStreams(b, a);
  }

  /** Ends all faults, and restores the first latency. */
  calm(): void {
    this.#network.calm();
    this.#around.freed();
  }

  #shape(shape: Shape, groups: readonly (readonly string[])[]): void {
    const hosts = groups.map((names) => names.map((name) => this.#around.indexOf(name)));
    this.#free(({ reach }) => reach.shape(shape, hosts));
  }

  /** Makes a change after which something may get through again. */
  #free(change: (obstacles: Obstacles) => void): void {
    this.#network.obstruct(change);
    this.#around.freed();
  }

  #ways(place: Place): readonly Way[] {
    if (place.kind === "everywhere") return EVERY_WAY;
    const indices = (names: readonly string[]): number[] => {
      return names.map((name) => this.#around.indexOf(name));
    };
    if (place.kind === "nodes") {
      return indices(place.names).flatMap((host): Way[] => [
        [host, ANY_HOST],
        [ANY_HOST, host],
      ]);
    }
    const [from, to] = [indices(place.from), indices(place.to)];
    const there = from.flatMap((a) => to.map((b): Way => [a, b]));
    return place.both ? [...there, ...there.map(([a, b]): Way => [b, a])] : there;
  }
}
