import { expect, test } from "vitest";
import { Sfc32 } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import { PubSub } from "./pub-sub.ts";
import type { PubSubConfig } from "./pub-sub.ts";
import { StreamRetention } from "./retention.ts";
import type { PubSubContext } from "./wire.ts";

test("a stream that is forgotten for lack of room reports its gap as lost", () => {
  const directory = {
    member: () => 1,
    membersWith: () => [],
    zone: "",
    zoneOf: () => "",
    isComplete: true,
    unheard: [],
  } as unknown as DirectoryView;
  const peers = { has: () => true, nameOf: () => "b" } as unknown as Peers;
  const config = { maxCount: 10, maxBytes: 1 << 20 } as PubSubConfig;
  const pubSub = new PubSub({ name: "a", peers, directory, config });
  // The real limit takes a million streams.
  const { streams, grafts, publishers } = pubSub as never;
  const limits = { idle: 0, kept: 1 };
  Object.assign(pubSub, {
    retention: new StreamRetention(streams, grafts, publishers, directory, limits),
  });
  Object.assign(pubSub["streams"].openTopic("t"), { isSubscribed: true, readyAt: 0 });

  const events: unknown[] = [];
  const notify = (event: unknown) => events.push(event);
  const effects = { notify, post() {} } as unknown as PubSubContext["effects"];
  const announce = (id: number, origin: string): void => {
    const stream = { id, topic: "t", origin, epoch: 1 };
    const head = { head: 3, number: 3, ageMs: 0, waitMs: 100, isTree: false, reach: 0 };
    const message = { type: "have", stream, ...head };
    const input = { type: "message", message, peer: 1 as PeerId, isPosted: true };
    pubSub.handle(input as never, 1000 as Instant, new Sfc32(1), effects);
  };
  announce(1, "b");
  expect(events).toEqual([]);
  announce(2, "c");
  expect(events).toMatchObject([{ topic: "t", origin: "c", count: 3 }]);
  expect(pubSub["grafts"].has(2)).toBe(false);
});
