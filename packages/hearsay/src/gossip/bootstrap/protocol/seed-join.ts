/**
 * One attempt to join the seeds. Each exchange transfers the whole member list, so a joining node
 * contacts one random seed first. It then contacts only the seeds that are missing from the
 * received list, because they may form a separate cluster. A seed that does not respond delays the
 * next seeds by one round trip, as in Happy Eyeballs (RFC 8305).
 * @module
 */
import { later, NEVER, ROUND_TRIP_MS } from "../../../core/kernel/index.ts";
import type { Address, Instant, Rng } from "../../../core/kernel/index.ts";
import type { Step } from "./verdict.ts";

/** The result of `node.join`. */
export interface JoinResult {
  /** The addresses that answered. */
  readonly contacted: readonly Address[];
  readonly failed: readonly {
    readonly address: string;
    readonly reason: string;
    readonly detail?: string;
  }[];
}

/**
 * The number of seeds that are contacted in parallel if the first seed has not answered. There can
 * be many seeds, because one DNS name can resolve to all members.
 */
const BATCH = 16;

/** Each method returns the exchanges to start. `onResult` must follow for each exchange. */
export class SeedJoin {
  deadline: Instant = NEVER;
  readonly #seeds: readonly Address[];
  readonly #unasked: Address[];
  /** The result of each exchange, under its first address. */
  readonly #results = new Map<Address | undefined, JoinResult>();
  #open = 0;
  #waitMs = ROUND_TRIP_MS;
  /** The unasked seeds in the first member list, which count as contacted. */
  #listed: readonly Address[] | undefined;

  constructor(seeds: readonly Address[]) {
    this.#seeds = seeds;
    this.#unasked = [...seeds];
  }

  /** The result of the attempt, or `undefined` while an exchange is in flight. */
  get result(): JoinResult | undefined {
    if (this.#open > 0) return undefined;
    const asked = this.#seeds.filter((seed) => !this.#unasked.includes(seed));
    const all = [...asked, ...this.#unasked].flatMap((seed) => this.#results.get(seed) ?? []);
    return {
      contacted: [...all.flatMap(({ contacted }) => contacted), ...(this.#listed ?? [])],
      failed: all.flatMap(({ failed }) => failed),
    };
  }

  /** Contacts further seeds. Call it at the start, and at each deadline. */
  advance(now: Instant, rng: Rng): Address[][] {
    let seeds = takeRandom(this.#unasked, this.#open + this.#results.size === 0 ? 1 : BATCH, rng);
    if (seeds.length === 0) {
      // An unresponsive seed takes many seconds to fail. In the meantime, retry the seeds that
      // refused the connection, because they may have started since.
      const refuses = (seed: Address): boolean =>
        this.#results.get(seed)?.failed[0]?.reason === "refused";
      seeds = takeRandom(this.#seeds.filter(refuses), BATCH, rng);
      for (const seed of seeds) this.#results.delete(seed);
      this.#waitMs *= 2;
    }
    this.#open += seeds.length;
    if (this.#seeds.length > 1) this.deadline = later(now, this.#waitMs);
    return seeds.map((seed) => [seed]);
  }

  onResult(
    [first]: readonly Address[],
    result: JoinResult,
    members: () => readonly { readonly address: Address }[],
    { now, rng }: Step,
  ): Address[][] {
    this.#open--;
    this.#results.set(first, result);
    if (this.#listed !== undefined) return [];
    if (result.contacted.length === 0)
      return this.#open === 0 && this.#unasked.length > 0 ? this.advance(now, rng) : [];
    const known = new Set(this.#unasked.length > 0 ? members().map((one) => one.address) : []);
    const missing = this.#unasked.filter((seed) => !known.has(seed));
    this.#listed = this.#unasked.filter((seed) => known.has(seed));
    this.deadline = NEVER;
    if (missing.length === 0) return [];
    this.#open++;
    return [missing];
  }
}

function takeRandom(seeds: Address[], count: number, rng: Rng): Address[] {
  if (count >= seeds.length) return seeds.splice(0);
  const take = (): Address[] => seeds.splice(Math.floor(rng.unit() * seeds.length), 1);
  return Array.from({ length: count }, take).flat();
}
