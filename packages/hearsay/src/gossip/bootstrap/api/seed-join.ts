/**
 * One attempt to join the seeds. Each exchange transfers the whole member list, so a joining node
 * contacts one random seed first. It then contacts only the seeds that are missing from the
 * received list, because they may form a separate cluster. A seed that does not respond delays the
 * next seeds by one round trip, as in Happy Eyeballs (RFC 8305).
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
  /** Returns those of the given addresses at which this node knows a live member. */
  readonly membersAmong: (addresses: readonly Address[]) => readonly Address[];
}

/**
 * The number of seeds that are contacted in parallel if the first seed has not answered. There can
 * be many seeds, because one DNS name can resolve to all members.
 */
const BATCH = 16;

/** Joins the seeds. A seed that appears in the first member list received counts as contacted. */
export async function joinSeeds(
  seeds: readonly Address[],
  { clock, rng, exchange, membersAmong }: SeedJoinDependencies,
): Promise<JoinResult> {
  if (seeds.length < 2) return exchange(seeds);
  const unasked = [...seeds];
  const results = new Map<Address, JoinResult>();
  const attempts: Promise<void>[] = [];
  let onList: (hasList: true) => void;
  const list = new Promise<true>((resolve) => (onList = resolve));
  const ask = async (seed: Address): Promise<void> => {
    results.delete(seed);
    const result = await exchange([seed]);
    results.set(seed, result);
    if (result.contacted.length > 0) onList(true);
  };
  /**
   * Resolves with true when the first member list arrives, with false if all attempts have failed,
   * and with `undefined` on timeout.
   */
  const outcome = (waitMs: number): Promise<boolean | undefined> => {
    const deadline = { clock, at: later(clock.now(), waitMs), onTimeout: () => undefined };
    const ended = Promise.race([list, Promise.all(attempts).then(() => false)]);
    return within<boolean | undefined>(ended, { deadline });
  };

  let hasList: boolean | undefined;
  for (let count = 1; hasList !== true && unasked.length > 0; count = BATCH) {
    attempts.push(...takeRandom(unasked, count, rng).map(ask));
    hasList = await outcome(ROUND_TRIP_MS);
  }
  // An unresponsive seed takes many seconds to fail. In the meantime, retry the seeds that refused
  // the connection, because they may have started since.
  for (let waitMs = 2 * ROUND_TRIP_MS; hasList === undefined; waitMs *= 2) {
    const refusing = seeds.filter((seed) => results.get(seed)?.failed[0]?.reason === "refused");
    attempts.push(...takeRandom(refusing, BATCH, rng).map(ask));
    hasList = await outcome(waitMs);
  }
  const listed = membersAmong(unasked);
  const missing = unasked.filter((seed) => !listed.includes(seed));
  const [rest] = await Promise.all([exchange(missing), ...attempts]);
  const all = [...seeds.flatMap((seed) => results.get(seed) ?? []), rest];
  return {
    contacted: [...all.flatMap(({ contacted }) => contacted), ...listed],
    failed: all.flatMap(({ failed }) => failed),
  };
}

function takeRandom(seeds: Address[], count: number, rng: Pick<Rng, "unit">): Address[] {
  if (count >= seeds.length) return seeds.splice(0);
  const take = (): Address[] => seeds.splice(Math.floor(rng.unit() * seeds.length), 1);
  return Array.from({ length: count }, take).flat();
}
