/**
 * The options that all experiments on a crowd share: the behaviour of the network, and which nodes
 * crash.
 *
 *     options: { n: whole(1000, "nodes"), ...NETWORK_OPTIONS, ...FAILURE_OPTIONS, … }
 *     run:     new Crowd({ seed, size: n, ...networkOf(parameters), tenants })
 *              killSome(crowd, Math.round(killShare * n), rng)
 *
 * @module
 */
import { shuffle } from "hearsay/internal";
import type { PeerId, Rng } from "hearsay/kernel";
import type { Crowd, CrowdNetworkOptions } from "hearsay/sim";
import { number, share, span, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";

export const NETWORK_OPTIONS = {
  latencyMs: span([1, 1], "latency of a message, random in this range, ms"),
  loss: share(0, "probability that a message outside of links is lost"),
  brokenLinks: word(
    "atOnce",
    ["atOnce", "whenUsed"],
    "when links to a dead node break: immediately, or when something is sent on them",
  ),
  brokenAfterMs: number(
    0,
    "time until the other side notices a broken link, in addition to the latency, ms",
  ),
} satisfies Record<string, OptionSpec>;

export type NetworkParameters = ParametersOf<typeof NETWORK_OPTIONS>;

export const FAILURE_OPTIONS = {
  killShare: share(0, "share of all nodes that crash at the same time"),
  killAt: whole(0, "number of the broadcast before which those nodes crash"),
  killEach: whole(0, "nodes that crash before each of the first killFor broadcasts"),
  killFor: whole(1_000_000, "number of broadcasts before which killEach nodes crash"),
} satisfies Record<string, OptionSpec>;

export function networkOf(parameters: NetworkParameters): CrowdNetworkOptions {
  const { latencyMs, loss, brokenLinks, brokenAfterMs } = parameters;
  return { latencyMs, loss, brokenLinks, brokenAfterMs };
}

/** Kills `count` random live nodes, but leaves at least one node alive. */
export function killSome(crowd: Crowd, count: number, rng: Rng): void {
  const live = [...crowd.live];
  shuffle(live, rng);
  for (const node of live.slice(0, Math.min(count, live.length - 1))) crowd.kill(node);
}

/** A random live node. */
export function anyOf(crowd: Crowd, rng: Rng): PeerId {
  return crowd.live[rng.below(crowd.live.length)] as PeerId;
}
