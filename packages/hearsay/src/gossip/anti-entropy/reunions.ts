/**
 * Compares all stores with a member that has returned from a partition. The rounds compare
 * `storesPerRound` stores a second, so with thousands of stores, the writes of the other side would
 * have one replica for most of a minute.
 * @see docs/protocols/anti-entropy.md#summaries
 * @module
 */
import { later, LazyMap, NEVER } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { InputContext } from "./input-context.ts";
import type { AntiEntropyParts } from "./parts.ts";

/** The pause after each `storesPerRound` comparisons, so that the node keeps answering probes. */
const BATCH_MS = 50;

export class Reunions {
  deadline: Instant = NEVER;
  readonly #parts: Pick<AntiEntropyParts, "config" | "replicas" | "compare">;
  readonly #mayCompare: (store: string) => boolean;
  readonly #isBusy: (context: InputContext) => boolean;
  /** One returned replica of each store is enough, because it has the writes of its whole side. */
  private readonly waiting = new LazyMap<string, PeerId>();

  constructor(
    parts: Pick<AntiEntropyParts, "config" | "replicas" | "compare">,
    mayCompare: (store: string) => boolean,
    isBusy: (context: InputContext) => boolean,
  ) {
    this.#parts = parts;
    this.#mayCompare = mayCompare;
    this.#isBusy = isBusy;
  }

  /** Queues the stores of a returned member, unless a single round would compare them all. */
  onReturned(peer: PeerId, stores: readonly string[], now: Instant): void {
    if (stores.length <= this.#parts.config.storesPerRound) return;
    for (const store of stores) if (this.#mayCompare(store)) this.waiting.set(store, peer);
    if (this.deadline === NEVER) this.deadline = later(now, BATCH_MS);
  }

  timeout(context: InputContext): void {
    if (context.now < this.deadline) return;
    if (!this.#isBusy(context)) this.#compareNext(context);
    this.deadline = this.waiting.size === 0 ? NEVER : later(context.now, BATCH_MS);
  }

  #compareNext(context: InputContext): void {
    const { config, replicas, compare } = this.#parts;
    const batches = new Map<PeerId, string[]>();
    for (const [store, peer] of this.waiting.entries().take(config.storesPerRound)) {
      this.waiting.delete(store);
      if (this.#mayCompare(store) && replicas.of(store).includes(peer))
        batches.set(peer, [...(batches.get(peer) ?? []), store]);
    }
    // A burst of datagrams would overflow the peer's socket buffer.
    for (const [peer, stores] of batches) compare(stores, peer, context, true);
  }
}
