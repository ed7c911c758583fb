/** The limits that no small cluster reaches, and messages that no correct peer sends. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { PeerTable } from "../../core/composition/index.ts";
import { DecodeError, encode, RecordedEffects, Sfc32 } from "../../core/kernel/index.ts";
import type { Address, Instant, Message, TenantInput } from "../../core/kernel/index.ts";
import { Plumtree } from "../plumtree/plumtree.ts";
import { GREATEST_STAMP } from "../broadcast/publication.ts";
import { resolveRepairConfig } from "../repair/config.ts";
import { KnownPeers } from "../peer-finder/index.ts";
import { FixedFindings } from "../peer-finder/test/fixed-findings.ts";
import { ReliableBroadcast } from "./reliable-broadcast.ts";
import { MAX_NUMBER_RANGES } from "./wire.ts";

const ADDRESS = "10.0.0.2:7946" as Address;

function node(maxOrigins = 4) {
  const peers = new PeerTable();
  const peer = peers.intern("peer", ADDRESS);
  const machine = new ReliableBroadcast(new Plumtree({ name: "self", epoch: 1 }), {
    origin: "self",
    peers,
    overlay: "hyparview",
    view: { size: 1, sample: () => [peer] },
    known: new KnownPeers({
      peers,
      view: { members: [peer] },
      remembered: () => [],
      findings: () => new FixedFindings(),
    }),
    isStandalone: false,
    repair: resolveRepairConfig({ maxOrigins, maxCount: 8 }),
    frameBytes: 1 << 20,
    wallMs: 1000,
    now: 0 as Instant,
  });
  const [effects, rng] = [new RecordedEffects(), new Sfc32(1)];
  let now = 0;
  /** Returns the events. Each message that the machine sends must be readable. */
  const handle = (input: object, afterMs = 0) => {
    machine.handle(input as TenantInput<Message, never>, (now += afterMs) as Instant, rng, effects);
    return effects.take().flatMap((effect) => {
      if (effect.type === "sendLinked") recode(effect.message);
      return effect.type === "notify" ? [effect.event] : [];
    });
  };
  const recode = (message: Message) => {
    const type = machine.wire.messages.find((one) => one.type === message.type)!;
    const bytes = encode(type, message);
    return type.decode(bytes, type.prefix.length, bytes.length);
  };
  const receive = (message: object) =>
    handle({ type: "message", message, from: ADDRESS, peer, carrier: "link" });
  const gossip = (origin: string, number: number, stamp: number) =>
    receive({
      type: "gossip",
      origin,
      epoch: 1,
      number,
      topic: "t",
      hops: 1,
      payload: undefined,
      tree: "",
      askAfterMs: 0,
      stamp,
    });
  handle({ type: "start" });
  handle({ type: "linkUp", peer });
  return { machine, handle, recode, receive, gossip };
}

test("a flood of publishers is bounded, and a forgotten one's message is dropped with one report", () => {
  const { machine, gossip, handle } = node();
  for (let i = 0; i < 10_000; i++)
    expect(gossip(`p${i}`, 1, 100 + i)).toMatchObject([{ type: "delivered" }]);
  expect(machine.log.size).toBeLessThanOrEqual(4 + 4096 + 1);
  expect(gossip("p1", 1, 101)).toEqual([
    { type: "messagesMissed", origin: "p1", count: undefined },
  ]);
  expect(gossip("p1", 1, 101)).toEqual([]);
  expect(gossip("p1", 2, 20_000)).toMatchObject([{ type: "delivered" }]);
  expect(gossip("p1", 1, 101)).toEqual([]);
  handle({ type: "timeout" }, 61_000);
  expect(machine.log.size).toBe(4 + 1);
});

test("a publisher with too many gaps loses the oldest, with a report", () => {
  const { gossip } = node();
  for (let i = 0; i < MAX_NUMBER_RANGES; i++) expect(gossip("p", 1 + 3 * i, 100)).toHaveLength(1);
  expect(gossip("p", 1 + 3 * MAX_NUMBER_RANGES, 100)).toMatchObject([
    { type: "delivered" },
    { type: "messagesMissed", origin: "p", count: 2 },
  ]);
  expect([gossip("p", 2, 100).length, gossip("p", 5, 100).length]).toEqual([0, 1]);
});

test("an evicted message is not given up while a slow link still brings older messages", () => {
  const reportedAfter = (backlog: number) => {
    const { gossip, handle, receive } = node();
    const marks = [{ first: 1, last: 1, firstStamp: 100, lastStamp: 100 }];
    const rows = [{ origin: "p", epoch: 1, numbers: [1, 1], stamp: 100, marks }];
    receive({ type: "offer", ticket: 1, fetches: false, closing: "", unconfirmedSince: 0, rows });
    for (let seconds = 1; ; seconds++) {
      if (handle({ type: "timeout" }, 1000).length > 0) return seconds;
      if (seconds <= backlog) gossip("q", seconds, 100);
    }
  };
  expect([0, 40, Infinity].map(reportedAfter)).toEqual([11, 51, 131]);
});

