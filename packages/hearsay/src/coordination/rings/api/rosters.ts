/**
 * The rosters of rings with `preferenceLists`: the members that belong to each ring, whether they
 * are live or have failed. All rosters are in one replicated map, which the first such ring opens.
 *
 * Only a member adds its own entry, and a removal deletes only the entry that the remover has seen.
 * So a node that was away can neither bring a removed member back, nor remove a member that has
 * returned. A running member whose entry is removed adds the entry again.
 * @see docs/protocols/rings.md#preference-lists
 * @module
 */
import type { Maps } from "../../../cluster/maps/api/maps.ts";
import { hasTags, weightOf } from "../../../cluster/ownership/index.ts";
import type { OwnerRules, PlacedMember } from "../../../cluster/ownership/index.ts";
import { HearsayError, LazyMap } from "../../../core/kernel/index.ts";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import { KIND_NAMES, storeNameOf } from "../../../gossip/maps/protocol/index.ts";
import type { MemberView } from "../../../gossip/swim/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { CoordinationHost } from "../../agreement/api/coordination-host.ts";

export interface RosterParts {
  /** Returns the node's maps, or `undefined` with the option `maps: false`. */
  readonly maps: () => Pick<Maps, "map" | "has"> | undefined;
  /** Returns this node's zone, or an empty string. */
  readonly zone: () => string;
}

interface RosterListener {
  changed(ring: string): void;
  failed(ring: string, error: Error): void;
}

interface Entry extends PlacedMember {
  /** The member's incarnation when it wrote the entry. An earlier leave does not remove it. */
  readonly incarnation: number;
}

interface OpenRoster {
  readonly rules: OwnerRules;
  /** The entry that this node has written last. */
  own?: Entry | undefined;
  /** The cached result of `membersOf`. */
  members?: readonly PlacedMember[] | undefined;
  isFull?: boolean;
}

const ROSTER_MAP = "hearsay.rings";

/**
 * The maximum number of live and failed members in the preference lists of one ring. A further
 * member reports `ERR_QUEUE_FULL`, and is in no list until another member is removed.
 */
const MAX_LISTED_MEMBERS = 4096;

export class Rosters {
  readonly #host: CoordinationHost;
  readonly #parts: RosterParts;
  readonly #listener: RosterListener;
  readonly #open = new LazyMap<string, OpenRoster>();
  /** The decoded contents of the map, by ring and member. */
  readonly #entries = new LazyMap<string, Map<string, Entry>>();
  #loading: Promise<void> | undefined;
  /** The map, once its copy has arrived. */
  #map: ReplicatedMap | undefined;
  /** The members whose entries the pending microtask checks. */
  #due: Set<string> | undefined;
  #isLeaving = false;

  constructor(host: CoordinationHost, parts: RosterParts, listener: RosterListener) {
    this.#host = host;
    this.#parts = parts;
    this.#listener = listener;
  }

  /** @throws HearsayError `ERR_OPTION` with the option `maps: false`, or as `node.map` does */
  open(ring: string, rules: OwnerRules): void {
    this.#load().catch((error: Error) => this.#listener.failed(ring, error));
    this.#open.set(ring, { rules });
    this.#enrollAll();
  }

  close(ring: string): void {
    const own = this.#open.get(ring)?.own;
    this.#open.delete(ring);
    if (own !== undefined) this.#delete(ring, own.name);
  }

