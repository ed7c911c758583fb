/**
 * Passes the requests for spare replicas on to the application, as fast as this node copies them.
 * They wait while a closing member hands many stores over, because that member has a deadline.
 * @see spare-requests.ts
 * @module
 */
import { later, LazyMap, NEVER, SECOND_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { notifyApplication } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import type { AntiEntropyParts } from "./parts.ts";

/** At most this many spares open within `BATCH_MS`, so that the node keeps answering probes. */
const BATCH = 64;
const BATCH_MS = 20;
/** After this time, the requester has asked another member. */
const STALE_MS = 10 * SECOND_MS;

export class SpareOffers {
  deadline: Instant = NEVER;
  readonly #parts: AntiEntropyParts;
  readonly #isBusy: (now: Instant) => boolean;
  /** The time at which each waiting request arrived, oldest first. */
  private readonly waiting = new LazyMap<string, Instant>();

  constructor(parts: AntiEntropyParts, isBusy: (now: Instant) => boolean) {
    this.#parts = parts;
    this.#isBusy = isBusy;
  }

  onRequest(store: string, context: InputContext): void {
    const { stores, config } = this.#parts;
    if (stores.get(store) !== undefined) return;
    if (this.waiting.size >= config.maxStores) return context.effects.drop("tooManyStores");
    this.waiting.delete(store);
    this.waiting.set(store, context.now);
    if (this.deadline === NEVER) this.#pass(context);
  }

  timeout(context: InputContext): void {
    if (context.now < this.deadline) return;
    if (this.waiting.size === 0) this.deadline = NEVER;
    else this.#pass(context);
  }

  #pass(context: InputContext): void {
    const { now } = context;
    this.deadline = later(now, BATCH_MS);
    let left = this.#isBusy(now) ? 0 : BATCH;
    for (const [store, at] of this.waiting) {
      const isWanted = now - at < STALE_MS && this.#parts.stores.get(store) === undefined;
      if (isWanted && left-- === 0) return;
      this.waiting.delete(store);
      if (isWanted) notifyApplication(context, { type: "storeUnknown", store, isOffered: true });
    }
  }
}
