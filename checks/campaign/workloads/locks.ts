/**
 * Requests take two locks, and every instance reads which keys it owns. The ring has only the
 * instances with the tag `role=worker`, and weights.
 * @see docs/guarantees.md#jobs-locks-and-sharding
 * @module
 */
import type { Ring } from "hearsay";
import { Census } from "../conditions/census.ts";
import { hasSucceeded, ms } from "../run/history.ts";
import type { Instance } from "../run/history.ts";
import type { MakeWorkload, Violation } from "../run/workload.ts";
import { reopening } from "./reopening.ts";
import { Turns } from "./turns.ts";

const KEYS = Array.from({ length: 8 }, (_, i) => `key-${i}`);
/** Longer than a lease. */
const LONG_HOLD_MS = 9000;
const TIMEOUT_MS = 8000;

export const locks: MakeWorkload = (history, given) => {
  const census = new Census(history, given);
  const turns = new Turns(history, given, census);
  const rings = new Map<Instance, Ring>();
  const idle = new Set<Instance>();
  const rivals: (Violation & { readonly both: readonly [Instance, Instance] })[] = [];
  const finalOwners: Instance[][] = [];
  let probedMs = -1;
  let probes = 0;

  /** A paused instance, too, must answer by its clock. */
  const ownersOf = (key: string): Instance[] =>
    [...rings].flatMap(([instance, ring]) =>
      instance.survives && ring.isMine(key) ? instance : [],
    );

  function probe(): void {
    const atMs = history.now();
    if (probedMs === atMs) return;
    probedMs = atMs;
    for (const key of KEYS) {
      const [one, other] = ownersOf(key);
      if (one !== undefined) probes++;
      if (one === undefined || other === undefined) continue;
      rivals.push({
        text: `${one} and ${other} both own ${key} at ${ms(atMs)}`,
        atMs,
        both: [one, other],
      });
    }
  }

  return {
    usesRings: true,
    open(app) {
      const { node, instance } = app;
      const options = { ...app.policy, tags: { role: "worker" }, weightTag: "weight" };
      const setTag = (name: string, value: string): unknown => {
        const tags = { ...Object.fromEntries(node.local.tags), [name]: value };
        return app.call(`setTags(${name}=${value})`, () => node.setTags(tags), {
          mayLack: () => true,
        });
      };
      const lock = async (name: string, holdMs: number, mayWait = true): Promise<void> => {
        if (!rings.has(instance)) return;
        const take = () =>
          node.lock(name, (run) => turns.work(app, name, run, holdMs), {
            ring: "work",
            timeoutMs: TIMEOUT_MS,
          });
        const mayLack = (fromMs: number, toMs: number): boolean =>
          mayWait || census.mayHalt(fromMs, toMs);
        const call = await app.call(`lock(${name})`, take, { mayLack });
        if (hasSucceeded(call)) census.service.push({ fromMs: call.calledMs, toMs: call.calledMs });
      };
      // The program leaves the ring either by closing it or by giving up its tag.
      let closesByTag = false;
      const reopen = reopening(app, history, census, () => {
        if (closesByTag) void setTag("role", "worker");
        idle.delete(instance);
        const ring = node.ring("work", options);
        rings.set(instance, ring);
        if (!closesByTag) ring.watch(probe);
        if (instance.readyMs < Infinity) void lock("lock-a", LONG_HOLD_MS);
        return () => {
          idle.add(instance);
          if (closesByTag) return setTag("role", "idle");
          rings.delete(instance);
          return ring.close();
        };
      });
      return {
        requests: {
          lock: (name = app.chance(0.8) ? "lock-a" : "lock-b") =>
            lock(name, app.chance(0.1) ? LONG_HOLD_MS : 300),
        },
        actions: {
          reopen: (closedMs = "0") => ((closesByTag = false), reopen(closedMs)),
          idle: (closedMs = "0") => ((closesByTag = true), reopen(closedMs)),
          weight: (weight = "1") => setTag("weight", weight),
        },
        probe,
        finish: () => lock(`lock-${instance}`, 10, false),
        read: () => (finalOwners.length > 0 ? undefined : finalOwners.push(...KEYS.map(ownersOf))),
      };
    },
    // The last calls need the tag, which an idle program has given up.
    hasRecovered: () =>
      history.survivors.every((it) => !idle.has(it)) &&
      (KEYS.every((key) => ownersOf(key).length === 1) || census.isDue()),
    needsOperator: census.needsOperator,
    checkers: {
      "one holder": turns.oneAtATime,
      "lock tokens grow": turns.tokensGrow,

      *"one owner"() {
        yield probes;
        yield* rivals.filter(({ both, atMs }) => !turns.mayBothAct(...both, atMs));
      },

      *"keys have owners"() {
        const atMs = history.endMs;
        if (!census.mustWork(atMs)) return;
        yield finalOwners.length;
        const key = KEYS[finalOwners.findIndex(({ length }) => length === 0)];
        if (key !== undefined) yield { text: `${key} has no owner in the end`, atMs };
      },
    },
  };
};
