/**
 * Finds and fetches what waves have missed, as after a partition. Neighbours are the node's receivers in the multicast tree.
 *
 *     every few seconds, and with each new neighbour    a check of the sum over all rows
 *     a row that came by repair                         its version goes to all neighbours, which ask if they lack it
 *
 * @see van Renesse et al. 2008, Efficient reconciliation and flow control for anti-entropy protocols
 * @module
 */
import { earlier, later, NEVER } from "../kernel/index.ts";
import type { Instant, PeerId } from "../kernel/index.ts";
import { EVERY_ZONE } from "../multicast/index.ts";
import { WAVE_GRACE_MS } from "./missing-rows.ts";
import type { MissingRows } from "./missing-rows.ts";
import type { OwnRow } from "./own-row.ts";
import type { PacedPosts } from "./paced-posts.ts";
import type { MemberRing } from "./member-ring.ts";
import { versionHash } from "./table.ts";
import type { DirectoryTable } from "./table.ts";
import type { DirectoryContext } from "./context.ts";
import type { DirectoryMessage, DirectoryRow, RowVersion } from "./wire.ts";

/**
 * After so many keys, an answer continues in another message. Decoding one must not block the event
 * loop.
 */
const KEYS_A_MESSAGE = 8192;

export interface RowRepairParts {
  readonly ring: MemberRing;
  readonly table: DirectoryTable;
  readonly own: OwnRow;
  readonly missing: MissingRows;
  readonly posts: PacedPosts;
}

export interface SavedRowRepair {
  readonly neighbours: readonly PeerId[];
  readonly fetched: readonly string[];
  readonly rounds: number;
  readonly deadline: Instant;
}

type RepairMessage = Exclude<DirectoryMessage, { readonly type: "changes" | "echo" }>;

export class RowRepair {
  deadline: Instant = NEVER;
  readonly #parts: RowRepairParts;
  #neighbours: readonly PeerId[] = [];
  /** Members whose rows have come by repair since the last announcement to the neighbours. */
  readonly #fetched = new Set<string>();
  #rounds = 0;

  constructor(parts: RowRepairParts) {
    this.#parts = parts;
  }

  /** Schedules a check: the neighbours may have changed, or rows have come by repair. */
  checkSoon(now: Instant): void {
    this.deadline = earlier(this.deadline, later(now, WAVE_GRACE_MS));
  }

  /** A neighbour that returns counts as new. */
  forget(peer: PeerId): void {
    this.#neighbours = this.#neighbours.filter((other) => other !== peer);
  }

  /** Checks with the next neighbour in turn. */
  round(context: DirectoryContext): void {
    const branches = this.#parts.ring.tree.branches(EVERY_ZONE);
    const branch = branches[this.#rounds++ % branches.length];
    if (branch !== undefined) this.#check([branch.peer], context);
  }

  timeout(context: DirectoryContext): void {
    if (context.now < this.deadline) return;
    const { ring, table, posts } = this.#parts;
    const before = this.#neighbours;
    this.deadline = NEVER;
    this.#neighbours = ring.tree.branches(EVERY_ZONE).map(({ peer }) => peer);
    const added = this.#neighbours.filter((peer) => !before.includes(peer));
    this.#check(added, context);
    if (this.#fetched.size === 0) return;
    const versions = Array.from(this.#fetched, (member) => {
      return { member, version: table.versionOf(member) };
    });
    const message = { type: "versions", versions, isAll: false } as const;
    this.#fetched.clear();
    for (const peer of this.#neighbours) posts.add(peer, message, context);
  }

  onMessage(message: RepairMessage, peer: PeerId, context: DirectoryContext): void {
    switch (message.type) {
      case "check": {
        if (this.#sum() === message.sum) return;
        const versions = this.#versions();
        return this.#parts.posts.add(peer, { type: "versions", versions, isAll: true }, context);
      }
      case "versions":
        return this.#onVersions(message.versions, message.isAll, peer, context);
      case "want":
        return this.#onWant(message.members, peer, context);
      case "rows":
        for (const row of message.rows) this.#onRow(row, context);
        if (message.isLast) this.#parts.missing.onAnswered(peer, true, context.now);
    }
  }

  save(): SavedRowRepair {
    const { deadline } = this;
    const fetched = [...this.#fetched];
    return { neighbours: this.#neighbours, fetched, rounds: this.#rounds, deadline };
  }

  restore({ neighbours, fetched, rounds, deadline }: SavedRowRepair): void {
    this.#neighbours = neighbours;
    for (const member of fetched) this.#fetched.add(member);
    this.#rounds = rounds;
    this.deadline = deadline;
  }

  #versions(): RowVersion[] {
    const { member, version } = this.#parts.own;
    const versions = this.#parts.table.versions();
    if (version > 0) versions.push({ member, version });
    return versions;
  }

  #sum(): number {
    return (this.#parts.table.sum + versionHash(this.#parts.own)) >>> 0;
  }

  #check(peers: readonly PeerId[], context: DirectoryContext): void {
    if (peers.length === 0) return;
    const check = { type: "check", sum: this.#sum() } as const;
    for (const peer of peers) this.#parts.posts.add(peer, check, context);
  }

  #onVersions(
    theirs: readonly RowVersion[],
    isAll: boolean,
    peer: PeerId,
    context: DirectoryContext,
  ): void {
    const { own, missing, posts } = this.#parts;
    for (const one of theirs) {
      if (one.member === own.member) own.raiseAbove(one.version, context.rng);
      else missing.note(one, peer, later(context.now, WAVE_GRACE_MS));
    }
    if (!isAll) return;
    const known = new Map(theirs.map(({ member, version }) => [member, version]));
    const versions = this.#versions().filter((one) => one.version > (known.get(one.member) ?? 0));
    if (versions.length > 0) posts.add(peer, { type: "versions", versions, isAll: false }, context);
  }

  #onWant(members: readonly string[], peer: PeerId, context: DirectoryContext): void {
    const { own, table, posts } = this.#parts;
    let rows: DirectoryRow[] = [];
    let keys = 0;
    for (const member of posts.full.has(peer) ? [] : new Set(members)) {
      const row = member === own.member ? own.row : table.rowOf(member);
      if (row === undefined) continue;
      rows.push(row);
      keys += row.keys.length;
      if (keys < KEYS_A_MESSAGE) continue;
      posts.add(peer, { type: "rows", rows, isLast: false }, context);
      [rows, keys] = [[], 0];
    }
    posts.add(peer, { type: "rows", rows, isLast: true }, context);
  }

  #onRow(row: DirectoryRow, context: DirectoryContext): void {
    const { own, table, missing } = this.#parts;
    if (row.member === own.member || !table.replace(row, context)) return;
    // What a newcomer fetches is no news to its neighbours.
    if (!missing.isAwaited(row.member)) {
      this.#fetched.add(row.member);
      this.checkSoon(context.now);
    }
    missing.review(row.member);
  }
}
