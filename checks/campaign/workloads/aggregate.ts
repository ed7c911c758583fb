/**
 * Every instance contributes one number to an aggregate.
 * @see docs/guides/members.md#aggregates
 * @module
 */
import type { Instance } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";

const TOLERANCE = { count: 0.05, mean: 0.01, max: 0 } as const;
/** A result describes a whole epoch of up to 18 s, which must begin after the last change. */
const EPOCHS_MS = 40_000;

type Result = Record<keyof typeof TOLERANCE, number | undefined>;

export const aggregate: MakeWorkload = (history, given) => {
  const values = new Map<Instance, number>();
  const results = new Map<Instance, Result>();
  return {
    open({ node, instance, platform }) {
      const value = 1 + Math.floor(100 * platform.random());
      values.set(instance, value);
      const load = node.aggregate("load", () => value);
      return {
        read: () => results.set(instance, { count: load.count, mean: load.mean, max: load.max }),
      };
    },
    hasRecovered: () => given().isSteady(history.now() - EPOCHS_MS, history.now()),
    checkers: {
      *"aggregates are right"() {
        const all = history.survivors.flatMap((instance) => values.get(instance) ?? []);
        const mean = all.reduce((sum, value) => sum + value, 0) / all.length;
        const truth = { count: all.length, mean, max: Math.max(...all) };
        for (const [by, result] of results) {
          for (const field of ["count", "mean", "max"] as const) {
            yield 1;
            if (Math.abs((result[field] ?? NaN) / truth[field] - 1) <= TOLERANCE[field]) continue;
            yield {
              text: `${by} has the ${field} ${result[field]} instead of ${truth[field]}`,
              atMs: history.endMs,
              by,
            };
          }
        }
      },
    },
  };
};
