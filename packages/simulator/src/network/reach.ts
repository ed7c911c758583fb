/**
 * Decides which hosts can reach each other, with any protocol.
 *
 *     partition   a b │ c d          no host reaches another group
 *     bridge      a b ─ c ─ d e      a group reaches only the adjacent groups
 *     ring        a ─ b ─ c ─ d ─ a  each group reaches its two neighbours
 *     separation  a b │ c d          a partition in addition to the topology
 *     cut         a ──✕──▶ b         one direction is down, in addition to the topology
 *     flap        a ──?──▶ b         a link that repeatedly goes down and up
 *
 * Hosts are identified by their indexes. A host that is in no group of the topology reaches all
 * other hosts.
 * @module
 */
import { ANY_HOST, WayMap } from "./ways.ts";
import type { Way } from "./ways.ts";

export type Shape = "partition" | "bridge" | "ring";

/** Links that go down and up together. The flap ends when all its links have been removed. */
export interface Flap {
  readonly ways: WayMap<true>;
  isDown: boolean;
}

export class Reach {
  #places = new Map<number, number>();
  #count = 0;
  #shape: Shape = "partition";
  readonly #partitions = new WayMap<true>();
  /**
   * Flaps are stored separately from cuts, so that a flapping link that comes up again does not
   * undo a cut.
   */
  readonly #flaps = new Set<Flap>();
  /** The group of each host, for each separation. */
  readonly #separations = new Set<ReadonlyMap<number, number>>();

  /** Whether every host can reach every other host. */
  get isWhole(): boolean {
    return (
      this.#places.size + this.#separations.size + this.#partitions.size + this.#flaps.size === 0
    );
  }

  /** Sets the topology from groups of hosts, and replaces any earlier topology. */
  shape(shape: Shape, groups: readonly (readonly number[])[]): void {
    this.#places = placesOf(groups);
    this.#count = groups.length;
    this.#shape = shape;
  }

  /** Separates groups of hosts until the returned function is called. */
  separate(groups: readonly (readonly number[])[]): () => void {
    const places = placesOf(groups);
    this.#separations.add(places);
    return () => this.#separations.delete(places);
  }

  cut(ways: readonly Way[]): void {
    for (const way of ways) this.#partitions.set(way, true);
  }

  /**
   * Creates a flap of these links, which replaces their earlier flaps. The caller toggles `isDown`.
   */
  flap(ways: readonly Way[]): Flap {
    this.#endFlaps(ways);
    const flap = { ways: new WayMap<true>(), isDown: false };
    for (const way of ways) flap.ways.set(way, true);
    this.#flaps.add(flap);
    return flap;
  }

  /** Restores these cut or flapping links. */
  mend(ways: readonly Way[]): void {
    for (const way of ways) this.#partitions.deleteWithin(way);
    this.#endFlaps(ways);
  }

  /** Removes the topology and restores all cut links. */
  repair(): void {
    this.#places.clear();
    this.#separations.clear();
    this.#partitions.clear();
    this.#endFlaps([[ANY_HOST, ANY_HOST]]);
  }

  reaches(from: number, to: number): boolean {
    if (from === to) return true;
    if (this.#partitions.get(from, to) === true) return false;
    for (const { isDown, ways } of this.#flaps) if (isDown && ways.get(from, to)) return false;
    for (const places of this.#separations) {
      if (places.has(from) && places.has(to) && places.get(from) !== places.get(to)) return false;
    }
    const own = this.#places.get(from);
    const other = this.#places.get(to);
    if (own === undefined || other === undefined || own === other) return true;
    const apart = Math.abs(own - other);
    if (this.#shape === "ring") return apart === 1 || apart === this.#count - 1;
    return this.#shape === "bridge" && apart === 1;
  }

  #endFlaps(ways: readonly Way[]): void {
    for (const flap of this.#flaps) {
      for (const way of ways) flap.ways.deleteWithin(way);
      if (flap.ways.size === 0) this.#flaps.delete(flap);
    }
  }
}

function placesOf(groups: readonly (readonly number[])[]): Map<number, number> {
  return new Map(groups.flatMap((hosts, place) => hosts.map((host) => [host, place])));
}
