import { expect, test } from "vitest";
import { NO_PEER, RecordedEffects, Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import type { Instant, PeerId } from "../../../../hearsay/src/core/kernel/index.ts";
import { Coordinated } from "./coordinated.ts";
import type { Post } from "./coordinated.ts";

function coordinator(): Coordinated {
  const sampler = { size: 3, sample: () => [1, 2, 3] as PeerId[] };
  return new Coordinated({
    name: "a",
    epoch: 1,
    coordinator: NO_PEER,
    sampler,
    config: { burst: 2 },
  });
}

test("a restored coordinator sends the copies that were left, and goes on counting", () => {
  const [effects, rng] = [new RecordedEffects<Post>(), new Sfc32(1)];
  const command = { type: "publish", topic: "t", payload: Uint8Array.of(1) } as const;
  const sent = () => {
    return effects
      .take()
      .flatMap((one) => (one.type === "send" ? `${one.message.number} to ${one.peer}` : []));
  };
  const original = coordinator();
  original.handle({ type: "command", command }, 0 as Instant, rng, effects);
  expect(sent()).toEqual(["1 to 1", "1 to 2"]);

  const restored = coordinator();
  restored.restore(structuredClone(original.save()));
  expect(restored.deadline).toBe(original.deadline);
  restored.handle({ type: "timeout" }, restored.deadline, rng, effects);
  expect(sent()).toEqual(["1 to 3"]);
  restored.handle({ type: "command", command }, 1000 as Instant, rng, effects);
  expect(sent()).toEqual(["2 to 1", "2 to 2"]);
});
