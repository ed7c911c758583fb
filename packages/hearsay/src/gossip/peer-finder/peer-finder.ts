/**
 * The machine that determines which other nodes may be running.
 *
 *     which nodes are listed, and which answer   seed-search.ts, seed-table.ts, inquiries.ts
 *     whether this node knows its cluster        formation.ts
 *     which known peers are gone                 known-peers.ts, departures.ts, leave.ts, roll-call.ts
 *     when the next search begins                pause.ts
 *
 * This file determines the node's phase, and monitors the contacts between the rounds of the
 * search. It reviews the phase after each input, and `KnownPeers` requests a review when a view or
 * the evidence changes.
 * @see docs/protocols/peer-finder.md
 * @module
 */
import {
  assertNever,
  CONVERGENCE_MS,
  MAP_WAIT_MS,
  MINUTE_MS,
  NEVER,
  RESPONSE_MS,
  ROUND_TRIP_MS,
} from "../../core/kernel/index.ts";
import type {
  Address,
  Instant,
  Message,
  Rng,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import { ASK_MS } from "../bootstrap/protocol/index.ts";
import { notify } from "./context.ts";
import type { FinderCommand, FinderContext, SeedFailure } from "./context.ts";
import { hashOf } from "./departures.ts";
import { Formation, hasOnly } from "./formation.ts";
import { PeerInquiries } from "./inquiries.ts";
import { INQUIRY_CHANNEL, PHASE } from "./wire.ts";
import type { Inquired, InquiryReply } from "./wire.ts";
import type { SeedFindings } from "./known-peers.ts";
import { Leave } from "./leave.ts";
import { Pause } from "./pause.ts";
import type { Phase } from "./pause.ts";
import type { Absentee } from "./roll-call.ts";
import { ENOUGH_INSTANCES, RARE_LOOKUP_MS, REPORT_MS, SeedSearch } from "./seed-search.ts";
import type { Round } from "./seed-search.ts";
import { MAX_GOSSIP_SEEDS, SeedTable } from "./seed-table.ts";
import type { Seed, SeedTableOptions } from "./seed-table.ts";

interface FinderOptions extends SeedTableOptions {
  /** The origin id of this process, which is unique. */
  readonly origin: string;
  /** Returns the pause after the given number of consecutive searches. */
  readonly retryMs: (searches: number, rng: Rng) => number;
  readonly describe: (now: Instant) => Pick<InquiryReply, "time" | "maps">;
}

/** The pause between two inquiries to a silent contact. It is longer than the timeout of a dial. */
const WATCH_MS = 15 * RESPONSE_MS;
/**
 * A node that has all its contacts tries another address only once in this many minutes, because an
 * answer causes a link to be replaced.
 */
const MINUTES_PER_TRY = 3;

export class PeerFinder implements Tenant<Message, FinderCommand>, SeedFindings {
  readonly name = "inquiries";
  readonly wire: TenantWire = { channel: INQUIRY_CHANNEL, messages: [] };
  awaitsCallUntil: number = -Infinity;
  readonly #options: FinderOptions;
  readonly #processId: number;
  readonly #inquiries: PeerInquiries;
  readonly #table: SeedTable;
  readonly #search: SeedSearch;
  readonly #formation: Formation;
  #leave: Leave | undefined;
  /** The pause after the latest round that has ended. */
  #pause: Pause | undefined;
  /** The version of the known peers at which a search found that no listed node is running. */
  #emptyVersion = -1;
  #searches = 0;
  #openJoins = 0;
  #isReplaced = false;
  #watchAt = 0;
  /** The time at which failures that involve a closed seed are reported, if they persist. */
  #delayedReportAt: number = NEVER;
  #deadline: Instant = NEVER;

  constructor(options: FinderOptions) {
    const run = (this.#processId = hashOf(options.origin) || 1);
    const table = (this.#table = new SeedTable(options));
    this.#options = options;
    this.#formation = new Formation(options.source === "discovery");
    this.#inquiries = new PeerInquiries({
      ...options,
      processId: run,
      seeds: this.#seedAddresses,
      describe: (now) => {
        const { time, maps } = options.describe(now);
        // A node that has handed over its maps lists no maps. It reports itself as not ready, so
        // that its reply is not taken as proof that no maps exist.
        const mayHideMaps = options.known.isClosing && maps.length === 0;
        return { time, maps, phase: mayHideMaps ? PHASE.searching : this.#progress };
      },
    });
    this.#search = new SeedSearch({
      ...options,
      processId: run,
      table,
      inquiries: this.#inquiries,
      onAnswer: (...answer) => this.#onAnswer(...answer),
      onReplaced: (seed, wasSilent) => {
        this.#onReplaced((seed.reply ?? seed).address);
        // A silent contact that answers again suggests a healed partition. Look up the list sooner,
        // because joining the other side needs a lookup.
        if (wasSilent) this.#pause?.shorten("joined", MINUTE_MS);
      },
    });
  }

  get deadline(): Instant {
    return this.#leave?.deadline ?? this.#deadline;
  }

  get isReady(): boolean {
    return this.#formation.isReady;
  }

  get isFirst(): boolean {
    const isFirst = this.#formation.isFirst || this.#hasNoList;
    return isFirst && this.#openJoins === 0;
  }

  get isListed(): boolean {
    return this.#table.all.some(({ outcome }) => outcome === "own");
  }

  get silentSeeds(): number {
    return this.#table.silent.length;
  }

  mayFindPeer(): boolean {
    if (this.#openJoins > 0) return true;
    return !this.#hasNoList && this.#emptyVersion !== this.#options.known.version;
  }

  absentees(): Absentee[] {
    const { known, streamsOnly } = this.#options;
    if (streamsOnly || !known.hasHadPeer) return [];
    const seeds = this.#table.all.filter((seed) => this.#table.outcomeOf(seed) === "refused");
    const peers = known.all.filter((peer) => known.isGone(peer) && !known.hasClosed(peer));
    // Any node at a listed address answers for the peers at that address too.
    const listed = new Set(seeds.map(({ address }) => address));
    return [
      ...Array.from(listed, (address) => ({ address })),
      ...peers.filter(({ address }) => !listed.has(address)),
    ];
  }

  handle(
    input: TenantInput<Message, FinderCommand>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects,
  ): void {
    const context = { now, rng, effects };
    if (input.type === "start") this.#formation.startedAt = now;
    else if (input.type === "command") this.#onCommand(input.command, context);
    else this.#inquiries.handle(input, context);
    if (this.#leave === undefined) this.#review(context);
    else this.#leave.advance(context);
  }

  get #hasNoList(): boolean {
    return this.#options.source === "none" && this.#table.joined.length === 0;
  }

  /** Whether this node is among its own `seeds`. With discovery, the node itself waits longer. */
  get #isSeed(): boolean {
    return this.isListed && this.#options.source === "seeds";
  }

  get #progress(): number {
    if (this.isReady) return PHASE.ready;
    return this.#formation.hasSearched || this.#search.isFollower
      ? PHASE.searched
      : PHASE.searching;
  }

  readonly #seedAddresses = (): Address[] =>
    this.#table.all.map((one) => (one.reply ?? one).address);

  #onCommand(command: FinderCommand, context: FinderContext): void {
    switch (command.type) {
      case "listed":
        return this.#search.onListed(command, context);
      case "inquire":
        return this.#inquiries.ask(command, context, (result, { effects }) =>
          effects.notify<Inquired>({ type: "inquired", id: command.id, result }),
        );
      case "join":
        return this.#join(command.id, command.addresses, [], context);
      case "joining":
        return void (this.#openJoins += command.change);
      case "replaced":
        return this.#onReplaced(command.address);
      case "close":
        return this.#options.known.onClosing(context.now);
      case "leave":
        return this.#beginLeave(context);
      case "review":
        return;
      default:
        assertNever(command);
    }
  }

  #review(context: FinderContext): void {
    const { now, rng } = context;
    const { known } = this.#options;
    const [formation, search] = [this.#formation, this.#search];
    const hasPeer = known.review();
    if (hasPeer) formation.onPeer(now);
    const phase = this.#phaseAt(now, hasPeer);
    const needsPeer = phase !== "joined";
    const ended = search.advance(needsPeer, context);
    if (ended !== undefined) this.#onRound(ended, context);
    else if (search.round && now >= search.round.reportAt) this.#report(search.round, 0, context);
    if (!needsPeer) this.#searches = 0;
    const roundAt = search.round === undefined ? this.#nextRoundAt(phase) : NEVER;
    this.#reviewDelayedReport(roundAt === NEVER ? 0 : Math.max(0, roundAt - now), context);
    if (now >= roundAt) {
      const isTry = this.#isLarge(this.#pause?.round) || rng.below(MINUTES_PER_TRY) === 0;
      this.#isReplaced = false;
      search.begin(needsPeer ? Infinity : Number(isTry), context);
    }
    if (!this.isReady) {
      formation.isReady =
        (formation.isFirst && this.isFirst) || (hasPeer && formation.mayJoin(now));
      // A seed that has met no ready node may have restarted, so its maps wait for a call.
      if (this.isReady && !formation.hasMetReady && this.#isSeed)
        this.awaitsCallUntil = formation.startedAt + MAP_WAIT_MS;
      if (this.isReady) notify(context, { type: "ready" });
      else if (hasPeer && formation.takeTurnToAsk(now)) this.#askPeer(context);
    }
    if (now >= this.#watchAt) this.#watchContacts(context);
    if (hasPeer) known.rollCall.suspend(now);
    else this.#callRoll(context);
    const times = [roundAt, this.#watchAt, this.#joinedUntil, this.#delayedReportAt];
    times.push(...search.deadlines);
    if (hasPeer) times.push(...formation.deadlines);
    else times.push(known.rollCall.deadline);
    this.#deadline = Math.min(...times.filter((at) => at > now)) as Instant;
  }

  #callRoll(context: FinderContext): void {
    const { rollCall, departures } = this.#options.known;
    const hasClosed = (one: Absentee): boolean => departures.closedAt(one) !== undefined;
    const addresses = rollCall.advance(
      this.absentees(),
      hasClosed,
      this.#inquiries.replyMs,
      context.now,
    );
    if (addresses.length > 0) notify(context, { type: "rollCall", addresses });
  }

  #phaseAt(now: Instant, hasPeer: boolean): Phase {
    const isJoined = hasPeer && (this.isReady || this.#formation.hasMetReady);
    if (!this.#options.known.isClosing) return isJoined ? "joined" : "searching";
    return isJoined && now < this.#joinedUntil ? "joined" : "closing";
  }

  /**
   * The time until which a closing node counts as joined. After that it searches again, because its
   * view can consist of nodes that are silent or also closing.
   */
  get #joinedUntil(): number {
    const { isClosing, recheckedAt } = this.#options.known;
    return isClosing ? recheckedAt + ROUND_TRIP_MS : NEVER;
  }

  #isLarge(round: Round | undefined): boolean {
    const isLong = round?.next !== undefined || (round?.listed.size ?? 0) >= ENOUGH_INSTANCES;
    return isLong && this.#options.source === "discovery";
  }

  #nextRoundAt(phase: Phase): number {
    const pause = this.#pause;
    if (pause === undefined) return -Infinity;
    const isReplaced = this.#isReplaced && (phase !== "joined" || !this.#isLarge(pause.round));
    const { version } = this.#options.known;
    return pause.endIn(phase, version, isReplaced, this.#formation.listWantedAt);
  }

  #onRound(round: Round, context: FinderContext): void {
    const { now, rng } = context;
    const { source, retryMs } = this.#options;
    const formation = this.#formation;
    const isSearch = round.tries === Infinity;
    this.#emptyVersion =
      isSearch && hasOnly(round, "own", "refused", "closed", "foreign") ? round.version : -1;
    formation.onRound(round);
    const isForming = source === "discovery" && !this.isReady;
    const backoffMs = retryMs(++this.#searches, rng);
    const formingMs = round.pages * formation.lookUpMs(now);
    const waitMs = isForming && !round.hasFailed ? Math.min(formingMs, backoffMs) : backoffMs;
    const isRare = this.#isLarge(round) && this.#table.liveContacts.length >= MAX_GOSSIP_SEEDS / 2;
    this.#pause = new Pause(round, now, {
      searching: isSearch ? now + waitMs : now,
      joined: now + (isRare ? RARE_LOOKUP_MS : MINUTE_MS) * (0.5 + rng.unit()),
      closing: now + ASK_MS.starting,
    });
    // A round that has skipped addresses is not reported, because it has only old outcomes for
    // them.
    const hasSkipped =
      !round.hasFailed &&
      [...round.listed].some(
        ({ outcome, askedAt }) => outcome !== "own" && askedAt < round.startedAt,
      );
    if (formation.isListAbsent || hasSkipped || round.hasMetReady) this.#delayedReportAt = NEVER;
    // Delay the report for a closed seed, because its next process may be starting.
    else if (round.outcomes.has("closed"))
      this.#delayedReportAt = Math.min(this.#delayedReportAt, now + REPORT_MS);
    else this.#report(round, waitMs, context);
  }

  /** Cancels the delayed report as soon as the failures end, and otherwise sends it when due. */
  #reviewDelayedReport(retryMs: number, context: FinderContext): void {
    const round = this.#pause?.round;
    if (round === undefined || this.#delayedReportAt === NEVER) return;
    if (context.now >= this.#delayedReportAt) this.#report(round, retryMs, context);
    else if (this.#failuresOf(round).length === 0) this.#delayedReportAt = NEVER;
  }

  #report(round: Round, retryMs: number, context: FinderContext): void {
    round.reportAt = this.#delayedReportAt = NEVER;
    const failed = this.#failuresOf(round);
    if (failed.length > 0) notify(context, { type: "unanswered", failed, retryMs });
  }

  #failuresOf({ unresolved, outcomes }: Round): SeedFailure[] {
    const { known } = this.#options;
    const table = this.#table;
    // A node that closes after it has joined reports no failures, because its seeds may be closing
    // too.
    if (known.isClosing && known.hasHadPeer) return [];
    // A node that other nodes have joined reports a failure only if the entire list is useless.
    const isUseless =
      outcomes.size + unresolved.length > 0 &&
      !outcomes.has("untried") &&
      table.contacts.length === 0;
    if (table.liveContacts.length > 0 || (known.hasPeer() && !isUseless)) return [];
    const seeds = table.all.filter(({ outcome }) => outcome !== "own" && outcome !== "untried");
    // With discovery, instances that refuse connections are not a failure, even if the list has not
    // been read to its end.
    const inDoubt = seeds.filter((seed) => ["silent", "foreign"].includes(table.outcomeOf(seed)));
    return [...unresolved, ...(this.#options.source === "discovery" ? inDoubt : seeds)]
      .slice(0, MAX_GOSSIP_SEEDS)
      .map(({ address, reason }) => ({ address, reason }));
  }

  #onAnswer(seed: Seed, reply: InquiryReply, askedAt: Instant, context: FinderContext): void {
    if (this.#leave !== undefined) return;
    this.#emptyVersion = -1;
    this.#formation.onAnswer(reply.phase);
    notify(context, { type: "answered", seed: seed.address, reply, askedAt });
    this.#table.adopt(seed, reply, context);
  }

  #onReplaced(address: Address): void {
    this.#table.onReplaced(address);
    this.#isReplaced = true;
    this.#emptyVersion = -1;
  }

  /**
   * Sends an inquiry to a random peer. The peer may be ready although no list names it, and may
   * know that a silent seed has closed.
   */
  #askPeer(context: FinderContext): void {
    const { now, rng } = context;
    const { inView } = this.#options.known;
    const peer = inView[rng.below(Math.max(1, inView.length))];
    if (peer === undefined) return;
    this.#inquiries.ask({ to: peer.address }, context, (reply, end) => {
      if (this.isReady || typeof reply === "string" || reply.name !== peer.name) return;
      this.#formation.onAnswer(reply.phase);
      notify(end, { type: "answered", seed: peer.address, reply, askedAt: now });
    });
  }

  /**
   * Sends an inquiry to a contact that has missed the overlay's probes, because probes cannot
   * distinguish an exit from a partition.
   */
  #watchContacts(context: FinderContext): void {
    const { now } = context;
    const { known } = this.#options;
    const { silent, liveContacts } = this.#table;
    this.#watchAt = now + CONVERGENCE_MS;
    known.trim(this.#seedAddresses, now);
    this.#table.forgetSilenceOfClosed();
    if (!this.isReady) return;
    const missed = known.remembered.filter(({ isSilent }) => isSilent === true);
    const suspects = liveContacts.filter(({ reply }) =>
      missed.some((one) => one.address === reply?.address),
    );
    const [next] = [...suspects, ...silent].sort((a, b) => a.askedAt - b.askedAt);
    if (next !== undefined && now >= next.askedAt + WATCH_MS)
      this.#search.ask(next, false, context);
    if (silent.length === 0) return;
    this.#askPeer(context);
    // Repeat the lookup, because the silent instance may have been removed. The lookups become less
    // frequent while it stays listed.
    const listedAt = this.#pause?.since ?? now;
    const silentMs = listedAt - Math.max(...silent.map(({ silentSince = 0 }) => silentSince));
    this.#pause?.shorten("joined", Math.max(MINUTE_MS, silentMs / 2));
  }

  /** Asks a few addresses at a time, until one of them answers. */
  #join(
    id: number,
    addresses: readonly Address[],
    failed: SeedFailure[],
    start: FinderContext,
  ): void {
    const table = this.#table;
    const contacted: Address[] = [];
    const open = new Set(addresses.slice(0, MAX_GOSSIP_SEEDS));
    if (open.size === 0) notify(start, { type: "joinEnded", id, contacted, failed });
    for (const address of open) {
      this.#inquiries.ask({ to: address, isJoin: true }, start, (result, context) => {
        const seed = table.at(address, context.now);
        if (table.record(seed, result, context.now)) {
          contacted.push(address);
          table.joined = [...new Set([address, ...table.joined])].slice(0, MAX_GOSSIP_SEEDS);
          this.#onAnswer(table.add(seed), result, start.now, context);
        } else failed.push({ address, reason: seed.reason });
        open.delete(address);
        if (open.size > 0) return;
        if (contacted.length > 0) notify(context, { type: "joinEnded", id, contacted, failed });
        else this.#join(id, addresses.slice(MAX_GOSSIP_SEEDS), failed, context);
      });
    }
  }

  #beginLeave(context: FinderContext): void {
    const { known, self } = this.#options;
    const table = this.#table;
    const own = {
      address: hashOf(self.address),
      name: hashOf(self.name),
      run: this.#processId,
      ageMs: 0,
    };
    known.departures.add([own], context.now);
    // Also notify the seeds whose answer is still in flight, because they already expect this node
    // to join.
    const listed = table.all.filter(
      (seed) => seed.askedAt > -Infinity && ["answered", "untried"].includes(table.outcomeOf(seed)),
    );
    const recipients = [...table.liveContacts, ...known.running, ...listed];
    this.#leave = new Leave(this.#inquiries, known);
    this.#leave.tell(
      recipients.map(({ address }) => address).filter((one) => one !== self.address),
      context,
    );
  }
}
