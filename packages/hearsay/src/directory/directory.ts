/**
 * The directory: each node has a row with the open names of each member. `kernel/directory.ts` has its promises.
 *
 * A member sends its changes to all in a wave. The echo names the members that have one of the opened names too, each with the
 * version of its row. When this node has those versions, the change is settled. The first wave of a process is a survey:
 * its echo names all members that have any name open.
 * @see docs/protocols/directory.md, docs/decisions/0034-every-node-knows-who-has-a-name-open.md
 * @module
 */
import { Deadlines, earlier, HAS_DIRECTORY, later, NEVER, NO_PEER } from "../kernel/index.ts";
import type { DirectoryInput, DirectoryKind, DirectoryView, Instant } from "../kernel/index.ts";
import type { NodeSignal, PeerId, Peers, Rng, Saved, SessionInput } from "../kernel/index.ts";
import type { Tenant, TenantInput, TenantWire } from "../kernel/index.ts";
import { EVERY_ZONE, PROBE_TICKET, Waves } from "../multicast/index.ts";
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
import type { DirectoryTurn } from "./turn.ts";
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

/** Time between two checks with a neighbour. Waves miss a member only while the members change, which has checks of its own. */
const ROUND_MS = 5000;
/** How long an echo waits for the news that its origin has joined: gossip takes about a second among 500 members. */
const JOIN_NEWS_MS = 2000;
/** Bytes of the directory that wait for one peer. It gets further changes when it reads again. */
const MAX_DIRECTORY_BACKLOG_BYTES: number = 32 << 20;

type Effects = DirectoryTurn["effects"];

