/**
 * Requests add 1 to counters.
 * @see docs/guarantees.md#maps
 * @module
 */
import type { ReplicatedCounter } from "hearsay";
import { isKept, SPREAD_MS } from "../conditions/copies.ts";
import { hasSucceeded, ms } from "../run/history.ts";
import type { Call } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";
import { SharedValues } from "./shared-values.ts";

export const counters: MakeWorkload = (history, given) => {
  const values = new SharedValues<ReplicatedCounter, number>(
    {
      prefix: "counter",
      open: ({ node }, name) => node.counter(name),
      contentsOf: (it) => it.value,
    },
    history,
    given,
  );
  const additions = new Map<string, Call[]>();
  return {
    open(app) {
      const handles = values.handlesOf(app);
      const add = (tenant?: string): unknown =>
        handles.use(tenant, ({ name, value }) => {
          const { call, settled } = app.begin(`${name}.add()`, () => value.add(1));
          additions.getOrInsert(name, []).push(call);
          return settled;
        });
      return { requests: { "counter.add": add }, finish: handles.finish, read: handles.read };
    },
    checkers: {
      /** A counter has every addition that no exit can have lost, and none twice. */
      *"counters are exact"() {
        for (const { replica, contents, fromMs, atMs, isFinal } of values.readings) {
          const { name, by } = replica;
          const made = (additions.get(name) ?? []).filter(({ calledMs }) => calledMs <= atMs);
          const owed = made.filter((call) => {
            const sentMs = Math.max(call.settledMs, Math.min(call.by.readyMs, call.by.exitMs));
            const copiedMs = given().calmFrom(sentMs, SPREAD_MS);
            if (!hasSucceeded(call) || (!isFinal && copiedMs > fromMs)) return false;
            return isKept(given(), { fromMs: call.calledMs, copiedMs }, atMs);
          });
          if (!isFinal && given().mayBeApart(by, fromMs, atMs)) continue;
          yield 1;
          if (owed.length <= contents && contents <= made.length) continue;
          const text = `${name} is ${contents} on ${by} at ${ms(atMs)}, instead of ${owed.length} to ${made.length}`;
          yield {
            text,
            atMs,
            sinceMs: owed[0]?.calledMs ?? 0,
            by,
            ...(contents < owed.length && { call: owed[0] as Call }),
          };
        }
      },

      *"counters converge"() {
        for (const { replica, contents, atMs } of values.finalReadings) {
          const other = values.finalReadings.find(
            (it) => it.replica.name === replica.name && it.contents !== contents,
          );
          yield 1;
          if (other === undefined) continue;
          yield {
            text: `${replica.name} is ${contents} on ${replica.by}, and ${other.contents} on ${other.replica.by}`,
            atMs,
          };
        }
      },
    },
  };
};
