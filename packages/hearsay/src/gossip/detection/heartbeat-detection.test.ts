/** One node's reactions to valid and invalid messages from its peers. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sized } from "../../../../../scripts/gate.mjs";
import { Scripted } from "../../core/composition/test/scripted.ts";
import { channelBit, DecodeError } from "../../core/kernel/index.ts";
import type { PeerId } from "../../core/kernel/index.ts";
import { writePlain } from "../../core/recording/index.ts";
import type { DetectionOptions } from "./config.ts";
import type { JudgementEvent } from "./events.ts";
import { HeartbeatDetection } from "./heartbeat-detection.ts";
import { HEARTBEAT_CHANNEL, HEARTBEAT_MESSAGES, LARGEST_HEARTBEAT } from "./wire.ts";
import type { Heartbeat, HeartbeatMessage } from "./wire.ts";

const EPOCH = 1_700_000_000;

class Bench extends Scripted<HeartbeatDetection> {
  readonly ids: PeerId[];
  protected override channels = channelBit(HEARTBEAT_CHANNEL);
  protected override carrier = "datagram" as const;

  constructor(members: readonly string[], config: DetectionOptions = {}, epoch = EPOCH) {
    super();
    this.ids = members.map((name) => this.peer(name));
    const sampler = this.viewOf(() => members);
    this.machine = new HeartbeatDetection({
      name: "self",
      epoch,
      peers: this.peers,
      sampler,
      config,
    });
    this.start().up(...members);
  }

  heartbeats(...entries: (readonly [name: string, heartbeat: number])[]): this {
    const list = entries.map(([name, heartbeat]): Heartbeat => ({ name, heartbeat }));
    return this.receive("a", { type: "heartbeats", entries: list });
  }

  get told(): string[] {
    const judgements = this.eventsOf("judgement") as JudgementEvent[];
    return judgements.map(({ state, name }) => `${state} ${name}`);
  }

  protected override finishStep(): void {
    this.peers.sweep();
  }
}

test("the first word of a table is our own heartbeat, one more in each round", () => {
  const bench = new Bench(["a"]);
  bench.heartbeats(["a", EPOCH + 3]);
  expect(bench.runUntil(3000).messages).toEqual(
    [1, 2, 3].map((round) => ({
      type: "heartbeats",
      entries: [
        { name: "self", heartbeat: EPOCH + round },
        { name: "a", heartbeat: EPOCH + 3 },
      ],
    })),
  );
});

test("a node whose clock is behind the beginning of time begins with none", () => {
  const bench = new Bench(["a"], {}, -3600);
  const sent = bench.runUntil(1000).effectsOf("send")[0];
  expect(sent).toMatchObject({ message: { entries: [{ name: "self", heartbeat: 1 }] } });
});

test("each judgement is one event", () => {
  const bench = new Bench(["a"], { detector: "gems", intervalMs: 1000, failMs: 5000 });
  bench.heartbeats(["a", EPOCH + 1]);
  const { events } = bench.step(() => bench.runUntil(20_000).heartbeats(["a", EPOCH + 9]));
  const facts = { detector: "gems", name: "a" };
  expect(events).toMatchObject([
    { type: "judgement", state: "suspected", ...facts, reason: { type: "silent" } },
    { type: "judgement", state: "alive", ...facts, reason: { type: "heard" } },
  ]);
});

test("a silent member has failed after T_fail, is told of no more, and is restored by a newer heartbeat", () => {
  const bench = new Bench(["a", "b"], { detector: "heartbeat", failMs: 5000 });
  bench.heartbeats(["a", EPOCH], ["b", EPOCH]);
  bench.runUntil(4000);
  bench.heartbeats(["b", EPOCH + 4]);
  expect(bench.runUntil(6500).told).toEqual(["failed a"]);
  const last = bench.messages.at(-1);
  expect(JSON.stringify(last)).not.toContain('"a"');
  expect(bench.heartbeats(["a", EPOCH]).told).toEqual([]);
  expect(bench.heartbeats(["a", EPOCH + 6]).told).toEqual(["alive a"]);
  expect(bench.machine.judgement("a", bench.now)).toMatchObject({ state: "alive", silentMs: 0 });
});

test("heartbeats of unknown peers, of nobody's and far ahead of all are counted and change nothing", () => {
  const bench = new Bench(["a"]);
  bench.heartbeats(["a", EPOCH]);
  const before = bench.machine.save();
  expect(bench.heartbeats(["nobody", EPOCH]).drops).toEqual(["unknownMember"]);
  expect(bench.heartbeats(["a", LARGEST_HEARTBEAT]).drops).toEqual(["farAhead"]);
  const entries = [{ name: "a", heartbeat: EPOCH + 9 }];
  expect(bench.receive(undefined, { type: "heartbeats", entries }).drops).toEqual(["stranger"]);
  expect(bench.machine.save()).toEqual(before);
});

test("who is said to be further than it is goes beyond it", () => {
  const bench = new Bench(["a"]);
  bench.heartbeats(["self", EPOCH + 1000]);
  const sent = bench.runUntil(1000).effectsOf("send")[0];
  expect(sent).toMatchObject({
    message: { entries: [{ name: "self", heartbeat: EPOCH + 1001 }] },
  });
});

test("who begins anew behind its earlier life is told how far it was, and nobody else is", () => {
  const bench = new Bench(["a", "b"]);
  bench.heartbeats(["a", EPOCH + 50], ["b", EPOCH + 50]);
  expect(bench.heartbeats(["a", EPOCH + 10]).effects).toMatchObject([
    { type: "send", message: { entries: [{ name: "a", heartbeat: EPOCH + 50 }] } },
  ]);
  expect(bench.heartbeats(["b", EPOCH + 10]).effects).toEqual([]);
});

test.each([0, EPOCH])(
  "clocks that are wrong by decades make nobody silent: ours shows %i",
  (epoch) => {
    const bench = new Bench(["a"], { intervalMs: 10 }, epoch);
    const [low, high] = [5, 100 * EPOCH];
    expect(bench.heartbeats(["a", low]).drops).toEqual([]);
    // It was started again, with the right time; and an earlier run of this node had the high one,
    // too.
    expect(bench.heartbeats(["a", high], ["self", high]).drops).toEqual([]);
    expect(bench.machine.judgement("a", bench.now)).toMatchObject({ heartbeat: high });
    const sent = bench.runUntil(10).effectsOf("send")[0];
    expect(sent).toMatchObject({ message: { entries: [{ heartbeat: high + 1 }, {}] } });
  },
);

test("a table larger than a packet goes in several, and of too many others go in each round", () => {
  const names = Array.from({ length: 100 }, (_, i) => `member-${i}`);
  const bench = new Bench(names, { packetBytes: 512, maxPackets: 2 });
  bench.heartbeats(...names.map((name) => [name, EPOCH] as const));
  const reported = new Set<string>();
  for (let round = 1; round <= 5; round++) {
    const sent = bench.runUntil(1000 * round).messages;
    expect(sent).toHaveLength(2);
    for (const message of sent) {
      const type = HEARTBEAT_MESSAGES.find((one) => one.type === message.type)!;
      expect(type.sizeOf(message)).toBeLessThanOrEqual(512);
      if (message.type !== "heartbeats") continue;
      expect(message.entries[0]?.name).toBe("self");
      for (const { name } of message.entries) reported.add(name);
    }
  }
  expect(reported.size).toBe(101);
});

test("who has left is forgotten at once, who failed when T_cleanup is over, and nobody holds their peers", () => {
  const bench = new Bench(["a", "b"], { detector: "heartbeat", failMs: 5000 });
  bench.heartbeats(["a", EPOCH], ["b", EPOCH]);
  bench.down("a", "left");
  bench.down("b", "failed");
  // Membership can forget a crashed member before this detector has judged it.
  bench.down("b", "forgotten");
  expect(bench.machine.judgements(bench.now).map(({ name }) => name)).toEqual(["b"]);
  expect(bench.runUntil(9000).told).toEqual(["failed b"]);
  expect(bench.machine.judgement("b", bench.now)?.state).toBe("failed");
  bench.runUntil(13_000);
  expect(bench.machine.judgements(bench.now)).toEqual([]);
  for (const peer of bench.ids) bench.peers.release(peer);
  bench.peers.sweep();
  expect(bench.peers.size).toBe(0);
});

test("members that do not speak heartbeats are not watched", () => {
  const bench = new Bench([]);
  const peer = bench.peer("old");
  bench.signal("peerUp", "old");
  expect(bench.machine.judgements(bench.now)).toEqual([]);
  bench.peers.setChannels(peer, channelBit(HEARTBEAT_CHANNEL));
  bench.signal("channelsLearnt", "old");
  expect(bench.machine.judgements(bench.now)).toHaveLength(1);
});

test("gems: suspicions need every voter, and the word of one is not enough", () => {
  const bench = new Bench(["a", "b", "c"], { detector: "gems", failMs: 3000 });
  bench.heartbeats(["a", EPOCH], ["b", EPOCH], ["c", EPOCH]);
  // A node does not accept a decision about a member from which it still receives heartbeats.
  const decision: HeartbeatMessage = {
    type: "suspicions",
    suspects: [],
    rows: [],
    decided: ["c"],
  };
  expect(bench.receive("a", decision).told).toEqual([]);
  const keep = (): void =>
    void bench.heartbeats(["a", EPOCH + bench.now], ["b", EPOCH + bench.now]);
  for (let ms = 1000; ms <= 5000; ms += 1000) {
    bench.runUntil(ms);
    keep();
  }
  expect(bench.machine.judgement("c", bench.now)?.state).toBe("suspected");
  const row = (by: string, bits: number, stamp = EPOCH): HeartbeatMessage => ({
    type: "suspicions",
    suspects: ["c"],
    rows: [{ by, stamp, bits: Uint8Array.of(bits) }],
    decided: [],
  });
  expect(bench.receive("a", row("a", 1)).told).toEqual([]);
  expect(bench.receive("a", row("a", 0, EPOCH + 1)).told).toEqual([]);
  expect(bench.receive("a", row("b", 1)).told).toEqual([]);
  expect(bench.receive("a", row("a", 1)).told).toEqual([]);
  expect(bench.receive("a", row("a", 1, EPOCH + 2)).told).toEqual(["failed c"]);
});

const anyName = fc.constantFrom("self", "a", "b", "nobody", "");
const anyNumber = fc.oneof(fc.nat(), fc.constant(EPOCH), fc.integer({ min: 0, max: 2 ** 52 }));
const anyMessage: fc.Arbitrary<HeartbeatMessage> = fc.oneof(
  fc.record({
    type: fc.constant("heartbeats" as const),
    entries: fc.array(fc.record({ name: anyName, heartbeat: anyNumber })),
  }),
  fc.record({
    type: fc.constant("suspicions" as const),
    suspects: fc.array(anyName),
    rows: fc.array(
      fc.record({
        by: anyName,
        stamp: anyNumber,
        bits: fc.option(fc.uint8Array({ maxLength: 32 }), { nil: undefined }),
      }),
    ),
    decided: fc.array(anyName),
  }),
);

test("whatever peers say, nothing throws, and nothing is kept of those who are no members", async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom("heartbeat", "phi", "gems"),
      fc.array(fc.tuple(anyMessage, fc.nat(5000))),
      (detector, transcript) => {
        const bench = new Bench(["a", "b"], { detector });
        for (const [message, ms] of transcript) {
          bench.runUntil(bench.now + ms);
          bench.receive("a", message);
        }
        bench.runUntil(bench.now + 60_000);
        const kept = writePlain(bench.machine.save());
        expect(kept).not.toContain("nobody");
        expect(kept.length).toBeLessThan(4000 + 100 * transcript.length);
      },
    ),
    { numRuns: sized(50, 200) },
  );
});

test("what is written is read, and any other bytes are malformed or a message", async () => {
  await fc.assert(
    fc.property(anyMessage, fc.uint8Array({ maxLength: 100 }), (message, noise) => {
      const type = HEARTBEAT_MESSAGES.find((one) => one.type === message.type)!;
      const bytes = new Uint8Array(type.sizeOf(message));
      const end = type.encodeInto(message, bytes, 0);
      expect(end).toBe(bytes.length);
      const decoded = type.decode(bytes, type.prefix.length, end);
      expect(decoded).toEqual(message);
      for (const one of HEARTBEAT_MESSAGES) {
        try {
          one.decode(noise, 0, noise.length);
        } catch (error) {
          expect(error).toBeInstanceOf(DecodeError);
        }
      }
    }),
  );
});

test.each([
  { detector: "swim" },
  { intervalMs: 1 },
  { fanout: 0 },
  { failMs: 1.5 },
  { majority: 1 },
  { packetBytes: 10 },
  { maxPackets: 0 },
  { phi: { threshold: -1 } },
])("%j is refused", (config) => {
  expect(() => new Bench([], config as never)).toThrow(
    expect.objectContaining({ code: "ERR_OPTION" }),
  );
});
