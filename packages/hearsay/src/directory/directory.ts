/**
 * The directory: each node has a row with the open names of each member. `kernel/directory.ts` has
 * its guarantees.
 *
 * A member sends its changes to all in a wave. The echo names the members that have one of the
 * opened names too, each with the version of its row. When this node has those versions, the change
 * is settled. The first wave of a process is a survey: its echo names all members that have any
 * name open.
 * @see docs/protocols/directory.md, docs/decisions/0034-every-node-knows-who-has-a-name-open.md
 * @module
 */
import { Deadlines, earlier, HAS_DIRECTORY, later, NEVER, NO_PEER } from "../kernel/index.ts";
import type { DirectoryInput, DirectoryKind, DirectoryView, Instant } from "../kernel/index.ts";
import type { NodeSignal, PeerId, Peers, Rng, Saved, SessionInput } from "../kernel/index.ts";
import type { Tenant, TenantInput, TenantWire } from "../kernel/index.ts";
import { EVERY_ZONE, Waves } from "../multicast/index.ts";
import type { SavedWaves } from "../multicast/index.ts";
import { directoryKey, namesAmong } from "./keys.ts";
import { MissingRows } from "./missing-rows.ts";
import type { SavedMissingRows } from "./missing-rows.ts";
import { OwnRow } from "./own-row.ts";
import type { SavedOwnRow } from "./own-row.ts";
import { PacedPosts } from "./paced-posts.ts";
import type { SavedPacedPosts } from "./paced-posts.ts";
import { MemberRing } from "./member-ring.ts";
import type { SavedMemberRing } from "./member-ring.ts";
import { RowRepair } from "./row-repair.ts";
import type { SavedRowRepair } from "./row-repair.ts";
import { DirectoryTable } from "./table.ts";
import type { SavedDirectoryTable } from "./table.ts";
import type { DirectoryContext } from "./context.ts";
import { DIRECTORY_MESSAGES } from "./wire.ts";
import type { DirectoryMessage, RowChanges, RowVersion } from "./wire.ts";

export interface DirectoryOptions {
  readonly name: string;
  /** Seconds since 1970 at boot. */
  readonly epoch: number;
  readonly peers: Peers;
  /** The zone of a member or of this node; empty without one. */
  readonly zoneOf: (member: string) => string;
}

/**
 * Time between two checks with a neighbour. Waves miss a member only while the members change,
 * which has checks of its own. Little traffic at rest.
 */
const ROUND_MS = 5000;
/** How long an echo waits for the news that its origin has joined: gossip takes about a second among 500 members. */
const JOIN_NEWS_MS = 2000;
/**
 * Bytes of the directory that wait for one peer. It gets further changes when it reads again. A
 * bound on memory, with room for a large table.
 */
const MAX_DIRECTORY_BACKLOG_BYTES: number = 32 << 20;

type Effects = DirectoryContext["effects"];

interface DelayedEcho {
  readonly origin: string;
  readonly versions: readonly RowVersion[];
}

interface SavedDirectory {
  readonly ring: SavedMemberRing;
  readonly table: SavedDirectoryTable;
  readonly own: SavedOwnRow;
  readonly posts: SavedPacedPosts;
  readonly missing: SavedMissingRows;
  readonly repair: SavedRowRepair;
  readonly waves: SavedWaves<RowChanges, RowVersion>;
  readonly delayed: ReadonlyMap<number, DelayedEcho>;
  readonly delayedUntil: readonly (readonly [number, Instant])[];
  readonly times: readonly [roundAt: Instant, waveAt: Instant];
  readonly hasEcho: boolean;
  readonly passedOver: readonly string[];
}

