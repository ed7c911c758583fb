/** How a gossip node relays wall clocks, and which of them vote on its time. */
import { expect, test } from "vitest";
import { HOUR_MS } from "../../core/kernel/index.ts";
import { clockIdOf } from "../anti-entropy/index.ts";
import { packClocks, relayedIn } from "./packed-clocks.ts";
import { ScriptedRelay } from "./test/scripted-relay.ts";
import { MAX_RELAYED_CLOCKS } from "./wire.ts";
import type { Clocks, PackedClocks } from "./wire.ts";

const among = (names: string) => new ScriptedRelay().create().join(names).run(5000).clear();
const sentTo = (node: ScriptedRelay, to: string) => node.clocksSent(to).flatMap(relayedIn);
const errorOf = ({ machine, wallMs, now }: ScriptedRelay) =>
  machine.antiEntropy.clusterMs(wallMs, now) - wallMs;

/** A neighbour with a new time sends its clock, and fresh readings of other nodes. */
function tell(
  node: ScriptedRelay,
  from: string,
  offMs: number,
  names: Iterable<string> = [],
  othersOffMs = offMs,
): ScriptedRelay {
  const own = { wallMs: node.wallMs + offMs, ageMs: 0 };
  const wallMs = node.wallMs + othersOffMs;
  const others = Array.from(names, (name) => ({ id: clockIdOf(name), wallMs, agoMs: 0 }));
  return node.receive(from, { type: "status", replicas: [], clocks: { own, others } });
}

function relayedTo(node: ScriptedRelay, to: string): string[] {
  const nameOf = (id: number) => [..."abcuvwxyz", "me"].find((name) => clockIdOf(name) === id);
  return node.clocksSent(to).map((clocks) =>
    relayedIn(clocks)
      .map(({ id }) => nameOf(id) ?? "?")
      .toSorted()
      .join(""),
  );
}

test("a new clock is relayed once, and a new neighbour gets all clocks", () => {
  const node = among("ab");
  expect(relayedTo(tell(node, "a", 0, ["x", "me"]).run(25), "b")).toEqual(["ax"]);
  expect(relayedTo(tell(node, "a", 0, "xy").run(25), "b")).toEqual(["y"]);
  expect(relayedTo(node.join("c"), "c")).toEqual(["axy"]);
});

test("all clocks are sent every five minutes, and every two seconds while a clock is wrong", () => {
  const node = tell(among("ab"), "a", 0, "x").run(25).clear();
  expect(relayedTo(node.run(300_000), "b")).toEqual(["ax"]);
  expect(relayedTo(tell(node, "a", 0, "x", HOUR_MS).run(7000), "b")).toEqual(Array(4).fill("ax"));
});

test("a large cluster relays the clocks with the lowest ids", () => {
  const node = among("a");
  const names = Array.from({ length: 120 }, (_, i) => `n${i}`);
  for (const half of [names.slice(0, 60), names.slice(60)]) tell(node, "a", 0, half);
  const lowest = ["a", ...names].map(clockIdOf).toSorted((one, other) => one - other);
  const sent = sentTo(node.join("b"), "b").map(({ id }) => id);
  expect(sent).toEqual(lowest.slice(0, MAX_RELAYED_CLOCKS));
});

test.for([
  ["xyz", 0],
  ["", HOUR_MS],
] as const)("with right clocks on %j, wrong neighbours move the time by %i ms", ([right, ms]) => {
  const node = among("abc");
  for (const name of "abc") tell(node, name, HOUR_MS, right, 0);
  expect(errorOf(node)).toBe(ms);
});

test("distant nodes that run at the same time form a majority", () => {
  expect(errorOf(tell(among("a"), "a", HOUR_MS, "xy"))).toBe(HOUR_MS);
});

test("distant nodes that have run one after the other form no majority", () => {
  const node = among("a");
  for (const job of "uvwxyz") tell(node.run(500), "a", 0, job, HOUR_MS);
  expect(errorOf(tell(node.run(500).join("b"), "b", HOUR_MS))).toBe(0);
});

test("the echo of a reading does not make it newer", () => {
  const node = among("a");
  const others = [{ id: clockIdOf("x"), wallMs: node.wallMs, agoMs: 0 }];
  for (const ms of [0, 10_000, 100_000]) {
    const own = { wallMs: node.run(ms).wallMs, ageMs: node.now };
    node.receive("a", { type: "status", replicas: [], clocks: { own, others } });
  }
  expect(sentTo(node.join("b"), "b")).toContainEqual({ ...others[0], agoMs: 110_000 });
});

test("a clock goes to no neighbour that has sent it, or has just had it", () => {
  const node = tell(tell(among("abc"), "a", 0, "xy"), "b", 0, "x").join("u");
  expect(relayedTo(node.run(25), "a")).toEqual(["b"]);
  expect(relayedTo(node, "b")).toEqual(["ay"]);
  expect(relayedTo(node, "c")).toEqual(["abxy"]);
  expect(relayedTo(node, "u")).toEqual(["abxy"]);
});

test("a clock that has jumped goes to the neighbour that has sent its former reading", () => {
  const node = tell(among("ab"), "a", 0, "x");
  tell(node.run(5), "b", 0, "x", HOUR_MS);
  expect(node.clocksSent("a")).toEqual([]);
  const sent = sentTo(node.run(20), "a");
  expect(sent.find(({ id }) => id === clockIdOf("x"))?.wallMs).toBe(node.wallMs - 20 + HOUR_MS);
});

test("a neighbour from before the node's first map gets the node's clock with that map", () => {
  const node = tell(new ScriptedRelay().join("a"), "a", 0).clear();
  expect(node.create().clocksSent("a")).toHaveLength(1);
});

test.for([
  [9, false],
  [10, true],
] as const)("a neighbour of release %i gets packed clocks: %s", ([release, isPacked]) => {
  const node = tell(among("a"), "a", 0, "x", -HOUR_MS).run(20);
  node.peers.setRelease(node.peer("b"), release);
  const [clocks] = node.join("b").clocksSent("b");
  const { others, packed } = clocks as Clocks;
  expect([packed !== undefined, others.length === 0]).toEqual([isPacked, isPacked]);
  const all = relayedIn(clocks as Clocks);
  expect(all).toContainEqual({ id: clockIdOf("x"), wallMs: node.wallMs - 20 - HOUR_MS, agoMs: 20 });
});

test("packed clocks vote, and incomplete ones are skipped", () => {
  const errorWith = (damage: Partial<PackedClocks>) => {
    const node = among("ab");
    const own = { wallMs: node.wallMs + HOUR_MS, ageMs: 0 };
    const clocks = [..."xyz"].map((name) => ({
      id: clockIdOf(name),
      wallMs: own.wallMs,
      agoMs: 0,
    }));
    const packed = { ...packClocks(clocks, own.wallMs), ...damage };
    node.receive("a", { type: "status", replicas: [], clocks: { own, others: [], packed } });
    return errorOf(node);
  };
  const damages = [{}, { ids: undefined }, { ids: new Uint8Array(5) }, { behindMs: [] }];
  expect(damages.map(errorWith)).toEqual([HOUR_MS, 0, 0, 0]);
});
