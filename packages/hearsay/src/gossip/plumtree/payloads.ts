/**
 * The payloads from which Plumtree answers grafts. They are stored here, or looked up in the log of
 * a wrapper such as `Repaired`.
 * @module
 */
import { later } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { KeptPublications } from "../broadcast/kept.ts";
import { ageSince } from "../broadcast/publication.ts";
import type { Publication, PublicationId } from "../broadcast/publication.ts";
import type { PlumtreeConfig } from "./config.ts";
import type { Gossip } from "./wire.ts";
import { gossipOf } from "./wire.ts";

/** A publication that peers may request. */
export interface HeldPublication extends Publication {
  /** The number of links that the publication had crossed when it arrived. */
  readonly hops: number;
  /** The approximate time of its publication. */
  readonly since: Instant;
}

export class Payloads {
  private readonly kept: KeptPublications<Gossip>;
  readonly #held: ((id: PublicationId) => HeldPublication | undefined) | undefined;

  /** @param held looks up payloads in a wrapper's log instead */
  constructor(
    { maxKept, maxKeptBytes }: PlumtreeConfig,
    held: ((id: PublicationId) => HeldPublication | undefined) | undefined,
  ) {
    this.kept = new KeptPublications(maxKept, maxKeptBytes);
    this.#held = held;
  }

  /** Whether this object stores the payloads, instead of a wrapper. */
  get isKeptHere(): boolean {
    return this.#held === undefined;
  }

  keep(gossip: Gossip, now: Instant): void {
    if (this.isKeptHere) this.kept.add(gossip, later(now, -(gossip.ageMs ?? 0)));
  }

  /** The message that answers a graft, or `undefined` if the payload is no longer stored. */
  answerTo(wanted: PublicationId, now: Instant): Gossip | undefined {
    if (this.#held !== undefined) {
      const held = this.#held(wanted);
      return held && gossipOf(held, held.hops + 1, "", 0, ageSince(held.since, now));
    }
    const kept = this.kept.get(wanted);
    if (kept === undefined) return undefined;
    const { hops, tree, askAfterMs } = kept.publication;
    return gossipOf(kept.publication, hops, tree, askAfterMs, ageSince(kept.since, now));
  }
}
