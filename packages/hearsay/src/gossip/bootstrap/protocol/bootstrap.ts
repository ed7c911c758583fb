/**
 * Decides when a node has found its cluster. `ProviderSearch` looks for the cluster if the node has
 * a discovery provider, and `SeedSearch` otherwise. Both report to the same `Verdict`.
 * @see docs/protocols/bootstrap.md
 * @module
 */
import { earlier, NEVER } from "../../../core/kernel/index.ts";
import type { Instant, Rng } from "../../../core/kernel/index.ts";
import { ProviderSearch } from "./provider-search.ts";
import type { ProviderEffects, ProviderInput, ProviderOptions } from "./provider-search.ts";
import type { JoinResult } from "./seed-join.ts";
import { SeedSearch } from "./seed-search.ts";
import type { SeedEffects, SeedInput, SeedOptions } from "./seed-search.ts";
import { Verdict } from "./verdict.ts";
import type { Coverage } from "./verdict.ts";

export type BootstrapOptions = ProviderOptions | SeedOptions;
export type BootstrapEffects = ProviderEffects & SeedEffects;
export type BootstrapInput =
  | ProviderInput
  | SeedInput
  /** After `stop`, only an explicit join makes the node ready. After `refused`, nothing does. */
  | { readonly type: "stop" | "refused" };

export class Bootstrap {
  /** Once this is set, no further lookups or joins start. */
  isStopped = false;
  readonly #verdict: Verdict;
  readonly #seeds: SeedSearch | undefined;
  readonly #provider: ProviderSearch | undefined;

  constructor(options: BootstrapOptions) {
    this.#verdict = new Verdict("isRegistry" in options);
    if ("isRegistry" in options) this.#provider = new ProviderSearch(options, this.#verdict);
    else this.#seeds = new SeedSearch(options, this.#verdict);
  }

  get deadline(): Instant {
    const search = this.#seeds ?? this.#provider;
    return this.isStopped ? NEVER : earlier(this.#verdict.deadline, search?.deadline ?? NEVER);
  }

  /** The seeds that could not be joined yet. */
  get failedSeeds(): JoinResult["failed"] {
    return this.#seeds?.failed ?? [];
  }

  coverage(now: Instant): Coverage {
    return this.#verdict.coverage(now);
  }

  handle(input: BootstrapInput, now: Instant, rng: Rng, effects: BootstrapEffects): void {
    const step = { now, rng, effects };
    if (input.type === "stop") this.isStopped = true;
    else if (input.type === "refused") this.#verdict.isRefused = true;
    else if (!this.isStopped) {
      if (input.type === "timeout" && now >= this.#verdict.deadline)
        this.#verdict.become("alone", effects);
      // A machine with seeds ignores a `ProviderInput`. A machine with a provider takes no other.
      this.#seeds?.handle(input as SeedInput, step);
      this.#provider?.handle(input as ProviderInput, step);
    }
    if (input.type === "joinedByHand") this.#verdict.become("joined", effects);
  }
}
