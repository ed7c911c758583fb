/**
 * The partners of a node without UDP. Few links of the overlay leave a zone, or a group of nodes that
 * joined together, so neighbours alone would average too slowly. A new partner for each exchange would
 * cost a connection. The node therefore keeps a few partners, and replaces them slowly.
 *
 * Each partner is the end of a random walk. Walks also follow the links to partners, so each link
 * between two zones makes later walks more likely to cross.
 * @see Law, Siu 2003, Distributed construction of random expander networks
 * @module
 */
import { later, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, Rng } from "../../core/kernel/index.ts";
import type { PeerEntry } from "../overlay/index.ts";

const PARTNERS = 4;
/** The view gets as many exchanges as this number of partners, which keeps new nodes connected. */
const VIEW_SHARES = 1;
/** A full set of partners is renewed too, because partners from a partition are all on one side. */
const RENEW_MS = 10_000;
const SILENCE_MS = 2 * RESPONSE_MS;

interface Partner {
  readonly entry: PeerEntry;
  /** The time of the first request that the partner has not answered. */
  askedAt: Instant | undefined;
}

export class LinkedPartners {
  /** The oldest first. */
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

  /** UDP works, so referrals provide the partners. */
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

  /** Returns whether a walk is due, and counts the walk as started. */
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
