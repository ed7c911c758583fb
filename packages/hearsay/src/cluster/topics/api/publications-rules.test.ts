/** The rules of `Publications`. The test plays the clock, the protocols and the receivers. */
import { describe, expect, test } from "vitest";
import type { Delivery } from "../../../gossip/topic/api/topic-options.ts";
import type { PublishBatch } from "../protocol/index.ts";
import { Publications } from "./publications.ts";

function scripted() {
  const timers = new Set<{ at: number; callback: () => void }>();
  const lines: string[] = [];
  const state = {
    now: 0,
    blocked: new Set<string>(),
    joined: undefined as Promise<void> | undefined,
    rumorsLeaveAt: 0,
    flushes: [] as (() => void)[],
    onDelivered: (): unknown => undefined,
  };
  const wake = (at: number, callback: () => void) => {
    const timer = { at, callback };
    timers.add(timer);
    return () => timers.delete(timer);
  };
  const record = (tenant: string, command: Partial<PublishBatch> & { ticket?: number }) => {
    const { type, topic, number, count, payloads, trace, ticket } = command;
    const words = [tenant, type, topic, number, count && `x${count}`, payloads?.length, trace];
    lines.push([...words, ticket].filter(Boolean).join(" "));
  };
  const node = {
    epoch: 1,
    directory: { isComplete: true },
    machine: { isCongested: false, isWaitedFor: () => true, unflushed: () => ["b", "other"] },
    pubSub: {
      name: "",
      mustWait: (topic: string) => state.blocked.has(topic),
      mustWaitForReaders: () => false,
      receivers: () => new Set(["b", "flushed"]),
      isRefused: () => false,
    },
    broadcast: {
      canFlood: true,
      hasOverlayMember: () => true,
      maxPayloadBytes: () => 1 << 20,
      rumorsLeaveAt: () => (state.rumorsLeaveAt > state.now ? state.rumorsLeaveAt : undefined),
      view: () => ({ neighbours: [{ name: "c" }] }),
    },
    driver: {
      command: record,
      post: (_: string, command: PublishBatch) => record("posted", command),
      whenCaughtUp: (callback: () => void) => callback(),
    },
  };
  const flush = (member: string) => {
    lines.push(`flush ${member}`);
    return new Promise<void>((resolve) => state.flushes.push(resolve));
  };
  const publications = new Publications(
    "a",
    { clock: { now: () => state.now, wake } } as never,
    { running: node, need: () => node, firstJoin: () => state.joined } as never,
    { flush } as never,
    () => state.onDelivered(),
  );
  const publish = (topic: string, bytes = 1, delivery: Delivery = "tree", trace?: string) =>
    publications.publish(topic, new Uint8Array(bytes), { delivery } as never, trace);
  const startFlush = (topic?: string) =>
    void publications.flush(topic).then(() => lines.push("done"));
  /** Describes the effects up to the end of the next `ms`. */
  const run = async (ms = 0): Promise<string[]> => {
    for (const end = state.now + ms; ;) {
      await new Promise((resolve) => setImmediate(resolve));
      const [timer] = [...timers].filter(({ at }) => at <= end).toSorted((a, b) => a.at - b.at);
      state.now = timer?.at ?? end;
      if (timer === undefined) return lines.splice(0).filter((line) => line !== "wake");
      timers.delete(timer);
      timer.callback();
    }
  };
  return { publications, node, state, timers, lines, publish, startFlush, run };
}

describe("a batch", () => {
  test("holds the consecutive messages of one topic and trace, after one wake", async () => {
    const { publications, publish, run, lines } = scripted();
    for (const topic of ["t", "t", "u"]) void publish(topic);
    void publish("u", 1, "tree", "trace");
    expect([lines.filter((line) => line === "wake").length, publications.count]).toEqual([1, 4]);
    expect(await run()).toEqual([
      "posted publish t 1 x2 4",
      "posted publish u 3 x1 2",
      "publish u 4 x1 2 trace",
    ]);
  });

  test("ends at 1,024 messages or 62 KiB, and a larger message travels alone", async () => {
    const { publish, run } = scripted();
    for (let i = 0; i < 1025; i++) void publish("t");
    expect(await run()).toEqual(["posted publish t 1 x1024 2048", "publish t 1025 x1 2"]);
    for (const bytes of [31_741, 31_741, 0]) void publish("t", bytes);
    void publish("t", 1 << 20, "tree", "trace that does not fit");
    expect(await run()).toEqual([
      "publish t 1026 x2 63488",
      "posted publish t 1028 x1 1",
      "publish t 1029 x1 1048579",
    ]);
  });

  test("only names consecutive messages that have left another way", async () => {
    const { publications, publish, run } = scripted();
    void publish("t");
    for (const number of [2, 3, 5]) publications.name({ topic: "t", epoch: 1, number } as never);
    expect(await run()).toEqual([
      "posted publish t 1 x1 2",
      "posted publish t 2 x2",
      "publish t 5 x1",
    ]);
  });
});

