/**
 * Lower bounds for fencing tokens, which keep tokens growing when one replicated state replaces
 * another.
 * @module
 */
import type { TokenFloors } from "../ring-state.ts";

export function raiseTokenFloor(state: TokenFloors, token: number): void {
  state.floor = Math.max(state.floor, token);
}

/** Notes that the floor comes from a ring that has acted on the other side of a split brain. */
export function markFloorForeign(state: TokenFloors): void {
  state.strangersFloor = state.floor;
}

export function restoreTokenFloor(state: TokenFloors, floor: number): void {
  state.floor = floor;
}
