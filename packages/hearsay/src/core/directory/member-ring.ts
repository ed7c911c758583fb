/**
 * The living members that have a directory, each with its place and zone.
 * @module
 */
import { HAS_DIRECTORY } from "../kernel/index.ts";
import type { MemberPlaces, PeerId, Peers } from "../kernel/index.ts";
import { EVERY_ZONE, MulticastTree, ringPlaceOf, WHOLE_RING } from "../multicast/index.ts";

export class MemberRing implements MemberPlaces {
  zone = "";
  readonly #self: string;
  readonly #place: number;
  readonly #peers: Peers;
  readonly #lookUpZone: (member: string) => string;
  private readonly members = new Map<PeerId, { readonly distance: number; zone: string }>();
  private readonly byName = new Map<string, PeerId>();
  #tree: MulticastTree | undefined;

  constructor(self: string, peers: Peers, lookUpZone: (member: string) => string) {
    this.#self = self;
    this.#place = ringPlaceOf(self);
    this.#peers = peers;
    this.#lookUpZone = lookUpZone;
  }

  get size(): number {
    return this.members.size;
  }

  get peers(): Iterable<PeerId> {
    return this.members.keys();
  }

  /** The tree over all members. */
  get tree(): MulticastTree {
    return (this.#tree ??= new MulticastTree(this.members.keys(), this));
  }

  /** Whether members pass messages on: there are many, or several zones. */
  get hasRelays(): boolean {
    return this.tree.branches(EVERY_ZONE).some(({ reach }) => reach > 0);
  }

  has(peer: PeerId): boolean {
    return this.members.has(peer);
  }

  named(name: string): PeerId | undefined {
    return this.byName.get(name);
  }

  zoneOf(peer: PeerId): string {
    return this.members.get(peer)?.zone ?? "";
  }

  distanceTo(peer: PeerId): number {
    return this.members.get(peer)?.distance ?? 0;
  }

  /** Takes note of a living member that is not listed. Returns whether it has a directory. */
  add(peer: PeerId): boolean {
    const peers = this.#peers;
    if (peers.understands(peer, HAS_DIRECTORY)) {
      this.#insert(peer, this.#lookUpZone(peers.nameOf(peer)));
    }
    return this.has(peer);
  }

  remove(peer: PeerId): void {
    if (!this.members.delete(peer)) return;
    this.byName.delete(this.#peers.nameOf(peer));
    this.#tree = undefined;
  }

  /** Reads the zones again. Returns whether one has changed. */
  renewZones(): boolean {
    const own = this.#lookUpZone(this.#self);
    let hasChanged = own !== this.zone;
    this.zone = own;
    for (const [peer, member] of this.members) {
      const zone = this.#lookUpZone(this.#peers.nameOf(peer));
      hasChanged ||= zone !== member.zone;
      member.zone = zone;
    }
    if (hasChanged) this.#tree = undefined;
    return hasChanged;
  }

  #insert(peer: PeerId, zone: string): void {
    const name = this.#peers.nameOf(peer);
    const distance = (ringPlaceOf(name) - this.#place + WHOLE_RING) % WHOLE_RING;
    this.members.set(peer, { distance, zone });
    this.byName.set(name, peer);
    this.#tree = undefined;
  }
}
