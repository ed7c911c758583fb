/**
 * Lets only one slow link of a node carry maps at a time. Several slow links usually share the
 * node's own uplink, and would all carry the same rows, because every neighbour has every map. The
 * node pauses the other slow links, whose neighbours exchange the rows among themselves. It never
 * pauses a link that keeps up, or the link of a neighbour that is closing or fetching a first copy.
 *
 * A link is known to be slow only after a whole window is in flight. While one link is loaded, the
 * node therefore probes the other links, and begins no comparison on those that are delayed too.
 * @see docs/protocols/map-relay.md#slow-lines
 * @module
 */
import { later, RESPONSE_MS, SECOND_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { RelayContext } from "./context.ts";
import type { PacedLink } from "./paced-link.ts";

/**
 * All links resume after this time, because a paused link may be the only path between two groups
 * of nodes. Each turn costs about one window on every link.
 */
const TURN_MS = 30 * SECOND_MS;
/** A link that is this many times faster than the chosen link cannot share its bottleneck. */
const FASTER = 4;
/** A link with a shorter round trip does not cross a saturated bottleneck. */
const NEAR_MS = 50;
/** TCP's slow start needs a few round trips to fill a line, and until then no probe is delayed. */
const FILLING_ROUND_TRIPS = 4;

export class SharedLine {
  /** The slow link that carries maps. */
  chosen: PeerId | undefined = undefined;
  private turnEndsAt = 0 as Instant;
  /** The links that were loaded at the latest review. */
  private loaded: PeerId[] = [];
  /** The time since which a link has been loaded. */
  private loadedAt = 0 as Instant;

  get isLoaded(): boolean {
    return this.loaded.length > 0;
  }

  /** Whether a new comparison on this link would compete with the transfer on another link. */
  holdsBack(peer: PeerId, links: ReadonlyMap<PeerId, PacedLink>, now: Instant): boolean {
    const link = links.get(peer) as PacedLink;
    if (peer === this.chosen || !link.isMetered) return false;
    const { roundTripMs } = link;
    const isFar = (roundTripMs ?? Infinity) > NEAR_MS;
    // A link that is unmeasured or was recently slow waits while rows are expected on another link,
    // because its neighbour probably has the same rows.
    if (((isFar && link.isNew(now)) || link.hasBeenSlow(now)) && !link.expectsRows(now)) {
      if ([...links.values()].some((other) => !other.isSilent && other.expectsRows(now)))
        return true;
    }
    if (!this.loaded.some((other) => other !== peer)) return false;
    const isEarly = now - this.loadedAt < FILLING_ROUND_TRIPS * (roundTripMs ?? 0) + RESPONSE_MS;
    return (isFar && isEarly) || link.isDelayed(now);
  }

  /** @param awaitsCopy returns whether a neighbour is fetching its first copy of a map */
  review(
    links: ReadonlyMap<PeerId, PacedLink>,
    awaitsCopy: (peer: PeerId) => boolean,
    context: RelayContext,
  ): void {
    const { now } = context;
    const isCarrying = (link: PacedLink): boolean => link.isUsable && link.isSlow(context);
    let chosen = this.chosen === undefined ? undefined : links.get(this.chosen);
    if (chosen === undefined || !isCarrying(chosen) || now >= this.turnEndsAt) {
      chosen = this.chosen = undefined;
      for (const link of links.values()) link.setPaused(false, context);
    }
    for (const [peer, link] of links) {
      if (!isCarrying(link) || (chosen !== undefined && !isFaster(link, chosen))) continue;
      [this.chosen, chosen] = [peer, link];
      this.turnEndsAt = later(now, TURN_MS);
    }
    for (const [peer, link] of links) {
      if (link === chosen || !(link.isPausedHere || isCarrying(link))) continue;
      // A neighbour that is closing or fetching a first copy may have no other partner.
      link.setPaused(!link.isHandingOver && !awaitsCopy(peer), context);
    }
    if (!this.isLoaded) this.loadedAt = now;
    this.loaded = [...links].filter(([, link]) => link.isLoaded(context)).map(([peer]) => peer);
    for (const link of links.values()) {
      if (!this.isLoaded) link.isNewUnderLoad = false;
      else if (!link.isPaused) link.probe(now - RESPONSE_MS, context);
    }
  }
}

function isFaster(link: PacedLink, chosen: PacedLink): boolean {
  return chosen.slowBytesPerMs > 0 && link.slowBytesPerMs > FASTER * chosen.slowBytesPerMs;
}
