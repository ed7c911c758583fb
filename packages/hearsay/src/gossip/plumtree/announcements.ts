/**
 * Sends announcements (IHAVE): the first to a peer at once, and those within the next
 * `announceEveryMs` in one message. Publications of one origin that follow each other are one
 * announcement, if the peer reads such runs.
 * @module
 */
import { later, NEVER } from "../../core/kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../../core/kernel/index.ts";
import { isLargePayload } from "../broadcast/publication.ts";
import { MAX_ANNOUNCED, MAX_RUN } from "./wire.ts";
import { singlesOf } from "./payloads.ts";
import type { Announcement, Batch, Gossip, PlumtreeMessage } from "./wire.ts";

type Effects = TenantEffects<PlumtreeMessage>;

/** An announcement that grows while it waits. */
type Run = { -readonly [Field in keyof Announcement]: Announcement[Field] };

export class Announcements {
  readonly #everyMs: number;
  readonly #readsRuns: (peer: PeerId) => boolean;
  /** The waiting announcements for each peer that got one recently. Allocated on first use. */
  private waiting: Map<PeerId, Run[]> | undefined;
  private flushAt: Instant = NEVER;

  constructor(everyMs: number, readsRuns: (peer: PeerId) => boolean) {
    this.#everyMs = everyMs;
    this.#readsRuns = readsRuns;
  }

  get deadline(): Instant {
    return this.flushAt;
  }

  /** @param isLate whether the publication does not travel on the tree */
  add(
    peer: PeerId,
    message: Gossip | Batch,
    isLate: boolean,
    now: Instant,
    effects: Effects,
  ): void {
    if (message.type === "batch" && !this.#readsRuns(peer)) {
      for (const gossip of singlesOf(message)) this.add(peer, gossip, isLate, now, effects);
      return;
    }
    const run = announcementOf(message, isLate);
    if (this.#everyMs === 0) return send(peer, [run], effects);
    this.waiting ??= new Map();
    const waiting = this.waiting.get(peer);
    if (waiting === undefined) {
      this.waiting.set(peer, []);
      if (this.flushAt === NEVER) this.flushAt = later(now, this.#everyMs);
      return send(peer, [run], effects);
    }
    if (isLate) this.flushAt = now;
    const last = waiting.at(-1);
    if (last !== undefined && follows(last, run) && this.#readsRuns(peer)) {
      last.more += 1 + run.more;
      return;
    }
    waiting.push(run);
    if (waiting.length >= MAX_ANNOUNCED) send(peer, waiting.splice(0), effects);
  }

  flush(now: Instant, effects: Effects): void {
    if (now < this.flushAt || this.waiting === undefined) return;
    for (const [peer, waiting] of this.waiting) {
      if (waiting.length === 0) this.waiting.delete(peer);
      else send(peer, waiting.splice(0), effects);
    }
    this.flushAt = this.waiting.size === 0 ? NEVER : later(now, this.#everyMs);
  }

  forget(peer: PeerId): void {
    this.waiting?.delete(peer);
  }
}

function announcementOf(message: Gossip | Batch, isLate: boolean): Run {
  const { origin, epoch, number, hops, tree, askAfterMs } = message;
  const more = message.type === "batch" ? message.payloads.length - 1 : 0;
  const isLarge = (message.type === "gossip" && isLargePayload(message.payload)) || undefined;
  return { origin, epoch, number, hops, tree, isLate, askAfterMs, more, isLarge };
}

/** Whether `next` continues `run`. */
function follows(run: Run, next: Run): boolean {
  return (
    run.number + run.more + 1 === next.number &&
    run.origin === next.origin &&
    run.epoch === next.epoch &&
    run.hops === next.hops &&
    run.tree === next.tree &&
    run.isLate === next.isLate &&
    run.isLarge === next.isLarge &&
    run.askAfterMs === next.askAfterMs &&
    run.more + 1 + next.more <= MAX_RUN
  );
}

function send(peer: PeerId, announcements: readonly Announcement[], effects: Effects): void {
  effects.sendLinked(peer, { type: "announce", announcements });
}
