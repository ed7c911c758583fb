/**
 * Sends the messages that peers fetch, with back-pressure from their links.
 * @module
 */
import type { PeerId } from "../../core/kernel/index.ts";
import { ageSince, isLargePayload } from "../broadcast/publication.ts";
import type { RepairContext, RepairState } from "./context.ts";
import { messageOf } from "./log-entry.ts";
import { clipped } from "./number-ranges.ts";
import { FETCHED_MESSAGE, Page } from "./wire.ts";
import type { Fetch, FetchedMessage, Selection } from "./wire.ts";

interface Upload extends Omit<Fetch, "wanted"> {
  /** The selections that remain to be sent, in reverse order. */
  readonly wanted: Selection[];
}

/**
 * The number of pages written to a link before waiting for it to drain, if the peer spreads
 * rumors, and therefore sends no acks.
 */
const UNPACED_PAGES = 4;

export class Uploads {
  readonly #shared: RepairState;
  /** The uploads for each linked peer: at most two, with the urgent upload first. */
  private readonly queues = new Map<PeerId, Upload[]>();

  constructor(shared: RepairState) {
    this.#shared = shared;
  }

  isRunning(peer: PeerId): boolean {
    return this.queues.has(peer);
  }

  /** A request replaces the peer's earlier request of the same urgency. */
  onFetch(fetch: Fetch, peer: PeerId, context: RepairContext): void {
    const upload = { ...fetch, wanted: fetch.wanted.toReversed() };
    const earlier = this.queues.get(peer);
    const others = earlier?.filter(({ isUrgent }) => isUrgent !== fetch.isUrgent) ?? [];
    this.queues.set(peer, fetch.isUrgent ? [upload, ...others] : [...others, upload]);
    if (earlier === undefined) this.resume(peer, context);
  }

  /**
   * Continues when the link has drained, or after an ack. At least one page is sent, so that a
   * backlog of broadcasts cannot starve the upload.
   */
  resume(peer: PeerId, context: RepairContext): void {
    const queue = this.queues.get(peer);
    if (queue === undefined) return;
    const { now, effects } = context;
    const { paced, pageBytes } = this.#shared;
    const link = paced?.pacedLink(peer);
    for (let bytes = 0; queue.length > 0;) {
      const next = link?.nextPage(now);
      if (next?.fits === false && bytes > 0) return;
      if (next === undefined && bytes >= UNPACED_PAGES * pageBytes) return effects.awaitLink(peer);
      const upload = queue[0] as Upload;
      const maxBytes = Math.min(pageBytes, next?.bytes ?? Infinity);
      const messages = this.#nextPage(upload, peer, maxBytes, context);
      const isLast = upload.wanted.length === 0;
      if (isLast) queue.shift();
      effects.sendLinked(peer, { type: "fetched", ticket: upload.ticket, isLast, messages });
      const sentBytes = messages.reduce((sum, one) => sum + FETCHED_MESSAGE.sizeOf(one), 0);
      if (!isLast || sentBytes >= maxBytes) link?.onPageSent(sentBytes, now, effects);
      bytes += Math.max(pageBytes, messages[0]?.payload?.length ?? 0);
    }
    this.queues.delete(peer);
  }

  onLinkDown(peer: PeerId): void {
    this.queues.delete(peer);
  }

  /**
   * Messages are looked up just before they are sent, so that a slow peer does not keep evicted
   * payloads in memory.
   */
  #nextPage(
    { wanted, isBusy }: Upload,
    peer: PeerId,
    pageBytes: number,
    { now }: RepairContext,
  ): FetchedMessage[] {
    const { log, paced } = this.#shared;
    const page = new Page(FETCHED_MESSAGE, pageBytes);
    for (let selection; (selection = wanted.pop()) !== undefined;) {
      const { origin, epoch, numbers } = selection;
      for (const entry of log.find(origin, epoch)?.entries(numbers) ?? []) {
        if (isBusy && isLargePayload(entry)) continue;
        if (paced?.isOnItsWay(entry, peer, now) === true) continue;
        const { number, topic, payload, hops, since, stamp } = messageOf(entry);
        const ageMs = ageSince(since, now);
        if (page.add({ origin, epoch, number, topic, payload, hops, ageMs, stamp })) continue;
        wanted.push({ origin, epoch, numbers: clipped(numbers, number, Infinity) });
        return page.items;
      }
    }
    return page.items;
  }
}
