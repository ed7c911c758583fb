/**
 * What the checkers say about one run.
 * @module
 */
import type { Run } from "../run/run.ts";
import { expectedKindOf } from "./expected.ts";

export interface Finding {
  readonly text: string;
  readonly checker: string;
  /** The entry of `EXPECTED` that describes the violation, if there is one. */
  readonly kind: string | undefined;
}

export interface Verdict {
  /** The first violation of each checker and kind. */
  readonly findings: readonly Finding[];
  /** The number of obligations that each checker has examined. */
  readonly examined: ReadonlyMap<string, number>;
  readonly costs: ReadonlyMap<string, readonly number[]>;
}

export function judge(run: Run): Verdict {
  const findings = new Map<string, Finding>();
  const examined = new Map<string, number>();
  const costs = new Map<string, number[]>();
  // Until this release has run, a violation can only show a bug of the previous release.
  const firstMs = run.history.instances.find((it) => it.release === "current")?.startMs ?? Infinity;
  for (const workload of run.workloads.values()) {
    for (const [checker, check] of Object.entries(workload.checkers)) {
      let count = 0;
      for (const outcome of check()) {
        if (typeof outcome === "number") count += outcome;
        else if (outcome.atMs >= firstMs) {
          const kind = expectedKindOf(checker, outcome, run);
          findings.getOrInsert(`${checker} ${kind}`, { text: outcome.text, checker, kind });
        }
      }
      examined.set(checker, count);
    }
    for (const [name, sample] of Object.entries(workload.costs ?? {})) {
      costs.getOrInsert(name, []).push(...sample());
    }
  }
  return { findings: [...findings.values()], examined, costs };
}

export function unexpected({ findings }: Verdict): Finding[] {
  return findings.filter(({ kind }) => kind === undefined);
}

export function describeFinding({ checker, text, kind }: Finding): string {
  return `${checker}: ${text}${kind === undefined ? "" : ` (expected: ${kind})`}`;
}
