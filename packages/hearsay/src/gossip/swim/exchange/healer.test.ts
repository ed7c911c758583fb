import { expect, test } from "vitest";
import { NEVER, parseAddress, Sfc32 } from "../../../core/kernel/index.ts";
import type { Address, ExchangeId, Instant, ProbeSeq } from "../../../core/kernel/index.ts";
import { LostMembers } from "../members/lost-members.ts";
import { Hands } from "../test/hands.ts";
import { memberNamed } from "../test/members.ts";
import { PingNumbers } from "../probing/ping-numbers.ts";
import { Healer } from "./healer.ts";

/** A healer with some alive members, rounds of 10 s, and two asked in each. */
function healerOf(alive: number, hasSeeds = false) {
  const lost = new LostMembers({ maxLost: 100, reconnectTimeoutMs: 3_600_000 });
  const lines: string[] = [];
  let exchange = 0;
  const config = {
    reconnectIntervalMs: 10_000,
    reconnectNodes: 2,
    probeIntervalMs: 1000,
    gossipIntervalMs: 200,
  };
  const healer = new Healer(config, {
    lost,
    hasSeeds,
    alive: () => alive,
    isAliveAt: (address) => address.startsWith("alive"),
    numbers: new PingNumbers(),
  });
  const rng = new Sfc32(1);
  const effects = {
    pingAt: (_: Address, name: string, ping: ProbeSeq) => lines.push(`ping ${name} as ${ping}`),
    openExchange: (address: Address) => {
      lines.push(`open ${address} as ${++exchange}`);
      return exchange as ExchangeId;
    },
    notify: () => lines.push("seeds wanted"),
    drop: (reason: string) => lines.push(`drop ${reason}`),
  };
  const scene = {
    now: 0 as Instant,
    healer,
    lose: (name: string) => {
      lost.add(memberNamed(name), scene.now);
      healer.reconsider(scene.now, rng);
    },
    /** Rings at the next deadline. */
    next: () => {
      scene.now = healer.deadline;
      return scene.tell(() => healer.handleTimeout(scene.now, rng, effects));
    },
    ack: (number: number) =>
      scene.tell(() => healer.handleAck(number as ProbeSeq, scene.now, effects)),
    exchanged: (number: number, failed: boolean) =>
      healer.handleExchanged(number as ExchangeId, failed, scene.now),
    seeds: (...addresses: string[]) =>
      scene.tell(() => healer.handleSeeds(addresses as Address[], rng, effects)),
    /** The exchanges that a call opens, and then the seeds that get an alive claim. */
    call: (...addresses: string[]) =>
      scene.tell(() => {
        const greeted = healer.callSeeds(addresses as Address[], rng, effects);
        lines.push(`greet ${greeted.join()}`);
      }),
    grow: () => alive++,
    tell: (act: () => void) => {
      lines.length = 0;
      act();
      return [...lines];
    },
  };
  healer.start(scene.now, rng);
  return scene;
}

test("some of the lost are pinged by name, and asked for their state when they answer", () => {
  const scene = healerOf(1);
  scene.lose("b");
  expect(scene.next()).toEqual(["ping b as 1"]);
  expect(scene.ack(7)).toEqual([]);
  expect(scene.ack(1)).toEqual(["open 10.0.0.1:7946 as 1"]);
  expect(scene.ack(1)).toEqual([]);
});

test("a second exchange follows after ten rounds of gossip, unless the first has failed", () => {
  const scene = healerOf(1);
  scene.lose("b");
  scene.next();
  scene.ack(1);
  const before = scene.now;
  scene.exchanged(1, false);
  expect(scene.next()).toEqual(["open 10.0.0.1:7946 as 2"]);
  expect(scene.now - before).toBe(2000);
  scene.exchanged(2, false);
  expect(scene.next()).toEqual(["ping b as 2"]);
  scene.ack(2);
  scene.exchanged(3, true);
  expect(scene.next()).toEqual(["ping b as 3"]);
});

test("an ack that comes later than a probe interval opens nothing", () => {
  const scene = healerOf(1);
  scene.lose("b");
  scene.next();
  scene.now = (scene.now + 1001) as Instant;
  expect(scene.ack(1)).toEqual(["drop lateAck"]);
});

