import { expect, test } from "vitest";
import { Roster, World } from "../../index.ts";
import { parseAddress } from "../../../../hearsay/src/core/kernel/index.ts";
import { PushSum } from "./push-sum.ts";
import type { Summed } from "./push-sum.ts";

const VALUES = [1, 2, 9];

/** The ends of two epochs at three nodes. */
function epochs(renews: boolean): World["events"] {
  const world = new World({ seed: 1, network: { latencyMs: [1, 30] } });
  for (const [i, value] of VALUES.entries()) {
    world.add(`n${i}`, {
      tenants: ({ peers }) => {
        const others = [...VALUES.keys()].filter((j) => j !== i);
        const sampler = new Roster(
          others.map((j) => peers.intern(`n${j}`, parseAddress(`10.0.0.${j + 1}:7946`))),
        );
        return [new PushSum({ aggregate: "load", value, sampler, config: { cycles: 30 } })];
      },
    });
  }
  for (let i = 0; i < 26; i++) {
    if (renews) world.renew();
    world.run(500);
  }
  return world.events;
}

test("nodes that are saved and restored within an epoch come to the same means", () => {
  const plain = epochs(false);
  expect(plain).toHaveLength(2 * VALUES.length);
  for (const { event } of plain) expect((event as Summed).estimate.value).toBeCloseTo(4, 2);
  expect(epochs(true)).toEqual(plain);
});