export class Directory implements Tenant<DirectoryMessage>, DirectoryView {
  readonly name = "hearsay.directory";
  readonly wire: TenantWire<DirectoryMessage> = {
    capabilities: [HAS_DIRECTORY],
    messages: DIRECTORY_MESSAGES,
    sessions: { fullBytes: MAX_DIRECTORY_BACKLOG_BYTES, isReadByOldPeers: false },
  };
  readonly #peers: Peers;
  readonly #ring: MemberRing;
  readonly #table: DirectoryTable;
  readonly #own: OwnRow;
  readonly #posts = new PacedPosts();
  readonly #missing: MissingRows;
  readonly #repair: RowRepair;
  readonly #waves: Waves<RowChanges, RowVersion, DirectoryContext>;
  /** Echoes, by wave, that wait until their origin is a member here: only then does its row count. */
  readonly #delayed = new Map<number, DelayedEcho>();
  readonly #delayedUntil = new Deadlines<number>();
  /** `NEVER` while the directory sleeps. */
  #roundAt: Instant = NEVER;
  #waveAt: Instant = NEVER;
  /** The wave of this node has come back, and waits for the rows that it has named. */
  #hasEcho = false;
  /** The members that the latest wave with the whole row has passed over. */
  #passedOver: readonly string[] = [];

