/**
 * Reports to one instance that counts hits, and its answers.
 *
 *     hit, hit, hit ──▶ reports ──▶ the instance ──▶ totals ──▶ each hit gets its own number
 *     hit, hit ───────▶ the next reports, which wait for an answer if several messages are under way
 *
 * A hit waits for a second at most. While the instance is silent, further hits do not wait at all. Reports for which no hit waits are
 * sent a moment later, many together.
 * @module
 */
import type { Platform } from "../node/platform.ts";
import type { Hits, Report } from "./hit-counts.ts";

/** What a lane asks of the one who uses it. */
export interface LaneUser {
  /** What there is to report of a key now. */
  reportOf(key: string): Report;
  /** Delivers reports; resolves with the totals in the same order. */
  deliver(reports: readonly Report[]): Promise<readonly Hits[]>;
  /** A report was answered. */
  learn(report: Report, hits: Hits): void;
}

/**
 * A hit that waits for its number. The total and its place among this instance's hits give this
 * number.
 */
interface Asker {
  readonly place: number;
  readonly answer: (hits: Hits | undefined) => void;
}

/** Keys that are reported together, with the hits that wait. */
type Batch = Map<string, Asker[]>;

/** Half the time that a hit may wait. After a pause of this process one half is over at once, and the answer comes in the other. */
const HALF_PATIENCE_MS = 500;
/** Keys in one message. */
const KEYS_AT_ONCE = 1000;
/** After this time, reports are sent for which no hit waits, ms. */
const TELL_AFTER_MS = 50;
/** Messages that wait for their answers. The busier the instances, the more hits then travel together. */
const MOST_UNDER_WAY = 4;

export class ReportLane {
  readonly #platform: Platform;
  readonly #user: LaneUser;
  readonly #next: Batch = new Map();
  readonly #underWay = new Set<Batch>();
  /** Cancels the timer of reports for which no hit waits. */
  #cancelTelling: (() => void) | undefined;
  #isSending = false;
  #isSilent = false;

  constructor(platform: Platform, user: LaneUser) {
    this.#platform = platform;
    this.#user = user;
  }

  /** Reports a key, and resolves with the number of its hit; `undefined` if no answer comes. */
  ask(key: string, place: number): Promise<Hits | undefined> {
    const askers = this.#add(key);
    // What is counted in the same turn goes into the same message.
    if (!this.#isSending) queueMicrotask(() => this.#sendNext());
    this.#isSending = true;
    if (this.#isSilent) return Promise.resolve(undefined);
    return new Promise((answer) => void askers.push({ place, answer }));
  }

  /** Reports a key soon. */
  tell(key: string): void {
    this.#add(key);
    this.#cancelTelling ??= this.#platform.setTimeout(() => this.#sendNext(), TELL_AFTER_MS);
  }

  /** Resolves when all reports have been answered, or after a second. */
  async finish(): Promise<void> {
    // Answers come in the order of the reports, so one more for the last key waits for all.
    const last = [...this.#underWay, this.#next]
      .flatMap((batch) => Array.from(batch.keys()))
      .at(-1);
    if (last !== undefined) await this.ask(last, 0);
  }

  #add(key: string): Asker[] {
    const askers = this.#next.get(key) ?? [];
    this.#next.set(key, askers);
    return askers;
  }

  #sendNext(): void {
    this.#isSending = false;
    this.#cancelTelling?.();
    this.#cancelTelling = undefined;
    while (this.#next.size > 0 && this.#underWay.size < MOST_UNDER_WAY) {
      const batch: Batch = new Map([...this.#next].slice(0, KEYS_AT_ONCE));
      for (const key of batch.keys()) this.#next.delete(key);
      void this.#send(batch);
    }
  }

  async #send(batch: Batch): Promise<void> {
    this.#underWay.add(batch);
    const reports = [...batch.keys()].map((key) => this.#user.reportOf(key));
    const stopWaiting = this.#wait();
    const totals = await this.#user.deliver(reports).catch(() => undefined);
    stopWaiting();
    this.#underWay.delete(batch);
    this.#isSilent &&= totals === undefined;
    for (const [i, report] of reports.entries()) {
      const hits = totals?.[i];
      if (hits !== undefined) this.#user.learn(report, hits);
      for (const { place, answer } of batch.get(report[0]) ?? []) {
        answer(hits && { ...hits, total: hits.total - report[1] + place });
      }
    }
    this.#sendNext();
  }

  #wait(): () => void {
    let cancel = this.#platform.setTimeout(() => {
      cancel = this.#platform.setTimeout(() => this.#giveUp(), HALF_PATIENCE_MS);
    }, HALF_PATIENCE_MS);
    return () => cancel();
  }

  #giveUp(): void {
    this.#isSilent = true;
    for (const batch of [...this.#underWay, this.#next]) {
      for (const askers of batch.values()) {
        for (const { answer } of askers.splice(0)) answer(undefined);
      }
    }
  }
}
