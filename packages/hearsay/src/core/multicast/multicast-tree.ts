/**
 * Determines to which members a node sends a message for a group, and how far along the ring each
 * of those members must forward it.
 *
 *     self   a   b c   d e f g       the members of this node's zone, by distance on the ring
 *           [a] [b c] [d e f g]      a, b and d receive the message, each for one subtree
 *
 * The receivers are Chord's fingers, that is, the first member beyond each power of two. A node
 * therefore has about log n receivers, which are the same for all messages, and few of them change
 * when a member joins or leaves. Subtrees are ranges of the ring and not counts of members, so no
 * member gets a second copy even if two nodes know different members. Every other zone gets one
 * copy, which is sent to a gateway.
 * @see El-Ansary, Alima, Brand, Haridi 2003, Efficient broadcast in structured P2P networks
 * @module
 */
import type { DirectoryKind, DirectoryView, MemberPlaces, PeerId, Rng } from "../kernel/index.ts";
import { WHOLE_RING } from "./ring-place.ts";

/** The reach of a message at its origin. */
export const EVERY_ZONE: number = WHOLE_RING + 1;

/** The reach of a message that its origin sends directly to each member. */
export const EACH_MEMBER: number = WHOLE_RING + 2;

/**
 * The maximum number of members of a zone up to which a multicast goes to each member directly. In
 * so small a zone, relays would save hardly any connections, and would add a hop.
 */
export const MAX_DIRECT = 12;

/**
 * The maximum number of members of a subtree up to which a relay sends to each member directly.
 * Among so few members, further relays often form a chain, which saves one or two connections and
 * adds as many hops.
 */
const MAX_DIRECT_IN_PART = 4;

/**
 * Subtrees into which a subtree is split when its first two members are both unresponsive. Many
 * members may have failed, and trying them one by one would cost a timeout for each.
 */
const DETOUR_FANOUT = 8;

export interface Place {
  readonly peer: PeerId;
  readonly zone: string;
  readonly distance: number;
}

interface TreePlaces extends MemberPlaces {
  /** Returns a place that all trees share, which saves an object for each member and tree. */
  placeOf?(peer: PeerId): Place;
}

/**
 * A receiver that forwards the message to those members of its zone that are less than `reach`
 * ahead of it on the ring.
 */
export interface Branch extends Place {
  readonly reach: number;
}

const NO_BRANCHES: readonly Branch[] = [];

/** Without relays, the places of the members on the ring do not matter. */
const NO_PLACES = { zone: "", zoneOf: (): string => "", distanceTo: (): number => 0 };

export class MulticastTree {
  readonly #places: TreePlaces;
  readonly #zone: string;
  /** All members, sorted by increasing distance. */
  readonly #ring: Place[];
  /**
   * The members of each zone, in the same order. It is `undefined` while all members are in this
   * node's zone.
   */
  #zones: Map<string, Place[]> | undefined;
  #fromOrigin: readonly Branch[] | undefined;

