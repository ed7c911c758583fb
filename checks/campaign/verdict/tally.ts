/**
 * The sum of the verdicts of many seeds.
 * @module
 */
import { exceededBounds, medianOf } from "./costs.ts";
import { describeFinding, unexpected } from "./verdict.ts";
import type { Verdict } from "./verdict.ts";

export class Tally {
  /** The number of obligations that each checker has examined. */
  readonly examined = new Map<string, number>();
  /** For each expected kind of failure, the plans that have shown it. */
  readonly kinds = new Map<string, Set<string>>();
  readonly #costs = new Map<string, (readonly number[])[]>();
  readonly #failures: string[] = [];

  /** Returns a line for each unexpected finding. */
  add(plan: string, verdict: Verdict): string[] {
    for (const [name, count] of verdict.examined) {
      this.examined.set(name, (this.examined.get(name) ?? 0) + count);
    }
    for (const { kind } of verdict.findings) {
      if (kind !== undefined) this.kinds.getOrInsert(kind, new Set()).add(plan);
    }
    for (const [name, samples] of verdict.costs) {
      if (samples.length > 0) this.#costs.getOrInsert(name, []).push(samples);
    }
    const lines = unexpected(verdict).map((finding) => `${plan}: ${describeFinding(finding)}`);
    this.#failures.push(...lines);
    return lines;
  }

  get exceededBounds(): string[] {
    return this.#costs
      .entries()
      .flatMap((entry) => exceededBounds(...entry))
      .toArray();
  }

  /** Everything that fails a campaign. */
  get failures(): string[] {
    return [...this.#failures, ...this.exceededBounds];
  }

  describe(): string {
    const kinds = [...this.kinds].map(
      ([kind, plans]) =>
        `  ${kind}: ${plans.size} (${plans.values().take(3).toArray().join(", ")})`,
    );
    const costs = [...this.#costs].map(([name, all]) => {
      const [median, worst] = [medianOf(all.map(medianOf)), Math.max(...all.flat())];
      return `  ${name}: median ${median.toFixed(2)}, worst ${worst.toFixed(2)}, in ${all.length} histories`;
    });
    const examined = [...this.examined].map((entry) => `  ${entry.join(": ")}`);
    return ["obligations", ...examined, "costs", ...costs, "expected failures", ...kinds].join(
      "\n",
    );
  }
}