describe("the queue", () => {
  test("keeps the order of a topic, delays no other topic, and polls every 200 ms", async () => {
    const { publications, publish, run, state, timers } = scripted();
    state.blocked.add("t").add("u");
    const waiting = [publish("t", 1), publish("u", 2)];
    state.blocked.delete("u");
    waiting.push(publish("u", 3));
    expect([publish("v"), publications.count]).toEqual([undefined, 4]);
    expect(await run(199)).toEqual(["publish v 1 x1 2"]);
    expect(await run(1)).toEqual(["publish u 2 x2 7"]);
    state.blocked.clear();
    expect(await run(200)).toEqual(["publish t 4 x1 2"]);
    await Promise.all(waiting);
    expect([timers.size, publish("t")]).toEqual([0, undefined]);
  });

  test("sends each message once if a subscriber publishes during a release", async () => {
    const { publications, publish, run, state } = scripted();
    state.blocked.add("t");
    void publish("t");
    state.blocked.clear();
    state.onDelivered = () => {
      if (publications.count < 3) void publish("t", 2);
      publications.release();
    };
    publications.release();
    expect(await run()).toEqual(["publish t 1 x2 5"]);
  });

  test("waits for the first attempt to join", async () => {
    const { publish, run, state } = scripted();
    const attempt = new Promise<void>((resolve) => state.flushes.push(resolve));
    state.joined = attempt.then(() => (state.joined = undefined));
    void publish("t");
    expect(await run(5000)).toEqual([]);
    state.flushes[0]!();
    expect(await run()).toEqual(["publish t 1 x1 2"]);
  });

  test("holds a rumor while the links are congested", async () => {
    const { publish, run, node } = scripted();
    node.machine.isCongested = true;
    void publish("t", 1, "rumor");
    expect(await run(200)).toEqual([]);
    node.machine.isWaitedFor = () => false;
    expect(await run(200)).toEqual(["rumor publish t"]);
  });

  test("holds floods for two seconds each time that the overlay has no link", async () => {
    const { publish, run, node } = scripted();
    for (let round = 0; round < 2; round++) {
      node.broadcast.canFlood = false;
      void publish("t", 1, "flood");
      expect([await run(1999), await run(1)]).toEqual([[], ["flood publish t"]]);
      expect(publish("t", 1, "flood")).toBeUndefined();
      node.broadcast.canFlood = true;
      void publish("t", 1, "flood");
      expect(await run()).toHaveLength(2);
    }
  });

  test("refuses more than 64 MiB, and counts only the bytes that still wait", async () => {
    const { publications, publish, state } = scripted();
    state.blocked.add("t").add("u");
    const waiting = Array.from({ length: 63 }, () => publish("t", 1 << 20));
    void publish("u", 1 << 20);
    await expect(publish("t")).rejects.toMatchObject({ code: "ERR_QUEUE_FULL" });
    state.blocked.delete("u");
    publications.release();
    waiting.push(publish("t", 1 << 20));
    publications.close(new Error("closed"));
    await Promise.all(waiting.map((one) => expect(one).rejects.toThrow("closed")));
  });

  test("leaves no timer and no waiting hand-over when it closes", async () => {
    const { publications, publish, startFlush, run, node, state, timers } = scripted();
    state.blocked.add("t");
    node.broadcast.canFlood = false;
    node.machine.unflushed = () => [];
    const waiting = Promise.allSettled([publish("t"), publish("u", 1, "flood")]);
    startFlush();
    publications.close(new Error("closed"));
    await waiting;
    expect([timers.size, (await run()).at(-1)]).toEqual([0, "done"]);
  });
});

describe("a hand-over", () => {
  test("does nothing at a node that has never published", async () => {
    const { startFlush, run } = scripted();
    startFlush();
    expect(await run()).toEqual(["done"]);
  });

  test("waits for the queue, the directory, the direct receivers and the multicast", async () => {
    const { publications, publish, startFlush, run, node, state } = scripted();
    state.blocked.add("t").add("u");
    node.directory.isComplete = false;
    for (const topic of ["t", "u"]) void publish(topic);
    startFlush("t");
    expect(await run()).toEqual([]);
    state.blocked.delete("t");
    expect(await run(200)).toEqual(["publish t 1 x1 2"]);
    node.directory.isComplete = true;
    publications.onSettled();
    expect([await run(), publications.awaited]).toEqual([["drain t", "flush b"], ["b"]]);
    state.flushes[0]!();
    expect([await run(), publications.awaited]).toEqual([["handOver t 1"], []]);
    publications.onHandedOver(2);
    expect(await run()).toEqual([]);
    publications.onHandedOver(1);
    expect(await run()).toEqual(["done"]);
  });

  test("sends the open batch first, and flushes the neighbours once rumors have left", async () => {
    const { publications, publish, startFlush, run, node, state } = scripted();
    node.machine.unflushed = () => [];
    state.rumorsLeaveAt = 100;
    void publish("t", 1, "rumor");
    void publish("u");
    startFlush();
    expect(await run(100)).toEqual(["rumor publish t", "publish u 1 x1 2", "drain", "handOver 1"]);
    publications.onHandedOver(1);
    expect(await run(1)).toEqual(["flush c"]);
    state.flushes[0]!();
    expect(await run()).toEqual(["done"]);
    startFlush();
    expect(await run(100)).toEqual(["drain", "handOver 2"]);
  });
});
