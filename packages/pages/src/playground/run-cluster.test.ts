import { expect, it } from "vitest";
import { nodeActions } from "./commands.ts";
import { momentOf, viewsOf } from "./moment.ts";
import { loadOf, runCluster } from "./run-cluster.ts";
import { CLUSTER_CHAPTERS } from "./cluster-tour.ts";

const CRASH = CLUSTER_CHAPTERS[0]?.choices[0]?.scenario ?? "";

it("shows who is held for what at a time", () => {
  const [run] = runCluster(CRASH);
  const seen = (at: number): unknown[] => [
    viewsOf(run, "n4", at).get("n1"),
    momentOf(run, at).down.has("n4"),
  ];
  expect(seen(1999)).toEqual(["alive", false]);
  expect(seen(run.endsAt)).toEqual(["dead", true]);
  expect(viewsOf(run, "n2", run.endsAt).get("n1")).toBe("alive");
});

it("shows nothing for a node that does not know another yet, or no longer", () => {
  const [run] = runCluster(
    "cluster a b preset=local seed=7\nrun 1s\nadd c\nrun 1s\njoin c via a\nrun 2s\nkill b\nrun 9s\nkill c\nrestart c\nrun 1s",
  );
  const seen = (about: string, at: number): unknown[] =>
    ["a", "b", "c"].map((observer) => viewsOf(run, about, at).get(observer));
  expect(seen("a", 500)).toEqual(["alive", "alive", undefined]);
  expect(seen("c", 1500)).toEqual([undefined, undefined, "alive"]);
  expect(seen("c", 3500)).toEqual(["alive", "alive", "alive"]);
  expect(seen("b", 12_900)).toEqual(["dead", "alive", "dead"]);
  expect(seen("b", run.endsAt)).toEqual(["dead", "alive", undefined]);
});

it("marks the packets that are cut off", () => {
  const [run] = runCluster("cluster a b c preset=local seed=7\npartition a | b c\nrun 2s");
  const between = run.packets.filter(
    ({ from, to, kind }) => kind !== "stream" && (from === "a") !== (to === "a"),
  );
  expect(between.length).toBeGreaterThan(0);
  expect(run.packets.filter(({ lost }) => lost)).toEqual(between);
});

it("offers a slow line that drops packets of its node, and shows it until it is restored", () => {
  const commandAt = (text: string, at: number): string => {
    const [run] = runCluster(text);
    return nodeActions(run, at, "a").at(-1)?.command ?? "";
  };
  const start = "cluster a b c d preset=local seed=7\nrun 1s";
  const slowed = `${start}\n${commandAt(start, 1000)}\nrun 20s`;
  const [run] = runCluster(`${slowed}\n${commandAt(slowed, 21_000)}\nrun 5s\nline b 1mbit\ncalm`);
  const limited = [999, 1000, 21_000, run.endsAt].map((at) =>
    [...momentOf(run, at).limited].join(),
  );
  expect(limited).toEqual(["", "a", "", ""]);
  const lost = run.packets.filter((packet) => packet.lost);
  expect(lost.length).toBeGreaterThan(0);
  expect(lost.filter(({ from, to, at }) => (from !== "a" && to !== "a") || at > 21_000)).toEqual(
    [],
  );
});

it("shows the loss and the delay of the whole network at each time", () => {
  const [run] = runCluster(
    "cluster a b c seed=7 loss=7%\nrun 1s\nloss 30%\nlatency 50ms\nrun 1s\nloss a 90%\nrun 1s\ncalm",
  );
  const shown = [0, 1000, 2000, 3000].map((at) => {
    const { lossPercent, delayMs } = momentOf(run, at);
    return [lossPercent, delayMs];
  });
  expect(shown).toEqual([
    [7, undefined],
    [30, 50],
    [30, 50],
    [0, undefined],
  ]);
});

it("ends a pause that has a duration", () => {
  const [run] = runCluster("cluster a b c preset=local seed=7\npause a for 1s\nrun 3s");
  expect([500, 2500].map((at) => momentOf(run, at).paused.has("a"))).toEqual([true, false]);
});

it.each(["cluster n1..n501 seed=1", "cluster a b seed=1\nrun 1h", "run 1s", "moon"])(
  "refuses %j with an explanation",
  (text) => {
    expect(() => runCluster(text)).toThrow(/.{10}/);
  },
);

it("finds the load of a node the same in a larger cluster", () => {
  const [small, large] = [loadOf(5), loadOf(50)];
  expect(large.packets / small.packets).toBeGreaterThan(0.7);
  expect(large.packets / small.packets).toBeLessThan(1.4);
});
