/**
 * A call of `ring.once`, and its entry in the replicated state of a ring.
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";
import { LASTING_TTL_MS } from "../protocol/index.ts";
import type { RingState } from "../protocol/index.ts";

export interface Tick {
  readonly name: string;
  readonly ttlMs: number;
  readonly askedAt: Instant;
  /** Whether the call has no `ttlMs`, so that the key is kept for three days. */
  readonly isLasting?: boolean;
}

/** The `ttlMs` of the tick's claim in a ring. Only a lasting tick may have `LASTING_TTL_MS`. */
export function claimTtlMs({ ttlMs, isLasting }: Tick): number {
  if (isLasting === true) return LASTING_TTL_MS;
  return ttlMs === LASTING_TTL_MS ? ttlMs + 1 : ttlMs;
}

/** The key of a tick in the ring's replicated state. */
export function tickKey(name: string): string {
  return `tick:${name}`;
}

/** Whether the ring lists a tick as taken by another member. */
export function isTaken(group: { state: RingState | undefined }, { name }: Tick): boolean {
  const { isCommitted, replicated, run } = group.state ?? {};
  const grant = replicated?.grants.get(tickKey(name));
  return isCommitted === true && grant?.isTaken === true && grant.run !== run;
}