  /**
   * Returns the members of an open ring, or `undefined` until the map has arrived. The result is the
   * same object as long as the roster is unchanged.
   */
  membersOf(ring: string): readonly PlacedMember[] | undefined {
    const open = this.#open.get(ring);
    if (this.#map === undefined || open === undefined) return undefined;
    return (open.members ??= [...(this.#entries.get(ring)?.values() ?? [])]);
  }

  /** Checks a member's entries soon, after a change of the member or of its entries. */
  review(name: string): void {
    if (this.#map === undefined) return;
    if (this.#due !== undefined) return void this.#due.add(name);
    const due = (this.#due = new Set([name]));
    void Promise.resolve().then(() => {
      this.#due = undefined;
      this.#removeDeparted(due);
      this.#enrollAll();
    });
  }

  /** Removes this node from all rosters. */
  leave(): void {
    this.#isLeaving = true;
    this.#enrollAll();
  }

  /**
   * Removes a member from the rosters of all rings, even those that this node has not opened.
   * Resolves with whether any roster had the member.
   * @param asksAll whether to ask all members for the map, instead of trusting the directory
   */
  async remove(name: string, asksAll: boolean): Promise<boolean> {
    const maps = this.#parts.maps();
    if (maps === undefined) return false;
    const store = storeNameOf(KIND_NAMES["observed-remove"], ROSTER_MAP);
    const isKnown =
      this.#loading !== undefined ||
      this.#host.need().directory.membersWith("store", store).length > 0;
    if (!isKnown && !(asksAll && (await maps.has(ROSTER_MAP)))) return false;
    await this.#load();
    const rings = [...this.#entries].filter(([, entries]) => entries.has(name));
    // Wait for the replicas, because the caller may be a script that exits next.
    await Promise.all(
      rings.map(([ring]) => this.#map?.delete(keyOf(ring, name), { copies: "all" })),
    );
    return rings.length > 0;
  }

  #load(): Promise<void> {
    if (this.#loading !== undefined) return this.#loading;
    const maps = this.#parts.maps();
    if (maps === undefined) {
      const message = "preferenceLists needs maps: create the node without `maps: false`";
      throw new HearsayError("ERR_OPTION", message, { option: "preferenceLists" });
    }
    const map = maps.map<unknown>(ROSTER_MAP, { conflict: "observed-remove" });
    map.watch(({ key }) => this.#read(key));
    this.#loading = this.#host.calls
      .detached(() => map.ready())
      .then(() => {
        this.#map = map;
        for (const key of map.keys()) this.#read(key);
        this.#enrollAll();
        for (const ring of this.#open.keys()) this.#listener.changed(ring);
      });
    // The next ring that opens tries again.
    this.#loading.catch(() => (this.#loading = undefined));
    return this.#loading;
  }

  #read(key: string): void {
    const [, length, names] = /^(\d+) (.*)$/su.exec(key) ?? [];
    if (this.#map === undefined || names === undefined) return;
    const [ring, name] = [names.slice(0, Number(length)), names.slice(Number(length))];
    const entries = this.#entries.get(ring) ?? new Map<string, Entry>();
    const before = entries.get(name);
    const [entry] = this.#map
      .all(key)
      .flatMap((value) => entryOf(name, value) ?? [])
      .sort((a, b) => b.incarnation - a.incarnation);
    if (entry === undefined) entries.delete(name);
    else entries.set(name, entry);
    if (entries.size === 0) this.#entries.delete(ring);
    else this.#entries.set(ring, entries);
    this.review(name);
    const open = this.#open.get(ring);
    if (open === undefined || isSamePlace(before, entry)) return;
    open.members = undefined;
    this.#listener.changed(ring);
  }

  /** Removes the entries of members that have left or lost a ring's tags, but did not say so. */
  #removeDeparted(names: ReadonlySet<string>): void {
    const membership = this.#host.running?.membership;
    for (const name of names) {
      const member = membership?.member(name);
      if (member === undefined) continue;
      for (const [ring, entries] of this.#entries) {
        const entry = entries.get(name);
        if (entry === undefined || member.incarnation < entry.incarnation) continue;
        const rules = this.#open.get(ring)?.rules;
        if (member.state === "left" || (rules && !hasTags(member, rules))) this.#delete(ring, name);
      }
    }
  }

  #enrollAll(): void {
    const self = this.#map && this.#host.running?.membership.local;
    if (self === undefined) return;
    for (const [ring, open] of this.#open) this.#enroll(ring, open, self);
  }

  /** Makes this node's entry in a ring match its tags. */
  #enroll(ring: string, open: OpenRoster, self: MemberView): void {
    const { name, incarnation } = self;
    const entries = this.#entries.get(ring);
    const isListed = entries?.has(name) === true;
    const weight = this.#isLeaving || !hasTags(self, open.rules) ? 0 : weightOf(self, open.rules);
    if (weight === 0) {
      open.own = undefined;
      return isListed ? this.#delete(ring, name) : undefined;
    }
    const own = { name, zone: this.#parts.zone() || undefined, weight, incarnation };
    if (isListed && isSamePlace(open.own, own)) return;
    if (!isListed && (entries?.size ?? 0) >= MAX_LISTED_MEMBERS) return this.#refuse(ring, open);
    open.own = own;
    open.isFull = false;
    const value = { zone: own.zone, weight, incarnation };
    this.#host.calls
      .detached(() => this.#map?.set(keyOf(ring, name), value))
      ?.catch((error: Error) => this.#host.trouble(error));
  }

  #refuse(ring: string, open: OpenRoster): void {
    if (open.isFull === true) return;
    open.isFull = true;
    const message = `this node is in no preference list of ring ${ring}, which already has ${MAX_LISTED_MEMBERS} live and failed members. Remove failed members with forceLeave, and give members fixed names`;
    this.#host.trouble(new HearsayError("ERR_QUEUE_FULL", message));
  }

  /** A node that is shutting down refuses writes. The members that see it leave then delete. */
  #delete(ring: string, name: string): void {
    this.#host.calls.detached(() => this.#map?.delete(keyOf(ring, name)))?.catch(noop);
  }
}

function keyOf(ring: string, name: string): string {
  return `${ring.length} ${ring}${name}`;
}

function entryOf(name: string, value: unknown): Entry | undefined {
  const { zone, weight, incarnation } = (value ?? {}) as Partial<Record<keyof Entry, unknown>>;
  if (typeof weight !== "number" || weight <= 0 || typeof incarnation !== "number")
    return undefined;
  return { name, zone: typeof zone === "string" ? zone : undefined, weight, incarnation };
}

function isSamePlace(a: PlacedMember | undefined, b: PlacedMember | undefined): boolean {
  return a?.zone === b?.zone && a?.weight === b?.weight;
}
