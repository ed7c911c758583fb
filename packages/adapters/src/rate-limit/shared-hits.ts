/**
 * Hits by key, counted by all instances together.
 *
 *     hit ──▶ own count ──report──▶ the first of the two instances that count the key ──▶ number of the hit
 *                       └─a moment later──▶ the second: it has the same numbers when the first is gone
 *
 * Reports have the sum of an instance, not a single hit. So a lost one is made good by the next, and all are on their way together.
 *
 * If neither of the two answers, an instance takes the others to be as busy as itself. So it lets through its share of a limit, and all
 * together let through the limit.
 *
 * An instance that sees a key for the first time takes the end of its window from the two, so that all count anew at the same time.
 * @module
 */
import { randomUUID } from "node:crypto";
import type { ReliableChannel } from "hearsay";
import { reportOldInstances } from "../node/instances-of-9fb040c.ts";
import { meetWithin } from "../node/meeting.ts";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { countingInstances } from "./counting-instances.ts";
import { HitCounts } from "./hit-counts.ts";
import type { Copy, Hits, Report } from "./hit-counts.ts";
import { ReportLane } from "./report-lane.ts";
import { grownMs } from "./window-growth.ts";
import type { Growth, GrowthRule } from "./window-growth.ts";

/** What this instance has counted of a key. */
interface OwnCount {
  hits: number;
  endsAt: number;
  /** Hits of the others, as this instance last heard. */
  others: number;
  /** If its window may grow. */
  growing?: (GrowthRule & { readonly begunAt: number; readonly lastAt: number }) | undefined;
}

/** A hit. */
export interface HitOptions {
  /** @default 1 */
  readonly change?: 1 | -1;
  /** Hits that are let through, if it is known. */
  readonly limit?: number | undefined;
  /** What a hit beyond the limit does to the window. By default nothing. */
  readonly growth?: Growth | undefined;
}

/** Reports as they travel. */
interface Reports {
  readonly run: string;
  readonly reports: readonly Report[];
}

/** What all instances must know, or one of them: a key that is reset (`null`: all of them), and what others have reported. */
type Notice = { readonly reset: string | null } | { readonly copies: readonly Copy[] };

const SWEEP_EVERY_MS = 10_000;
/** How long the first hits of an instance wait until it has met the others. */
const MEET_MS = 1000;
/** How long an instance may take to answer reports. Then the next ones are sent. */
const ANSWER_MS = 10_000;
/** Reports of others in one message. */
const COPIES_AT_ONCE = 1000;

export class SharedHits {
  /** Hands on the hits of this instance, and closes the node if it is the store's own. */
  readonly close: () => Promise<void>;
  readonly #program: ProgramNode;
  readonly #channel: ReliableChannel<Notice>;
  readonly #unsent: (error: unknown) => void;
  readonly #run: string = randomUUID();
  readonly #own = new Map<string, OwnCount>();
  readonly #counts: HitCounts;
  readonly #lanes = new Map<string, ReportLane>();
  /** This one and all others. */
  #instances: readonly string[];
  /** Name of the handler of reports. */
  readonly #reports: string;
  #stopSweeping: () => void = () => {};
  /** Until this instance has met the others. */
  #meeting: Promise<void> | undefined;
  #hasHits = false;
  #isClosing = false;

