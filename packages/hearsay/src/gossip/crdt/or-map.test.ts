/**
 * Compares an observed-remove map with a model: a list of all writes, each with the writes that its
 * writer had seen.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sized } from "../../../../../scripts/gate.mjs";
import { text } from "../../core/codec/index.ts";
import type { Delta, Row } from "./delta-crdt.ts";
import { HybridClock } from "./hlc.ts";
import { ORMap } from "./or-map.ts";
import type { Sibling } from "./siblings.ts";
import { CausalStability } from "./stability.ts";

const NAMES = ["ann", "bob", "cee", "dot"];
const KEYS = ["a", "b", "c"];
const START_MS = 1_700_000_000_000;

type Step =
  | {
      readonly type: "set" | "delete";
      readonly who: number;
      readonly key: number;
      readonly skew: number;
    }
  | { readonly type: "update"; readonly who: number; readonly which: number }
  | {
      readonly type: "compare";
      readonly who: number;
      readonly whom: number;
      readonly rows: number;
    };

const who = fc.nat(NAMES.length - 1);
const write = { who, key: fc.nat(KEYS.length - 1), skew: fc.nat(50) };
const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: fc.record({ type: fc.constant("set" as const), ...write }) },
    { weight: 2, arbitrary: fc.record({ type: fc.constant("delete" as const), ...write }) },
    {
      weight: 3,
      arbitrary: fc.record({ type: fc.constant("update" as const), who, which: fc.nat(60) }),
    },
    {
      weight: 2,
      arbitrary: fc.record({
        type: fc.constant("compare" as const),
        who,
        whom: who,
        rows: fc.integer({ min: 1, max: 4 }),
      }),
    },
  ),
  { maxLength: 60 },
);

interface Written {
  readonly key: string;
  readonly value: string | undefined;
}

class Story {
  readonly maps: readonly ORMap<string>[] = NAMES.map((replica) => {
    return new ORMap({ replica, clock: new HybridClock(), value: text });
  });
  readonly #writes = new Map<string, Written>();
  readonly #seenOver = new Set<string>();
  readonly #updates: Delta<Sibling<string>>[] = [];

  take(step: Step, at: number): void {
    const map = this.maps[step.who] as ORMap<string>;
    if (step.type === "update") {
      const update = this.#updates[step.which % Math.max(1, this.#updates.length)];
      if (update !== undefined) map.merge(update, START_MS);
    } else if (step.type === "compare") {
      const other = this.maps[step.whom] as ORMap<string>;
      map.merge(other.delta(map.context(), step.rows), START_MS);
    } else this.#write(map, step, at);
  }

  settle(): void {
    for (let round = 0; round < 3; round++) {
      for (const map of this.maps) {
        for (const other of this.maps) map.merge(other.delta(map.context()), START_MS);
      }
    }
  }

  /** What is right when all have heard all. */
  expected(key: string): string[] {
    return [...this.#writes].flatMap(([name, written]) => {
      const { value } = written;
      return written.key !== key || value === undefined || this.#seenOver.has(name) ? [] : [value];
    });
  }

  #write(map: ORMap<string>, step: Extract<Step, { readonly key: number }>, at: number): void {
    const key = KEYS[step.key] as string;
    const before = map.siblings(key).map(nameOf);
    const value = step.type === "set" ? `${map.replica} at ${at}` : undefined;
    const wallMs = START_MS + step.skew;
    const delta = value === undefined ? map.delete(key, wallMs) : map.set(key, value, wallMs);
    const [row] = delta.rows;
    if (row === undefined) return;
    this.#updates.push(delta);
    this.#writes.set(nameOf(row), { key, value });
    for (const name of before) this.#seenOver.add(name);
  }
}

function nameOf({ replica, number }: Row<unknown>): string {
  return `${replica} ${number}`;
}

test("converges on exactly the values that no later writer had seen", async () => {
  await fc.assert(
    fc.property(steps, (transcript) => {
      const played = new Story();
      for (const [at, step] of transcript.entries()) played.take(step, at);
      played.settle();
      for (const key of KEYS) {
        const [first, ...others] = played.maps.map((map) => map.values(key));
        expect(first?.toSorted()).toEqual(played.expected(key).toSorted());
        for (const other of others) expect(other).toEqual(first);
      }
    }),
    { numRuns: sized(100, 300) },
  );
});

test("forgets nothing that matters, if it forgets what all have seen while operations continue", async () => {
  await fc.assert(
    fc.property(steps, steps, (transcript, sequel) => {
      const played = new Story();
      for (const [at, step] of transcript.entries()) played.take(step, at);
      played.settle();
      for (const map of played.maps) {
        const stability = new CausalStability();
        stability.setReplicas(NAMES.filter((name) => name !== map.replica));
        for (const other of played.maps) stability.report(other.replica, other.context());
        map.prune(stability.stable(map.context()));
        expect([map.tombstones, map.forgettable]).toEqual([0, 0]);
      }
      for (const [at, step] of sequel.entries()) played.take(step, 1000 + at);
      played.settle();
      for (const map of played.maps) {
        for (const key of KEYS) {
          expect(map.values(key).toSorted()).toEqual(played.expected(key).toSorted());
        }
      }
    }),
    { numRuns: sized(50, 150) },
  );
});

test("a map without room for tombstones accepts only the deletions of keys that it has", () => {
  const [ann, bob] = [100, 1].map((maxEntries, i) => {
    const options = { replica: NAMES[i]!, clock: new HybridClock(), limits: { maxEntries } };
    return new ORMap<string>({ ...options, value: () => text(8) });
  }) as [ORMap<string>, ORMap<string>];
  bob.merge(ann.set("known", "1", START_MS), START_MS);
  for (const key of KEYS) ann.set(key, "1", START_MS);
  const refused = [...KEYS, "known"].map(
    (key) => bob.merge(ann.delete(key, START_MS), START_MS).refused,
  );
  expect([refused, bob.has("known")]).toEqual([[0, 0, 1, 0], false]);
});
