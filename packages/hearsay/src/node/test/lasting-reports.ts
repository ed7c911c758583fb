/** The `trouble` callback of a node, for a part that is tested alone. */
import type { HearsayError, Instant } from "../../core/kernel/index.ts";
import { LastingTroubles } from "../../runtime/events/lasting-troubles.ts";
import type { ReportTrouble } from "../../runtime/events/lasting-troubles.ts";
import type { Clock } from "../../runtime/host/clock.ts";

const STOPPED: Pick<Clock, "now" | "wake"> = { now: () => 0 as Instant, wake: () => () => {} };

/** Without a clock, each cause is reported at once, and there are no reminders. */
export function lastingReports(
  report: (error: HearsayError) => void,
  clock?: Pick<Clock, "now" | "wake">,
): ReportTrouble {
  const troubles = new LastingTroubles(clock ?? STOPPED, report);
  if (clock === undefined) troubles.end();
  return (error, lasting) => (lasting ? troubles.add(error, lasting) : report(error));
}
