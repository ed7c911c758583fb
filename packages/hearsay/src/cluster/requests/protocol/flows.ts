/**
 * Chooses the flow of the session for each message, so that small requests and answers pass bulk
 * data. Only the messages of one flow arrive in order.
 * @module
 */
import { MAIN_FLOW } from "../../../core/kernel/index.ts";

/** A value of this size takes a quarter of a second at 256 kbit/s. */
export const LARGE_VALUE_BYTES: number = 8 << 10;
/** Large values share one flow, because taking turns would make all of them late. */
const LARGE_FLOW = MAIN_FLOW + 1;
/** Streams share a limited number of flows, because a session searches its flows linearly. */
const STREAM_FLOWS = 16;

/** Returns the flow of a request or a single answer. A `cancel` must follow its request's flow. */
export function flowOfValue(payload: Uint8Array | undefined): number {
  return (payload?.length ?? 0) < LARGE_VALUE_BYTES ? MAIN_FLOW : LARGE_FLOW;
}

/** Returns the flow of the parts of a streamed answer, and of the message that ends them. */
export function flowOfStream(id: number): number {
  return LARGE_FLOW + 1 + (id % STREAM_FLOWS);
}
