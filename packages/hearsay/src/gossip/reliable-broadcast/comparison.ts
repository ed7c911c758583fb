/**
 * Finds the messages that a peer has and this node lacks, by range-based set reconciliation.
 *
 *     compare: tallies of ranges ──▶
 *                                ◀── differences: the subranges or rows of each differing range
 *     fetch: missing messages    ──▶
 *                                ◀── fetched
 *     compare: the subranges that still differ ──▶ …
 *
 * The set has one item for each publisher, ordered by the stamp of the publisher's last message.
 * Recently missed messages are thus at the end of the order, and all earlier publishers together
 * cost one fingerprint (`Tally`).
 * @see Meyer 2022, Range-Based Set Reconciliation
 * @module
 */
import { RESPONSE_MS, SilenceTimer } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { isCatchingUp } from "./context.ts";
import type { RepairContext, RepairState } from "./context.ts";
import type { Losses } from "./losses.ts";
import { POSITIONS_PER_STAMP } from "./publisher-record.ts";
import type { Progress } from "./publisher-record.ts";
import { addHashes, compareTallies } from "./tally.ts";
import { Page, RANGE_TALLY, ROW, rowOf, SELECTION } from "./wire.ts";
import type { Compare, Differences, RangeTally, Selection } from "./wire.ts";

/** The stamps that a comparison covers: after `horizon`, up to `cutoff`. */
export type Period = Pick<Compare, "horizon" | "cutoff">;

interface Comparison extends Period {
  /**
   * The peer's tallies of the ranges that may differ. The field is `undefined` until the link is
   * up.
   */
  ranges: RangeTally[] | undefined;
  readonly wanted: Selection[];
  ticket: number;
  receivedAt: Instant;
  readonly silence: SilenceTimer;
}

/** A range with at most this many publishers is listed row by row instead of being split. */
const LISTED = 8;
const BRANCHING = 8;
/**
 * The fraction of a page that the ranges of a `compare` request may fill. It is small, because the
 * response may have to repeat the ranges.
 */
const QUESTION_SHARE = 1 / 32;
/**
 * A silent comparison no longer prevents another comparison from starting, but its answer is still
 * accepted for at least this long.
 */
const LEAST_ABANDONED_MS = 10 * RESPONSE_MS;

export class Comparisons {
  readonly #shared: RepairState;
  readonly #losses: Losses;
  private readonly running = new Map<PeerId, Comparison>();
  /**
   * The linked peers whose summaries differ from this node's. They are compared one at a time, so
   * that each message is fetched only once.
   */
  private readonly waiting = new Map<PeerId, Period>();
  private tickets = 0;

  constructor(shared: RepairState, losses: Losses) {
    this.#shared = shared;
    this.#losses = losses;
  }

  isRunning(peer: PeerId): boolean {
    return this.running.has(peer);
  }

  /** Starts a comparison, because the peer's summary differs from this node's. */
  begin(peer: PeerId, period: Period, context: RepairContext): void {
    const { links } = this.#shared;
    const { now, effects } = context;
    if (this.running.has(peer)) return;
    if (this.#isBusy(context)) {
      if (links.isUp(peer)) this.waiting.set(peer, period);
      return;
    }
    const { horizon, cutoff } = period;
    this.waiting.delete(peer);
    this.running.set(peer, {
      horizon,
      cutoff,
      ranges: undefined,
      wanted: [],
      ticket: 0,
      receivedAt: now,
      silence: new SilenceTimer(),
    });
    if (links.isUp(peer)) this.onLinkUp(peer, context);
    else links.open(peer, now, effects);
  }

  onLinkUp(peer: PeerId, context: RepairContext): void {
    const comparison = this.running.get(peer);
    if (comparison === undefined || comparison.ranges !== undefined) return;
    const { log } = this.#shared;
    const own = log.progress(comparison.horizon, comparison.cutoff);
    comparison.ranges = openingRanges(own, comparison);
    this.#proceed(peer, comparison, context, own);
  }

