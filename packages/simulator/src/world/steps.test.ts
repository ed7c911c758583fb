import { expect, test } from "vitest";
import { NO_PEER, Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { PeerId } from "../../../hearsay/src/core/kernel/index.ts";
import { scenario } from "../scenario/scenario-builder.ts";
import { Roster } from "./roster.ts";
import { World } from "./world.ts";

test("`step` runs one event, and says when none is left", () => {
  const world = new World({ seed: 1 });
  const rung: number[] = [];
  for (const ms of [30, 10]) world.after(ms, () => rung.push(world.now));
  expect([world.step(), [...rung]]).toEqual([true, [10]]);
  expect([world.step(), world.step(), rung]).toEqual([true, false, [10, 30]]);
});

test("a roster samples all of its members when it is asked for its size", () => {
  const others = [4, 5, 6] as PeerId[];
  const roster = new Roster(others);
  expect(new Set(roster.sample(roster.size, NO_PEER, new Sfc32(1)))).toEqual(new Set(others));
});

test("a scenario has its commands as data, without its notes", () => {
  expect(scenario().cluster("a b").note("b dies").kill("b").run("2s").commands).toMatchObject([
    { type: "cluster", names: ["a", "b"] },
    { type: "kill", names: ["b"] },
    { type: "run", ms: 2000 },
  ]);
});
