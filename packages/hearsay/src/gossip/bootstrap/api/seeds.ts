/**
 * Resolves seeds, and describes the failures to join them.
 * @module
 */
import type { Address } from "../../../core/kernel/index.ts";
import { HearsayError, shortenedValue } from "../../../core/kernel/index.ts";
import { isGossipSeed, OTHER_KIND_REMEDY } from "../../../core/kernel/index.ts";
import type { Membership } from "../../swim/index.ts";
import { DEFAULT_PORT } from "../../../runtime/options/network-options.ts";
import type { Resolver } from "../../../runtime/host/clock.ts";
import type { JoinResult } from "../protocol/index.ts";

export { seedDelayMs } from "../protocol/index.ts";
export type { JoinResult } from "../protocol/index.ts";

/** The source from which a node learns of other nodes: its seeds, or its `discovery`. */
export interface SeedSource {
  /** The addresses that could not be joined yet, for diagnosis. */
  readonly failed: JoinResult["failed"];
  /** The error of the latest discovery lookup, if that lookup failed or timed out. */
  readonly lookupError?: Error | undefined;
  /** Called when a ring is waiting for a newer list of the instances. */
  listWanted?(): void;
  /**
   * Announces this node to the seeds. A ring requests this because the seeds may have restarted.
   */
  call?(): void;
}

/**
 * The time after which a node that has not joined prints a warning, even without a listener. Nodes
 * that start together have found each other by then, and the operator is still watching.
 */
export const QUIET_START_MS = 3000;

// The count is checked first, because `livingPeers` decodes the tags of all members.
/** Whether another member is alive or suspect. */
export function knowsOthers(membership: Membership): boolean {
  return membership.aliveCount > 1 || membership.livingPeers().length > 0;
}

/** Returns an error that lists each seed with its failure, and suggests a remedy. */
export function noSeedAnswered(
  failed: JoinResult["failed"],
  retryMs: number,
  seed = "seed",
): HearsayError {
  const reasons = failed.map(describeFailure).join("; ");
  const seconds = Math.ceil(retryMs / 1000);
  const isOtherKind = failed.some(isGossipSeed);
  const remedy = isOtherKind
    ? OTHER_KIND_REMEDY
    : `The node keeps retrying, next in ${seconds} s. This is expected while an instance starts, or after it has crashed. If this persists, check the addresses, the firewall, the label, and the secret or keys`;
  return new HearsayError("ERR_JOIN", `no ${seed} answered (${reasons}). ${remedy}`, {
    expected: isOtherKind
      ? "a node of createNode, an agent or Serf"
      : "an address of a running member",
    received: failed.map(({ address }) => address),
  });
}

/** Formats a failed join, for example as `10.0.0.7:7946: refused`. */
export function describeFailure({ address, reason, detail }: JoinResult["failed"][number]): string {
  return `${shortenedValue(address)}: ${reason}${detail === undefined ? "" : `, ${detail}`}`;
}

/** Resolves all seeds concurrently. The results keep the order of the seeds. */
export async function resolveAll(
  texts: readonly string[],
  resolver: Resolver,
): Promise<{ addresses: Address[]; unresolved: { address: string; reason: string }[] }> {
  const addresses = new Set<Address>();
  const unresolved: { address: string; reason: string }[] = [];
  const results = await Promise.allSettled(
    Array.from(texts, async (text) => resolver.resolve(text, DEFAULT_PORT)),
  );
  for (const [i, result] of results.entries()) {
    if (result.status === "fulfilled") for (const address of result.value) addresses.add(address);
    else unresolved.push({ address: texts[i] as string, reason: (result.reason as Error).message });
  }
  return { addresses: [...addresses], unresolved };
}
