/**
 * Corrects the reports of agents of 0.1 and 0.2, which a command can still read by HTTP.
 * @module
 */
import type { ReportedRefusal } from "../../../runtime/driver/recent-troubles.ts";

/** These agents take one in 128 packets under another key for a plain one. */
export function isMisread(
  { reason, from, count }: ReportedRefusal,
  all: readonly ReportedRefusal[],
): boolean {
  return (
    reason === "notEncrypted" &&
    all.some((one) => one.from === from && one.reason === "undecryptable" && one.count >= count)
  );
}
