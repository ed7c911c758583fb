/**
 * An overlay whose neighbours never change. It reopens links that a partition has broken.
 * @module
 */
import {
  earlier,
  later,
  NEVER,
  registeredChannel,
} from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Instant,
  PeerId,
  Rng,
  Tenant,
  TenantEffects,
  TenantInput,
} from "../../../hearsay/src/core/kernel/index.ts";
import { OVERLAY } from "./topology.ts";

const REDIAL_MS = 200;

export class FixedOverlay implements Tenant {
  readonly name: string = "hearsay.topology";
  /** The overlay sends no messages, but only a tenant with a channel is notified of link events. */
  readonly wire: Tenant["wire"] = { channel: registeredChannel(OVERLAY), messages: [] };
  deadline: Instant = NEVER;
  readonly #neighbours: ReadonlySet<PeerId>;
  readonly #hasLinks: boolean;
  readonly #up = new Set<PeerId>();

  constructor(neighbours: readonly PeerId[], hasLinks: boolean) {
    this.#neighbours = new Set(neighbours);
    this.#hasLinks = hasLinks;
  }

  /** Whether every neighbour has been announced to the protocol. */
  get isReady(): boolean {
    return !this.#hasLinks || this.#up.size === this.#neighbours.size;
  }

  handle(input: TenantInput, now: Instant, _rng: Rng, effects: TenantEffects): void {
    const overlay = OVERLAY;
    if (!this.#hasLinks) {
      if (input.type !== "start") return;
      for (const peer of this.#neighbours) effects.signal({ type: "neighbourUp", peer, overlay });
    } else if (input.type === "start") {
      // Open the links on a timeout, because the neighbours may not exist yet.
      this.deadline = now;
    } else if (input.type === "timeout" && now >= this.deadline) {
      this.deadline = NEVER;
      for (const peer of this.#neighbours) if (!this.#up.has(peer)) effects.link(peer);
    } else if (input.type === "linkUp") {
      const { peer } = input;
      if (this.#up.has(peer) || !this.#neighbours.has(peer)) return;
      this.#up.add(peer);
      effects.link(peer);
      effects.signal({ type: "neighbourUp", peer, overlay });
    } else if (input.type === "linkDown") {
      const { peer } = input;
      if (this.#up.delete(peer)) effects.signal({ type: "neighbourDown", peer, overlay });
      this.deadline = earlier(this.deadline, later(now, REDIAL_MS));
    }
  }
}
