/** A wait for later messages, for tests that assert that something does not happen. */
import type { HearsayNode } from "hearsay";
import { sized } from "../../scripts/gate.mjs";
import { until } from "./until.ts";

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
