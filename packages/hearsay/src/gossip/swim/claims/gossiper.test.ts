import { expect, test } from "vitest";
import { Sfc32 } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { fixedRng } from "../test/fixed-rng.ts";
import { memberNamed } from "../test/members.ts";
import { Gossiper } from "./gossiper.ts";

const at = (ms: number) => ms as Instant;

function gossiperOf(names: readonly string[], suspects = "") {
  const memberOf = (name: string) =>
    Object.assign(memberNamed(name), suspects.includes(name) && { state: "suspect" });
  const gossiper = new Gossiper(
    { gossipIntervalMs: 200, gossipNodes: 2 },
    {
      gossipTargets: (count) => names.slice(0, count).map(memberOf),
      randomAlive: () => names.map(memberOf).findLast(({ state }) => state === "alive"),
    },
  );
  gossiper.start(at(0), fixedRng);
  const tick = (ms: number) => {
    const lines: string[] = [];
    gossiper.handleTimeout(at(ms), fixedRng, {
      gossip: (target) => lines.push(`gossip ${target.name}`),
    });
    return [...lines, `sleep until ${gossiper.deadline}`];
  };
  return { gossiper, tick };
}

test("each interval some members receive updates", () => {
  const { tick } = gossiperOf(["b", "c", "d"]);
  expect(tick(0)).toEqual(["gossip b", "gossip c", "sleep until 200"]);
  expect(tick(199)).toEqual(["sleep until 200"]);
  expect(tick(200)).toEqual(["gossip b", "gossip c", "sleep until 400"]);
});

test("a tick without an alive target adds an alive member, if there is one", () => {
  const targetsWith = (suspects: string) => gossiperOf(["b", "c", "d"], suspects).tick(0);
  expect(targetsWith("b")).toEqual(["gossip b", "gossip c", "sleep until 200"]);
  expect(targetsWith("bc")).toEqual(["gossip b", "gossip c", "gossip d", "sleep until 200"]);
  expect(targetsWith("bcd")).toEqual(["gossip b", "gossip c", "sleep until 200"]);
});

test("missed ticks are not made up for", () => {
  const { tick } = gossiperOf(["b"]);
  expect(tick(5050)).toEqual(["gossip b", "sleep until 5250"]);
});

test("with no updates it sleeps, and with updates it goes on in step", () => {
  const { gossiper, tick } = gossiperOf(["b"]);
  expect(tick(50)).toEqual(["gossip b", "sleep until 250"]);
  gossiper.handleQueueChanged(false, at(60));
  expect(tick(60)).toEqual(["sleep until Infinity"]);
  expect(tick(3000)).toEqual(["sleep until Infinity"]);
  gossiper.handleQueueChanged(true, at(3100));
  expect(tick(3100)).toEqual(["sleep until 3250"]);
  expect(tick(3250)).toEqual(["gossip b", "sleep until 3450"]);
});

test("an update that comes at the moment of a tick goes with the next one", () => {
  const { gossiper, tick } = gossiperOf(["b"]);
  gossiper.handleQueueChanged(false, at(0));
  gossiper.handleQueueChanged(true, at(400));
  expect(tick(400)).toEqual(["sleep until 600"]);
});

test("an update that comes before the tick that was due is not late for it", () => {
  const { gossiper, tick } = gossiperOf(["b"]);
  expect(tick(0)).toEqual(["gossip b", "sleep until 200"]);
  gossiper.handleQueueChanged(false, at(10));
  gossiper.handleQueueChanged(true, at(20));
  expect(tick(20)).toEqual(["sleep until 200"]);
});

test("alone it stays silent", () => {
  expect(gossiperOf([]).tick(0)).toEqual(["sleep until 200"]);
});

test("nodes that start together do not gossip together", () => {
  const starts = new Set<number>();
  for (let seed = 0; seed < 50; seed++) {
    const { gossiper } = gossiperOf([]);
    gossiper.start(at(0), new Sfc32(seed));
    expect(gossiper.deadline).toBeLessThan(200);
    starts.add(gossiper.deadline);
  }
  expect(starts.size).toBeGreaterThan(20);
});
