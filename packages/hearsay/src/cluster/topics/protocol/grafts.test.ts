import type { DirectoryView, Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import { Grafts } from "./grafts.ts";
import { TopicStreams } from "./streams.ts";
import type { PubSubContext } from "./wire.ts";
import { expect, test } from "vitest";

const NAMES = ["publisher", "b", "c"];
const [PUBLISHER, B, C] = [0, 1, 2] as [PeerId, PeerId, PeerId];

/** A subscriber that has none of a stream. */
function subscriber() {
  const members = new Set(NAMES);
  const peers = { has: (peer: number) => peer in NAMES, nameOf: (peer: number) => NAMES[peer] };
  const member = (name: string) => (members.has(name) ? NAMES.indexOf(name) : undefined);
  const subscribers: PeerId[] = [];
  const places = { zone: "", zoneOf: () => "", distanceTo: (peer: number) => peer };
  const directory = {
    member,
    membersWith: () => subscribers,
    ...places,
  } as unknown as DirectoryView;
  const streams = new TopicStreams(directory, { maxCount: 10, maxBytes: 1 << 20 });
  const stream = streams.add({ id: 7, topic: "t", origin: "publisher", epoch: 1 }, false);
  const grafts = new Grafts(streams, peers as unknown as Peers, directory);
  const asked: string[] = [];
  const post = (peer: PeerId, message: { type: string; position?: number }) => {
    if (message.type === "graftStream") asked.push(`${NAMES[peer]} from ${message.position}`);
  };
  const context = { now: 0 as Instant, effects: { post } as unknown as PubSubContext["effects"] };
  const announce = (peer: PeerId, head: number) => {
    grafts.onAnnounced(stream, { head, number: head, ageMs: 0 }, peer, 0, context.now);
  };
  /** Returns the position up to which the gap was given up. */
  const run = (ms: number): number | undefined => {
    const end = (context.now + ms) as Instant;
    while (grafts.deadline <= end) {
      context.now = grafts.deadline;
      const [lost] = grafts.timeout(context);
      if (lost !== undefined) return lost[1].position;
    }
    context.now = end;
    return undefined;
  };
  return { grafts, stream, context, members, subscribers, asked, announce, run };
}

test("a graft that is pruned before its answer is made again", () => {
  const { grafts, stream, context, asked, announce, run } = subscriber();
  announce(PUBLISHER, 5);
  run(5000);
  grafts.prune(stream, context);
  run(1000);
  expect(asked).toEqual(["publisher from 1", "publisher from 1"]);
});

test("a graft waits for the run that is arriving, but not for later runs", () => {
  const { context, asked, announce, run } = subscriber();
  context.effects.arrivingSince = () => (context.now < 5000 ? 0 : 5000) as Instant;
  announce(B, 5);
  run(4999);
  expect(asked).toEqual([]);
  run(1);
  expect(asked).toEqual(["b from 1"]);
});

test("a graft is repeated only after three batches that may precede its answer", () => {
  const { context, asked, announce, run } = subscriber();
  announce(PUBLISHER, 5);
  run(0);
  context.effects.arrivingSince = () => (context.now - (context.now % 20_000)) as Instant;
  run(59_999);
  expect(asked).toHaveLength(1);
  run(1);
  expect(asked).toHaveLength(2);
});

test("a source that has sent all that it has is followed by one that has more", () => {
  const { grafts, stream, context, members, asked, announce, run } = subscriber();
  members.delete("publisher");
  announce(B, 6);
  run(0);
  announce(C, 4);
  grafts.onLacking(stream, B, { position: 3, number: 3, ageMs: 0 }, context);
  stream.head = 4;
  grafts.onProgress(stream, context.now);
  run(1000);
  expect(asked).toEqual(["b from 1", "c from 1", "b from 5"]);
});

test("the publisher is asked when the only other source is silent, and is awaited while it lives", () => {
  const { asked, announce, run } = subscriber();
  announce(B, 5);
  expect(run(600_000)).toBeUndefined();
  expect(asked).toEqual(["b from 1", ...Array(8).fill("publisher from 1")]);
});

test("a publisher that has left without an answer is not awaited", () => {
  const { grafts, context, members, announce, run } = subscriber();
  announce(PUBLISHER, 5);
  run(5000);
  members.delete("publisher");
  grafts.onEnded(PUBLISHER, context.now);
  expect([run(5000), run(3000)]).toEqual([undefined, 5]);
});

test("other subscribers are asked, once each, before a gap is given up", () => {
  const { grafts, context, members, subscribers, asked, announce, run } = subscriber();
  subscribers.push(B, C);
  announce(PUBLISHER, 5);
  run(0);
  members.delete("publisher");
  grafts.onSourceLost(PUBLISHER, context.now);
  grafts.onEnded(PUBLISHER, context.now);
  expect(run(6000)).toBeUndefined();
  for (const peer of subscribers) grafts.onSourceLost(peer, context.now, 7);
  expect(run(7000)).toBe(5);
  expect(asked).toEqual(["publisher from 1", "b from 1", "c from 1"]);
});
