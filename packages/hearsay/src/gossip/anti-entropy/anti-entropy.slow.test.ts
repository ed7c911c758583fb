/** The machine: stores in a virtual cluster with packets, streams and losses. */
import { describe, expect, test } from "vitest";
import { text } from "../../core/codec/index.ts";
import { NO_PEER, RecordedEffects, Sfc32 } from "../../core/kernel/index.ts";
import type { Incarnation, Instant, PeerId } from "../../core/kernel/index.ts";
import { Membership } from "../swim/index.ts";
import { World } from "../../../../simulator/src/index.ts";
import type { WorldOptions } from "../../../../simulator/src/index.ts";
import { AntiEntropy } from "./index.ts";
import type {
  AntiEntropyCommand,
  AntiEntropyConfig,
  AntiEntropyEvent,
  Direction,
  HostedStore,
  StoreMaker,
} from "./index.ts";
import {
  KeyedComparison,
  KeyedStore,
  STRATEGIES,
} from "../../../../simulator/src/research/anti-entropy/index.ts";
import type {
  KeyedMutation,
  Strategy,
} from "../../../../simulator/src/research/anti-entropy/index.ts";
import { hostedLog, VersionLog } from "./test/version-log.ts";

const NAMES = ["a", "b", "c", "d", "e"];

/** A keyed store that compares by a strategy, or a log that travels in a direction. */
function makeStore(kind: string, name: string): HostedStore {
  if (!STRATEGIES.includes(kind as Strategy)) return hostedLog(name, kind as Direction);
  const store = new KeyedStore<string>({ origin: name, value: text(65_536) });
  return { store, comparison: new KeyedComparison(store, { strategy: kind as Strategy }) };
}

/** Above the ids that tests choose. */
let ids = 10_000;
const MACHINES = new WeakMap<World, Map<string, AntiEntropy>>();

/** Five members with anti-entropy. */
function formed(
  config: Partial<AntiEntropyConfig> = {},
  options: Partial<WorldOptions> = {},
): World {
  const world = new World({ seed: 7, network: { latencyMs: [1, 10] }, ...options });
  const machines = new Map<string, AntiEntropy>();
  MACHINES.set(world, machines);
  for (const name of NAMES) {
    world.add(name, {
      tenants: ({ address, peers, epoch, now }) => {
        const membership = new Membership({
          name,
          address,
          peers,
          tags: new Map(),
          config: { preset: "local" },
          firstIncarnation: epoch as Incarnation,
          now,
        });
        const make: StoreMaker = ({ kind }) => makeStore(kind, name);
        const { sampler } = membership;
        const machine = new AntiEntropy({ peers, sampler, epoch, make, config });
        machines.set(name, machine);
        return [membership, machine];
      },
    });
  }
  const addresses = [world.addressOf("a")];
  for (const name of NAMES.slice(1)) {
    world.command(name, "membership", { type: "join", id: 1, addresses } as never);
  }
  world.run(2000);
  return world;
}

function command(world: World, name: string, given: AntiEntropyCommand): void {
  world.command(name, "antiEntropy", given);
}

function open(
  world: World,
  store: string,
  kind: Direction | Strategy = "pushPull",
  names = NAMES,
): void {
  for (const name of names) command(world, name, { type: "open", id: ++ids, store, kind });
}

/** Returns the id of the command. */
function say(world: World, name: string, mutation: string, store = "log"): number {
  command(world, name, { type: "mutate", id: ++ids, store, mutation, wallMs: world.now });
  return ids;
}

function machineOf(world: World, name: string): AntiEntropy {
  return MACHINES.get(world)?.get(name) as AntiEntropy;
}

function contentsOf(world: World, name: string, store = "log"): string {
  return (machineOf(world, name).store(store) as VersionLog).contents;
}

/** How many different contents there are. */
function distinct(world: World, store = "log"): number {
  return new Set(NAMES.map((name) => contentsOf(world, name, store))).size;
}

