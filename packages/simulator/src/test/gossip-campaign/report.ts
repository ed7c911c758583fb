/**
 * Prints a history of the gossip campaign.
 * @module
 */
import { checkGossip } from "./checkers.ts";
import type { GossipHistory } from "./history.ts";

export function describeGossip(history: GossipHistory): string {
  const violations = Object.entries(checkGossip(history)).map((entry) => entry.join(": "));
  const setup = JSON.stringify({ ...history.plan, steps: undefined });
  return [setup, ...history.log, ...violations].join("\n");
}
