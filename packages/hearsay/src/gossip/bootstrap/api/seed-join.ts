/**
 * One attempt to join the seeds. Each exchange transfers the whole member list, so a newcomer asks
 * one random seed, and then only the seeds that its list lacks, which may form a cluster of their own.
 * A silent seed delays the others by one round trip, as in Happy Eyeballs (RFC 8305).
 * @module
 */
import { later, ROUND_TRIP_MS, within } from "../../../core/kernel/index.ts";
import type { Address, Rng } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import type { JoinResult } from "./seeds.ts";

export interface SeedJoinDependencies {
  readonly clock: Pick<Clock, "now" | "wake">;
  readonly rng: Pick<Rng, "unit">;
  readonly exchange: (addresses: readonly Address[]) => Promise<JoinResult>;
  /** The given addresses at which this node knows a live member. */
  readonly membersAmong: (addresses: readonly Address[]) => readonly Address[];
}

/** A seed that the first list has counts as contacted. */
export async function joinSeeds(
  seeds: readonly Address[],
  { clock, rng, exchange, membersAmong }: SeedJoinDependencies,
): Promise<JoinResult> {
  if (seeds.length < 2) return exchange(seeds);
  const others = [...seeds];
  const first = exchange(others.splice(Math.floor(rng.unit() * seeds.length), 1));
  const hasList = await within(
    first.then(({ contacted }) => contacted.length > 0),
    { deadline: { clock, at: later(clock.now(), ROUND_TRIP_MS), onTimeout: () => false } },
  );
  const listed = hasList ? membersAmong(others) : [];
  const missing = others.filter((seed) => !listed.includes(seed));
  const results = await Promise.all(missing.length > 0 ? [first, exchange(missing)] : [first]);
  return {
    contacted: [...results.flatMap(({ contacted }) => contacted), ...listed],
    failed: results
      .flatMap(({ failed }) => failed)
      .toSorted(
        (a, b) => seeds.indexOf(a.address as Address) - seeds.indexOf(b.address as Address),
      ),
  };
}
