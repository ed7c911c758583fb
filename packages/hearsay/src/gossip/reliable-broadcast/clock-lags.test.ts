/** How a jump of the cluster's clock affects which messages count as history. */
import { describe, expect, test } from "vitest";
import { NO_LAGS, withLag } from "./clock-lags.ts";
import { markOf } from "./eviction-marks.ts";
import { NO_TALLY } from "./tally.ts";
import { rowOf, ScriptedNode, START, summaryOf } from "./test/scripted-node.ts";

const HOUR = 360_000;

describe("a node whose clock jumps", () => {
  test("tells the peer its latest stamp at once, and adds later jumps to the lag", () => {
    const node = new ScriptedNode();
    node.gossip("p", 1, START - 7);
    const outputs = node.hear(summaryOf({ time: START + HOUR, isFinal: true }));
    expect(outputs.only("summary").lags).toEqual([{ stamp: START - 7, ticks: HOUR }]);
    node.seedAnswers(START + HOUR + 100);
    expect(node.summary().lags).toEqual([{ stamp: START - 7, ticks: HOUR + 100 }]);
  });

  test("records no lag for a small jump, without messages, or before it has met the cluster", () => {
    const [small, empty] = [new ScriptedNode(), new ScriptedNode()];
    const joining = new ScriptedNode({ isJoining: true });
    for (const node of [small, joining]) node.publish();
    small.seedAnswers(START + 99);
    for (const node of [empty, joining]) node.seedAnswers(START + HOUR);
    for (const node of [small, empty, joining]) expect(node.summary().lags).toBeUndefined();
  });
});

describe("a node that knows only the time after a jump", () => {
  /** It started at `START` on the old clock, and is ten seconds old. */
  function newcomer(): ScriptedNode {
    const node = new ScriptedNode({ isJoining: true });
    node.runUntil(10_000);
    node.seedAnswers(START + HOUR + 1000);
    return node;
  }
  const lagOf = (stamp: number) =>
    summaryOf({ recent: NO_TALLY, lags: [{ stamp, ticks: HOUR }], isFinal: true });

  test("reports the evicted messages since its start, and passes on the lag", () => {
    const node = newcomer();
    node.gossip("p", 6, START + 500);
    node.hear(lagOf(START + 500));
    const marks = [markOf(1, 2, START - 100), markOf(3, 5, START + 1)];
    node.offer([rowOf("p", [1, 6], START + 500, ...marks)]);
    expect(node.runUntil(30_000).missed).toEqual(["3 of p"]);
    expect(node.summary().lags).toEqual([{ stamp: START + 500, ticks: HOUR }]);
  });

  test("reports a stored tally that turns out to reach beyond its start", () => {
    const node = newcomer();
    node.hear(summaryOf({ horizon: START + 1, old: { count: 1, hash: 1 } }));
    node.runUntil(20_000);
    expect(node.hear(lagOf(START + 500)).missed).toEqual(["some of anyone"]);
  });

  test.for([
    ["before its start", START - 100],
    ["in the future", START + 1001],
  ] as const)("keeps its start if the message of the lag was published %s", ([, stamp]) => {
    const node = newcomer();
    node.hear(lagOf(stamp));
    expect(node.summary().startStamp).toBe(START + HOUR);
  });
});

test("a lag replaces the lags that it covers, and the two most similar of five are merged", () => {
  const lagsOf = (...pairs: [stamp: number, ticks: number][]) =>
    pairs.map(([stamp, ticks]) => ({ stamp, ticks }));
  const four = lagsOf([100, 90], [200, 60], [300, 55], [400, 20]);
  expect(four.toReversed().reduce(withLag, NO_LAGS)).toEqual(four);
  expect(withLag(four, { stamp: 200, ticks: 50 })).toBe(four);
  expect(withLag(four, { stamp: 300, ticks: 70 })).toEqual(lagsOf([100, 90], [300, 70], [400, 20]));
  expect(withLag(four, { stamp: 500, ticks: 1 })).toEqual(
    lagsOf([100, 90], [295, 60], [400, 20], [500, 1]),
  );
});
