/**
 * Anti-entropy for user events: finds lost events by digests, and fetches them.
 *
 *     a ── digest: times 40 to 44 have 7 3 · 9 1 ─▶ b     b lacks 41, and a lacks 42
 *     a ◀── event 42 ─────────────────────────────── b
 *     a ◀── digest: 7 · 5 9 1 ────────────────────── b
 *     a ── event 41 ──────────────────────────────▶ b
 *
 * A node that has learnt of events compares them with some members, one each round. With the tree this
 * is Bimodal Multicast: nearly all events come at once, and the others within some rounds.
 * @see Birman et al. 1999, "Bimodal Multicast"
 * @module
 */
import { later, NEVER, NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../kernel/index.ts";
import type { SerfMulticastTree } from "./multicast-tree.ts";
import { encodeNews, MAX_DIGEST_TIMES } from "./multicast-wire.ts";
import type { Digest, LayerMessage } from "./multicast-wire.ts";
import type { Multicaster } from "./multicaster.ts";
import type { SeenBuffer } from "./seen-buffer.ts";
import type { Spreader } from "./spreader.ts";
import type { UserEvent } from "./wire.ts";

/** Ms between two rounds. Shorter repairs sooner, and sends more digests. */
const ROUND_MS = 250;

/**
 * Rounds in which an event is compared, starting after its arrival. More miss fewer events, and
 * send more digests.
 */
const ROUNDS = 6;

/** Packets with events that answer one digest. It limits the burst; later rounds send the rest. */
const MAX_ANSWER_PACKETS = 8;

type Effects = TenantEffects<LayerMessage>;

/** @internal */
export interface SavedEventRepair {
  readonly lowestTimes: readonly number[];
  readonly settled: number;
  readonly round: number;
  readonly deadline: Instant;
}

export class EventRepair {
  readonly #tree: SerfMulticastTree;
  readonly #seen: SeenBuffer<UserEvent>;
  readonly #multicaster: Multicaster;
  deadline: Instant = NEVER;
  /**
   * For each of the last rounds, the lowest Lamport time of its new events. The current round is
   * last.
   */
  #lowestTimes: number[] = [];
  /** Events from this time on may still be on their way. */
  #settled = 0;
  /** Rounds since the timer was started. */
  #round = 0;

  constructor(
    seen: SeenBuffer<UserEvent>,
    { tree, multicaster }: Pick<Spreader, "tree" | "multicaster">,
  ) {
    this.#tree = tree;
    this.#seen = seen;
    this.#multicaster = multicaster;
  }

  /** An event is new here. */
  handleNewEvent(ltime: number, now: Instant): void {
    if (this.deadline === NEVER) {
      this.deadline = later(now, ROUND_MS);
      this.#lowestTimes = [Infinity];
      this.#settled = ltime + 1;
      this.#round = 0;
    }
    const present = this.#lowestTimes.length - 1;
    this.#lowestTimes[present] = Math.min(this.#lowestTimes[present] as number, ltime);
  }

  handleTimeout(now: Instant, effects: Effects): void {
    if (now < this.deadline) return;
    const since = Math.min(...this.#lowestTimes);
    const peer = this.#tree.partner(++this.#round);
    if (peer !== undefined) this.#sendDigest(peer, since, this.#settled, false, effects);
    this.#settled = this.#seen.end;
    this.#lowestTimes.push(Infinity);
    if (this.#lowestTimes.length > ROUNDS + 1) this.#lowestTimes.shift();
    const isOver = peer === undefined || this.#lowestTimes.every((ltime) => ltime === Infinity);
    this.deadline = isOver ? NEVER : later(now, ROUND_MS);
  }

  /** Sends what the other node lacks, and asks for what this one lacks. */
  compare({ since, marks, isAnswer }: Digest, peer: PeerId, effects: Effects): void {
    if (peer === NO_PEER || !this.#tree.reads(peer)) return;
    const missing: Uint8Array[] = [];
    let isBehind = false;
    for (const [i, theirs] of marks.entries()) {
      if (this.#seen.isOld(since + i)) continue;
      if (this.#seen.markAt(since + i) === theirs) continue;
      for (const event of this.#seen.at(since + i)) missing.push(encodeNews(event));
      if (theirs !== 0) isBehind = true;
    }
    this.#multicaster.sendToMember(peer, missing, MAX_ANSWER_PACKETS, effects);
    if (isBehind && !isAnswer) this.#sendDigest(peer, since, since + marks.length, true, effects);
  }

  save(): SavedEventRepair {
    return {
      lowestTimes: [...this.#lowestTimes],
      settled: this.#settled,
      round: this.#round,
      deadline: this.deadline,
    };
  }

  restore({ lowestTimes, settled, round, deadline }: SavedEventRepair): void {
    this.#lowestTimes = [...lowestTimes];
    this.#settled = settled;
    this.#round = round;
    this.deadline = deadline;
  }

  #sendDigest(peer: PeerId, from: number, end: number, isAnswer: boolean, effects: Effects): void {
    for (let since = from; since < end; since += MAX_DIGEST_TIMES) {
      const marks = new Uint8Array(Math.min(MAX_DIGEST_TIMES, end - since));
      for (let i = 0; i < marks.length; i++) marks[i] = this.#seen.markAt(since + i);
      effects.send(peer, { type: "digest", since, marks, isAnswer });
    }
  }
}
