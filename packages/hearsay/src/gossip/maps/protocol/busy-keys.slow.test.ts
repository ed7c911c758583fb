/** One key that a long succession of processes writes continuously. */
import { describe, expect, test } from "vitest";
import type { Sibling } from "../../crdt/index.ts";
import { KEPT_AFTER, MAX_RECENT_AFTER } from "../../crdt/replaced-writes.ts";
import { kindOf } from "./kinds/kinds.ts";
import { rowsOf, Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

function namedBy({ store }: Node): number[] {
  return store.map.rowsAt("key").map(({ value }) => (value as Sibling<unknown>).after.length);
}

describe.each(["observed-remove", "set"] as const)("%s", (label) => {
  /** `away` has the value of the first process only. Then a process deletes the key. */
  function rewritten(processes: number, perDay: number) {
    const scene = new Scene(kindOf(label), 262_144);
    const [keeper, away] = [scene.node("keeper"), scene.node("away")];
    for (let i = 0; i < processes; i++) {
      const run = scene.node(`run ${i}`);
      scene.pass(1 / perDay, keeper, run);
      run.store.takeRows(keeper.store.map.rowsAt("key"), scene.turn);
      if (i < processes - 1) scene.write(run, "key");
      else scene.delete(run, "key");
      for (const { store } of i === 0 ? [keeper, away] : [keeper]) {
        const sent = run.store.codec.writeDelta(run.store.map.delta(keeper.store.map.context()));
        if (i > 0) store.merge(sent, scene.turn);
        else store.takeRows(run.store.map.rowsAt("key"), scene.turn);
      }
    }
    return { scene, keeper, away };
  }

  function expectDeleted({ scene, keeper, away }: ReturnType<typeof rewritten>): void {
    expect(away.store.size).toBe(1);
    for (let i = 0; i < 2; i++) scene.compare(away, keeper);
    expect([keeper.store.size, away.store.size]).toEqual([0, 0]);
    expect(rowsOf(away)).toEqual(rowsOf(keeper));
  }

  test("a write names the writers of the last day, and an older value does not return", () => {
    const history = rewritten(400, 40);
    const [named = 0] = namedBy(history.keeper);
    expect(named).toBeGreaterThanOrEqual(40);
    expect(named).toBeLessThan(45);
    expectDeleted(history);
  });

  test("where few write it, a write names the last ones", () => {
    expect(namedBy(rewritten(60, 2).keeper)).toEqual([KEPT_AFTER + 1]);
  });

  test("nor does a value of today that a write has no room to name", () => {
    const history = rewritten(MAX_RECENT_AFTER + 40, 20_000);
    expect(namedBy(history.keeper)).toEqual([MAX_RECENT_AFTER]);
    expectDeleted(history);
  });
});
