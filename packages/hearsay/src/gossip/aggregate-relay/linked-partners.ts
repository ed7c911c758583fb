/**
 * The exchange partners of a node that cannot use UDP. Few overlay links leave a zone, or a group
 * of nodes that joined together, so averaging with neighbours alone would converge too slowly.
 * Choosing a new partner for each exchange would cost a new connection each time. The node
 * therefore keeps a few partners, and replaces them slowly.
 *
 * Each partner is the last node of a random walk. Walks also follow the links to partners, so each
 * link between two zones makes later walks more likely to cross between those zones.
 * @see Law, Siu 2003, Distributed construction of random expander networks
 * @module
 */
import { later, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, Rng } from "../../core/kernel/index.ts";
import type { PeerEntry } from "../overlay/index.ts";

const PARTNERS = 4;
/**
 * The weight of the partial view when a peer is chosen, where each partner has a weight of 1.
 * Exchanges with peers from the view keep new nodes connected.
 */
const VIEW_SHARES = 1;
/**
 * The interval at which a partner is replaced when the set is full. Without replacement, partners
 * that were chosen during a partition would all stay on one side of it.
 */
const RENEW_MS = 10_000;
const SILENCE_MS = 2 * RESPONSE_MS;

interface Partner {
  readonly entry: PeerEntry;
  /** The time of the first request that the partner has not answered. */
  askedAt: Instant | undefined;
}

export class LinkedPartners {
  /** The current partners, ordered from oldest to newest. */
  private partners: Partner[] = [];
  private walkedAt = -Infinity;
  private datagramAt = -Infinity;

  /** Returns the next hop of a walk, or `undefined` to choose from the view. */
  nextHop(rng: Rng): PeerEntry | undefined {
    return this.#any(rng)?.entry;
  }

  /** Returns the partner for a request, or `undefined` to choose from the view. */
  ask(now: Instant, rng: Rng): PeerEntry | undefined {
    this.partners = this.partners.filter(({ askedAt = now }) => now < later(askedAt, SILENCE_MS));
    const partner = this.#any(rng);
    if (partner !== undefined) partner.askedAt ??= now;
    return partner?.entry;
  }

  add(entry: PeerEntry): void {
    if (this.partners.push({ entry, askedAt: undefined }) > PARTNERS) this.partners.shift();
  }

  /**
   * Drops all partners, because a datagram shows that UDP works and referrals can provide partners.
   */
  onDatagram(now: Instant): void {
    this.partners.length = 0;
    this.datagramAt = now;
  }

  onAnswer({ name, address }: PeerEntry): void {
    for (const partner of this.partners) {
      const { entry } = partner;
      if (entry.name === name && entry.address === address) partner.askedAt = undefined;
    }
  }

  /** Returns whether a random walk is due. If so, records that the walk has started. */
  takeWalk(now: Instant): boolean {
    const pauseMs = this.partners.length < PARTNERS ? RESPONSE_MS : RENEW_MS;
    if (now - this.walkedAt < pauseMs || now - this.datagramAt < SILENCE_MS) return false;
    this.walkedAt = now;
    return true;
  }

  #any(rng: Rng): Partner | undefined {
    const { partners } = this;
    return partners.length === 0 ? undefined : partners[rng.below(PARTNERS + VIEW_SHARES)];
  }
}
