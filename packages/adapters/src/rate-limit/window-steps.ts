/**
 * Applies a hit, a refund, a reset or a change of points to the window of a client.
 * @module
 */
import { added, balanceOf, begun, cleared, held, hitsIn, LONGEST_MS } from "./hit-window.ts";
import type { Hits, HitWindow } from "./hit-window.ts";

/**
 * The effect that hits above the limit have on the window.
 *
 *     renew    each such hit restarts the window
 *     double   the first such hit restarts the window, and each further hit doubles its length
 *     block    such hits are not counted; the first one makes the window end after `blockMs`,
 *              unless `blockMs` is 0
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
 * An operation for limiters that count points. A total may be negative.
 *
 *     add      adds points, which may be negative, and begins a window if there is none
 *     set      replaces the window
 *     balance  reads the total
 *     delete   removes the window, and returns its last total
 */
export type PointsStep =
  | { readonly type: "add" | "set"; readonly points: number; readonly windowMs: number }
  | { readonly type: "balance" | "delete" };

export type Step = Hit | PointsStep | { readonly type: "refund" | "read" | "reset" };

/**
 * The window after an operation, and the result for the framework. Both are missing if the client
 * has no window.
 */
export interface Outcome {
  readonly window?: HitWindow | undefined;
  readonly hits?: Hits | undefined;
}

/**
 * Applies an operation to a window. `storeId` identifies the store that submitted the operation.
 */
export function afterStep(
  window: HitWindow | undefined,
  step: Step,
  storeId: string,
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
    const changed = added(before, [storeId, Math.max(0, points), Math.max(0, -points)]);
    return { window: changed, hits: balanceOf(changed, now) };
  }
  if (step.type === "hit")
    return afterHit(open ?? begun(window, step.windowMs, now), step, storeId, now);
  if (step.type === "read" || open === undefined || hits?.total === 0) return { window, hits };
  const refunded = added(open, [storeId, 0, 1]);
  return { window: refunded, hits: hitsIn(refunded, now) };
}

function afterHit(
  before: HitWindow,
  { windowMs, penalty }: Hit,
  storeId: string,
  now: number,
): Outcome {
  const counted = added(before, [storeId, 1, 0]);
  const hits = hitsIn(counted, now) as Hits;
  const total = Math.max(1, hits.total);
  const isBlocked = penalty?.type === "block" && before.heldUntil !== 0;
  if (penalty === undefined || (total <= penalty.limit && !isBlocked)) {
    return { window: counted, hits: { ...hits, total } };
  }
  if (penalty.type === "block") {
    const refused = added(before, [storeId, 0, 0]);
    const begins = !isBlocked && penalty.blockMs > 0;
    const window = begins ? held(refused, now + penalty.blockMs) : refused;
    return { window, hits: { ...(hitsIn(window, now) as Hits), total: penalty.limit + 1 } };
  }
  const factor = penalty.type === "double" ? 2 ** (total - penalty.limit - 1) : 1;
  // The cap is twice the maximum length, so that the rounding errors of such large numbers do not
  // appear in the result.
  const window = held(counted, now + Math.min(2 * LONGEST_MS, factor * windowMs));
  return { window, hits: hitsIn(window, now) };
}
