/**
 * The live members that have a directory, each with its position on the hash ring and its zone.
 * @module
 */
import { HAS_DIRECTORY, LazyMap, PeerSet } from "../../core/kernel/index.ts";
import type { DegradedMembers, MemberPlaces, PeerId, Peers } from "../../core/kernel/index.ts";
import { EVERY_ZONE, MulticastTree, ringPlaceOf, WHOLE_RING } from "../../core/multicast/index.ts";
import type { Place } from "../../core/multicast/index.ts";

export class MemberRing implements MemberPlaces {
  zone = "";
  /** The largest number of members so far. A partition can remove all of them at once. */
  largestSize = 0;
  readonly #self: string;
  readonly #place: number;
  readonly #peers: Peers;
  readonly #lookUpZone: (member: string) => string;
  readonly #degraded: DegradedMembers | undefined;
  private readonly members: PeerSet;
  /** The zone of each member that has one. */
  private readonly zones = new LazyMap<PeerId, string>();
  /** A cache of places by slot of the peer table. It stays empty until a protocol needs a tree. */
  readonly #places: (Place | undefined)[] = [];
  #tree: MulticastTree | undefined;

  constructor(
    self: string,
    peers: Peers,
    lookUpZone: (member: string) => string,
    degraded?: DegradedMembers,
  ) {
    this.#degraded = degraded;
    this.members = new PeerSet(peers);
    this.#self = self;
    this.#place = ringPlaceOf(self);
    this.#peers = peers;
    this.#lookUpZone = lookUpZone;
  }

  get size(): number {
    return this.members.size;
  }

  get peers(): Iterable<PeerId> {
    return this.members.all;
  }

  /** The multicast tree that spans all members. */
  get tree(): MulticastTree {
    return (this.#tree ??= new MulticastTree(this.members.all, this));
  }

  /** Whether the tree has relays, which is the case with many members or with several zones. */
  get hasRelays(): boolean {
    return this.tree.branches(EVERY_ZONE).some(({ reach }) => reach > 0);
  }

  has(peer: PeerId): boolean {
    return this.members.has(peer);
  }

  named(name: string): PeerId | undefined {
    return this.members.named(name);
  }

  zoneOf(peer: PeerId): string {
    return this.zones.get(peer) ?? "";
  }

  distanceTo(peer: PeerId): number {
    return this.placeOf(peer).distance;
  }

  placeOf(peer: PeerId): Place {
    const slot = this.#peers.slotOf(peer);
    const known = this.#places[slot];
    if (known?.peer === peer) return known;
    if (!this.has(peer)) return { peer, zone: "", distance: 0 };
    const ahead = ringPlaceOf(this.#peers.nameOf(peer)) - this.#place + WHOLE_RING;
    const place = { peer, zone: this.zoneOf(peer), distance: ahead % WHOLE_RING };
    while (this.#places.length < slot) this.#places.push(undefined);
    this.#places[slot] = place;
    return place;
  }

  isDegraded(peer: PeerId): boolean {
    const names = this.#degraded?.names;
    if (names === undefined || names.size === 0) return false;
    return this.has(peer) && names.has(this.#peers.nameOf(peer));
  }

  /**
   * Adds a live member that is not on the ring yet, if it has a directory. Returns whether the
   * member is on the ring.
   */
  add(peer: PeerId): boolean {
    if (this.#peers.understands(peer, HAS_DIRECTORY)) {
      this.members.add(peer);
      this.largestSize = Math.max(this.largestSize, this.size);
      this.#renewZoneOf(peer);
      this.#tree?.add(peer);
    }
    return this.has(peer);
  }

  remove(peer: PeerId): void {
    if (!this.has(peer)) return;
    this.#tree?.remove(peer);
    this.members.delete(peer);
    this.zones.delete(peer);
    this.#forgetPlace(peer);
  }

  /** Reads the zones again. Returns whether any zone has changed. */
  renewZones(): boolean {
    const own = this.#lookUpZone(this.#self);
    let hasChanged = own !== this.zone;
    this.zone = own;
    for (const peer of this.members.all) if (this.#renewZoneOf(peer)) hasChanged = true;
    if (hasChanged) this.#tree = undefined;
    return hasChanged;
  }

  #forgetPlace(peer: PeerId): void {
    const slot = this.#peers.slotOf(peer);
    if (slot < this.#places.length) this.#places[slot] = undefined;
  }

  /** Returns whether the zone has changed. */
  #renewZoneOf(peer: PeerId): boolean {
    const zone = this.#lookUpZone(this.#peers.nameOf(peer));
    if (zone === this.zoneOf(peer)) return false;
    this.#forgetPlace(peer);
    if (zone === "") this.zones.delete(peer);
    else this.zones.set(peer, zone);
    return true;
  }
}
