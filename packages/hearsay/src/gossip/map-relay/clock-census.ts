/**
 * Relays wall-clock readings, so that the cluster time follows the majority of the nodes. A node's
 * neighbours are too few for that vote, and often share its zone or its host.
 * @see docs/protocols/map-relay.md#clocks
 * @module
 */
import { later, MINUTE_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { clockIdOf } from "../anti-entropy/index.ts";
import type { AntiEntropy } from "../anti-entropy/index.ts";
import { MAX_RELAYED_CLOCKS } from "./wire.ts";
import type { Clocks } from "./wire.ts";

/**
 * The interval at which the whole sample is sent. It is short only while the clocks disagree,
 * because only then must a node know which other nodes are still running.
 */
const REFRESH_MS = { agreed: 5 * MINUTE_MS, disputed: 2000 } as const;

export class ClockCensus {
  readonly #id: number;
  readonly #machine: AntiEntropy;
  private refreshedAt: Instant | undefined = undefined;

  constructor(name: string, machine: AntiEntropy) {
    this.#id = clockIdOf(name);
    this.#machine = machine;
  }

  /** Returns the whole sample of clocks, which is sent to a new neighbour. */
  all(now: Instant): Clocks {
    const { time } = this.#machine;
    const own = time.show(this.#machine.wallMs(now), now);
    return { own, others: time.votes.sample(MAX_RELAYED_CLOCKS, now) };
  }

  /**
   * Returns the readings that are due to be sent to all neighbours: either the clocks that are new
   * or have jumped, or the whole sample.
   */
  due(now: Instant): Clocks | undefined {
    const { votes } = this.#machine.time;
    const all = this.all(now);
    const { own, others } = all;
    const updates = others.filter(({ id }) => votes.markRelayed(id));
    const isDisputed = own.ownMs !== undefined || votes.isDisputed(own.wallMs - now, now);
    this.refreshedAt ??= now;
    if (now < later(this.refreshedAt, REFRESH_MS[isDisputed ? "disputed" : "agreed"])) {
      return updates.length === 0 ? undefined : { own, others: updates };
    }
    this.refreshedAt = now;
    return all;
  }

  onClocks(node: string, { own, others }: Clocks, now: Instant): void {
    const relayed = others.filter(({ id }) => id !== this.#id);
    this.#machine.time.onReading(node, own, this.#machine.wallMs(now), now, relayed);
  }
}