function answer(world: World, id: number): AntiEntropyEvent | undefined {
  const events = world.events.map(({ event }) => event as unknown as AntiEntropyEvent);
  return events.find((event) => "id" in event && event.id === id);
}

describe("updates and rounds", () => {
  test("a change is everywhere at once, as long as nothing is lost", () => {
    const world = formed({ intervalMs: 60_000 });
    open(world, "log");
    const id = say(world, "a", "hello");
    world.run(200);
    expect(distinct(world)).toBe(1);
    expect(contentsOf(world, "e")).toBe("a: hello");
    expect(answer(world, id)).toEqual({ type: "mutated", id, store: "log", told: 3 });
  });

  test.each(["push", "pull", "pushPull"] as const)(
    "without pushed updates, rounds alone bring a change everywhere: %s",
    (direction) => {
      const world = formed({ newsFanout: 0, intervalMs: 100 });
      open(world, "log", direction);
      for (const name of NAMES) say(world, name, `hello-from-${name}`);
      expect(distinct(world)).toBe(5);
      world.run(3000);
      expect(distinct(world)).toBe(1);
    },
  );

  test.each(["bytes", "objects"] as const)(
    "what fits no packet goes over streams, in parts (%s)",
    (wire) => {
      const config = { newsFanout: 0, intervalMs: 200, maxWordsBytes: 16_384 };
      const world = formed(config, { wire });
      open(world, "log");
      for (let i = 0; i < 200; i++) say(world, "a", `${i} ${"x".repeat(500)}`);
      for (let i = 0; i < 200; i++) say(world, "b", `${i} ${"y".repeat(500)}`);
      world.run(5000);
      expect(distinct(world)).toBe(1);
      expect(contentsOf(world, "c").length).toBeGreaterThan(200_000);
    },
  );

  test("a digest that fits no packet is compared by its checksum first", () => {
    const world = formed({ intervalMs: 100, packetBytes: 200 });
    open(world, "log");
    for (let i = 0; i < 30; i++) open(world, `log-${i}`);
    const saved = new Map([...Array(40)].map((_, i) => [`origin-number-${i}`, ["x"]] as const));
    for (const name of NAMES) machineOf(world, name).store("log")?.restore(saved);
    world.run(1000);
    const before = world.stats("a").bytesSent;
    world.run(1000);
    // Ten rounds of 31 stores: far less than ten digests of 900 bytes each way would take.
    expect(world.stats("a").bytesSent - before).toBeLessThan(40_000);
    say(world, "b", "news for all");
    world.run(1000);
    expect(distinct(world)).toBe(1);
  });

  test("loss delays, and no more than that", () => {
    const network = { latencyMs: [1, 10], loss: 0.15 } as const;
    const world = formed({ intervalMs: 100 }, { network });
    open(world, "log");
    open(world, "other");
    for (let i = 0; i < 20; i++) say(world, NAMES[i % 5] as string, `text-${i}`);
    say(world, "c", "elsewhere", "other");
    world.run(10_000);
    expect([distinct(world), distinct(world, "other")]).toEqual([1, 1]);
    expect(contentsOf(world, "a").match(/text-/g)).toHaveLength(20);
  });

  test("a node without stores sleeps, and one that has not opened a store counts what it is told", () => {
    const world = formed({ intervalMs: 100 });
    expect(machineOf(world, "a").deadline).toBe(Infinity);
    open(world, "log", "pushPull", ["a", "b"]);
    say(world, "a", "hello");
    world.run(2000);
    expect(contentsOf(world, "b")).toBe("a: hello");
    expect(machineOf(world, "c").deadline).toBe(Infinity);
    expect(world.stats("c").drops["unknownStore"]).toBeGreaterThan(0);
    for (const name of ["a", "b"]) command(world, name, { type: "close", id: 99, store: "log" });
    expect(machineOf(world, "a").deadline).toBe(Infinity);
  });

  test("stores that no round holds take turns", () => {
    const world = formed({ intervalMs: 50, storesPerRound: 2, newsFanout: 0 });
    for (let i = 0; i < 7; i++) open(world, `s${i}`);
    for (let i = 0; i < 7; i++) say(world, "d", "hello", `s${i}`);
    world.run(5000);
    for (let i = 0; i < 7; i++) expect(distinct(world, `s${i}`)).toBe(1);
  });
});