interface HeldEcho {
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
  readonly held: ReadonlyMap<number, HeldEcho>;
  readonly heldUntil: readonly (readonly [number, Instant])[];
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
  readonly #waves: Waves<RowChanges, RowVersion, DirectoryTurn>;
  /** Echoes, by wave, that wait until their origin is a member here: only then does its row count. */
  readonly #held = new Map<number, HeldEcho>();
  readonly #heldUntil = new Deadlines<number>();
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
      send: (peer, id, reach, changes, turn) => {
        if (id !== 0 || !posts.full.has(peer)) {
          posts.add(peer, { type: "changes", id, reach, changes }, turn);
        }
      },
      echo: (peer, id, versions, turn) => {
        if (peer === NO_PEER) this.#onOwnEcho(versions, turn);
        else posts.add(peer, { type: "echo", id, versions }, turn);
      },
      probe: (peer, { effects }) => effects.flush(peer, PROBE_TICKET),
      passedOver: (peer, { base }) => {
        return base === 0 && peers.has(peer) ? [{ member: peers.nameOf(peer), version: 0 }] : [];
      },
    });
  }

  get deadline(): Instant {
    const waves = earlier(earlier(this.#waveAt, this.#waves.deadline), this.#heldUntil.next);
    const repair = earlier(earlier(this.#roundAt, this.#repair.deadline), this.#missing.deadline);
    return earlier(earlier(waves, repair), this.#posts.deadline);
  }

  get zone(): string {
    return this.#ring.zone;
  }

  get oldMembers(): ReadonlySet<PeerId> {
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
    const turn = { now, rng, effects };
    if (input.type === "signal") this.#onSignal(input.signal, turn);
    else if (input.type === "timeout") this.#onTimeout(turn);
    else if (input.type !== "message") return;
    else if (input.isPosted === true) this.#onMessage(input.message, input.peer, turn);
    else effects.drop("notLinked");
    this.#advance(turn);
  }

  handleSession(input: SessionInput, now: Instant, rng: Rng, effects: Effects): void {
    const turn = { now, rng, effects };
    const { type, peer } = input;
    if (type === "sessionFull") this.#posts.full.add(peer);
    if (type === "sessionFree") this.#posts.full.delete(peer);
    if (type === "sessionDown") {
      this.#posts.forget(peer);
      this.#missing.onAnswered(peer, input.reason !== "replaced", now);
    }
    this.#waves.onSession(input, turn);
    this.#advance(turn);
  }

  handleDirectory(input: DirectoryInput, now: Instant, rng: Rng, effects: Effects): void {
    if (input.type !== "declare" && input.type !== "wake") return;
    const turn = { now, rng, effects };
    this.#wake(turn);
    this.#own.outgrow(0, rng);
    if (input.type === "declare") {
      this.#own.declare(directoryKey(input.kind, input.name), input.isOpen);
    }
    this.#advance(turn);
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
      held: new Map(this.#held),
      heldUntil: this.#heldUntil.entries(),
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
    for (const [wave, echo] of saved.held) this.#held.set(wave, echo);
    for (const [wave, at] of saved.heldUntil) this.#heldUntil.set(wave, at);
    [this.#roundAt, this.#waveAt] = saved.times;
    this.#hasEcho = saved.hasEcho;
    this.#passedOver = saved.passedOver;
  }

  #wake(turn: DirectoryTurn): void {
    if (this.#roundAt !== NEVER) return;
    this.#roundAt = later(turn.now, 1 + turn.rng.below(ROUND_MS));
    this.#renewZones(turn);
    this.#repair.lookSoon(turn.now);
  }

  /** Ends the wave of this node if it can end. The next one begins when the code that runs now has declared all its names. */
  #advance({ now, effects }: DirectoryTurn): void {
    if (this.#hasEcho && !this.#missing.areAwaited) {
      const wasComplete = this.isComplete;
      this.#hasEcho = false;
      this.#own.endWave();
      effects.signalDirectory({ type: "settled", isFirst: this.isComplete && !wasComplete });
    }
    if (this.#own.isDue) this.#waveAt = earlier(this.#waveAt, now);
  }

  #onTimeout(turn: DirectoryTurn): void {
    const { now } = turn;
    if (now >= this.#waveAt) {
      this.#waveAt = NEVER;
      const source = { peer: NO_PEER, id: 0, reach: EVERY_ZONE };
      const changes = this.#own.beginWave(this.#ring.hasRelays);
      this.#waves.finish(this.#waves.begin(source, changes, turn), [], turn);
    }
    if (now >= this.#roundAt) {
      this.#roundAt = later(now, ROUND_MS);
      this.#renewZones(turn);
      this.#table.sweep(now);
      this.#repair.round(turn);
    }
    for (let wave; (wave = this.#heldUntil.takeDue(now)) !== undefined;) this.#release(wave, turn);
    this.#waves.timeout(turn);
    this.#missing.timeout(turn);
    this.#repair.timeout(turn);
    this.#posts.timeout(turn, (peer) => this.#peers.has(peer));
  }

  #renewZones({ effects }: DirectoryTurn): void {
    if (this.#ring.renewZones()) effects.signalDirectory({ type: "zonesChanged" });
  }

  #onMessage(message: DirectoryMessage, peer: PeerId, turn: DirectoryTurn): void {
    this.#wake(turn);
    if (message.type === "echo") this.#waves.onEcho(peer, message.id, message.versions, turn);
    else if (message.type !== "changes") this.#repair.onMessage(message, peer, turn);
    else {
      const { id, reach, changes } = message;
      this.#onChanges(this.#waves.begin({ peer, id, reach }, changes, turn), changes, peer, turn);
    }
  }

  #onChanges(wave: number, changes: RowChanges, from: PeerId, turn: DirectoryTurn): void {
    const { member: origin, run, version, keys } = changes;
    const own = this.#own;
    const table = this.#table;
    if (origin === own.member) return this.#waves.finish(wave, [], turn);
    if (table.apply(changes, turn)) this.#missing.review(origin);
    else this.#missing.note(changes, from, turn.now);
    const needed = own.versionFor(changes, this.#ring.hasRelays);
    const versions = needed === 0 ? [] : [{ member: own.member, version: needed }];
    // The origin has restarted within a second, or its clock was set back.
    if (table.runOf(origin) !== run && table.versionOf(origin) >= version) {
      versions.push({ member: origin, version: table.versionOf(origin) + 1 });
    }
    if (keys.length === 0 || this.#ring.named(origin) !== undefined) {
      return this.#waves.finish(wave, versions, turn);
    }
    this.#held.set(wave, { origin, versions });
    this.#heldUntil.set(wave, later(turn.now, JOIN_NEWS_MS));
  }

  #release(wave: number, turn: DirectoryTurn): void {
    const { versions } = this.#held.get(wave) as HeldEcho;
    this.#held.delete(wave);
    this.#heldUntil.delete(wave);
    this.#waves.finish(wave, versions, turn);
  }

  #onOwnEcho(all: readonly RowVersion[], { now, rng }: DirectoryTurn): void {
    const versions = all.filter(({ version }) => version > 0);
    if (!this.#own.isComplete) {
      this.#passedOver = all.filter(({ version }) => version === 0).map(({ member }) => member);
    }
    // One that has just reported has answered, and knows most rows.
    const source = this.#ring.tree.branches(EVERY_ZONE).find(({ peer }) => {
      const name = this.#peers.nameOf(peer);
      return versions.some(({ member }) => member === name);
    });
    this.#hasEcho = true;
    for (const one of versions) {
      if (one.member === this.#own.member) this.#own.outgrow(one.version, rng);
      else this.#missing.note(one, source?.peer ?? NO_PEER, now, true);
    }
  }

  #onSignal({ type, peer }: NodeSignal, turn: DirectoryTurn): void {
    if (type === "peerDown") this.#onDown(peer, turn);
    else if (type === "peerUp" || type === "channelsLearnt") this.#onUp(peer, turn);
  }

  #onUp(peer: PeerId, turn: DirectoryTurn): void {
    const name = this.#peers.nameOf(peer);
    const known = this.#ring.named(name);
    if (known === peer && this.#peers.understands(peer, HAS_DIRECTORY)) return;
    if (known !== undefined) this.#onDown(known, turn);
    this.#ring.remove(peer);
    if (name === this.#own.member || !this.#ring.add(peer)) return;
    // What was settled while this node was alone is known to nobody.
    if (this.#ring.size === 1) this.#own.beginAnew();
    this.#table.attach(name, peer, turn);
    for (const [wave, { origin }] of this.#held) if (origin === name) this.#release(wave, turn);
    if (this.#roundAt !== NEVER) this.#repair.lookSoon(turn.now);
  }

  #onDown(peer: PeerId, turn: DirectoryTurn): void {
    const wasListed = this.#ring.has(peer);
    this.#ring.remove(peer);
    if (!wasListed) return;
    const name = this.#peers.nameOf(peer);
    this.#table.detach(name, turn);
    this.#missing.review(name);
    this.#missing.onAnswered(peer, true, turn.now);
    this.#repair.forget(peer);
    this.#waves.onGone(peer, turn);
    if (this.#roundAt !== NEVER) this.#repair.lookSoon(turn.now);
  }
}