  /** Instances with the same name count together. */
  constructor(program: ProgramNode, name: string) {
    const { node, platform } = program;
    this.#program = program;
    this.#counts = new HitCounts(() => platform.now());
    this.#instances = [node.name];
    const adapter = `rate limit ${name}`;
    this.#unsent = unsentReporter(program, adapter);
    this.#reports = `${adapter} reports`;
    const unhandle = node.handle<Reports, Hits[]>(this.#reports, ({ run, reports }) => {
      return reports.map((report) => this.#counts.take(run, report));
    });
    this.#channel = node.channel<Notice>(adapter, {
      up: () => this.#rearrange(),
      down: (instance) => {
        this.#lanes.delete(instance);
        this.#rearrange();
      },
      message: (notice) => this.#heed(notice),
    });
    const stopReporting = reportOldInstances(program, adapter);
    this.close = endWithNode(program, adapter, async () => {
      this.#stopSweeping();
      stopReporting();
      await this.#handOn();
      this.#isClosing = true;
      await this.#channel.close();
      unhandle();
    });
    this.#sweep();
    this.#meeting = meetWithin(this.#channel, MEET_MS, platform).then(() => {
      this.#meeting = undefined;
    });
  }

  /** Counts one hit more, or one less. One that is certainly beyond the limit gets its number without waiting for others. */
  async add(
    key: string,
    windowMs: number,
    { change = 1, limit = Infinity, growth }: HitOptions = {},
  ): Promise<Hits> {
    this.#hasHits = true;
    if (this.#meeting !== undefined) await this.#meeting;
    const now = this.#now();
    const own = this.#own.get(key) ?? { hits: 0, endsAt: 0, others: 0 };
    this.#own.set(key, own);
    if (own.endsAt <= now) {
      const endsAt = now + Math.max(1, windowMs);
      Object.assign(own, { hits: 0, endsAt, others: 0, growing: undefined });
    }
    own.hits = Math.max(0, own.hits + change);
    const { hits } = own;
    if (growth !== undefined) {
      const begunAt = own.growing?.begunAt ?? now;
      own.growing = { growth, windowMs: Math.max(1, windowMs), limit, begunAt, lastAt: now };
    } else if (own.others + hits > limit) {
      this.#tell(key);
      return { total: own.others + hits, leftMs: Math.round(own.endsAt - now) };
    }
    const answer = await this.#ask(key, hits);
    if (answer !== undefined) return answer;
    const total = Math.max(own.others + hits, hits * this.#instances.length);
    if (own.growing) own.endsAt = Math.max(own.endsAt, now + grownMs(total, own.growing));
    return { total, leftMs: Math.round(own.endsAt - now) };
  }

  /** What this instance knows of a key that it has counted. */
  known(key: string): Hits | undefined {
    const own = this.#own.get(key);
    const leftMs = Math.round((own?.endsAt ?? 0) - this.#now());
    return own === undefined || leftMs <= 0 ? undefined : { total: own.others + own.hits, leftMs };
  }

  /** The hits of a key, without a new one; `undefined` if nothing was counted. */
  async get(key: string): Promise<Hits | undefined> {
    if (this.#meeting !== undefined) await this.#meeting;
    const hits = await this.#ask(key, this.#reportOf(key)[1]);
    const known = this.known(key);
    if (hits === undefined) return known;
    return hits.total === 0 ? known && { ...known, total: 0 } : hits;
  }

  /** Forgets the hits of a key, at all instances. */
  reset(key: string): void {
    this.#publish({ reset: key });
    this.#forget(key);
  }

  /** Forgets all hits, at all instances. */
  resetAll(): void {
    this.#publish({ reset: null });
    this.#forgetAll();
  }

  /** Others go on with the hits of this instance, also if it ends before it has met them. */
  async #handOn(): Promise<void> {
    if (!this.#hasHits) return;
    await meetWithin(this.#channel, MEET_MS, this.#program.platform);
    await this.#meeting;
    await Promise.all([...this.#lanes.values()].map((lane) => lane.finish()));
  }

  #now(): number {
    return this.#program.platform.now();
  }

  /** Reports the key to both instances that count it. The second one answers if the first gives no answer. */
  async #ask(key: string, place: number): Promise<Hits | undefined> {
    const [first = "", second = ""] = countingInstances(key, this.#instances);
    const { name } = this.#program.node;
    if (second === name) this.#countHere(key);
    else if (second !== "") this.#laneTo(second).tell(key);
    if (first === name) return this.#countHere(key);
    const hits = await this.#laneTo(first).ask(key, place);
    if (hits !== undefined) return hits;
    return second === name ? this.#countHere(key) : this.#laneTo(second).ask(key, place);
  }

  /** Reports the key to both, but waits for no answer. */
  #tell(key: string): void {
    for (const instance of countingInstances(key, this.#instances)) {
      if (instance === this.#program.node.name) this.#countHere(key);
      else this.#laneTo(instance).tell(key);
    }
  }

  #countHere(key: string): Hits {
    const report = this.#reportOf(key);
    const hits = this.#counts.take(this.#run, report);
    this.#learn(this.#program.node.name, report, hits);
    return hits;
  }

  #laneTo(instance: string): ReportLane {
    const { node, platform } = this.#program;
    const known = this.#lanes.get(instance);
    if (known !== undefined) return known;
    const options = { timeoutMs: ANSWER_MS, retry: true };
    const lane = new ReportLane(platform, {
      reportOf: (key) => this.#reportOf(key),
      learn: (report, hits) => this.#learn(instance, report, hits),
      deliver: async (reports) => {
        const sent: Reports = { run: this.#run, reports };
        return node.requestTo<Hits[]>(instance, this.#reports, sent, options);
      },
    });
    this.#lanes.set(instance, lane);
    return lane;
  }

  /** A report without hits takes back the one before it. */
  #reportOf(key: string): Report {
    const own = this.#own.get(key);
    const leftMs = (own?.endsAt ?? 0) - this.#now();
    if (own === undefined || leftMs <= 0) return [key, 0, 1];
    if (own.growing === undefined) return [key, own.hits, leftMs];
    const { lastAt, ...growing } = own.growing;
    return [key, own.hits, leftMs, { ...growing, ageMs: this.#now() - lastAt }];
  }

  /** The second one hears of hits later than the first. So it never lowers what is known. */
  #learn(instance: string, [key, reported]: Report, { total, leftMs }: Hits): void {
    const own = this.#own.get(key);
    // A window that has begun meanwhile is another one.
    if (own === undefined || reported === 0 || own.hits < reported) return;
    const others = total - reported;
    const [first] = countingInstances(key, this.#instances);
    if (first !== instance && others <= own.others) return;
    own.others = others;
    // With an older instance as the first, windows do not grow, whatever the second one says.
    if (first === instance || own.growing === undefined) own.endsAt = this.#now() + leftMs;
  }

  /** An instance has come or gone: those that count its share of the keys now learn what was counted. */
  #rearrange(): void {
    if (this.#isClosing) return;
    const before = this.#instances;
    this.#instances = [this.#program.node.name, ...this.#channel.members()];
    for (const key of this.#own.keys()) {
      for (const instance of this.#newcomers(key, before)) this.#laneTo(instance).tell(key);
    }
    const copies = new Map<string, Copy[]>();
    for (const key of this.#counts.keys()) {
      for (const instance of this.#newcomers(key, before)) {
        const all = copies.get(instance) ?? [];
        copies.set(instance, all);
        all.push(...this.#counts.copiesOf(key));
      }
    }
    for (const [instance, all] of copies) {
      for (let i = 0; i < all.length; i += COPIES_AT_ONCE) {
        const notice = { copies: all.slice(i, i + COPIES_AT_ONCE) };
        this.#channel.send(instance, notice).catch(this.#unsent);
      }
    }
  }

  /** Other instances that count a key now, and did not before. */
  #newcomers(key: string, before: readonly string[]): string[] {
    const old = countingInstances(key, before);
    return countingInstances(key, this.#instances).filter((instance) => {
      return !old.includes(instance) && instance !== this.#program.node.name;
    });
  }

  #publish(notice: Notice): void {
    this.#channel.publish(notice).catch(this.#unsent);
  }

  #heed(notice: Notice): void {
    if ("copies" in notice) for (const copy of notice.copies) this.#counts.adopt(copy);
    else if (notice.reset === null) this.#forgetAll();
    else this.#forget(notice.reset);
  }

  #forgetAll(): void {
    for (const key of [...this.#counts.keys(), ...this.#own.keys()]) this.#forget(key);
  }

  /** A report of this instance may have crossed the reset: the next one takes it back. */
  #forget(key: string): void {
    this.#counts.forget(key);
    if (this.#own.delete(key)) void this.#ask(key, 0);
  }

  #sweep(): void {
    const { platform } = this.#program;
    this.#stopSweeping = platform.setTimeout(() => {
      const now = platform.now();
      for (const [key, { endsAt }] of this.#own) if (endsAt <= now) this.#own.delete(key);
      this.#counts.sweep();
      this.#sweep();
    }, SWEEP_EVERY_MS);
  }
}
