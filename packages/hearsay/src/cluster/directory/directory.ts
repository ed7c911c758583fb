/**
 * The directory: every node keeps one row for each member, which lists the names that the member
 * has open. `core/kernel/directory.ts` states the guarantees.
 *
 * A member sends the changes of its row to all members in an acknowledged multicast. The
 * acknowledgement lists the members that also have one of the newly opened names, each with the
 * version of its row. Once the sender has those versions, the change is settled. The first
 * multicast of a process is a survey: its acknowledgement lists all members that have any name
 * open.
 * @see docs/protocols/directory.md
 * @module
 */
import {
  Deadlines,
  earlier,
  HAS_DIRECTORY,
  later,
  LazyMap,
  LazySet,
  NEVER,
  NO_PEER,
  restoreState,
  saveState,
  wiring,
} from "../../core/kernel/index.ts";
import type {
  DegradedMembers,
  DirectoryInput,
  DirectoryKind,
  Instant,
  NodeSignal,
  PeerId,
  Peers,
  Rng,
  Saved,
  SessionInput,
  Tenant,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import { EVERY_ZONE, AckedMulticasts } from "../../core/multicast/index.ts";
import type { GroupDirectory, MulticastTree } from "../../core/multicast/index.ts";
import { MemberRing } from "./member-ring.ts";
import { MissingRows, MULTICAST_GRACE_MS } from "./missing-rows.ts";
import { isWholeRow, NEWCOMER_VERSION, Newcomers } from "./newcomers.ts";
import { OwnRow } from "./own-row.ts";
import { PacedPosts } from "./paced-posts.ts";
import { directoryKey, DirectoryTable, namesAmong, reportRings, versionHash } from "./table.ts";
import { DIRECTORY_MESSAGES } from "./wire.ts";
import type {
  DirectoryContext,
  DirectoryMessage,
  DirectoryRow,
  RowChanges,
  RowVersion,
} from "./wire.ts";

export type DirectoryCommand =
  /**
   * Discovery has found the cluster. The survey is repeated, because an earlier survey may have
   * reached only other newcomers.
   */
  | { readonly type: "survey" }
  | { readonly type: "declareRing"; readonly name: string; readonly isOpen: boolean };

export interface DirectoryOptions {
  readonly name: string;
  /** The boot time of the process, in seconds since 1970. */
  readonly epoch: number;
  readonly peers: Peers;
  /** Returns the zone of a member or of this node, or an empty string if it has no zone. */
  readonly zoneOf: (member: string) => string;
  /** Returns a number that changes when a zone may have changed. Without it, zones are polled. */
  readonly zonesVersion?: () => number;
  readonly degraded?: DegradedMembers;
}

/**
 * The interval between two checksum comparisons with a neighbour. It can be long, which keeps idle
 * traffic low, because multicasts miss a member only during membership changes, and those trigger
 * their own comparisons.
 */
const ROUND_MS = 5000;
/**
 * The number of bytes of directory updates that wait for one peer. Beyond the limit, the peer gets
 * further changes only when it reads again.
 */
const MAX_DIRECTORY_BACKLOG_BYTES: number = 32 << 20;

type Effects = DirectoryContext["effects"];

interface DelayedAck {
  readonly origin: string;
  readonly versions: readonly RowVersion[];
}

/**
 * After this many keys, an answer continues in another message, so that decoding a message does not
 * block the event loop.
 */
const KEYS_A_MESSAGE = 8192;

type RepairMessage = Exclude<DirectoryMessage, { readonly type: "changes" | "echo" }>;

export class Directory implements Tenant<DirectoryMessage, DirectoryCommand>, GroupDirectory {
  readonly name = "hearsay.directory";
  readonly wire: TenantWire<DirectoryMessage> = wiring({
    capabilities: [HAS_DIRECTORY],
    messages: DIRECTORY_MESSAGES,
    sessions: { fullBytes: MAX_DIRECTORY_BACKLOG_BYTES },
  });
  readonly #peers: Peers;
  readonly #zonesVersion: (() => number) | undefined;
  /** The result of `#zonesVersion` when the zones were last read. */
  private zonesRead: number | undefined = undefined;
  private readonly ring: MemberRing;
  private readonly table: DirectoryTable;
  private readonly own: OwnRow;
  private readonly posts = new PacedPosts();
  private readonly missing: MissingRows;
  private readonly newcomers: Newcomers;
  private readonly multicasts: AckedMulticasts<RowChanges, RowVersion, DirectoryContext>;
  /**
   * The acknowledgements, keyed by multicast, that are delayed until this node knows their origin
   * as a member, because the origin's row counts only from then on.
   */
  private readonly delayed = new LazyMap<number, DelayedAck>();
  private readonly delayedUntil = new Deadlines<number>();
  /** The time of the next periodic check, or `NEVER` while the directory is idle. */
  private roundAt: Instant = NEVER;
  private multicastAt: Instant = NEVER;
  /**
   * Whether this node's multicast has been acknowledged, and is waiting for the rows that the
   * acknowledgement lists.
   */
  private hasAck = false;
  /** The members that this node's latest multicast of its whole row has skipped. */
  private passedOver: readonly string[] = [];
  private checkAt: Instant = NEVER;
  private neighbours: readonly PeerId[] = [];
  /**
   * The members whose rows were fetched by repair since the last announcement to the neighbours.
   */
  private readonly fetched = new LazySet<string>();
  private rounds = 0;

  constructor({ name, epoch, peers, zoneOf, zonesVersion, degraded }: DirectoryOptions) {
    const posts = this.posts;
    const ring = new MemberRing(name, peers, zoneOf, degraded);
    const table = new DirectoryTable(ring);
    const own = new OwnRow(name, epoch);
    const missing = new MissingRows(ring, table, posts);
    this.#peers = peers;
    this.#zonesVersion = zonesVersion;
    this.ring = ring;
    this.table = table;
    this.own = own;
    this.missing = missing;
    this.newcomers = new Newcomers(ring);
    this.multicasts = new AckedMulticasts(peers, {
      treeOf: () => ring.tree,
      graceMs: () => 0,
      send: (peer, id, reach, changes, context) => {
        // Introduce the origin, because its row counts only if it is a known member, and this
        // multicast is faster than the gossip about its join.
        if (isWholeRow(changes)) {
          context.effects.signal({ type: "introduce", peer, name: changes.member });
        }
        if (id !== 0 || !posts.full.has(peer)) {
          posts.add(peer, { type: "changes", id, reach, changes }, context);
        }
      },
      ack: (peer, id, versions, context) => {
        if (peer === NO_PEER) this.#onOwnAck(versions, context);
        else posts.add(peer, { type: "echo", id, versions }, context);
      },
      passedOver: (peer, { base }) => {
        return base === 0 && peers.has(peer) ? [{ member: peers.nameOf(peer), version: 0 }] : [];
      },
    });
  }

  get deadline(): Instant {
    const multicasts = earlier(
      earlier(this.multicastAt, this.multicasts.deadline),
      this.delayedUntil.next,
    );
    const repair = earlier(earlier(this.roundAt, this.checkAt), this.missing.deadline);
    return earlier(
      earlier(multicasts, repair),
      earlier(this.posts.deadline, this.newcomers.deadline),
    );
  }

  get zone(): string {
    return this.ring.zone;
  }

  get hasOthers(): boolean {
    return this.ring.size > 0;
  }

  get members(): Iterable<PeerId> {
    return this.ring.peers;
  }

  get isComplete(): boolean {
    return this.own.isComplete;
  }

  get unheard(): readonly PeerId[] {
    const table = this.table;
    // A row at its first version comes from a survey without keys, so the member's names are
    // unknown.
    const names = this.passedOver.filter((name) => table.versionOf(name) === table.runOf(name));
    return names.flatMap((name) => this.ring.named(name) ?? []);
  }

  zoneOf(peer: PeerId): string {
    return this.ring.zoneOf(peer);
  }

  distanceTo(peer: PeerId): number {
    return this.ring.distanceTo(peer);
  }

  isDegraded(peer: PeerId): boolean {
    return this.ring.isDegraded(peer);
  }

  membersWith(kind: DirectoryKind, name: string): readonly PeerId[] {
    return this.table.membersWith(directoryKey(kind, name));
  }

  treeOf(kind: DirectoryKind, name: string): MulticastTree {
    return this.table.treeOf(directoryKey(kind, name));
  }

  names(kind: DirectoryKind): Iterable<string> {
    return namesAmong(this.table.keys, kind);
  }

  member(name: string): PeerId | undefined {
    return this.ring.named(name);
  }

  hasDeclared(kind: DirectoryKind, name: string): boolean {
    return this.own.has(directoryKey(kind, name));
  }

  isSettled(kind: DirectoryKind, name: string): boolean {
    return this.own.isSettled(directoryKey(kind, name));
  }

  handle(
    input: TenantInput<DirectoryMessage, DirectoryCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const context = { now, rng, effects };
    if (input.type === "signal") this.#onSignal(input.signal, context);
    else if (input.type === "timeout") this.#onTimeout(context);
    else if (input.type === "command") this.#onCommand(input.command, context);
    else if (input.type !== "message") return;
    else if (input.isPosted === true) this.#onMessage(input.message, input.peer, context);
    else effects.drop("notLinked");
    this.#advance(context);
  }

  handleSession(input: SessionInput, now: Instant, rng: Rng, effects: Effects): void {
    const context = { now, rng, effects };
    const { type, peer } = input;
    if (type === "sessionFull") this.posts.full.add(peer);
    if (type === "sessionFree") this.posts.full.delete(peer);
    if (type === "sessionDown") {
      this.posts.forget(peer);
      this.missing.onAnswered(peer, input.reason !== "replaced", now);
    }
    this.multicasts.onSession(input, context);
    this.#advance(context);
  }

  handleDirectory(input: DirectoryInput, now: Instant, rng: Rng, effects: Effects): void {
    if (input.type !== "declare" && input.type !== "wake") return;
    const context = { now, rng, effects };
    this.#join(context);
    if (input.type === "declare") {
      this.own.declare(directoryKey(input.kind, input.name), input.isOpen);
    }
    this.#advance(context);
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #onCommand(command: DirectoryCommand, context: DirectoryContext): void {
    if (command.type === "survey") return this.own.restartSurvey();
    this.#join(context);
    this.own.declare(directoryKey("ring", command.name), command.isOpen);
  }

  /** Gives this node a row of its own. */
  #join(context: DirectoryContext): void {
    this.#wake(context);
    this.own.raiseAbove(0, context.rng);
  }

  #wake(context: DirectoryContext): void {
    if (this.roundAt !== NEVER) return;
    this.roundAt = later(context.now, 1 + context.rng.below(ROUND_MS));
    this.#renewZones(context);
    this.#checkSoon(context.now);
  }

  /**
   * Ends this node's multicast if it is complete. The next multicast is started from a timer, so
   * that names that are declared together travel in one multicast.
   */
  #advance(context: DirectoryContext): void {
    const { now, effects } = context;
    if (this.hasAck && !this.missing.areAwaited && !this.newcomers.areAwaited) {
      const wasComplete = this.isComplete;
      this.hasAck = false;
      reportRings(this.own.endMulticast(), context);
      if (this.newcomers.endMulticast()) this.own.restartSurvey();
      effects.signalDirectory({ type: "settled", isFirst: this.isComplete && !wasComplete });
    }
    if (this.own.isDue) this.multicastAt = earlier(this.multicastAt, now);
  }

  #onTimeout(context: DirectoryContext): void {
    const { now } = context;
    if (now >= this.multicastAt) {
      this.multicastAt = NEVER;
      const source = { peer: NO_PEER, id: 0, reach: EVERY_ZONE };
      // A repeated survey includes the keys, because they have already been declared.
      const changes = this.own.beginMulticast(this.ring.hasRelays && !this.newcomers.isRepeating);
      this.newcomers.beginMulticast(changes);
      this.multicasts.finish(this.multicasts.begin(source, changes, context), [], context);
    }
    if (now >= this.roundAt) {
      this.roundAt = later(now, ROUND_MS);
      this.#renewZones(context);
      this.table.sweep(now);
      this.#checkNext(context);
    }
    for (let multicast; (multicast = this.delayedUntil.takeDue(now)) !== undefined;)
      this.#release(multicast, context);
    this.multicasts.timeout(context);
    this.missing.timeout(context);
    this.newcomers.timeout(now);
    this.#checkNewNeighbours(context);
    this.posts.timeout(context, (peer) => this.#peers.has(peer));
  }

  #renewZones({ effects }: DirectoryContext): void {
    const version = this.#zonesVersion?.();
    if (version !== undefined && version === this.zonesRead) return;
    this.zonesRead = version;
    if (!this.ring.renewZones()) return;
    this.table.forgetTrees();
    effects.signalDirectory({ type: "zonesChanged" });
  }

  #onMessage(message: DirectoryMessage, peer: PeerId, context: DirectoryContext): void {
    this.#wake(context);
    if (message.type === "echo") this.multicasts.onAck(peer, message.id, message.versions, context);
    else if (message.type !== "changes") this.#onRepair(message, peer, context);
    else {
      const { id, reach, changes } = message;
      this.#onChanges(
        this.multicasts.begin({ peer, id, reach }, changes, context),
        changes,
        peer,
        context,
      );
    }
  }

  #onChanges(
    multicast: number,
    changes: RowChanges,
    from: PeerId,
    context: DirectoryContext,
  ): void {
    const { member: origin, run, version, keys } = changes;
    const own = this.own;
    const table = this.table;
    if (origin === own.member) return this.multicasts.finish(multicast, [], context);
    if (table.apply(changes, context)) this.missing.review(origin);
    else this.missing.note(changes, from, context.now);
    const needed = own.versionFor(changes, this.ring.hasRelays);
    const isDirect = this.#peers.nameOf(from) === origin;
    const versions = this.newcomers.onMulticast(changes, isDirect, context.now);
    if (needed !== 0) versions.push({ member: own.member, version: needed });
    // This node has a newer version from an earlier process of the origin, which has restarted
    // within a second or whose clock was set back. Ask the origin to continue above that version.
    if (table.runOf(origin) !== run && table.versionOf(origin) >= version) {
      versions.push({ member: origin, version: table.versionOf(origin) + 1 });
    }
    if (keys.length === 0 || this.ring.named(origin) !== undefined) {
      return this.multicasts.finish(multicast, versions, context);
    }
    this.delayed.set(multicast, { origin, versions });
    this.delayedUntil.set(multicast, later(context.now, this.newcomers.joinGossipMs));
  }

  #release(multicast: number, context: DirectoryContext): void {
    const { versions } = this.delayed.get(multicast) as DelayedAck;
    this.delayed.delete(multicast);
    this.delayedUntil.delete(multicast);
    this.multicasts.finish(multicast, versions, context);
  }

  #onOwnAck(all: readonly RowVersion[], { now, rng }: DirectoryContext): void {
    const versions = all.filter(({ version }) => version > NEWCOMER_VERSION);
    for (const { member, version } of all) {
      if (version === NEWCOMER_VERSION) this.newcomers.onIntroduced(member, now);
    }
    if (!this.own.isComplete) {
      this.passedOver = all.filter(({ version }) => version === 0).map(({ member }) => member);
    }
    // Fetch rows from a neighbour that the acknowledgement lists, if there is one, because that
    // neighbour is alive and has most rows.
    const source = this.ring.tree.branches(EVERY_ZONE).find(({ peer }) => {
      const name = this.#peers.nameOf(peer);
      return versions.some(({ member }) => member === name);
    });
    this.hasAck = true;
    for (const one of versions) {
      if (one.member === this.own.member) this.own.raiseAbove(one.version, rng);
      else this.missing.note(one, source?.peer ?? NO_PEER, now, true);
    }
  }

  #onSignal(signal: NodeSignal, context: DirectoryContext): void {
    const { type, peer } = signal;
    if (type === "peerDown") this.#onDown(peer, signal.reason !== "left", context);
    else if (type === "peerUp" || type === "channelsLearnt") this.#onUp(peer, context);
  }

  #onUp(peer: PeerId, context: DirectoryContext): void {
    const name = this.#peers.nameOf(peer);
    const known = this.ring.named(name);
    if (known === peer && this.#peers.understands(peer, HAS_DIRECTORY)) return;
    if (known !== undefined) this.#onDown(known, false, context);
    this.ring.remove(peer);
    if (name === this.own.member || !this.ring.add(peer)) return;
    // No member knows the names that this node declared while it was alone.
    if (this.ring.size === 1) this.own.restartSurvey();
    this.table.attach(name, peer, context);
    this.missing.onUp(name, context.now);
    this.newcomers.onUp(name);
    for (const [multicast, { origin }] of this.delayed)
      if (origin === name) this.#release(multicast, context);
    if (this.roundAt !== NEVER) this.#checkSoon(context.now);
  }

  #onDown(peer: PeerId, hasFailed: boolean, context: DirectoryContext): void {
    if (!this.ring.has(peer)) return;
    const name = this.#peers.nameOf(peer);
    // Detach the member before removing it from the ring, because the table's trees find the member
    // by its position on the ring.
    this.table.detach(name, hasFailed, context);
    this.ring.remove(peer);
    this.newcomers.onDown(name);
    this.missing.review(name);
    this.missing.onAnswered(peer, true, context.now);
    // A neighbour that returns counts as new.
    this.neighbours = this.neighbours.filter((other) => other !== peer);
    this.multicasts.onGone(peer, context);
    if (this.roundAt !== NEVER) this.#checkSoon(context.now);
  }

  // Repair detects and fetches the changes that multicasts have missed, for example after a
  // partition (van Renesse et al. 2008). A node compares the checksum of all rows with a neighbour
  // every few seconds, and with each new neighbour in the multicast tree. It announces the version
  // of each fetched row to all neighbours, which request the row if they lack it.

  /** Schedules a check, because the neighbours may have changed or repair has fetched rows. */
  #checkSoon(now: Instant): void {
    this.checkAt = earlier(this.checkAt, later(now, MULTICAST_GRACE_MS));
  }

  /** Compares the checksum with the next neighbour, in round-robin order. */
  #checkNext(context: DirectoryContext): void {
    const branches = this.ring.tree.branches(EVERY_ZONE);
    const branch = branches[this.rounds++ % branches.length];
    if (branch !== undefined) this.#check([branch.peer], context);
  }

  #checkNewNeighbours(context: DirectoryContext): void {
    if (context.now < this.checkAt) return;
    const { ring, table, posts } = this;
    const before = this.neighbours;
    this.checkAt = NEVER;
    this.neighbours = ring.tree.branches(EVERY_ZONE).map(({ peer }) => peer);
    const added = this.neighbours.filter((peer) => !before.includes(peer));
    this.#check(added, context);
    if (this.fetched.size === 0) return;
    const versions = Array.from(this.fetched, (member) => {
      return { member, version: table.versionOf(member) };
    });
    const message = { type: "versions", versions, isAll: false } as const;
    this.fetched.clear();
    for (const peer of this.neighbours) posts.add(peer, message, context);
  }

  #onRepair(message: RepairMessage, peer: PeerId, context: DirectoryContext): void {
    switch (message.type) {
      case "check": {
        if (this.#sum() === message.sum) return;
        const versions = this.#versions();
        return this.posts.add(peer, { type: "versions", versions, isAll: true }, context);
      }
      case "versions":
        return this.#onVersions(message.versions, message.isAll, peer, context);
      case "want":
        return this.#onWant(message.members, peer, context);
      case "rows":
        for (const row of message.rows) this.#onRow(row, context);
        if (message.isLast) this.missing.onAnswered(peer, true, context.now);
        else this.missing.onPart(peer, context.now);
    }
  }

  #versions(): RowVersion[] {
    const { member, version } = this.own;
    const versions = this.table.versions();
    if (version > 0) versions.push({ member, version });
    return versions;
  }

  #sum(): number {
    return (this.table.sum + versionHash(this.own)) >>> 0;
  }

  #check(peers: readonly PeerId[], context: DirectoryContext): void {
    if (peers.length === 0) return;
    const check = { type: "check", sum: this.#sum() } as const;
    for (const peer of peers) this.posts.add(peer, check, context);
  }

  #onVersions(
    theirs: readonly RowVersion[],
    isAll: boolean,
    peer: PeerId,
    context: DirectoryContext,
  ): void {
    const { own, missing, posts } = this;
    for (const one of theirs) {
      if (one.member === own.member) own.raiseAbove(one.version, context.rng);
      else missing.note(one, peer, later(context.now, MULTICAST_GRACE_MS));
    }
    if (!isAll) return;
    const known = new Map(theirs.map(({ member, version }) => [member, version]));
    const versions = this.#versions().filter((one) => one.version > (known.get(one.member) ?? 0));
    if (versions.length > 0) posts.add(peer, { type: "versions", versions, isAll: false }, context);
  }

  #onWant(members: readonly string[], peer: PeerId, context: DirectoryContext): void {
    const { own, table, posts } = this;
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
    const { own, table, missing } = this;
    if (row.member === own.member || !table.replace(row, context)) return;
    // The rows that a newcomer fetches for its own multicast are not announced, because its
    // neighbours already have them.
    if (!missing.isAwaited(row.member)) {
      this.fetched.add(row.member);
      this.#checkSoon(context.now);
    }
    missing.review(row.member);
  }
}
