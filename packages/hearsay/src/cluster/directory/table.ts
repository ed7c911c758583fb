/**
 * The rows of the other members, and an index from each key to the live members that have that key.
 *
 * The row of a member that is not known to be alive is kept for a while, but is not indexed. The
 * row may have arrived before the gossip about the member's join, or the member may return.
 * @module
 */
import { later, LazyMap, NO_PEER, OUTAGE_MS } from "../../core/kernel/index.ts";
import type { DirectoryKind, Instant, PeerId } from "../../core/kernel/index.ts";
import { MAX_DIRECT, MulticastTree, ringPlaceOf } from "../../core/multicast/index.ts";
import { KeySets } from "./key-sets.ts";
import type { MemberRing } from "./member-ring.ts";
import type { DirectoryContext, DirectoryRow, RowChanges, RowVersion } from "./wire.ts";

/**
 * The number of directory rows whose members are not known to be alive, in addition to one for each
 * member that the cluster had at its largest. Beyond the limit, the oldest row is removed.
 */
const MAX_ABSENT_ROWS = 1024;
/**
 * How long the row of an absent member is kept. The time covers a short partition. If the member
 * returns later, its row must be transferred once more.
 */
const ABSENT_MS = OUTAGE_MS;

/**
 * Another member has begun or ceased to work on the keys of these rings, or this node's own
 * declaration of them has settled.
 */
export interface RingsDeclared {
  readonly type: "ringsDeclared";
  readonly names: readonly string[];
}

const NOBODY: readonly PeerId[] = [];

interface KeptRow {
  run: number;
  version: number;
  /** Only `KeySets` may change it. */
  keys: Set<string>;
  /** The member's peer, or `NO_PEER` while the member is absent. */
  peer: PeerId;
}

export class DirectoryTable {
  readonly #ring: MemberRing;
  private readonly rows = new LazyMap<string, KeptRow>();
  private readonly keySets = new KeySets();
  private readonly index = new LazyMap<string, readonly PeerId[]>();
  /**
   * The member lists of large groups that no caller has received since they were last copied. These
   * lists can safely be modified in place.
   */
  readonly #unread = new LazyMap<string, PeerId[]>();
  /** The trees of the large groups that a protocol has used. */
  readonly #trees = new LazyMap<string, MulticastTree>();
  /** The time at which the row of each absent member is removed. The earliest time comes first. */
  private readonly absent = new LazyMap<string, Instant>();
  /** The checksum of `versions()`: the sum of their hashes. */
  sum = 0;

  constructor(ring: MemberRing) {
    this.#ring = ring;
  }

  get keys(): Iterable<string> {
    return this.index.keys();
  }

  membersWith(key: string): readonly PeerId[] {
    this.#unread.delete(key);
    return this.index.get(key) ?? NOBODY;
  }

  treeOf(key: string): MulticastTree {
    const members = this.index.get(key) ?? NOBODY;
    const tree = this.#trees.get(key) ?? new MulticastTree(members, this.#ring);
    if (members.length > MAX_DIRECT) this.#trees.set(key, tree);
    return tree;
  }

  /** Called when a zone has changed. */
  forgetTrees(): void {
    this.#trees.clear();
  }

  /** Returns the version of a member's row, or 0 if there is no row. */
  versionOf(member: string): number {
    return this.rows.get(member)?.version ?? 0;
  }

  runOf(member: string): number {
    return this.rows.get(member)?.run ?? 0;
  }

  rowOf(member: string): DirectoryRow | undefined {
    const row = this.rows.get(member);
    return row && { member, version: row.version, run: row.run, keys: [...row.keys] };
  }

  /** Returns the row versions of the live members. */
  versions(): RowVersion[] {
    const versions: RowVersion[] = [];
    for (const [member, { version, peer }] of this.rows) {
      if (peer !== NO_PEER) versions.push({ member, version });
    }
    return versions;
  }

  /** Applies changes to a row. Returns false if earlier changes are missing. */
  apply(changes: RowChanges, context: DirectoryContext): boolean {
    const { member, run, base, version } = changes;
    const row = this.rows.get(member);
    if (row !== undefined && version <= row.version) return true;
    if (base === 0 || base === run) return this.replace(changes, context);
    if (row?.run !== run || row.version < base) return false;
    this.#update(member, row, version, row.peer);
    this.#close(row, changes.closed, context);
    this.#open(row, changes.keys, context);
    return true;
  }

  /** Replaces a member's row if this version is newer, and returns whether it was newer. */
  replace({ member, run, version, keys }: DirectoryRow, context: DirectoryContext): boolean {
    if (version <= this.versionOf(member)) return false;
    const row = this.rows.get(member) ?? this.#add(member, context.now);
    const kept = new Set(keys);
    const closed = [...row.keys].filter((key) => !kept.has(key));
    const opened = row.run === run ? keys.filter((key) => !row.keys.has(key)) : keys;
    if (row.run !== run && row.run !== 0 && row.peer !== NO_PEER) {
      context.effects.signalDirectory({ type: "restarted", peer: row.peer });
    }
    row.run = run;
    this.#update(member, row, version, row.peer);
    this.#close(row, closed, context);
    this.#open(row, opened, context);
    return true;
  }

  /** Adds the row of a member that has become alive to the index. */
  attach(member: string, peer: PeerId, context: DirectoryContext): void {
    const row = this.rows.get(member);
    if (row === undefined) return;
    this.absent.delete(member);
    this.#update(member, row, row.version, peer);
    this.#list(peer, row.keys);
    report(peer, [...row.keys], { isOpen: true }, context);
  }

