import { expect, test } from "vitest";
import type { PeerId } from "./index.ts";
import { RecordedEffects } from "./recording.ts";

test("waits for a link and for a session are recorded in their order, and taken once", () => {
  const [effects, peer] = [new RecordedEffects(), 3 as PeerId];
  effects.awaitLink(peer);
  effects.flush(peer, 7);
  expect(effects.take()).toEqual([
    { type: "awaitLink", peer },
    { type: "flush", peer, ticket: 7 },
  ]);
  expect(effects.take()).toEqual([]);
});
