import { describe, expect, test } from "vitest";
import { text } from "../../../hearsay/src/core/codec/index.ts";
import { DotSet, GCounter, MVRegister, ORSet } from "../../../hearsay/src/gossip/crdt/index.ts";
import type { Delta, DeltaCrdt, MergeOutcome } from "../../../hearsay/src/gossip/crdt/index.ts";
import { subjects } from "../../../hearsay/src/gossip/crdt/test/subjects.ts";
import { latticeConformance } from "./lattice.ts";
import type { LatticeSubject } from "./lattice.ts";

describe.each(subjects)("$name", (subject) => {
  test.each(latticeConformance(subject))("$name", ({ run }) => run());
});

describe("the suite finds", () => {
  test("a counter that counts what it has heard before", () => {
    class Twice extends GCounter {
      heard = 0;

      override merge(delta: Delta<number>): MergeOutcome {
        this.heard += delta.rows.length;
        return super.merge(delta);
      }

      override value(): number {
        return super.value() + this.heard;
      }
    }
    const subject: LatticeSubject<number> = {
      make: (replica) => {
        const crdt = new Twice({ replica });
        return { crdt, act: () => crdt.increment(), value: () => crdt.value() };
      },
    };
    const broken = brokenLaws(subject);
    for (const { name, run } of latticeConformance(subject)) {
      if (broken.includes(name)) expect(run).toThrow(/the values differ[^]*applies a write again/u);
    }
    expect(broken).toContain("merging is idempotent");
    expect(broken).toContain("a mutation is equivalent to merging its delta");
  });

  test("an exception, and blames no law for it", () => {
    const [first] = latticeConformance(
      sets(
        (replica) => new ORSet({ replica }),
        () => JSON.parse("{"),
      ),
    );
    expect(first?.run).toThrow(/^story 1: the type threw: .*JSON.*$/u);
  });

  test("a set that keeps the order in which things came to it", () => {
    const broken = brokenLaws(
      sets(
        (replica) => new ORSet({ replica }),
        (set) => [...set.values()],
      ),
    );
    expect(broken).toContain("merging is commutative");
  });

  test("a set whose deltas keep removals to themselves", () => {
    class Forgetful extends ORSet {
      override delete(element: string): Delta<true> {
        return { ...super.delete(element), context: [] };
      }
    }
    const broken = brokenLaws(sets((replica) => new Forgetful({ replica })));
    expect(broken).toEqual([
      "a mutation is equivalent to merging its delta",
      "reordered and duplicated deltas give the same result as full states",
    ]);
  });

  test("a register whose deltas tell of dots without what these have removed", () => {
    class Careless extends MVRegister<string> {
      override set(value: string): Delta<string> {
        const superseded = this.siblings("");
        const delta = super.set(value);
        return { ...delta, context: DotSet.of([...superseded, ...delta.rows]).toRuns() };
      }
    }
    const broken = brokenLaws({
      make: (replica) => {
        const crdt = new Careless({ replica, value: text });
        return { crdt, act: (choice) => crdt.set(`${choice}`), value: () => crdt.values() };
      },
    });
    expect(broken).toContain("anti-entropy repairs any lost deltas in small pieces");
  });

  test("a set that forgets its numbers with its state", () => {
    class Amnesiac extends ORSet {
      override restore(saved: Delta<true>): void {
        super.restore({ ...saved, context: [] });
      }
    }
    const broken = brokenLaws(sets((replica) => new Amnesiac({ replica })));
    expect(broken).toEqual(["a restored state behaves like the state that was saved"]);
  });
});

function sets(
  make: (replica: string) => ORSet,
  value = (set: ORSet): string[] => [...set.values()].sort(),
): LatticeSubject<true> {
  return {
    make: (replica) => {
      const crdt = make(replica);
      const act = (choice: number): Delta<true> => {
        const element = "abcd".charAt(choice % 4);
        return choice % 3 === 0 ? crdt.delete(element) : crdt.add(element);
      };
      return { crdt: crdt satisfies DeltaCrdt<true>, act, value: () => value(crdt) };
    },
  };
}

function brokenLaws<V>(subject: LatticeSubject<V>): string[] {
  return latticeConformance(subject).flatMap(({ name, run }) => {
    try {
      run();
      return [];
    } catch {
      return [name];
    }
  });
}
