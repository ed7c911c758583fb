/**
 * What a hit, a refund, a reset and a change of points do to the window of a client.
 * @module
 */
import { added, balanceOf, begun, cleared, held, hitsIn, LONGEST_MS } from "./hit-window.ts";
import type { Hits, HitWindow } from "./hit-window.ts";

/**
 * What a hit beyond the limit does to the window.
 *
 *     renew    the window begins again with each of them
 *     double   the first one begins it again, and each further one makes it twice as long
 *     block    they do not count, and the first one lets the window end after `blockMs`, unless that is 0
 */
export type Penalty =
  | { readonly type: "renew" | "double"; readonly limit: number }
  | { readonly type: "block"; readonly limit: number; readonly blockMs: number };

interface Hit {
  readonly type: "hit";
  readonly windowMs: number;
  readonly penalty?: Penalty | undefined;
}

/**
 * A step for limiters that count points. A total may be negative.
 *
 *     add      adds points, which may be negative, and begins a window if there is none
 *     set      replaces the window
 *     balance  reads the total
 *     delete   removes the window, and answers with its last total
 */
export type PointsStep =
  | { readonly type: "add" | "set"; readonly points: number; readonly windowMs: number }
  | { readonly type: "balance" | "delete" };

export type Step = Hit | PointsStep | { readonly type: "refund" | "read" | "reset" };

/** The window after a step, and the answer for the framework. Both are missing if the client has no window. */
export interface Outcome {
  readonly window?: HitWindow | undefined;
  readonly hits?: Hits | undefined;
}

/** `run` is the store through which the step has come. */
export function afterStep(
  window: HitWindow | undefined,
  step: Step,
  run: string,
  now: number,
): Outcome {
  if (step.type === "reset") return { window: cleared(window, now, now) };
  if (step.type === "balance") return { window, hits: balanceOf(window, now) };
  if (step.type === "delete") {
    return { window: cleared(window, now, now), hits: balanceOf(window, now) };
  }
  const hits = hitsIn(window, now);
  const open = hits === undefined ? undefined : window;
  if (step.type === "add" || step.type === "set") {
    const { type, points, windowMs } = step;
    const before =
      type === "set"
        ? begun(cleared(window, now, now), windowMs, now)
        : (open ?? begun(window, windowMs, now));
    const changed = added(before, [run, Math.max(0, points), Math.max(0, -points)]);
    return { window: changed, hits: balanceOf(changed, now) };
  }
  if (step.type === "hit")
    return afterHit(open ?? begun(window, step.windowMs, now), step, run, now);
  if (step.type === "read" || open === undefined || hits?.total === 0) return { window, hits };
  const refunded = added(open, [run, 0, 1]);
  return { window: refunded, hits: hitsIn(refunded, now) };
}

function afterHit(
  before: HitWindow,
  { windowMs, penalty }: Hit,
  run: string,
  now: number,
): Outcome {
  const counted = added(before, [run, 1, 0]);
  const hits = hitsIn(counted, now) as Hits;
  const total = Math.max(1, hits.total);
  const isBlocked = penalty?.type === "block" && before.heldUntil !== 0;
  if (penalty === undefined || (total <= penalty.limit && !isBlocked)) {
    return { window: counted, hits: { ...hits, total } };
  }
  if (penalty.type === "block") {
    const refused = added(before, [run, 0, 0]);
    const begins = !isBlocked && penalty.blockMs > 0;
    const window = begins ? held(refused, now + penalty.blockMs) : refused;
    return { window, hits: { ...(hitsIn(window, now) as Hits), total: penalty.limit + 1 } };
  }
  const factor = penalty.type === "double" ? 2 ** (total - penalty.limit - 1) : 1;
  // Twice the longest, so that the rounding of such large numbers does not show.
  const window = held(counted, now + Math.min(2 * LONGEST_MS, factor * windowMs));
  return { window, hits: hitsIn(window, now) };
}
