import { expect, test } from "vitest";
import { RecordedEffects, Sfc32 } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { LostReplicas } from "./replicas.ts";
import { Searches } from "./searches.ts";
import type { AntiEntropyParts } from "./parts.ts";
import type { AntiEntropyMessage } from "./messages.ts";

test("a root does not ask a replica that has closed the store while it waited for its turn", () => {
  const all = Array.from({ length: 11 }, (_, i) => i as PeerId);
  const search = { rows: () => 0, isOn: () => true, isFull: () => false, isReceiving: () => false };
  // All replicas are in other zones, so this node is a root.
  const replicas = {
    of: () => all,
    isMember: () => true,
    isNear: () => false,
    byZone: () => [[], all],
  };
  const searches = new Searches({
    name: "root",
    replicas: { ...replicas, isSettled: () => true },
    turn: () => ({ wallMs: 0 }),
    lost: new LostReplicas(),
    unlisted: { size: 0, sample: () => [] },
    stores: { get: () => ({ comparison: { search } }) },
  } as unknown as AntiEntropyParts);
  const effects = new RecordedEffects<AntiEntropyMessage>();
  const context = { now: 0 as Instant, rng: new Sfc32(1), effects };
  const asked = () => effects.take().map((one) => one.type === "send" && one.peer);
  const answer = (peer: number): void => {
    const sought = { type: "sought", store: "m", state: "searching", rows: 0, gap: "" } as const;
    searches.onSyncResponse(sought, peer as PeerId, false, context);
  };

  searches.opened("m");
  searches.begin("m", context);
  expect(asked()).toEqual([10, 9, 8, 7, 6, 5, 4, 3]);
  answer(1);
  searches.onReplica("m", 1 as PeerId, false);
  answer(10);
  answer(9);
  expect(asked()).toEqual([2, 0]);
});
