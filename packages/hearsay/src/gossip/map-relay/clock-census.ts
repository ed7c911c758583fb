/**
 * Relays wall-clock readings, so that the cluster time follows the majority of the nodes. A node's
 * neighbours are too few for that vote, and often share its zone or its host.
 * @see docs/protocols/map-relay.md#clocks
 * @module
 */
import { later, MINUTE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId, Peers } from "../../core/kernel/index.ts";
import { clockIdOf } from "../anti-entropy/index.ts";
import type { AntiEntropy, ClockReading, RelayedClock } from "../anti-entropy/index.ts";
import { packClocks, relayedIn } from "./packed-clocks.ts";
import { MAX_RELAYED_CLOCKS } from "./wire.ts";
import type { Clocks } from "./wire.ts";

/**
 * The interval at which the whole sample is sent. It is short only while the clocks disagree,
 * because only then must a node know which other nodes are still running.
 */
const REFRESH_MS = { agreed: 5 * MINUTE_MS, disputed: 2000 } as const;
/** The first release that reads packed clocks. */
const FIRST_RELEASE = 10;

/**
 * After each call of `due`, every neighbour has each clock of the sample. Between the refreshes, a
 * neighbour gets no clock that has already crossed its link in either direction.
 */
export class ClockCensus {
  readonly #id: number;
  readonly #machine: AntiEntropy;
  readonly #peers: Peers;
  private refreshedAt: Instant | undefined = undefined;
  /**
   * The neighbours that have had the whole sample, each with the clocks that have crossed its link
   * since the last call of `due`. A clock's id maps to its origin (clock-votes.ts).
   */
  private readonly crossed = new Map<PeerId, Map<number, number>>();

  constructor(name: string, machine: AntiEntropy, peers: Peers) {
    this.#id = clockIdOf(name);
    this.#machine = machine;
    this.#peers = peers;
  }

  /** Returns the whole sample of clocks for a new neighbour. */
  greet(peer: PeerId, now: Instant): Clocks {
    const { own, others } = this.#all(now);
    this.crossed.set(peer, new Map());
    this.#onCrossed(peer, others, now);
    return this.#clocksFor(peer, own, others);
  }

  forget(peer: PeerId): void {
    this.crossed.delete(peer);
  }

  /**
   * Returns the readings that are due to be sent to each neighbour: either the clocks that are new
   * to it or have jumped, or the whole sample.
   */
  due(neighbours: readonly PeerId[], now: Instant): [PeerId, Clocks][] {
    const { votes } = this.#machine.time;
    const { own, others } = this.#all(now);
    const updates = others.filter(({ id }) => votes.markRelayed(id));
    const isDisputed = own.ownMs !== undefined || votes.isDisputed(own.wallMs - now, now);
    this.refreshedAt ??= now;
    const refreshes =
      now >= later(this.refreshedAt, REFRESH_MS[isDisputed ? "disputed" : "agreed"]);
    if (refreshes) this.refreshedAt = now;
    const due: [PeerId, Clocks][] = [];
    for (const peer of neighbours) {
      const crossed = this.crossed.get(peer);
      if (refreshes || crossed === undefined) due.push([peer, this.#clocksFor(peer, own, others)]);
      else {
        const news = updates.filter(
          (clock) => !votes.agree(crossed.get(clock.id) ?? Infinity, originOf(clock, now)),
        );
        if (news.length > 0) due.push([peer, this.#clocksFor(peer, own, news)]);
      }
      if (crossed?.size !== 0) this.crossed.set(peer, new Map());
    }
    return due;
  }

  onClocks(peer: PeerId, clocks: Clocks, now: Instant): void {
    const node = this.#peers.nameOf(peer);
    const { own } = clocks;
    const relayed = relayedIn(clocks).filter(({ id }) => id !== this.#id);
    const sender = { id: clockIdOf(node), wallMs: own.ownMs ?? own.wallMs, agoMs: 0 };
    this.#onCrossed(peer, [sender, ...relayed], now);
    this.#machine.time.onReading(node, own, this.#machine.wallMs(now), now, relayed);
  }

  #all(now: Instant): Clocks {
    const { time } = this.#machine;
    const own = time.show(this.#machine.wallMs(now), now);
    return { own, others: time.votes.sample(MAX_RELAYED_CLOCKS, now) };
  }

  #onCrossed(peer: PeerId, clocks: readonly RelayedClock[], now: Instant): void {
    const crossed = this.crossed.get(peer);
    for (const clock of clocks) crossed?.set(clock.id, originOf(clock, now));
  }

  #clocksFor(peer: PeerId, own: ClockReading, others: readonly RelayedClock[]): Clocks {
    if (others.length === 0 || this.#peers.releaseOf(peer) < FIRST_RELEASE) return { own, others };
    return { own, others: [], packed: packClocks(others, own.wallMs) };
  }
}

function originOf({ wallMs, agoMs }: RelayedClock, now: Instant): number {
  return wallMs + agoMs - now;
}
