/**
 * Tracks the database calls that the host performs: their timeouts, the backoff after a failure,
 * and the estimate of the database's clock.
 * @module
 */
import { CONVERGENCE_MS, earlier, later, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { RowStoreCall } from "./events.ts";
import { notify } from "./state.ts";
import type { CallPurpose, OpenCall, Step } from "./state.ts";

/**
 * Half the default timeout of a write, so that a write whose reply is lost has time to find its
 * row.
 */
export const CALL_TIMEOUT_MS: number = CONVERGENCE_MS;
/** The lag may always rise by this much, because the database rounds its clock. */
const LAG_RISE_MS = 5;
const FIRST_PAUSE_MS = 25;
const LONGEST_PAUSE_MS = RESPONSE_MS / 2;

export function callDatabase(step: Step, request: RowStoreCall, purpose: CallPurpose): void {
  const { state, now } = step;
  const call = ++state.count;
  state.calls.set(call, { purpose, sentAt: now, generation: state.generation });
  state.callTimeouts.set(call, later(now, CALL_TIMEOUT_MS));
  notify(step, { type: "databaseCall", call, request });
}

export function endCall({ state }: Step, id: number): OpenCall | undefined {
  state.callTimeouts.delete(id);
  return state.calls.take(id);
}

/**
 * Updates the estimate of the database's clock, which the database read at some time between the
 * start of the call and now.
 */
export function noteAnswer({ state, now }: Step, { sentAt }: OpenCall, nowMs: number): void {
  state.origin = Math.min(Math.max(state.origin ?? -Infinity, nowMs - now), nowMs - sentAt);
  // Limit the rise of the lag, so that one stalled call does not shorten the next time to live.
  state.arrivalLagMs = Math.min(
    nowMs - sentAt - state.origin,
    2 * state.arrivalLagMs + LAG_RISE_MS,
  );
  state.outage = undefined;
}

export function noteFailure({ state, now }: Step, message: string): void {
  const outage = (state.outage ??= { since: now, message, pauseMs: FIRST_PAUSE_MS / 2 });
  outage.message = message;
  outage.pauseMs = Math.min(2 * outage.pauseMs, LONGEST_PAUSE_MS);
  state.retryAt = earlier(state.retryAt, later(now, outage.pauseMs));
}

/**
 * The time on the database's clock, in ms since 1970, or 0 before the database's first response.
 */
export function databaseMs({ state, now }: Pick<Step, "state" | "now">): number {
  return state.origin === undefined ? 0 : state.origin + now;
}

/**
 * The time on the database's clock at which a statement that is sent now will run. The estimate
 * uses the latest call, so its errors cancel out over consecutive statements.
 */
export function arrivalMs(step: Pick<Step, "state" | "now">): number {
  return databaseMs(step) + step.state.arrivalLagMs;
}
