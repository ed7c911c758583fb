/**
 * Sends the messages that peers fetch, with back-pressure from their links.
 * @module
 */
import type { PeerId } from "../../core/kernel/index.ts";
import { ageSince, isLargePayload } from "../broadcast/publication.ts";
import type { RepairContext, RepairState } from "./context.ts";
import { clipped } from "./number-ranges.ts";
import { FETCHED_MESSAGE, Page } from "./wire.ts";
import type { Fetch, FetchedMessage, Selection } from "./wire.ts";

interface Upload extends Omit<Fetch, "wanted"> {
  /** What is still to be sent, the next last. */
  readonly wanted: Selection[];
}

/** Back-pressure: pages that go to a link before it must drain. New messages keep their room on the link. */
const WINDOW_PAGES = 4;

export class Uploads {
  readonly #shared: RepairState;
  /** At most two for each linked peer, the urgent one first. */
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
    if (earlier === undefined) this.onLinkFree(peer, context);
  }

  onLinkFree(peer: PeerId, context: RepairContext): void {
    const queue = this.queues.get(peer);
    if (queue === undefined) return;
    const { effects } = context;
    for (let bytes = 0; queue.length > 0;) {
      if (bytes >= WINDOW_PAGES * this.#shared.pageBytes) return effects.awaitLink(peer);
      const upload = queue[0] as Upload;
      const messages = this.#nextPage(upload, context);
      const isLast = upload.wanted.length === 0;
      if (isLast) queue.shift();
      effects.sendLinked(peer, { type: "fetched", ticket: upload.ticket, isLast, messages });
      bytes += Math.max(this.#shared.pageBytes, messages[0]?.payload?.length ?? 0);
    }
    this.queues.delete(peer);
  }

  onLinkDown(peer: PeerId): void {
    this.queues.delete(peer);
  }

  /** Messages are looked up only now, so that a slow peer keeps no evicted payload in memory. */
  #nextPage({ wanted, isBusy }: Upload, { now }: RepairContext): FetchedMessage[] {
    const { log, pageBytes } = this.#shared;
    const page = new Page(FETCHED_MESSAGE, pageBytes);
    for (let selection; (selection = wanted.pop()) !== undefined;) {
      const { origin, epoch, numbers } = selection;
      for (const entry of log.find(origin, epoch)?.entries(numbers) ?? []) {
        const { number, topic, payload, hops, since, stamp } = entry;
        if (isBusy && isLargePayload(payload)) continue;
        const ageMs = ageSince(since, now);
        if (page.add({ origin, epoch, number, topic, payload, hops, ageMs, stamp })) continue;
        wanted.push({ origin, epoch, numbers: clipped(numbers, number, Infinity) });
        return page.items;
      }
    }
    return page.items;
  }
}
