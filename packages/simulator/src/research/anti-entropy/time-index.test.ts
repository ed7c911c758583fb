import { expect, test } from "vitest";
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import { TimeIndex } from "./time-index.ts";

test("the index by time reads as sorting would, as slots come and go", () => {
  const rng = new Sfc32(2);
  const times = new Map<number, number>();
  const index = new TimeIndex((slot) => times.get(slot) as number);
  const sorted = () =>
    [...times].toSorted(([a, s], [b, t]) => s - t || a - b).map(([slot]) => slot);
  for (let i = 0; i < 12_000; i++) {
    const slot = rng.below(4000);
    if (times.has(slot)) {
      index.delete(slot);
      times.delete(slot);
    } else {
      // Most in order, some alike, some late.
      times.set(slot, rng.below(4) === 0 ? rng.below(i + 1) : i >> 1);
      index.add(slot);
    }
    if (i % 500 !== 0 && i < 11_990) continue;
    const cut = rng.below(i / 2 + 1);
    const all = sorted();
    expect([...index.oldest(-1)]).toEqual(all);
    expect([...index.newest(cut)]).toEqual(
      all.filter((one) => (times.get(one) as number) < cut).toReversed(),
    );
    expect([...index.oldest(cut)]).toEqual(all.filter((one) => (times.get(one) as number) > cut));
  }
});
