/**
 * Combines the heartbeats that several rings send to one member into one message, and likewise the
 * answers. The receiver passes each part to its ring, so bundles change no vote and no lease.
 *
 * A bundle holds only what a single input has produced, so no message waits for a timer. Any other
 * message to the same member ends the bundle, which keeps the order.
 * @module
 */
import type { PeerId, RouteEffects, SessionEffects } from "../../../core/kernel/index.ts";
import { BYSTANDER_DELAY_MS } from "./consensus/early-commit.ts";
import { MAX_BUNDLED } from "./limits.ts";
import type { RingState } from "./ring-state.ts";
import type { Accepted, AgreementMessage, Bundle, RingHeartbeat } from "./wire.ts";

type Effects = Pick<SessionEffects<AgreementMessage> & RouteEffects, "post" | "postWithin">;
type Part = RingHeartbeat | Accepted;

export class Bundler {
  /** The unsent parts for each peer, all of one type. It is `undefined` outside `collect`. */
  #parts: Map<PeerId, [Part, ...Part[]]> | undefined;

  /** Runs `work`, which steps several rings, and bundles the messages that they send. */
  collect(effects: Effects, work: () => void): void {
    this.#parts = new Map();
    try {
      work();
    } finally {
      for (const peer of this.#parts.keys()) this.#release(peer, effects);
      this.#parts = undefined;
    }
  }

  send(peer: PeerId, entry: RingState["outbox"][number], effects: Effects): void {
    const { message, mayWait } = entry;
    const isPart = message.type === "heartbeat" || message.type === "accepted";
    if (this.#parts === undefined || !isPart) return this.post(peer, message, effects, mayWait);
    const parts = this.#parts.get(peer);
    if (parts?.[0].type === message.type && parts.length < MAX_BUNDLED)
      return void parts.push(message);
    this.#release(peer, effects);
    this.#parts.set(peer, [message]);
  }

  /** Sends a message on its own, after the parts that are waiting for the same peer. */
  post(peer: PeerId, message: AgreementMessage, effects: Effects, mayWait = false): void {
    this.#release(peer, effects);
    if (mayWait && effects.postWithin) effects.postWithin(peer, message, BYSTANDER_DELAY_MS);
    else effects.post(peer, message);
  }

  #release(peer: PeerId, effects: Effects): void {
    const parts = this.#parts?.get(peer);
    if (parts === undefined) return;
    this.#parts?.delete(peer);
    const [first] = parts;
    const type = first.type === "heartbeat" ? "heartbeats" : "answers";
    effects.post(peer, parts.length === 1 ? first : ({ type, parts } as Bundle));
  }
}

/** Returns the messages of a bundle, in the order in which they were sent. */
export function partsOf(bundle: Bundle): Part[] {
  return bundle.type === "heartbeats"
    ? bundle.parts.map((part) => ({ type: "heartbeat", ...part }))
    : bundle.parts.map((part) => ({ type: "accepted", ...part }));
}
