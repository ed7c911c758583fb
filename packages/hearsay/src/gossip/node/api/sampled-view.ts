/**
 * Peer sampling as the overlay of a gossip node. Peer sampling emits no neighbour events, so this
 * class signals changes of the view to `PeerFinder`. It also merges the peers that a closing node
 * introduces.
 * @module
 */
import type { Instant, Rng, TenantEffects, TenantInput } from "../../../core/kernel/index.ts";
import type { PeerEntry } from "../../overlay/index.ts";
import { PeerSampling } from "../../peer-sampling/index.ts";
import type { PeerSamplingCommand, PeerSamplingInit } from "../../peer-sampling/index.ts";
import type { PeerSamplingMessage } from "../../peer-sampling/wire.ts";
import type { KnownPeers } from "../../peer-finder/index.ts";
import { handleRollCall } from "./roll-call-probes.ts";

/** The event `introduced` of `PeerFinder`. */
interface Introduced {
  readonly type: "introduced";
  readonly peers: readonly PeerEntry[];
}

export class SampledView extends PeerSampling {
  readonly #self: PeerEntry;
  readonly #known: () => KnownPeers;

  constructor(init: PeerSamplingInit, known: () => KnownPeers) {
    super({ ...init, isGone: (peer) => known().isGone(peer) });
    this.#self = init.self;
    this.#known = known;
  }

  override handle(
    input: TenantInput<PeerSamplingMessage, PeerSamplingCommand | Introduced>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<PeerSamplingMessage>,
  ): void {
    if (handleRollCall(input, this.#self, this.#known(), now, effects)) return;
    if (input.type !== "command") super.handle(input, now, rng, effects);
    else if (input.command.type === "introduced") {
      const entries = input.command.peers.map((peer) => ({ ...peer, age: 0 }));
      this.view.merge(entries, this.#self, [], rng);
    } else super.handle({ ...input, command: input.command }, now, rng, effects);
    this.#known().onOverlayInput(effects);
  }
}
