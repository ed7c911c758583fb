/**
 * Every instance asks `ring.once` for the same ticks, each a little late.
 * @see docs/guarantees.md#jobs-locks-and-sharding
 * @module
 */
import { Census } from "../conditions/census.ts";
import { hasWrongClock } from "../conditions/clocks.ts";
import { ruleOf } from "../plan/plan.ts";
import { hasSucceeded, ms, overlaps } from "../run/history.ts";
import type { Call } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";

const TICK_MS = 3000;
/** Even a full ring keeps a key for 15 minutes. */
const REMEMBERED_MS = 600_000;

export const ticks: MakeWorkload = (history, given) => {
  const census = new Census(history, given);
  const asked = new Map<number, Call<boolean>[]>();
  const rule = ruleOf(history.service);
  let isOver = false;

  /** Yields each run of a tick that had run before, with the earlier run. */
  function* repeats(): Iterable<[tick: number, first: Call, second: Call]> {
    for (const [tick, all] of asked) {
      const runs = all.filter(({ result }) => result).toSorted((a, b) => a.settledMs - b.settledMs);
      for (const [i, second] of runs.slice(1).entries()) yield [tick, runs[i] as Call, second];
    }
  }

  function mayForget(fromMs: number, toMs: number): boolean {
    if (rule === "database") return false;
    if (hasWrongClock(history, toMs)) return true;
    if (rule === "arbiter") return false;
    if (rule === "all" && !given().isCalm(fromMs, toMs)) return true;
    return census.mayForget(fromMs, toMs);
  }

  return {
    usesRings: true,
    open(app) {
      const ring = app.node.ring("cron", app.policy);
      census.enter(app.instance);
      const ask = async (tick: number): Promise<void> => {
        const terms = { mayLack: census.mayHalt };
        const { call, settled } = app.begin(`once(${tick})`, () => ring.once(`t${tick}`), terms);
        asked.getOrInsert(tick, []).push(call);
        await settled;
        // A tick that runs late does not show that the ring worked when the tick was due.
        const isPrompt = call.result === true && call.settledMs < call.calledMs + TICK_MS;
        if (isPrompt) census.service.push({ fromMs: call.calledMs, toMs: call.calledMs });
      };
      const schedule = (tick: number): void => {
        const lateMs = 300 * app.platform.random();
        const fire = (): void => {
          if (!app.instance.survives || isOver) return;
          void ask(tick);
          schedule(Math.max(tick + 1, Math.floor(history.now() / TICK_MS)));
        };
        app.platform.setTimeout(fire, Math.max(0, tick * TICK_MS - history.now()) + lateMs);
      };
      schedule(Math.ceil(history.now() / TICK_MS));
      return {
        // The youngest instance asks for all recent ticks again, so that no loss goes unnoticed.
        finish() {
          isOver = true;
          if (app.instance !== history.survivors.at(-1)) return undefined;
          const isRecent = (tick: number): boolean =>
            tick * TICK_MS > history.now() - REMEMBERED_MS;
          return Promise.all([...asked.keys()].filter(isRecent).map(ask));
        },
      };
    },
    hasRecovered: () =>
      census.service.some(({ fromMs }) => fromMs > history.now() - 2 * TICK_MS) || census.isDue(),
    needsOperator: census.needsOperator,
    checkers: {
      *"no tick twice"() {
        yield asked.size;
        for (const [tick, first, second] of repeats()) {
          const [sinceMs, atMs] = [first.calledMs, second.settledMs];
          if (mayForget(sinceMs, atMs)) continue;
          const text = `tick ${tick} ran on ${first.by} at ${ms(first.settledMs)} and on ${second.by} at ${ms(atMs)}`;
          yield { text, atMs, sinceMs, by: second.by };
        }
      },

      /** The manual: a ring that recovers without its state, or meets another ring, reports that. */
      *"lost ticks are reported"() {
        for (const [tick, first, { by, settledMs: atMs }] of repeats()) {
          const sinceMs = first.calledMs;
          if (rule === "all" || hasWrongClock(history, atMs)) continue;
          // If all instances exit, none is left that knows of the loss.
          if (census.losses().some((it) => it.cause === "allGone" && overlaps(it, sinceMs, atMs)))
            continue;
          const hasWitness = census.voters.some(
            (it) => it.readyMs <= sinceMs && it.endMs === Infinity,
          );
          if (!hasWitness && !given().isConnected(sinceMs, atMs)) continue;
          yield 1;
          if (history.instances.some((it) => it.hasReported("ERR_MEMORY_LOST", sinceMs))) continue;
          const text = `tick ${tick} ran again on ${by} at ${ms(atMs)}, and no instance reported a loss`;
          yield { text, atMs, sinceMs, by };
        }
      },

      /** A tick runs or is reported as skipped, unless an instance that may have been chosen exits. */
      *"no tick lost"() {
        for (const [tick, all] of asked) {
          const own = all.filter(({ calledMs }) => calledMs < (tick + 2) * TICK_MS);
          const { calledMs: sinceMs = Infinity, by } = own[0] ?? {};
          if (by === undefined || !all.every(hasSucceeded)) continue;
          if (own.every((call) => call.settledMs >= call.by.endMs)) continue;
          yield 1;
          if (own.some(({ result }) => result)) continue;
          if (all.some((it) => it.result || it.by.hasReported("ERR_TICK_SKIPPED", sinceMs)))
            continue;
          const atMs = Math.max(...own.map(({ settledMs }) => settledMs));
          yield {
            text: `tick ${tick} ran nowhere, although ${by} asked at ${ms(sinceMs)}`,
            atMs,
            sinceMs,
          };
        }
      },
    },
  };
};
