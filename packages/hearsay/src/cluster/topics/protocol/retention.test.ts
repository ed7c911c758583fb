import { expect, test } from "vitest";
import type { DirectoryView, Instant } from "../../../core/kernel/index.ts";
import type { Grafts } from "./grafts.ts";
import { StreamPublishers } from "./publishers.ts";
import { StreamRetention } from "./retention.ts";
import type { TopicStream } from "./stream.ts";
import { TopicStreams } from "./streams.ts";

const NOW = 0 as Instant;

/** A subscriber of "open" that keeps 100 streams. Only the publisher "live" is a member. */
function subscriber(hasGaps = false) {
  const member = (name: string) => (name === "live" ? 0 : undefined);
  const directory = { member, isComplete: true, unheard: [] } as unknown as DirectoryView;
  const streams = new TopicStreams(directory, { maxCount: 10, maxBytes: 1 << 20 });
  const publishers = new StreamPublishers(directory);
  const grafts = { has: () => hasGaps } as unknown as Grafts;
  const limits = { idle: 0, kept: 100 };
  const retention = new StreamRetention(streams, grafts, publishers, directory, limits);
  streams.openTopic("open").isSubscribed = true;
  const givenUp: TopicStream[] = [];
  let id = 0;
  /** Delivers the next number in a new stream. */
  const receive = (topic: string, origin: string): TopicStream => {
    const stream = streams.add({ id: ++id, topic, origin, epoch: 1 }, false);
    publishers.onAdded(stream);
    streams.skip(stream, { position: 1, number: id, ageMs: 0 }, (1000 * id) as Instant);
    stream.delivered = id;
    retention.sweep((one) => givenUp.push(one));
    return stream;
  };
  return { streams, publishers, receive, givenUp };
}

test("streams of live publishers displace those of exited ones, up to the limit", () => {
  const { streams, receive } = subscriber();
  for (let i = 0; i < 200; i++) receive("open", "exited");
  expect([...streams.all]).toHaveLength(75);
  const live = Array.from({ length: 100 }, () => receive("open", "live"));
  expect(live.filter(({ name }) => streams.get(name.id) === undefined)).toEqual([]);
  for (let i = 0; i < 200; i++) receive("open", "live");
  expect([...streams.all]).toHaveLength(100);
});

test("the gap of a stream beyond the limit is reported", () => {
  const { receive, givenUp } = subscriber(true);
  for (let i = 0; i < 105; i++) receive("open", "live");
  expect(givenUp).toHaveLength(5);
});

test("a forgotten stream leaves a watermark for its publisher only", () => {
  const { streams, publishers, receive } = subscriber();
  receive("closed", "live");
  expect(streams.topic("closed")).toBeUndefined();
  const [same, other] = [receive("open", "live"), receive("open", "exited")];
  expect([1, 2].map((number) => publishers.mayRepeat(same, number, 0, NOW))).toEqual([true, false]);
  expect(publishers.mayRepeat(other, 1, 0, NOW)).toBe(false);
});

test("an evicted watermark still prevents a duplicate", () => {
  const { publishers, receive } = subscriber();
  for (let i = 0; i < 17_000; i++) receive("closed", `p${i}`);
  const now = 17_000_000 as Instant;
  const again = receive("open", "p0");
  expect(publishers.mayRepeat(again, 1, 0.8 * now, now)).toBe(true);
  expect(publishers.mayRepeat(again, 2, 0, now)).toBe(false);
});

test("a watermark never falls", () => {
  const { publishers, receive } = subscriber();
  const older = receive("open", "live");
  receive("closed", "live");
  publishers.onForgotten(older);
  expect(publishers.mayRepeat(receive("open", "live"), 2, 0, NOW)).toBe(true);
});

test("a kept stream that becomes idle again takes only one place", () => {
  const { streams, receive } = subscriber();
  const first = receive("open", "live");
  for (let i = 0; i < 99; i++) {
    streams.idle.add(first);
    receive("open", "live");
  }
  expect([...streams.all]).toHaveLength(100);
});
