/**
 * The JSON form of a member, which is the same in responses, in events and in
 * `hearsay members --json`.
 *
 * The fields are stable. `reason.text` is for people and may change; `reason.type` is for programs.
 * @module
 */
import type { MemberView, Reason } from "hearsay";
import { CAPABILITY_TAG, reasonText } from "hearsay/internal";
import type * as z from "zod";
import type { MemberJson, reasonSchema } from "../../answers/members.ts";

export function memberJson(member: MemberView): MemberJson {
  const { name, address, state, incarnation, reason } = member;
  return {
    name,
    address,
    state,
    incarnation,
    tags: Object.fromEntries([...member.tags].filter(([key]) => key !== CAPABILITY_TAG)),
    since: wallClock(member.stateChangedAt),
    reason: reasonJson(reason),
  };
}

export function reasonJson(reason: Reason): z.output<typeof reasonSchema> {
  const json = { type: reason.type, text: reasonText(reason) };
  return reason.type === "crashed" ? { ...json, witnesses: [...reason.witnesses] } : json;
}

/**
 * The origin is recomputed only if the wall clock has shifted by more than this. A smaller shift is
 * jitter, and following it would make reported times jump.
 */
const CLOCK_STEP_MS = 1000;

/** The wall-clock time at which the monotonic clock was zero. */
let origin = Date.now() - performance.now();

/**
 * Converts a time on the node's monotonic clock (ms since the process started) to an ISO date. The
 * same instant gives the same date in every response, unless the wall clock was adjusted in
 * between.
 */
export function wallClock(instant: number): string {
  const current = Date.now() - performance.now();
  if (Math.abs(current - origin) > CLOCK_STEP_MS) origin = current;
  return new Date(origin + instant).toISOString();
}
