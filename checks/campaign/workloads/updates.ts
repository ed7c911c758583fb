/**
 * Requests call `add`, `update`, `take` and `latest` on a few shared keys, and follow a `set` with
 * an update of the same key.
 * @see docs/guarantees.md#maps
 * @module
 */
import type { ReplicatedMap } from "hearsay";
import {
  firstIllegalCall,
  secondTake,
} from "../../../packages/simulator/src/test/linearizability.ts";
import type {
  Call as Operation,
  Rollback,
} from "../../../packages/simulator/src/test/linearizability.ts";
import { Census } from "../conditions/census.ts";
import { skewMs } from "../conditions/clocks.ts";
import { SPREAD_MS } from "../conditions/copies.ts";
import { ruleOf } from "../plan/plan.ts";
import { describeCall, hasSucceeded, ms, overlaps } from "../run/history.ts";
import type { Call } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";
import { reopening } from "./reopening.ts";

const TIMEOUT_MS = 10_000;
/** Longer than the greatest latency. */
const IN_FLIGHT_MS = 300;
/** One-time tokens wait in a queue, so that faults strike between their `update` and their `take`. */
const WAITING_TOKENS = 2;

type Update = Pick<Operation, "key" | "f" | "value" | "seen"> & { call?: Call };

export const updates: MakeWorkload = (history, given) => {
  const census = new Census(history, given, true);
  const rule = ruleOf(history.service);
  const all: Update[] = [];
  const destructions: Call[] = [];
  const sequences: { readonly call: Call<number>; readonly expected: number }[] = [];
  const tokensOf = (f: Update["f"]): string[] =>
    all.flatMap((it) => (it.f === f && it.key.startsWith("token") ? it.key : []));

  /** A call that certainly had no effect is left out, and so is a read without a result. */
  function operations(): Operation[] {
    return all.flatMap(({ call, key, f, value, seen }) => {
      const { by, calledMs, settledMs, error } = call as Call;
      const isDone = hasSucceeded(call as Call);
      if (error?.mayHaveRun === false || (f === "latest" && !isDone)) return [];
      return {
        key,
        f,
        value,
        seen,
        process: by.label,
        calledMs,
        returnedMs: isDone ? settledMs : null,
      };
    });
  }

  /** In memory, `destroy()` is a plain write, which has no common order with overlapping updates. */
  function isOrdered(destruction: Call): boolean {
    const { calledMs: fromMs, settledMs } = destruction;
    if (rule === "database") return true;
    if (!hasSucceeded(destruction) || skewMs(history, settledMs) > 0) return false;
    const period = { fromMs: fromMs - IN_FLIGHT_MS, toMs: settledMs + IN_FLIGHT_MS };
    const overlapsIt = ({ call }: Update): boolean =>
      overlaps(period, call!.calledMs, call!.settledMs);
    return given().isSteady(fromMs, settledMs + SPREAD_MS) && !all.some(overlapsIt);
  }

  /** `destroy()` deletes each key at one moment, like a `take` whose result is unknown. */
  function deletions(): Operation[] {
    return destructions.filter(isOrdered).flatMap((call) =>
      [...new Set(all.map(({ key }) => key))].map((key) => {
        const { by, calledMs } = call;
        const returnedMs = hasSucceeded(call) ? call.settledMs : null;
        return {
          key,
          f: "take" as const,
          value: 0,
          seen: null,
          process: by.label,
          calledMs,
          returnedMs,
        };
      }),
    );
  }

  /** When the manual lets the map return to earlier values, or lets two leaders order its updates. */
  function rollbacks(): Rollback[] {
    if (rule === "database") return [];
    const destroyed = destructions
      .filter((it) => !isOrdered(it))
      .map(({ calledMs, settledMs, by }) => {
        const toMs = given().calmFrom(Math.min(settledMs, by.exitMs), SPREAD_MS);
        return { splitMs: calledMs, fromMs: calledMs, toMs };
      });
    const hasNoQuorum = rule === "default" || rule === "all" || rule === "arbiter";
    const losses = census
      .losses()
      .map((it) => Object.assign(it, hasNoQuorum && { returnMs: it.toMs }));
    const splits = hasNoQuorum ? given().disturbances : census.secondRings();
    const unordered = splits.map(({ fromMs, toMs }) => ({ splitMs: fromMs, fromMs: toMs, toMs }));
    // New voters that continue a map refuse its older tokens.
    const handOvers = census.voters.flatMap(({ endMs, goneMs }) =>
      endMs < Infinity && history.service.diskMs > 0
        ? { fromMs: endMs, toMs: goneMs, keepsValues: true }
        : [],
    );
    return [...losses, ...unordered, ...destroyed, ...handOvers];
  }

  return {
    usesRings: true,
    open(app) {
      let map: ReplicatedMap<number>;
      let isOpen = false;
      let destroys = false;
      const reopen = reopening(app, history, census, () => {
        // The previous release needs no policy, and then behaves as with "all".
        const policy = app.instance.release === "previous" ? {} : ({ policy: "all" } as const);
        const options = rule === "database" ? { durable: true } : { ...policy, ...app.policy };
        map = app.node.map("numbers", options);
        isOpen = true;
        return () => {
          isOpen = false;
          if (!destroys) return app.call("numbers.close()", () => map.close());
          const { call, settled } = app.begin("numbers.destroy()", () => map.destroy());
          destructions.push(call);
          return settled;
        };
      });
      // With the default policy, updates need no majority.
      const mayLack = (fromMs: number, toMs: number): boolean =>
        (rule !== "default" && census.mayHalt(fromMs, toMs)) ||
        census.voters.some(
          (it) => it.instance === app.instance && fromMs <= it.leftMs && it.leftMs <= toMs,
        );
      const terms = { timeoutMs: TIMEOUT_MS, mayLack };
      const perform = async (f: Update["f"], key: string): Promise<void> => {
        if (!isOpen) return;
        const value = f === "add" ? 1 : f === "update" ? 1000 + all.length : 0;
        const update: Update = { key, f, value, seen: null };
        const make = async (): Promise<unknown> => {
          if (f === "update") await map.update(key, (old) => ((update.seen = old ?? 0), value));
          else update.seen = (await map[f as "add" | "take" | "latest"](key)) ?? 0;
          return f === "update" ? [update.seen, value] : update.seen;
        };
        const { call, settled } = app.begin(`numbers.${f}(${key})`, make, terms);
        all.push(Object.assign(update, { call }));
        if (hasSucceeded(await settled))
          census.service.push({ fromMs: call.calledMs, toMs: call.calledMs });
      };
      const token = (): Promise<void> => {
        const waiting = new Set(tokensOf("update")).difference(new Set(tokensOf("take")));
        const key = [...waiting].at(-WAITING_TOKENS);
        return key === undefined ? perform("update", `token-${all.length}`) : perform("take", key);
      };
      const restock = async (): Promise<void> => {
        if (!isOpen) return;
        const key = `stock-${sequences.length}-${app.instance}`;
        const open = map;
        const take = async (): Promise<number> => {
          await open.set("restocked", 1);
          await open.set(key, 10);
          return open.add(key, -1);
        };
        const { call } = app.begin(`numbers.set(${key}, 10), add(-1)`, take, {
          ...terms,
          timeoutMs: 3 * TIMEOUT_MS,
        });
        sequences.push({ call, expected: 9 });
      };
      // `take` needs a database or an explicit policy.
      const canTake = rule !== "default" && rule !== "all";
      return {
        ready: app.call("numbers.ready()", () => map.ready(), { mayLack }),
        requests: {
          add: () => perform("add", "sum"),
          update: () => perform("update", "cell"),
          latest: () => perform("latest", app.pick(["sum", "cell"])),
          restock,
          ...(canTake && { take: () => perform("take", "cell"), token }),
        },
        actions: {
          "numbers.reopen": (closedMs = "0") => ((destroys = false), reopen(closedMs)),
          "numbers.destroy": () => ((destroys = true), reopen("0")),
        },
        // Every token is taken once more, so that no loss goes unnoticed.
        finish: () => {
          const isLast = app.instance === history.survivors.at(-1);
          const takes = (isLast ? tokensOf("update") : []).map((key) => perform("take", key));
          return Promise.all([perform("add", "sum"), perform("latest", "cell"), ...takes]);
        },
      };
    },
    ...(rule !== "default" && { hasRecovered: census.isDue, needsOperator: census.needsOperator }),
    checkers: {
      *"linearizable updates"() {
        const calls = operations();
        yield calls.length;
        const illegal = firstIllegalCall([...calls, ...deletions()], rollbacks());
        if (illegal === undefined) return;
        const { f, key, seen, process, calledMs, returnedMs } = illegal;
        const text = `no order explains that ${f}(${key}) on ${process} at ${ms(calledMs)} saw ${seen}`;
        yield { text, atMs: returnedMs ?? history.endMs, sinceMs: calledMs };
      },

      /** A loss excuses no second taker, unless the policy lets two sides continue. */
      *"one taker"() {
        const calls = operations();
        if (census.secondRings().length > 0) return;
        yield calls.filter(({ f }) => f === "take").length;
        const second = secondTake(calls);
        if (second === undefined) return;
        const text = `${second.process} took the value ${second.seen} again at ${ms(second.calledMs)}`;
        yield { text, atMs: second.calledMs };
      },

      *"calls keep their order"() {
        for (const { call, expected } of sequences) {
          const { by, calledMs: sinceMs, settledMs: atMs, result } = call;
          if (!hasSucceeded(call) || !given().isCalm(sinceMs, atMs)) continue;
          if (destructions.some((it) => it.calledMs <= atMs && sinceMs <= it.settledMs + SPREAD_MS))
            continue;
          // The previous release promises no order, as a caller or as a leader.
          const previous = history.instances.filter(({ release }) => release === "previous");
          const isMixed = previous.some((it) => it.startMs <= atMs && sinceMs <= it.exitMs);
          if (isMixed && rule !== "database") continue;
          yield 1;
          if (result !== expected)
            yield { text: `${describeCall(call)} gave ${result}`, atMs, sinceMs, by };
        }
      },

      *"failures say whether they may have run"() {
        for (const { call, f } of all) {
          const { by, error, settledMs: atMs } = call as Call;
          if (
            error === undefined ||
            f === "latest" ||
            atMs >= by.endMs ||
            error.code === "ERR_STATE"
          )
            continue;
          // 0.9 omits the field if a call times out before it has sent its change.
          if (by.release === "previous" && error.message.includes("was not updated within"))
            continue;
          yield 1;
          if (error.mayHaveRun !== undefined) continue;
          yield {
            text: `${describeCall(call as Call)} failed with ${error.code}, without mayHaveRun`,
            atMs,
            by,
          };
        }
      },
    },
  };
};
