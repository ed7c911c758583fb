/**
 * Checks that everything that can grow stays within its limit, at every step.
 * @see docs/sizing.md
 * @module
 */
import { resolveCompositionConfig } from "../../../hearsay/src/core/composition/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Checker } from "./checker.ts";

const { queue: QUEUE, maxLinks: MAX_LINKS, maxAcceptedStreams } = resolveCompositionConfig();
/**
 * The allowance for streams that a node has dialed at the same time, for joins, state exchanges,
 * healing and pings over TCP. It is generous, because the checker only looks for leaks.
 */
const MAX_DIALED = 512;
const MAX_STREAMS = maxAcceptedStreams + MAX_LINKS + MAX_DIALED;

/** Checks that queues, streams, links and membership tables stay within their limits. */
export class Limits implements Checker {
  readonly name = "limits";
  looks = 0;
  #cluster: Cluster | undefined;

  began(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  step(node: string): string | undefined {
    const cluster = this.#cluster as Cluster;
    const { world } = cluster;
    if (!world.isAlive(node)) return undefined;
    this.looks++;
    const machine = world.machine(node);
    let tooMuch: string | undefined;
    machine.eachQueue((tenant, messages, bytes) => {
      if (messages > QUEUE.maxMessages) tooMuch = `${tenant} has ${messages} messages in its queue`;
      if (bytes > QUEUE.maxBytes) tooMuch = `${tenant} has ${bytes} bytes in its queue`;
    });
    cluster.membership(node).eachStore((what, size, max) => {
      if (size > max) tooMuch = `keeps ${size} ${what}, more than ${max}`;
    });
    const { openLinks, openStreams } = machine;
    if (openLinks > MAX_LINKS) return `has ${openLinks} links, more than ${MAX_LINKS}`;
    if (openStreams > MAX_STREAMS) return `has ${openStreams} streams, more than ${MAX_STREAMS}`;
    return tooMuch;
  }
}
