/**
 * The aggregates that every agent defines. They are computed on demand, so they cost nothing until
 * a node reads them.
 * @module
 */
import { loadavg } from "node:os";
import type { HearsayNode } from "hearsay";

const VALUES: Readonly<Record<string, () => number | undefined>> = {
  /** The machine's load average over the last minute. */
  load: () => loadavg()[0],
  /** The resident set size of the agent's process, in bytes. */
  rss: () => process.memoryUsage.rss(),
};

export function defineAggregates(node: Pick<HearsayNode, "aggregate">): void {
  for (const [name, value] of Object.entries(VALUES)) {
    node.aggregate(name, value, { onDemand: true });
  }
}
