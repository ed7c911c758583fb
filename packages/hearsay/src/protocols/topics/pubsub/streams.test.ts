import { expect, test } from "vitest";
import type { DirectoryView, Instant } from "../../../core/kernel/index.ts";
import { TopicStreams } from "./streams.ts";

const REMEMBERED = 16_384;

test("of too many streams without messages the oldest are forgotten, and their topics remember when", () => {
  const streams = new TopicStreams({} as DirectoryView, { maxCount: 10, maxBytes: 1 << 20 });
  const add = (id: number, topic: string, isOwn = false) =>
    streams.add({ id, topic, origin: `n${id}`, epoch: 1 }, isOwn);
  streams.openTopic("open").isSubscribed = true;
  const gone = { type: "streamGone", id: 1, position: 5, number: 5, ageMs: 200 };
  streams.skip(add(1, "open", true), gone as never, 3000 as Instant);
  add(2, "closed");
  for (let id = 3; id <= REMEMBERED; id++) add(id, "many");
  streams.trim();
  expect([...streams.all]).toHaveLength(REMEMBERED);

  const latest = add(REMEMBERED + 1, "many");
  streams.trim();
  expect([...streams.all].length).toBeLessThan(REMEMBERED);
  expect([streams.get(1), streams.topic("closed")]).toEqual([undefined, undefined]);
  expect(streams.get(latest.name.id)).toBe(latest);
  expect(streams.topic("open")).toMatchObject({ own: undefined, forgottenAt: 3800 });
});
