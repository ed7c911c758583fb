/**
 * A call of `ring.once`, and its entry in the replicated state of a ring.
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";
import type { RingState } from "../protocol/index.ts";

export interface Tick {
  readonly name: string;
  readonly ttlMs: number;
  readonly askedAt: Instant;
  /** How long a database keeps the tick's row, if that does not follow from `ttlMs`. */
  readonly keepMs?: number | undefined;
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
