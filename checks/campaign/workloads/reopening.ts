/**
 * How a program closes a ring and opens it again while it continues to run.
 * @module
 */
import type { Census } from "../conditions/census.ts";
import type { Action, App } from "../run/app.ts";
import type { History } from "../run/history.ts";

/**
 * Opens a ring, and returns the action `reopen MS`, which closes the ring for that time.
 * @param open returns the function that closes the ring
 */
export function reopening(
  app: App,
  history: History,
  census: Census,
  open: () => () => unknown,
): Action {
  let voter = census.enter(app.instance);
  let close = open();
  return async (closedMs = "0") => {
    if (voter.leftMs < Infinity) return;
    voter.leftMs = history.now();
    app.note("closes a ring");
    await Promise.all([close(), Number(closedMs) > 0 && app.sleep(Number(closedMs))]);
    if (!app.instance.survives) return;
    voter = census.enter(app.instance);
    close = open();
  };
}
