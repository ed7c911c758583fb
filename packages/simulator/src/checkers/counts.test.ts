import { describe, expect, test, vi } from "vitest";
import type { StoreTurn } from "../../../hearsay/src/gossip/anti-entropy/index.ts";
import type { Delta, PNCounter } from "../../../hearsay/src/gossip/crdt/index.ts";
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import { kindOf, MapStore } from "../../../hearsay/src/gossip/maps/protocol/index.ts";
import { Counts } from "./counts.ts";

const OPTIONS = { limits: {}, maxDriftMs: 60_000, forgetAfterMs: 1000 };

/** Two nodes with a counter each, watched by the checker. `mangle` changes what b receives. */
function scene(mangle: (delta: Delta<number>) => Delta<number> = (delta) => delta) {
  const make = (replica: string) => new MapStore("map", kindOf("counter"), { replica, ...OPTIONS });
  const stores = new Map([
    ["a", make("a")],
    ["b", make("b")],
  ]);
  const checker = new Counts((node) => stores.get(node) as MapStore<PNCounter> | undefined);
  for (const node of stores.keys()) checker.started(node);
  const complaints: string[] = [];
  const turn = (node: string): StoreTurn => ({
    now: 0 as Instant,
    wallMs: 1000,
    rng: new Sfc32(1),
    packetBytes: 1200,
    maxBytes: 65_536,
    notify: (event) => {
      const complaint = checker.event(node, event);
      if (complaint !== undefined) complaints.push(`${node} ${complaint}`);
    },
    drop: () => {},
    spread: () => {},
  });
  const count = (node: string, amount: number): Uint8Array => {
    const asked = { type: "add", amount, awaited: undefined } as const;
    return stores.get(node)?.mutate(asked, turn(node)) as Uint8Array;
  };
  const tell = (node: string, reported: Uint8Array): void => {
    const store = stores.get(node) as MapStore;
    const delta = store.codec.readDelta(reported) as Delta<number>;
    store.take(node === "b" ? mangle(delta) : delta, turn(node));
  };
  const differences = () => checker.differences(["a", "b"]);
  return { checker, complaints, differences, count, tell, stores };
}

describe("the checker of counters", () => {
  test("says nothing of counters that come to the same, whatever is told twice", () => {
    const { checker, complaints, differences, count, tell } = scene();
    const [one, two, other] = [count("a", 3), count("a", 4), count("b", -1)];
    for (const reported of [two, one, two]) tell("b", reported);
    tell("a", other);
    expect([complaints, differences(), checker.contents(["b"])]).toEqual([[], [], "counters at 6"]);
    expect(checker.looks).toBe(5);
  });

  test("sees a counter that has not heard what another has", () => {
    const { differences, count, tell } = scene();
    tell("b", count("a", 3));
    count("a", 4);
    expect(differences()).toEqual(["b has the sum 3 for a, but the writer counted 7"]);
  });

  test("checks only the total of a counter whose sums are compacted", () => {
    const { differences, count, tell, stores } = scene();
    tell("b", count("a", 3));
    const later = count("a", 4);
    const compaction = stores.get("b")?.compaction as { totalName: string | undefined };
    vi.spyOn(compaction, "totalName", "get").mockReturnValue("total");
    expect(differences()).toEqual(["b counts 3, expected 7"]);
    tell("b", later);
    expect(differences()).toEqual([]);
  });

  test("sees a counter that counts what is told twice", () => {
    const { complaints, count, tell } = scene((delta) => ({
      ...delta,
      rows: delta.rows.map((row) => Object.assign({ ...row }, { value: 2 * (row.value ?? 0) })),
    }));
    tell("b", count("a", 3));
    expect(complaints).toEqual(["b has the value 6 for a:1, but the writer counted 3"]);
  });
});
