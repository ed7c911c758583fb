/**
 * Supplies the cluster time of a program's own stores with the clocks of their replicas, and
 * reports wrong clocks. Maps need no such help, because their comparisons carry clock readings.
 *
 * Invariant: replicas are asked only after this node's clock has jumped, or a store has refused an
 * entry from the future. Correct clocks therefore cost no message. The question is a sync request,
 * which every release answers with its clock.
 * @module
 */
import { later, MINUTE_MS, NO_PEER, SECOND_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { clockReadingOf } from "./cluster-time.ts";
import type { ClusterTime } from "./cluster-time.ts";
import { notifyApplication } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import type { AntiEntropyParts } from "./parts.ts";

/** The difference beyond which two clocks disagree. */
export const STORE_DRIFT_MS: number = MINUTE_MS;
/** Replicas are asked for this long after a doubt, because datagrams can be lost. */
const ASKING_MS = 10 * SECOND_MS;
const ASKED_PER_ROUND = 3;

export class ClockChecks {
  readonly #parts: AntiEntropyParts;
  readonly #time: ClusterTime;
  private askUntil = -Infinity;
  private quietUntil = -Infinity;
  private isOff = false;

  constructor(parts: AntiEntropyParts, time: ClusterTime) {
    this.#parts = parts;
    this.#time = time;
  }

  /** Called when the wall clock or the cluster time may have changed. */
  review(wallMs: number, context: InputContext): void {
    const offMs = Math.round(wallMs - this.#time.read(wallMs, context.now));
    if (offMs !== 0 && !this.isOff) notifyApplication(context, { type: "storeClockOff", offMs });
    this.isOff = offMs !== 0;
  }

  onClockSet(wallMs: number, context: InputContext): void {
    this.review(wallMs, context);
    if (this.isOff) this.#doubt(context.now);
  }

  /** Reports once a minute, because each comparison brings the entry again. */
  onFromFuture(store: string, origin: string, context: InputContext): void {
    this.#doubt(context.now);
    if (context.now < this.quietUntil) return;
    this.quietUntil = later(context.now, MINUTE_MS);
    notifyApplication(context, { type: "storeFromFuture", store, origin });
  }

  round(wallMs: number, { now, rng, effects }: InputContext): void {
    if (now >= this.askUntil) return;
    const { stores, named, unlisted, throttled } = this.#parts;
    const replicasOf = (store: string) => named.of(store) ?? unlisted;
    const shared = stores.names.filter((store) => replicasOf(store).size > 0);
    if (shared.length === 0) return;
    const store = shared[rng.below(shared.length)] as string;
    const clock = clockReadingOf({ time: this.#time, wallMs, now });
    for (const peer of replicasOf(store).sample(ASKED_PER_ROUND, NO_PEER, rng)) {
      const request = { type: "syncRequest", store, isChosen: false, gap: "", clock } as const;
      throttled.send(request, peer, effects);
    }
  }

  #doubt(now: Instant): void {
    this.askUntil = later(now, ASKING_MS);
  }
}