describe("keyed stores", () => {
  test.each(STRATEGIES)(
    "are the same everywhere after losses, crashes and deletions: %s",
    (strategy) => {
      const config = { intervalMs: 200, newsFanout: 1, newsHops: 0, maxWordsBytes: 8192 };
      const network = { latencyMs: [1, 10], loss: 0.1 } as const;
      const world = formed(config, { network });
      open(world, "db", strategy);
      const mutate = (name: string, mutation: KeyedMutation<string>): void => {
        const wallMs = 1e12 + world.now;
        command(world, name, { type: "mutate", id: 1, store: "db", mutation, wallMs });
      };
      const keyed = (name: string) =>
        machineOf(world, name).store("db") as unknown as KeyedStore<string>;
      for (let i = 0; i < 300; i++) {
        const name = NAMES[i % 4] as string;
        mutate(name, { type: "set", key: `k${i % 250}`, value: `${i} `.padEnd(100, "x") });
        if (i % 10 === 0) mutate(name, { type: "delete", key: `k${i}` });
        if (i === 150) world.crash("e");
        if (i % 10 === 0) world.run(20);
      }
      world.run(6000);
      const contents = NAMES.slice(0, 4).map((name) =>
        JSON.stringify([...keyed(name).entries()].toSorted(([a], [b]) => (a < b ? -1 : 1))),
      );
      expect(new Set(contents).size).toBe(1);
      // Of 30 deletions, 5 were of keys that did not exist, and 5 keys were written again.
      expect([keyed("a").size, keyed("a").certificates.active]).toEqual([230, 25]);
    },
  );

  test("direct mail tells everybody at once, and nobody passes it on", () => {
    const config = { intervalMs: 60_000, newsFanout: Infinity, newsHops: 0 };
    const world = formed(config);
    open(world, "log");
    const id = say(world, "b", "hello");
    world.run(100);
    expect(answer(world, id)).toMatchObject({ told: 4 });
    expect(distinct(world)).toBe(1);
  });
});

describe("what the application is told", () => {
  test("of what a store refuses, of stores that are not there, of a comparison asked for", () => {
    const world = formed({ intervalMs: 60_000, maxStores: 1 });
    open(world, "log");
    const refused = say(world, "a", "nonsense");
    const silent = say(world, "a", "nothing");
    const unknown = say(world, "a", "hello", "nowhere");
    command(world, "a", { type: "open", id: 1000, store: "second", kind: "pushPull" });
    command(world, "a", { type: "open", id: 1001, store: "", kind: "pushPull" });
    command(world, "a", { type: "reconcile", id: 1002, store: "log" });
    expect(answer(world, refused)).toMatchObject({ type: "storeRefused", code: "ERR_OPTION" });
    expect(answer(world, silent)).toMatchObject({ type: "mutated", told: 0 });
    expect(answer(world, unknown)).toMatchObject({ type: "storeRefused", code: "ERR_OPTION" });
    expect(answer(world, 1000)).toMatchObject({ type: "storeRefused", code: "ERR_QUEUE_FULL" });
    expect(answer(world, 1001)).toMatchObject({ type: "storeRefused" });
    expect(answer(world, 1002)).toMatchObject({ type: "reconciling", peers: 1 });
  });
});