  /** Removes the row of a member that is gone from the index. */
  detach(member: string, hasFailed: boolean, context: DirectoryContext): void {
    const row = this.rows.get(member);
    if (row === undefined) return;
    this.#unlist(row.peer, [...row.keys], hasFailed, context);
    this.#update(member, row, row.version, NO_PEER);
    this.#setAbsent(member, context.now);
  }

  /**
   * Removes the rows of members that have been absent for too long, and the oldest such rows if
   * there are too many.
   */
  sweep(now: Instant): void {
    const limit = MAX_ABSENT_ROWS + this.#ring.largestSize;
    for (const [member, until] of this.absent) {
      if (until > now && this.absent.size <= limit) return;
      this.absent.delete(member);
      this.rows.delete(member);
    }
  }

  #add(member: string, now: Instant): KeptRow {
    const peer = this.#ring.named(member) ?? NO_PEER;
    const row: KeptRow = { run: 0, version: 0, keys: new Set(), peer };
    this.rows.set(member, row);
    if (peer === NO_PEER) this.#setAbsent(member, now);
    return row;
  }

  #update(member: string, row: KeptRow, version: number, peer: PeerId): void {
    const before = row.peer === NO_PEER ? 0 : versionHash({ member, version: row.version });
    const after = peer === NO_PEER ? 0 : versionHash({ member, version });
    this.sum = (this.sum - before + after) >>> 0;
    row.version = version;
    row.peer = peer;
  }

  #setAbsent(member: string, now: Instant): void {
    this.absent.set(member, later(now, ABSENT_MS));
    this.sweep(now);
  }

  #open(row: KeptRow, keys: readonly string[], context: DirectoryContext): void {
    const added = [...new Set(keys)].filter((key) => !row.keys.has(key));
    row.keys = this.keySets.change(row.keys, [], added);
    if (row.peer === NO_PEER) return;
    this.#list(row.peer, added);
    report(row.peer, keys, { isOpen: true }, context);
  }

  #close(row: KeptRow, keys: readonly string[], context: DirectoryContext): void {
    const closed = [...new Set(keys)].filter((key) => row.keys.has(key));
    row.keys = this.keySets.change(row.keys, closed, []);
    if (row.peer !== NO_PEER) this.#unlist(row.peer, closed, false, context);
  }

  /** Adds a member to the groups of these keys, which must not contain it yet. */
  #list(peer: PeerId, keys: Iterable<string>): void {
    // Most keys have only one member, so they can share this list.
    const alone = [peer];
    for (const key of keys) {
      const others = this.index.get(key);
      if (others === undefined) this.index.set(key, alone);
      else if (this.#unread.get(key)?.push(peer) === undefined) this.#set(key, [...others, peer]);
      this.#trees.get(key)?.add(peer);
    }
  }

  #set(key: string, members: PeerId[]): void {
    this.index.set(key, members);
    if (members.length > MAX_DIRECT) return void this.#unread.set(key, members);
    this.#unread.delete(key);
    this.#trees.delete(key);
  }

  #unlist(
    peer: PeerId,
    keys: readonly string[],
    hasFailed: boolean,
    context: DirectoryContext,
  ): void {
    for (const key of keys) {
      const members = this.index.get(key) ?? NOBODY;
      const at = members.indexOf(peer);
      if (at < 0) continue;
      this.#trees.get(key)?.remove(peer);
      if (members.length === 1) this.index.delete(key);
      else {
        const unread = this.#unread.get(key);
        unread?.splice(at, 1);
        this.#set(key, unread ?? members.toSpliced(at, 1));
      }
    }
    report(peer, keys, { isOpen: false, hasFailed }, context);
  }
}

/**
 * Returns a row's contribution to the checksum, which is a sum modulo 2^32. Version 0 means that
 * there is no row.
 */
export function versionHash({ member, version }: RowVersion): number {
  return version === 0 ? 0 : ringPlaceOf(`${version} ${member}`);
}

function report(
  peer: PeerId,
  keys: readonly string[],
  change: { readonly isOpen: boolean; readonly hasFailed?: boolean },
  context: DirectoryContext,
): void {
  if (keys.length === 0) return;
  for (const kind of DIRECTORY_KINDS) {
    const names = [...namesAmong(keys, kind)];
    if (names.length === 0) continue;
    const idle = change.hasFailed && kind === "store" && { idle: [...namesAmong(keys, "idle")] };
    context.effects.signalDirectory({ type: "changed", kind, peer, names, ...change, ...idle });
  }
  reportRings(keys, context);
}

/** Tells the node's rings about those keys that name a ring. */
export function reportRings(keys: Iterable<string>, context: DirectoryContext): void {
  const event: RingsDeclared = { type: "ringsDeclared", names: [...namesAmong(keys, "ring")] };
  if (event.names.length > 0) context.effects.notify(event);
}

/** The kinds whose changes are signalled to other protocols. */
const DIRECTORY_KINDS: readonly DirectoryKind[] = ["topic", "store", "flood", "durable"];

/** Prefixes a name with the first letter of its kind, because all kinds share one table. */
export function directoryKey(kind: DirectoryKind, name: string): string {
  return kind.charAt(0) + name;
}

/** Yields the names of those keys that have the given kind. */
export function* namesAmong(keys: Iterable<string>, kind: DirectoryKind): Generator<string> {
  const first = kind.charCodeAt(0);
  for (const key of keys) if (key.charCodeAt(0) === first) yield key.slice(1);
}
