/**
 * Every instance calls `node.single` for one job.
 * @see docs/guarantees.md#jobs-locks-and-sharding
 * @module
 */
import { Census } from "../conditions/census.ts";
import type { Conditions } from "../conditions/conditions.ts";
import { ruleOf } from "../plan/plan.ts";
import { ms, overlaps } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";
import { reopening } from "./reopening.ts";
import { Turns } from "./turns.ts";

/** The manual: a job moves within milliseconds of a graceful close, which itself waits up to 5 s. */
const MOVE_MS = 3000;
/** The manual: the majority takes over within about 6 s, or 12 s if the leader also fails. */
const TAKEOVER_MS = 13_000;
const SAMPLE_MS = 500;

export const job: MakeWorkload = (history, given) => {
  const census = new Census(history, given);
  const turns = new Turns(history, given, census);
  const hasRunner = (atMs: number): boolean => turns.all.some((turn) => overlaps(turn, atMs));
  const isMoving = (atMs: number): boolean =>
    census.voters.some(({ endMs, goneMs }) => endMs <= atMs && atMs < goneMs + MOVE_MS);
  return {
    usesRings: true,
    open(app) {
      const reopen = reopening(app, history, census, () => {
        const run = app.node.single("job", (it) => turns.work(app, "the job", it), app.policy);
        return () => run.stop();
      });
      return { actions: { reopen } };
    },
    hasRecovered: () => hasRunner(history.now()) || census.isDue(),
    needsOperator: census.needsOperator,
    checkers: {
      "one runner": turns.oneAtATime,
      "job tokens grow": turns.tokensGrow,

      *"job has a runner"() {
        for (let atMs = 0; atMs <= history.endMs; atMs += SAMPLE_MS) {
          if (hasRunner(atMs)) yield 1;
          else if (!isMoving(atMs) && (census.mustWork(atMs) || hasMajority(given(), atMs))) {
            const sinceMs = Math.max(0, ...turns.all.map(({ toMs }) => (toMs < atMs ? toMs : 0)));
            yield {
              text: `the job has had no runner from ${ms(sinceMs)} to ${ms(atMs)}`,
              atMs,
              sinceMs,
            };
            return;
          }
        }
      },

      /** A job is aborted only if its instance stops, or may have lost it to another instance. */
      *"job stays"() {
        for (const { by, abortedMs: atMs } of turns.all.filter(
          (it) => it.abortedMs < it.by.endMs,
        )) {
          yield 1;
          if (census.voters.some((it) => it.instance === by && it.leftMs <= atMs)) continue;
          const isOnly = history.instances.every((it) => it === by || atMs < it.startMs);
          const needsStore = ["database", "arbiter"].includes(ruleOf(history.service));
          const isPausedAlone =
            isOnly &&
            !needsStore &&
            given()
              .faultsAround(atMs)
              .every(({ kind }) => kind === "pause");
          if (!isPausedAlone && census.mayHalt(atMs - TAKEOVER_MS, atMs)) continue;
          yield { text: `the job was aborted on ${by} at ${ms(atMs)} without a cause`, atMs, by };
        }
      },
    },
    costs: {
      /** From the crash of the runner in a steady cluster of three or more. */
      *"failover of a job, ms"() {
        for (const [i, { by, toMs }] of turns.all.entries()) {
          const next = turns.all[i + 1];
          const others = history.instances.filter((it) => it.serves(toMs - 5000, next?.fromMs));
          if (next === undefined || !by.isCrash || by.exitMs !== toMs || others.length < 2)
            continue;
          const isOnlyFault = given().faultsAround(toMs - TAKEOVER_MS, next.fromMs).length === 1;
          const isMajority = ["default", "majority", "database"].includes(ruleOf(history.service));
          if (isOnlyFault && isMajority && census.mustWork(toMs - 1)) yield next.fromMs - toMs;
        }
      },
    },
  };

  /** Whether one fault has long hidden a minority of a steady cluster, and nothing else has happened. */
  function hasMajority(conditions: Conditions, atMs: number): boolean {
    const [fault, ...others] = conditions.faultsAround(atMs);
    if (fault === undefined || others.length > 0 || atMs < fault.fromMs + TAKEOVER_MS) return false;
    const { kind, machines, fromMs, toMs } = fault;
    if (!["partition", "pause"].includes(kind) || toMs < atMs) return false;
    if (!["default", "majority", "listed-majority"].includes(ruleOf(history.service))) return false;
    const sinceMs = fromMs - TAKEOVER_MS;
    if (!conditions.isCalm(0, fromMs - 1) || !census.mustWork(sinceMs)) return false;
    const voters = census.voters.filter((it) => it.fromMs <= atMs && sinceMs <= it.goneMs);
    if (!voters.every((it) => it.readyMs <= sinceMs && atMs < it.endMs)) return false;
    const hidden = voters.filter(({ instance }) => machines.includes(instance.machine)).length;
    return kind === "pause" ? 2 * hidden < voters.length : 2 * hidden !== voters.length;
  }
};