  /** @param members the group, without this node */
  constructor(members: Iterable<PeerId>, places: TreePlaces = NO_PLACES) {
    this.#places = places;
    this.#zone = places.zone;
    this.#ring = Array.from(members, (peer) => this.#placeOf(peer));
    this.#ring.sort((a, b) => a.distance - b.distance);
    if (this.#ring.some(({ zone }) => zone !== this.#zone)) this.#divideIntoZones();
  }

  get size(): number {
    return this.#ring.length;
  }

  /**
   * Adds a member that is not in the tree yet. The result equals a new tree that is built with this
   * member last in the list.
   */
  add(peer: PeerId): void {
    const place = this.#placeOf(peer);
    if (place.zone !== this.#zone && this.#zones === undefined) this.#divideIntoZones();
    if (this.#zones?.has(place.zone) === false) this.#zones.set(place.zone, []);
    for (const ring of [this.#ring, this.#zones?.get(place.zone)]) {
      ring?.splice(indexAt(ring, place.distance + 1), 0, place);
    }
    this.#fromOrigin = undefined;
  }

  /** Removes a member, whose zone and distance must not have changed since it was added. */
  remove(peer: PeerId): void {
    const { zone, distance } = this.#placeOf(peer);
    for (const ring of [this.#ring, this.#zones?.get(zone) ?? []]) {
      let at = indexAt(ring, distance);
      while (at < ring.length && ring[at]?.peer !== peer) at++;
      ring.splice(at, 1);
    }
    if (this.#zones?.get(zone)?.length === 0) this.#zones.delete(zone);
    this.#fromOrigin = undefined;
  }

  /**
   * Returns the receivers of a message that has arrived with this reach. Degraded and silent
   * members become leaves.
   */
  branches(reach: number, isSilent?: (peer: PeerId) => boolean): readonly Branch[] {
    if (reach === 0) return NO_BRANCHES;
    if (reach === EACH_MEMBER) return this.#ring.map(leafOf);
    const usual =
      reach === EVERY_ZONE
        ? (this.#fromOrigin ??= [...this.#gateways(), ...this.#inZone(WHOLE_RING)])
        : this.#inZone(reach);
    return this.#around(
      usual,
      (peer) => this.#places.isDegraded?.(peer) === true || isSilent?.(peer) === true,
    );
  }

  /**
   * Splits the members within `reach`, in any zone, into about `fanout` subtrees of equal size.
   * This suits datagrams, because there are no connections to save and each hop can lose the
   * message. The first subtree has a random size, so that different members forward each message.
   */
  evenBranches(reach: number, fanout: number, rng: Rng): Branch[] {
    const end = indexAt(this.#ring, reach);
    const size = Math.ceil(end / fanout);
    const branches: Branch[] = [];
    for (let at = 0, next = 1 + rng.below(Math.max(1, size)); at < end; at = next, next += size) {
      const place = this.#ring[at] as Place;
      const limit = next < end ? (this.#ring[next] as Place).distance : reach;
      branches.push({ ...place, reach: limit - place.distance });
    }
    return branches;
  }

  /**
   * Returns the branch that covers the rest of a subtree whose receiver does not forward the
   * message.
   */
  substitute({ zone, distance, reach }: Branch): Branch | undefined {
    const ring = this.#ringOf(zone);
    const next = ring[indexAt(ring, distance + 1)];
    if (next === undefined || next.distance >= distance + reach) return undefined;
    return { ...next, reach: distance + reach - next.distance };
  }

  /**
   * Returns branches that cover the same ranges of the ring, but have the avoided receivers as
   * leaves. An avoided receiver keeps the reach up to the next member, in case it knows members
   * that this node does not know.
   */
  #around(branches: readonly Branch[], isAvoided: (peer: PeerId) => boolean): readonly Branch[] {
    if (!branches.some(({ peer, reach }) => reach > 0 && isAvoided(peer))) return branches;
    return branches.flatMap((branch) => {
      const next = isAvoided(branch.peer) ? this.substitute(branch) : undefined;
      if (next === undefined) return branch;
      const rest = isAvoided(next.peer) ? this.#around(this.#split(next), isAvoided) : [next];
      return [...rest, { ...branch, reach: next.distance - branch.distance }];
    });
  }

  /** Returns the next `count` members on the ring, in any zone. */
  successors(count: number): PeerId[] {
    return this.#ring.slice(0, count).map(({ peer }) => peer);
  }

  #placeOf(peer: PeerId): Place {
    const places = this.#places;
    return (
      places.placeOf?.(peer) ?? {
        peer,
        zone: places.zoneOf(peer),
        distance: places.distanceTo(peer),
      }
    );
  }

  #divideIntoZones(): void {
    const zones = (this.#zones = new Map<string, Place[]>());
    for (const place of this.#ring) {
      if (zones.get(place.zone)?.push(place) === undefined) zones.set(place.zone, [place]);
    }
  }

  #ringOf(zone: string): readonly Place[] {
    if (this.#zones !== undefined) return this.#zones.get(zone) ?? [];
    return zone === this.#zone ? this.#ring : [];
  }

  #split({ zone, distance, reach }: Branch): Branch[] {
    const end = distance + reach;
    const ring = this.#ringOf(zone);
    const members = ring.slice(indexAt(ring, distance), indexAt(ring, end));
    const size = Math.ceil(members.length / DETOUR_FANOUT);
    return branchesUpTo(
      end,
      members.filter((_, i) => i % size === 0),
    );
  }

  #gateways(): Branch[] {
    const gateways: Branch[] = [];
    for (const [zone, [first]] of this.#zones ?? []) {
      if (zone !== this.#zone) gateways.push({ ...(first as Place), reach: WHOLE_RING });
    }
    return gateways.sort((a, b) => a.distance - b.distance || a.peer - b.peer);
  }

  #inZone(reach: number): Branch[] {
    const ring = this.#ringOf(this.#zone);
    const count = indexAt(ring, reach);
    if (reach === WHOLE_RING && count <= MAX_DIRECT) return ring.map(leafOf);
    const fingers: Place[] = [];
    for (let at = 0, power = 1; at < count;) {
      const place = ring[at] as Place;
      fingers.push(place);
      while (power <= place.distance) power *= 2;
      at = count > MAX_DIRECT_IN_PART ? indexAt(ring, power) : at + 1;
    }
    // Send to the farthest receiver first, because its subtree is the largest.
    return branchesUpTo(reach, fingers).toReversed();
  }
}

/** The number of members that are nearer than `distance`. */
function indexAt(ring: readonly Place[], distance: number): number {
  let [low, high] = [0, ring.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((ring[middle] as Place).distance < distance) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * A directory that maintains the trees of large groups incrementally, so that a change does not
 * require sorting the group again.
 */
export interface GroupDirectory extends DirectoryView {
  treeOf?(kind: DirectoryKind, name: string): MulticastTree;
}

/**
 * The tree over the other members that have a name open. It is valid until those members or their
 * zones change.
 */
export function groupTree(
  directory: GroupDirectory,
  kind: DirectoryKind,
  name: string,
): MulticastTree {
  return (
    directory.treeOf?.(kind, name) ??
    new MulticastTree(directory.membersWith(kind, name), directory)
  );
}

/**
 * Builds branches in which each receiver covers the ring up to the next receiver, and the last
 * receiver covers it up to `end`.
 */
function branchesUpTo(end: number, receivers: readonly Place[]): Branch[] {
  return receivers.map(({ peer, zone, distance }, i) => {
    return { peer, zone, distance, reach: (receivers[i + 1]?.distance ?? end) - distance };
  });
}

function leafOf({ peer, zone, distance }: Place): Branch {
  return { peer, zone, distance, reach: 0 };
}
