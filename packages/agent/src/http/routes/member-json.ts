/**
 * A member in JSON, the same in every answer, every event and `hearsay members --json`.
 *
 * The fields are stable; `reason.text` is for people and may change, `reason.type` is for programs.
 * @module
 */
import type { MemberView, Reason } from "hearsay";
import { CAPABILITY_TAG, reasonWords } from "hearsay/membership";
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
  return { type: reason.type, text: reasonWords(reason) };
}

/**
 * A wall clock that is set anew by more than this moves the origin; less is jitter. Smaller would
 * let reported times jump.
 */
const CLOCK_STEP_MS = 1000;

/** The wall clock's time at the zero of the monotonic one. */
let origin = Date.now() - performance.now();

/**
 * A node's clock counts ms since its process began; people read dates. The same instant is the same date
 * in every answer, unless the wall clock has been set in between.
 */
export function wallClock(instant: number): string {
  const current = Date.now() - performance.now();
  if (Math.abs(current - origin) > CLOCK_STEP_MS) origin = current;
  return new Date(origin + instant).toISOString();
}
