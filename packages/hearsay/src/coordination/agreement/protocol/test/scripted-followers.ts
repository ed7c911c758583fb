/**
 * The messages that followers send to the leader of a `LedRing`. The leader acts after each message.
 * @module
 */
import { advanceLeader, onFollowerMessage } from "../group/leader.ts";
import type { FollowerMessage } from "../wire.ts";
import type { LedRing } from "./led-ring.ts";

export function receive(step: LedRing, from: string, body: object): void {
  onFollowerMessage(step, step.lead, from, { ring: "r", term: 1, ...body } as FollowerMessage);
  advanceLeader(step, step.lead);
}

export function claim(step: LedRing, from: string, id: number, key: string, isTry?: true): void {
  const asked = { id, key, ttlMs: 0, replaces: 0, rebalances: false, waitedMs: 0, token: 0, isTry };
  receive(step, from, { type: "claim", claim: asked });
}

/** The members accept changes until the leader has no more. */
export function settle(step: LedRing, names = "abc"): void {
  do {
    const { version } = step.replicated.position;
    for (const name of names)
      receive(step, name, { type: "accepted", version, round: step.lead.round, stamp: step.now });
  } while (!step.ring.isCommitted);
}

/** Returns the `run` id of the member to which the latest replicated state grants a key. */
export function holderOf(step: LedRing, key: string): number | undefined {
  return step.replicated.grants.get(key)?.run;
}