test.each([
  ["as many lost as left: every interval", 3, "bcd", 10_000],
  ["one of ten: every tenth", 10, "b", 100_000],
  ["ten of fifty: as if there were eight", 40, "abcdefghij", 50_000],
  ["alone, and nobody lost: every interval", 0, "", 10_000],
  ["ten alive, and nobody lost: for the seeds' sake, as if one were", 10, "", 100_000],
])("%s, and half of that at least", (_, alive, names, intervalMs) => {
  const scene = healerOf(alive);
  for (const name of names) scene.lose(name);
  scene.next();
  for (let i = 0; i < 50; i++) {
    const before = scene.now;
    scene.next();
    expect(scene.now - before).toBeGreaterThanOrEqual(intervalMs / 2);
    expect(scene.now - before).toBeLessThanOrEqual(intervalMs);
  }
});

test("a loss brings the next round forward, but never below half an interval since the last", () => {
  const scene = healerOf(20);
  scene.next();
  const before = scene.now;
  for (let i = 0; i < 40; i++) scene.lose(`x${i}`);
  expect(scene.healer.deadline - before).toBeGreaterThanOrEqual(5000);
  expect(scene.healer.deadline - before).toBeLessThanOrEqual(15_000);
});

test("seeds are wanted in each round, and those asked that are no members", () => {
  const scene = healerOf(2, true);
  expect(scene.next()).toEqual(["seeds wanted"]);
  expect(scene.seeds("alive1", "alive2")).toEqual([]);
  expect(scene.seeds("alive1", "s1", "s2", "s3")).toHaveLength(2);
  expect(scene.seeds("s1")).toEqual(["open s1 as 3"]);
});

test("a call dials a missing seed, and greets it and a seed that seems alive", () => {
  const scene = healerOf(2, true);
  expect(scene.call("s1", "alive1")).toEqual(["open s1 as 1", "greet alive1,s1"]);
  expect(scene.call("s1", "alive1"), "the dial is in flight").toEqual(["greet alive1,s1"]);
  scene.exchanged(1, true);
  expect(scene.call("s1")).toEqual(["open s1 as 2", "greet s1"]);
});

test("a seed that answers without becoming a member is dialed again only if the cluster changes", () => {
  const scene = healerOf(2, true);
  scene.call("alias");
  scene.exchanged(1, false);
  expect(scene.call("alias")).toEqual(["greet alias"]);
  scene.grow();
  expect(scene.call("alias")).toEqual(["open alias as 2", "greet alias"]);
});

test("calls to many silent seeds stay small, and leave half of the exchanges free", () => {
  const scene = healerOf(20, true);
  const seeds = Array.from({ length: 70 }, (_, i) => [`s${i}`, `alive${i}`]).flat();
  const calls = Array.from({ length: 4 }, () => scene.call(...seeds));
  expect(calls.map((lines) => lines.length - 1)).toEqual([3, 3, 2, 0]);
  expect(calls.map((lines) => lines.at(-1)!.split(",").length)).toEqual([67, 67, 67, 67]);
});

test("sixteen exchanges may be under way", () => {
  const scene = healerOf(0, true);
  const opened = Array.from({ length: 9 }, () => scene.seeds("s1", "s2")).flat();
  expect(opened.filter((line) => line.startsWith("open"))).toHaveLength(16);
  expect(opened.slice(16)).toEqual(["drop tooManyExchanges", "drop tooManyExchanges"]);
  scene.exchanged(1, true);
  expect(scene.seeds("s1")).toEqual(["open s1 as 17"]);
});

test("who leaves asks for nobody any more", () => {
  const scene = healerOf(1, true);
  scene.lose("b");
  scene.next();
  scene.ack(1);
  scene.healer.stop();
  scene.exchanged(1, false);
  scene.lose("c");
  expect(scene.healer.deadline).toBe(NEVER);
  expect(scene.seeds("s1")).toEqual([]);
});

test("at most 16 exchanges with seeds are open, and a further one counts as dropped", () => {
  const hands = new Hands("a");
  const lines = Array.from({ length: 17 }, (_, i) =>
    hands.command("a", { type: "askSeeds", addresses: [parseAddress(`10.0.1.${i + 1}:7946`)] }),
  ).flat();
  expect(lines.filter((line) => line.startsWith("dial "))).toHaveLength(16);
  expect(lines.at(-1)).toBe("drop tooManyExchanges");
});
