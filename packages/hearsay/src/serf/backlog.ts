/**
 * Fetches events that wait in the queue of a Serf agent.
 *
 *     agent ── a packet full of new events ─▶ node
 *     agent ◀── ping ──────────────────────── node     and so on, until a packet has few new events
 *     agent ── ack, and further events ─────▶ node
 *
 * An agent gossips a few packets a second, and events that wait too long are too old for the others. But
 * it fills its acks with events as well.
 * @see docs/wire/serf.md
 * @module
 */
import { NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../kernel/index.ts";
import type { LayerMessage } from "./multicast-wire.ts";
import type { SerfMulticastTree } from "./multicast-tree.ts";

/**
 * Bytes of new events in one packet that trigger a ping. Half a packet suggests that more are
 * queued.
 */
const FETCH_THRESHOLD_BYTES = 700;

/** @internal */
export interface SavedBacklog {
  readonly bytes: number;
  readonly at: Instant;
}

export class Backlog {
  readonly #tree: SerfMulticastTree;
  /** Bytes of the new events that arrived at the time `#at`. */
  #bytes = 0;
  #at = 0 as Instant;

  constructor(tree: SerfMulticastTree) {
    this.#tree = tree;
  }

  /** A member has gossiped an event that is new here. */
  handleNewEvent(
    bytes: number,
    peer: PeerId,
    now: Instant,
    effects: TenantEffects<LayerMessage>,
  ): void {
    if (peer === NO_PEER || this.#tree.reads(peer)) return;
    if (now !== this.#at) this.#bytes = 0;
    this.#at = now;
    this.#bytes += bytes;
    if (this.#bytes < FETCH_THRESHOLD_BYTES) return;
    this.#bytes = 0;
    effects.signal({ type: "backlog", peer });
  }

  save(): SavedBacklog {
    return { bytes: this.#bytes, at: this.#at };
  }

  restore({ bytes, at }: SavedBacklog): void {
    this.#bytes = bytes;
    this.#at = at;
  }
}
