/**
 * Corrects the reports of agents with version 0.1 or 0.2, which the command line can still read
 * over HTTP.
 * @module
 */
import type { ReportedRefusal } from "../../../runtime/driver/recent-troubles.ts";

/**
 * Whether a refusal has the wrong reason. These agents mistake one in 128 packets that are
 * encrypted with a different key for an unencrypted packet.
 */
export function isMisread(
  { reason, from, count }: ReportedRefusal,
  all: readonly ReportedRefusal[],
): boolean {
  return (
    reason === "notEncrypted" &&
    all.some((one) => one.from === from && one.reason === "undecryptable" && one.count >= count)
  );
}
