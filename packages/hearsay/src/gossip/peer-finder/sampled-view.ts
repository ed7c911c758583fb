/**
 * Peer sampling as the overlay of a gossip node. It has no links, and so no events about
 * neighbours, from which `PeerFinder` could learn that the view has changed.
 * @module
 */
import { PeerSampling } from "../peer-sampling/index.ts";
import type { PeerSamplingInit } from "../peer-sampling/index.ts";
import type { KnownPeers } from "./known-peers.ts";

export class SampledView extends PeerSampling {
  readonly #known: () => KnownPeers;

  constructor(init: PeerSamplingInit, known: () => KnownPeers) {
    super(init);
    this.#known = known;
  }

  override handle(...[input, now, rng, effects]: Parameters<PeerSampling["handle"]>): void {
    super.handle(input, now, rng, effects);
    this.#known().onOverlayInput(effects);
  }
}