  onDifferences({ ticket, parts, rows }: Differences, peer: PeerId, context: RepairContext): void {
    const comparison = this.running.get(peer);
    if (comparison?.ticket !== ticket) return context.effects.drop("lateReply");
    for (const row of rows) {
      const numbers = this.#losses.learn(row, context);
      if (numbers.length > 0 && !isCatchingUp(row, this.#shared, context))
        comparison.wanted.push({ ...row, numbers });
    }
    comparison.ranges?.push(...parts);
    this.#proceed(peer, comparison, context);
  }

  /** Called when a part of the response to a fetch has been delivered. */
  onFetched(ticket: number, isLast: boolean, peer: PeerId, context: RepairContext): void {
    const comparison = this.running.get(peer);
    if (comparison === undefined) return;
    noteProgress(comparison, context.now);
    if (isLast && comparison.ticket === ticket) this.#proceed(peer, comparison, context);
  }

  end(peer: PeerId, context: RepairContext): void {
    this.running.delete(peer);
    this.waiting.delete(peer);
    const [next] = this.waiting;
    if (next !== undefined) this.begin(...next, context);
  }

  endAll(): void {
    this.running.clear();
    this.waiting.clear();
  }

  /** Ends the comparisons whose request or response was dropped because a link was full. */
  endAbandoned(context: RepairContext): void {
    for (const [peer, { receivedAt, silence }] of this.running) {
      const limitMs = silence.limitMs(LEAST_ABANDONED_MS);
      const isSilent = context.now - receivedAt >= limitMs;
      if (isSilent && context.effects.isReceiving?.(peer) !== true) this.end(peer, context);
    }
  }

  #isBusy({ now, effects }: RepairContext): boolean {
    for (const [peer, { receivedAt, silence }] of this.running) {
      const isSilent = now - receivedAt >= silence.limitMs(RESPONSE_MS);
      if (!isSilent || effects.isReceiving?.(peer) === true) return true;
    }
    return false;
  }

  #proceed(peer: PeerId, comparison: Comparison, context: RepairContext, known?: Progress[]): void {
    const { log, pageBytes } = this.#shared;
    const { now, effects } = context;
    const { horizon, cutoff, ranges = [] } = comparison;
    // Comparisons use even tickets, because the fetches of the hand-over use odd tickets.
    const ticket = (comparison.ticket = this.tickets += 2);
    noteProgress(comparison, now);
    if (comparison.wanted.length > 0) {
      const wanted = new Page(SELECTION, pageBytes).take(comparison.wanted);
      const isBusy = effects.isReceiving?.() === true;
      return effects.sendLinked(peer, { type: "fetch", ticket, isUrgent: false, isBusy, wanted });
    }
    const own = known ?? (ranges.length === 0 ? [] : log.progress(horizon, cutoff));
    const page = new Page(RANGE_TALLY, pageBytes * QUESTION_SHARE);
    for (let theirs; (theirs = ranges.at(-1)) !== undefined; ranges.pop()) {
      const mine = tallyOf(within(own, theirs), theirs.from, theirs.to);
      if (compareTallies(mine, theirs) !== 0 && !page.add(mine)) break;
    }
    if (page.items.length === 0) return this.end(peer, context);
    effects.sendLinked(peer, { type: "compare", ticket, horizon, cutoff, ranges: page.items });
  }
}

function noteProgress(comparison: Comparison, now: Instant): void {
  comparison.silence.onProgress(now - comparison.receivedAt);
  comparison.receivedAt = now;
}

/**
 * Builds the response to a peer's `compare` request. The responder keeps no state for the
 * comparison.
 */
export function differencesTo(question: Compare, { log, pageBytes }: RepairState): Differences {
  const all = log.progress(question.horizon, question.cutoff);
  const parts: RangeTally[] = [];
  const rows = new Page(ROW, pageBytes / 2);
  const maxParts = pageBytes / 128;
  for (const theirs of question.ranges) {
    const { from, to } = theirs;
    const own = within(all, theirs);
    const mine = tallyOf(own, from, to);
    if (own.length === 0 || compareTallies(mine, theirs) === 0) continue;
    const isMostlyMissing = 2 * theirs.count <= own.length;
    const split = own.length <= LISTED || isMostlyMissing ? [] : partsOf(own, theirs);
    if (split.length > 1) {
      parts.push(...(parts.length < maxParts ? split : [mine]));
      continue;
    }
    const unlisted = own.findIndex(({ record, settled, stamp }) => {
      return !rows.add(rowOf(record, settled, stamp, pageBytes));
    });
    if (unlisted < 0) continue;
    // The remaining range must be smaller than the requested range, unless an earlier range has
    // filled the page.
    const isFirst = unlisted === rows.items.length;
    const min = (own[0] as Progress).position + (isFirst ? 1 : 0);
    const rest = { from: Math.max((own[unlisted] as Progress).position, min), to };
    parts.push(tallyOf(within(own, rest), rest.from, to));
  }
  return { type: "differences", ticket: question.ticket, parts, rows: rows.items };
}

/**
 * Returns the ranges of the first request. The newest range starts after this node's newest
 * publisher, and the ranges grow larger as they get older.
 */
function openingRanges(own: readonly Progress[], { horizon, cutoff }: Period): RangeTally[] {
  const bounds = [(horizon + 1) * POSITIONS_PER_STAMP];
  for (let count = BRANCHING * BRANCHING * BRANCHING; count >= 1; count /= BRANCHING) {
    if (count < own.length) bounds.push((own.at(-count - 1) as Progress).position + 1);
  }
  if (own.length > 0) bounds.push((own.at(-1) as Progress).position + 1);
  bounds.push((cutoff + 1) * POSITIONS_PER_STAMP);
  // The peer's tallies are not known yet. A count of -1 differs from every real tally.
  return bounds.slice(1).map((to, i) => ({ from: bounds[i] as number, to, count: -1, hash: 0 }));
}

/** Splits a range into subranges with about equal numbers of publishers. */
function partsOf(own: readonly Progress[], { from, to }: RangeTally): RangeTally[] {
  const inner = Array.from({ length: BRANCHING - 1 }, (_, i) => {
    return (own[Math.floor(((i + 1) * own.length) / BRANCHING)] as Progress).position;
  });
  const bounds = [...new Set([from, ...inner, to])];
  const parts = bounds.slice(1).map((end, i) => {
    const part = { from: bounds[i] as number, to: end };
    return tallyOf(within(own, part), part.from, end);
  });
  return parts.filter(({ count }) => count > 0);
}

function within(all: readonly Progress[], { from, to }: { from: number; to: number }): Progress[] {
  return all.slice(indexOf(all, from), indexOf(all, to));
}

/** Returns the index of the first item at or after this position. */
function indexOf(all: readonly Progress[], position: number): number {
  let [low, high] = [0, all.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((all[middle] as Progress).position < position) low = middle + 1;
    else high = middle;
  }
  return low;
}

function tallyOf(items: readonly Progress[], from: number, to: number): RangeTally {
  const hash = items.reduce((sum, item) => addHashes(sum, item.hash), 0);
  return { from, to, count: items.length, hash };
}
