/**
 * Lower bounds for fencing tokens, which keep tokens growing when one ledger replaces another.
 * @module
 */
import type { RingState } from "../ring-state.ts";

export function raiseTokenFloor(ring: RingState, token: number): void {
  ring.floor = Math.max(ring.floor, token);
}