  constructor({ name, epoch, peers, zoneOf }: DirectoryOptions) {
    const posts = this.#posts;
    const ring = new MemberRing(name, peers, zoneOf);
    const table = new DirectoryTable(ring);
    const own = new OwnRow(name, epoch);
    const missing = new MissingRows(ring, table, posts);
    this.#peers = peers;
    this.#ring = ring;
    this.#table = table;
    this.#own = own;
    this.#missing = missing;
    this.#repair = new RowRepair({ ring, table, own, missing, posts });
    this.#waves = new Waves(peers, {
      treeOf: () => ring.tree,
      send: (peer, id, reach, changes, context) => {
        if (id !== 0 || !posts.full.has(peer)) {
          posts.add(peer, { type: "changes", id, reach, changes }, context);
        }
      },
      echo: (peer, id, versions, context) => {
        if (peer === NO_PEER) this.#onOwnEcho(versions, context);
        else posts.add(peer, { type: "echo", id, versions }, context);
      },
      passedOver: (peer, { base }) => {
        return base === 0 && peers.has(peer) ? [{ member: peers.nameOf(peer), version: 0 }] : [];
      },
    });
  }

  get deadline(): Instant {
    const waves = earlier(earlier(this.#waveAt, this.#waves.deadline), this.#delayedUntil.next);
    const repair = earlier(earlier(this.#roundAt, this.#repair.deadline), this.#missing.deadline);
    return earlier(earlier(waves, repair), this.#posts.deadline);
  }

  get zone(): string {
    return this.#ring.zone;
  }

  get membersOf9fb040c(): ReadonlySet<PeerId> {
    return this.#ring.of9fb040c.peers;
  }

  get hasOthers(): boolean {
    return this.#ring.size > 0;
  }

  get isComplete(): boolean {
    return this.#own.isComplete;
  }

  get unheard(): readonly PeerId[] {
    const table = this.#table;
    // A row that has only its first version comes from a survey, which has no keys.
    const names = this.#passedOver.filter((name) => table.versionOf(name) === table.runOf(name));
    return names.flatMap((name) => this.#ring.named(name) ?? []);
  }

  zoneOf(peer: PeerId): string {
    return this.#ring.zoneOf(peer);
  }

  distanceTo(peer: PeerId): number {
    return this.#ring.distanceTo(peer);
  }

  membersWith(kind: DirectoryKind, name: string): readonly PeerId[] {
    return this.#table.membersWith(directoryKey(kind, name));
  }

  names(kind: DirectoryKind): Iterable<string> {
    return namesAmong(this.#table.keys, kind);
  }

  member(name: string): PeerId | undefined {
    return this.#ring.named(name);
  }

  isSettled(kind: DirectoryKind, name: string): boolean {
    return this.#own.isSettled(directoryKey(kind, name));
  }

  handle(input: TenantInput<DirectoryMessage>, now: Instant, rng: Rng, effects: Effects): void {
    const context = { now, rng, effects };
    if (input.type === "signal") this.#onSignal(input.signal, context);
    else if (input.type === "timeout") this.#onTimeout(context);
    else if (input.type !== "message") return;
    else if (input.isPosted === true) this.#onMessage(input.message, input.peer, context);
    else effects.drop("notLinked");
    this.#advance(context);
  }

  handleSession(input: SessionInput, now: Instant, rng: Rng, effects: Effects): void {
    const context = { now, rng, effects };
    const { type, peer } = input;
    if (type === "sessionFull") this.#posts.full.add(peer);
    if (type === "sessionFree") this.#posts.full.delete(peer);
    if (type === "sessionDown") {
      this.#posts.forget(peer);
      this.#missing.onAnswered(peer, input.reason !== "replaced", now);
    }
    this.#waves.onSession(input, context);
    this.#advance(context);
  }

  handleDirectory(input: DirectoryInput, now: Instant, rng: Rng, effects: Effects): void {
    if (input.type !== "declare" && input.type !== "wake") return;
    const context = { now, rng, effects };
    this.#wake(context);
    this.#own.raiseAbove(0, rng);
    if (input.type === "declare") {
      this.#own.declare(directoryKey(input.kind, input.name), input.isOpen);
    }
    this.#advance(context);
  }

  save(): SavedDirectory {
    return {
      ring: this.#ring.save(),
      table: this.#table.save(),
      own: this.#own.save(),
      posts: this.#posts.save(),
      missing: this.#missing.save(),
      repair: this.#repair.save(),
      waves: this.#waves.save(),
      delayed: new Map(this.#delayed),
      delayedUntil: this.#delayedUntil.entries(),
      times: [this.#roundAt, this.#waveAt],
      hasEcho: this.#hasEcho,
      passedOver: this.#passedOver,
    };
  }

  restore(given: Saved): void {
    const saved = given as SavedDirectory;
    this.#ring.restore(saved.ring);
    this.#table.restore(saved.table);
    this.#own.restore(saved.own);
    this.#posts.restore(saved.posts);
    this.#missing.restore(saved.missing);
    this.#repair.restore(saved.repair);
    this.#waves.restore(saved.waves);
    for (const [wave, echo] of saved.delayed) this.#delayed.set(wave, echo);
    for (const [wave, at] of saved.delayedUntil) this.#delayedUntil.set(wave, at);
    [this.#roundAt, this.#waveAt] = saved.times;
    this.#hasEcho = saved.hasEcho;
    this.#passedOver = saved.passedOver;
  }

  #wake(context: DirectoryContext): void {
    if (this.#roundAt !== NEVER) return;
    this.#roundAt = later(context.now, 1 + context.rng.below(ROUND_MS));
    this.#renewZones(context);
    this.#repair.checkSoon(context.now);
  }

  /**
   * Ends this node's wave if it is complete. The next one begins at a timeout, so that names which
   * are declared together share it.
   */
  #advance({ now, effects }: DirectoryContext): void {
    if (this.#hasEcho && !this.#missing.areAwaited) {
      const wasComplete = this.isComplete;
      this.#hasEcho = false;
      this.#own.endWave();
      effects.signalDirectory({ type: "settled", isFirst: this.isComplete && !wasComplete });
    }
    if (this.#own.isDue) this.#waveAt = earlier(this.#waveAt, now);
  }

  #onTimeout(context: DirectoryContext): void {
    const { now } = context;
    if (now >= this.#waveAt) {
      this.#waveAt = NEVER;
      const source = { peer: NO_PEER, id: 0, reach: EVERY_ZONE };
      const changes = this.#own.beginWave(this.#ring.hasRelays);
      this.#waves.finish(this.#waves.begin(source, changes, context), [], context);
    }
    if (now >= this.#roundAt) {
      this.#roundAt = later(now, ROUND_MS);
      this.#renewZones(context);
      this.#table.sweep(now);
      this.#repair.round(context);
    }
    for (let wave; (wave = this.#delayedUntil.takeDue(now)) !== undefined;)
      this.#release(wave, context);
    this.#waves.timeout(context);
    this.#missing.timeout(context);
    this.#repair.timeout(context);
    this.#posts.timeout(context, (peer) => this.#peers.has(peer));
  }

  #renewZones({ effects }: DirectoryContext): void {
    if (this.#ring.renewZones()) effects.signalDirectory({ type: "zonesChanged" });
  }

  #onMessage(message: DirectoryMessage, peer: PeerId, context: DirectoryContext): void {
    this.#wake(context);
    if (message.type === "echo") this.#waves.onEcho(peer, message.id, message.versions, context);
    else if (message.type !== "changes") this.#repair.onMessage(message, peer, context);
    else {
      const { id, reach, changes } = message;
      this.#onChanges(
        this.#waves.begin({ peer, id, reach }, changes, context),
        changes,
        peer,
        context,
      );
    }
  }

  #onChanges(wave: number, changes: RowChanges, from: PeerId, context: DirectoryContext): void {
    const { member: origin, run, version, keys } = changes;
    const own = this.#own;
    const table = this.#table;
    if (origin === own.member) return this.#waves.finish(wave, [], context);
    if (table.apply(changes, context)) this.#missing.review(origin);
    else this.#missing.note(changes, from, context.now);
    const needed = own.versionFor(changes, this.#ring.hasRelays);
    const versions = needed === 0 ? [] : [{ member: own.member, version: needed }];
    // The origin has restarted within a second, or its clock was set back.
    if (table.runOf(origin) !== run && table.versionOf(origin) >= version) {
      versions.push({ member: origin, version: table.versionOf(origin) + 1 });
    }
    if (keys.length === 0 || this.#ring.named(origin) !== undefined) {
      return this.#waves.finish(wave, versions, context);
    }
    this.#delayed.set(wave, { origin, versions });
    this.#delayedUntil.set(wave, later(context.now, JOIN_NEWS_MS));
  }

  #release(wave: number, context: DirectoryContext): void {
    const { versions } = this.#delayed.get(wave) as DelayedEcho;
    this.#delayed.delete(wave);
    this.#delayedUntil.delete(wave);
    this.#waves.finish(wave, versions, context);
  }

  #onOwnEcho(all: readonly RowVersion[], { now, rng }: DirectoryContext): void {
    const versions = all.filter(({ version }) => version > 0);
    if (!this.#own.isComplete) {
      this.#passedOver = all.filter(({ version }) => version === 0).map(({ member }) => member);
    }
    // Prefers a neighbour that is named in the echo: it is alive, and has most rows.
    const source = this.#ring.tree.branches(EVERY_ZONE).find(({ peer }) => {
      const name = this.#peers.nameOf(peer);
      return versions.some(({ member }) => member === name);
    });
    this.#hasEcho = true;
    for (const one of versions) {
      if (one.member === this.#own.member) this.#own.raiseAbove(one.version, rng);
      else this.#missing.note(one, source?.peer ?? NO_PEER, now, true);
    }
  }

  #onSignal({ type, peer }: NodeSignal, context: DirectoryContext): void {
    if (type === "peerDown") this.#onDown(peer, context);
    else if (type === "peerUp" || type === "channelsLearnt") this.#onUp(peer, context);
  }

  #onUp(peer: PeerId, context: DirectoryContext): void {
    const name = this.#peers.nameOf(peer);
    const known = this.#ring.named(name);
    if (known === peer && this.#peers.understands(peer, HAS_DIRECTORY)) return;
    if (known !== undefined) this.#onDown(known, context);
    this.#ring.remove(peer);
    if (name === this.#own.member || !this.#ring.add(peer)) return;
    // No member knows the names that this node declared while it was alone.
    if (this.#ring.size === 1) this.#own.restartSurvey();
    this.#table.attach(name, peer, context);
    for (const [wave, { origin }] of this.#delayed)
      if (origin === name) this.#release(wave, context);
    if (this.#roundAt !== NEVER) this.#repair.checkSoon(context.now);
  }

  #onDown(peer: PeerId, context: DirectoryContext): void {
    const wasListed = this.#ring.has(peer);
    this.#ring.remove(peer);
    if (!wasListed) return;
    const name = this.#peers.nameOf(peer);
    this.#table.detach(name, context);
    this.#missing.review(name);
    this.#missing.onAnswered(peer, true, context.now);
    this.#repair.forget(peer);
    this.#waves.onGone(peer, context);
    if (this.#roundAt !== NEVER) this.#repair.checkSoon(context.now);
  }
}
