/** What keeps chance out of the gate where a test depends on real time, or on Serf's gossip. */
import type { HearsayNode } from "hearsay";
import { sized } from "../../scripts/gate.mjs";
import { until } from "./until.ts";

/**
 * Options of a test of queries. By Serf's design a query can miss a member, an answer can come
 * after its deadline, and nothing is sent again. The gate asks again; the nightly run does not.
 */
export const QUERY = { retry: sized(3, 0) };

/**
 * Options of a test of what a node concludes from silence. A process that gets no processor for some seconds is as silent as a
 * blocked path, and the node has then concluded rightly. The gate sets the fault up again; the nightly run does not.
 */
export const SILENCE = { ...QUERY };

/**
 * Waits until each node has received further messages, so that what was sent before has arrived.
 * The nightly run watches for at least `nightlyMs`.
 */
export async function probing(nodes: readonly HearsayNode[], nightlyMs: number): Promise<void> {
  const end = performance.now() + sized(0, nightlyMs);
  const received = (): number[] => nodes.map((node) => node.stats().messagesReceived);
  const before = received();
  await until("probes go on", nightlyMs + 30_000, () => {
    return (
      performance.now() >= end && received().every((count, i) => count >= (before[i] ?? 0) + 4)
    );
  });
}