describe("hostile peers", () => {
  /** One machine, and a peer that can send it anything. */
  function alone(config: Partial<AntiEntropyConfig> = {}) {
    const effects = new RecordedEffects();
    const peer = 1 as PeerId;
    const sampler = { size: 1, sample: () => [peer] };
    const peers = { addressOf: () => "10.0.0.1:1" } as never;
    const make = (): ReturnType<typeof hostedLog> => hostedLog("me");
    const machine = new AntiEntropy({ peers, sampler, make, epoch: 0, config });
    const give = (input: Parameters<AntiEntropy["handle"]>[0]): void =>
      machine.handle(input, 0 as Instant, new Sfc32(1), effects as never);
    give({ type: "command", command: { type: "open", id: 1, store: "log", kind: "" } });
    const payload = new Uint8Array([0x97, 0xc3, 0xc3, 1, 2, 0xc0, 0xc0, 0xc2]);
    const hear = (step = 0, from = peer): void =>
      give({
        type: "message",
        message: { type: "comparison", parts: [{ store: "log", step, payload }] },
        from: "10.0.0.1:1" as never,
        peer: from,
        carrier: "datagram",
      });
    const drops = (): string[] =>
      effects.take().flatMap((effect) => (effect.type === "drop" ? [effect.reason] : []));
    return { machine, give, hear, drops, effects };
  }

  test("are answered so often in a round, and no oftener", () => {
    const { hear, drops } = alone({ maxAnswers: 10 });
    for (let i = 0; i < 25; i++) hear();
    expect(drops()).toEqual(Array(15).fill("tooManyAnswers"));
  });

  test("are told so much in a round, and no more", () => {
    const { hear, drops } = alone({ maxRoundBytes: 1024 });
    for (let i = 0; i < 100; i++) hear();
    const counted = drops();
    expect(counted.length).toBeGreaterThan(30);
    expect(new Set(counted)).toEqual(new Set(["overBudget"]));
  });

  test("cannot talk for ever, and unknown peers not at all", () => {
    const { hear, drops } = alone({ maxSteps: 10 });
    hear(9);
    hear(0, NO_PEER);
    expect(drops()).toEqual(["talkTooLong", "stranger"]);
  });

  test("cannot do more with malformed payloads than have them counted", () => {
    const { give, drops } = alone();
    const rng = new Sfc32(5);
    for (let i = 0; i < 2000; i++) {
      const payload = Uint8Array.from({ length: rng.below(30) }, () => rng.below(256));
      const message =
        i % 2 === 0
          ? ({ type: "comparison", parts: [{ store: "log", step: 0, payload }] } as const)
          : ({ type: "news", store: "log", hops: 3, delta: payload } as const);
      const from = "10.0.0.1:1" as never;
      give({ type: "message", message, from, peer: 1 as PeerId, carrier: "datagram" });
    }
    expect(drops().length).toBeGreaterThan(1000);
  });

  test("that send garbage over a stream are cut off", () => {
    const { give, drops } = alone({ maxWordsBytes: 2048 });
    const exchange = -1 as never;
    give({ type: "accepted", exchange, from: "10.0.0.1:1" as never });
    give({ type: "chunk", exchange, bytes: new Uint8Array([0, 1, 0, 0, 8, 101, 1]) });
    expect(drops()).toEqual(["tooLarge"]);
  });
});

test("a machine that was written out goes on where it stood, in the middle of a conversation", () => {
  const config = { newsFanout: 0, intervalMs: 100, maxWordsBytes: 4096 };
  const run = (renews: boolean): readonly [contents: string, events: number] => {
    const world = formed(config);
    open(world, "log");
    for (let i = 0; i < 100; i++) say(world, "a", `${i} ${"x".repeat(300)}`);
    for (let i = 0; i < 50; i++) {
      world.run(20);
      if (renews) world.renew(structuredClone);
    }
    const logged = world.events.filter(({ event }) => event.type === "logged");
    return [contentsOf(world, "e"), logged.length];
  };
  expect(run(true)).toEqual(run(false));
});