test("a peer's row cannot move the stamps of this node's messages into the future", () => {
  const { handle, receive } = node();
  const rows = [{ origin: "self", epoch: 1, numbers: [], stamp: GREATEST_STAMP, marks: [] }];
  receive({ type: "offer", ticket: 1, fetches: false, closing: "", unconfirmedSince: 0, rows });
  const command = { type: "publish", topic: "t", payload: new Uint8Array(1) };
  expect(handle({ type: "command", command })).toMatchObject([{ type: "delivered", stamp: 100 }]);
});

test("a tally that was taken from a peer stays readable when it grows", () => {
  const { handle, receive } = node();
  const [recent, old] = [0, 0xffff_ffff_ffff].map((count) => ({ count, hash: 0 }));
  const summary = { type: "summary", time: 0, cutoff: 0, startStamp: 0, lostUntil: 0, recent, old };
  const command = { type: "publish", topic: "t", payload: new Uint8Array(1) };
  for (let i = 0; i < 2; i++) handle({ type: "command", command });
  receive({ ...summary, horizon: 5000, isFinal: true });
  expect(() => receive({ ...summary, horizon: 0, isFinal: false })).not.toThrow();
});

test("no message of a peer makes the node throw, repeat a delivery or send what cannot be read", async () => {
  const number = fc.constantFrom(0, 1, 2, 3, 9, 0xffff_ffff);
  const stamp = fc.constantFrom(0, 1, 100, 101, 5000, GREATEST_STAMP / 2, GREATEST_STAMP);
  const any = fc.constantFrom(-1, 0, 1, 5, 5, 0xffff_ffff_ffff, Number.MAX_SAFE_INTEGER);
  const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 3 });
  const id = { origin: fc.constantFrom("a", "b", "self"), epoch: fc.constantFrom(0, 1) };
  const numbers = fc.constantFrom([], [1, 1], [1, 3], [2, 2, 9, 9], [1, 0xffff_ffff], [3, 1]);
  const marks = few(
    fc.record({ first: number, last: number, firstStamp: stamp, lastStamp: stamp }),
  );
  const rows = few(fc.record({ ...id, numbers, stamp, marks }));
  const tally = { count: any, hash: number };
  const ranges = few(fc.record({ from: any, to: any, ...tally }));
  const [ticket, flag] = [fc.constantFrom(1, 2, 3, 4), fc.boolean()];
  const typed = (type: string, fields: Record<string, fc.Arbitrary<unknown>>) =>
    fc.record({ type: fc.constant(type), ...fields });
  const payload = {
    topic: fc.constant("t"),
    hops: fc.constant(65_535),
    payload: fc.constant(undefined),
  };
  const message = fc.oneof(
    typed("summary", {
      time: stamp,
      cutoff: stamp,
      horizon: stamp,
      recent: fc.record(tally),
      old: fc.record(tally),
      startStamp: any,
      lostUntil: stamp,
      isFinal: flag,
    }),
    typed("compare", { ticket, horizon: stamp, cutoff: stamp, ranges }),
    typed("differences", { ticket, parts: ranges, rows }),
    typed("fetch", { ticket, isUrgent: flag, isBusy: flag, wanted: rows }),
    typed("fetched", {
      ticket,
      isLast: flag,
      messages: few(fc.record({ ...id, number, ...payload, ageMs: number, stamp })),
    }),
    typed("offer", {
      ticket,
      fetches: flag,
      closing: fc.constantFrom("", "a"),
      unconfirmedSince: stamp,
      rows,
    }),
    typed("receipt", { ticket, isConfirmed: flag, hasAll: flag }),
    typed("askAge", { ticket, ...id, number }),
    typed("age", { ticket, ...id, number, stamp, ageMs: number }),
  );
  const step = fc.oneof(
    { arbitrary: message, weight: 6 },
    fc.constantFrom("publish", "timeout", "close"),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: "max" }), (steps) => {
      const { handle, recode, receive } = node(1);
      const seen = new Set<string>();
      const perform = (one: (typeof steps)[number]) => {
        if (one === "timeout") return handle({ type: "timeout" }, 31_000);
        if (typeof one === "string")
          return handle({
            type: "command",
            command: { type: one, topic: "t", payload: new Uint8Array(1) },
          });
        try {
          recode(one as Message);
        } catch (error) {
          if (error instanceof DecodeError) return [];
          throw error;
        }
        return receive(one);
      };
      for (const event of steps.flatMap(perform)) {
        if (event.type !== "delivered") continue;
        const { origin, epoch, number: n, stamp: at } = event as unknown as Record<string, unknown>;
        const key = `${origin} ${epoch} ${n} ${at}`;
        expect(seen.has(key)).toBe(false);
        seen.add(key);
      }
    }),
    { numRuns: 500 },
  );
});
