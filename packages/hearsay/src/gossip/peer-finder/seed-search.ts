/**
 * Reads the list of seeds or instances, and sends inquiries to the listed addresses, in rounds.
 *
 *     a node that needs a peer   asks page after page, until a ready node answers or the list ends
 *     any other node             replaces the contacts that it lacks, or tries one random address
 *
 * Each round begins with a lookup, because an address from an old list may have been reassigned to
 * another application.
 * @module
 */
import { later, MINUTE_MS, RESPONSE_MS, ROUND_TRIP_MS, shuffle } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { JOINS } from "../bootstrap/protocol/index.ts";
import { notify } from "./context.ts";
import type { FinderContext, SeedFailure, SeedPage } from "./context.ts";
import { PHASE } from "./wire.ts";
import type { InquiryReply } from "./wire.ts";
import type { PeerInquiries } from "./inquiries.ts";
import { MAX_GOSSIP_SEEDS } from "./seed-table.ts";
import type { Outcome, Seed, SeedTable, SeedTableOptions } from "./seed-table.ts";

/**
 * The search waits at most this long for a silent address. An answer that arrives later still
 * counts.
 */
export const ATTEMPT_MS: number = 2 * RESPONSE_MS;
/**
 * The number of instances to request from a provider. It is twice the number of seeds that a node
 * uses, because some instances are starting or have just exited.
 */
export const ENOUGH_INSTANCES: number = 2 * MAX_GOSSIP_SEEDS;
/** The mean time between lookups in a large cluster: 10,000 nodes make 17 lookups a second. */
export const RARE_LOOKUP_MS: number = 10 * MINUTE_MS;

/**
 * The longest delay of a report. A round that is still running after this time reports its failures
 * so far, and a closed seed has this long to restart.
 */
export const REPORT_MS: number = 10 * RESPONSE_MS;

export interface Round {
  readonly startedAt: Instant;
  reportAt: Instant;
  /** The version of the known peers before the first inquiry. */
  version: number;
  /** The number of addresses per page that are asked if the node already has all its contacts. */
  readonly tries: number;
  readonly listed: Set<Seed>;
  /** The listed addresses that are asked only if no other address answers. */
  readonly reserve: Seed[];
  readonly unresolved: SeedFailure[];
  /**
   * The outcomes of the addresses, complete when the round ends. An address whose answer the round
   * does not await counts as `closed`.
   */
  readonly outcomes: Set<Outcome>;
  pages: number;
  next: string | undefined;
  hasFailed: boolean;
  hasMetReady: boolean;
}

interface SeedSearchOptions extends SeedTableOptions {
  readonly processId: number;
  readonly table: SeedTable;
  readonly inquiries: PeerInquiries;
  readonly onAnswer: (
    seed: Seed,
    reply: InquiryReply,
    askedAt: Instant,
    context: FinderContext,
  ) => void;
  readonly onReplaced: (seed: Seed, wasSilent: boolean) => void;
}

export class SeedSearch {
  /** The round that is running. */
  round: Round | undefined;
  readonly #options: SeedSearchOptions;
  /** The round's unanswered inquiries, each with the time at which its address counts as silent. */
  readonly #pending = new Map<Seed, Instant>();
  /** The starting nodes that have answered and have a lower process id than this node. */
  readonly #leaders = new Set<Seed>();
  /** The addresses that remain to be asked. The last element is asked first. */
  #due: Seed[] = [];
  #isLookingUp = false;
  /** Whether the latest successful lookup reached the end of the list. */
  #isWhole = false;
  #pacedUntil = 0;

  constructor(options: SeedSearchOptions) {
    this.#options = options;
  }

  /** The times at which the running round may advance or report. Some may have passed. */
  get deadlines(): number[] {
    const { round } = this;
    if (round === undefined) return [];
    const toAsk = this.#due.length > 0 ? [round.startedAt + RESPONSE_MS, this.#pacedUntil] : [];
    return [round.reportAt, ...toAsk, ...this.#pending.values()];
  }

  /**
   * Whether this node searches at a reduced rate because enough other starting nodes search at full
   * speed. Without this limit, n nodes would open n² connections.
   */
  get isFollower(): boolean {
    const { known } = this.#options;
    return this.#leaders.size >= MAX_GOSSIP_SEEDS && !known.isReady && !known.isClosing;
  }

  /** @param tries see `Round`; `Infinity` for a node that needs a peer */
  begin(tries: number, context: FinderContext): void {
    const { version } = this.#options.known;
    const progress = { pages: 0, next: undefined, hasFailed: false, hasMetReady: false };
    this.round = {
      startedAt: context.now,
      reportAt: later(context.now, REPORT_MS),
      version,
      tries,
      listed: new Set(),
      reserve: [],
      outcomes: new Set(),
      unresolved: [],
      ...progress,
    };
    this.#lookUp(undefined, context);
  }

  onListed({ addresses, unresolved, next }: SeedPage, { now, rng }: FinderContext): void {
    const { table, self, known } = this.#options;
    const round = this.round as Round;
    this.#isLookingUp = false;
    Object.assign(round, { next, pages: round.pages + 1, hasFailed: addresses === undefined });
    // A failed lookup counts for the current version, so that a provider that hangs does not delay
    // `close()` twice.
    if (round.hasFailed) round.version = known.version;
    else this.#isWhole = next === undefined;
    round.unresolved.push(...unresolved);
    const page =
      addresses && [...addresses, ...table.joined].map((one) => table.add(table.at(one, now)));
    let due = [...new Set(page ?? table.all)].filter((seed) => !round.listed.has(seed));
    for (const seed of due) round.listed.add(seed);
    // Only this node's own address is skipped. Any other address that has led to this node is asked
    // again, because it may be a load balancer.
    due = due.filter(({ address }) => address !== self.address);
    shuffle(due, rng);
    if (round.tries === Infinity) return void (this.#due = due);
    // A running contact is not asked again, which limits the load on the seeds in a large cluster.
    const live = table.liveContacts.filter((seed) => round.listed.has(seed));
    const count = Math.max(round.tries, MAX_GOSSIP_SEEDS - live.length);
    const others = round.hasFailed ? [] : due.filter((seed) => !live.includes(seed));
    this.#due = others.slice(0, count);
    for (const seed of others.slice(count)) round.reserve.push(seed);
  }

  /** Asks further addresses. Returns the round if this call has ended it. */
  advance(needsPeer: boolean, context: FinderContext): Round | undefined {
    const { now } = context;
    const { round } = this;
    const { table } = this.#options;
    for (const [seed, silentAt] of this.#pending) {
      if (now >= silentAt) this.#onSilence(seed, now);
    }
    if (round === undefined || this.#isLookingUp) return undefined;
    const isSearch = round.tries === Infinity;
    const isSatisfied = isSearch && (round.hasMetReady || !needsPeer);
    const isFirstBatch = round.pages === 1 && this.#due.length >= round.listed.size - 1;
    if (isSatisfied && !isFirstBatch) this.#due = [];
    const parallel =
      now < round.startedAt + RESPONSE_MS || isSatisfied ? MAX_GOSSIP_SEEDS : JOINS.max;
    while (this.#due.length > 0 && this.#pending.size < parallel) {
      if (this.isFollower && now < this.#pacedUntil) break;
      this.#pacedUntil = now + ROUND_TRIP_MS;
      const seed = this.#due.pop() as Seed;
      if (this.#awaits(seed)) this.#pending.set(seed, later(now, ATTEMPT_MS));
      else round.outcomes.add("closed");
      this.ask(seed, !round.hasFailed || table.joined.includes(seed.address), context);
    }
    if (this.#due.length > 0 || this.#pending.size > 0) return undefined;
    const isEnough = isSearch
      ? isSatisfied
      : table.liveContacts.some((one) => round.listed.has(one));
    if (round.next !== undefined && !isEnough) return void this.#lookUp(round.next, context);
    // A seed that starts cannot find a group without a listed node, so the group must find the seed.
    const isHidden = !isEnough && ![...round.listed].some(({ outcome }) => outcome === "own");
    if (isHidden && !needsPeer && round.reserve.length > 0) {
      this.#due = round.reserve.splice(0, JOINS.max);
      return this.advance(needsPeer, context);
    }
    // If the list was not read to its end, keep the live contacts too, because they can be on an
    // unread page.
    table.keep(new Set([...round.listed, ...(round.next === undefined ? [] : table.liveContacts)]));
    for (const seed of table.all) round.outcomes.add(table.outcomeOf(seed));
    if (!this.#isWhole) round.outcomes.add("untried");
    this.round = undefined;
    return round;
  }

  /**
   * @param isListed whether a fresh list contains the address, so that any process at the address
   * is trusted
   */
  ask(seed: Seed, isListed: boolean, start: FinderContext): void {
    const name = seed.reply?.name;
    const { table, inquiries, known, processId, onAnswer, onReplaced } = this.#options;
    seed.askedAt = start.now;
    inquiries.ask({ to: seed.address, isJoin: isListed }, start, (result, context) => {
      // Ignore a failure, or the reply of a closed process, if a later inquiry was sent, because
      // that inquiry may reach a new process.
      const isPast = typeof result === "string" || known.departures.has(result.run);
      if (isPast && start.now < seed.askedAt) return;
      this.#pending.delete(seed);
      this.#leaders.delete(seed);
      const wasSilent = seed.silentSince !== undefined;
      if (!table.record(seed, result, context.now)) return;
      if (!isListed && result.name !== name) return onReplaced(seed, wasSilent);
      if (result.phase !== PHASE.ready && result.run < processId) this.#leaders.add(seed);
      if (result.phase === PHASE.ready && this.round) this.round.hasMetReady = true;
      onAnswer(seed, result, start.now, context);
    });
  }

  /**
   * Whether the round waits for a seed's answer. It skips a closed seed, whose address is often
   * silent. But a new process there may be the only peer, so a starting node always waits, and
   * other nodes wait once after each `recheck`.
   */
  #awaits(seed: Seed): boolean {
    const { table, known } = this.#options;
    const isUnchecked = seed.askedAt <= known.recheckedAt;
    return isUnchecked || !known.isReady || table.outcomeOf(seed) !== "closed";
  }

  /**
   * Records that a seed has not answered in time. An open connection counts as a sign of life,
   * because the exit of a process closes its connections.
   */
  #onSilence(seed: Seed, now: Instant): void {
    const { table, inquiries, known } = this.#options;
    if (inquiries.awaitsReply(seed.address, seed.askedAt))
      known.departures.onSignOfLife((seed.reply ?? seed).address, now);
    this.#pending.delete(seed);
    table.record(seed, "no answer yet", now);
  }

  #lookUp(from: string | undefined, context: FinderContext): void {
    this.#isLookingUp = true;
    notify(context, { type: "lookUp", from });
  }
}
