/** Every broadcast protocol reports a publication that it cannot carry. */
import { describe, expect, test } from "vitest";
import { NO_PEER, Sfc32 } from "../../core/kernel/index.ts";
import type { Instant, NodeEvent } from "../../core/kernel/index.ts";
import { Coordinated, SpanningTree } from "../../../../simulator/src/research/broadcast/index.ts";
import { DirectMail } from "../direct-mail/index.ts";
import { Flood } from "../flood/index.ts";
import { LargeRumors, RumorMongering } from "../rumor-mongering/index.ts";
import { Plumtree } from "../plumtree/index.ts";
import { Repaired } from "../repair/index.ts";
import type { Broadcaster } from "./index.ts";
import { InterceptedEffects } from "./intercepted-effects.ts";

const sampler = { size: 0, sample: () => [] };
const options = { name: "ann", epoch: 1, sampler };

function publish(machine: Broadcaster, topic: string, bytes: number): NodeEvent[] {
  const events: NodeEvent[] = [];
  const command = { type: "publish", topic, payload: new Uint8Array(bytes) } as const;
  const effects = new InterceptedEffects((event) => events.push(event));
  machine.handle({ type: "command", command }, 0 as Instant, new Sfc32(1), effects);
  return events;
}

describe.each<[string, () => Broadcaster, number, string]>([
  ["Plumtree", () => new Plumtree(options), 1 << 20, "payloadTooLarge"],
  ["Flood", () => new Flood({ ...options, frameBytes: 4096 }), 4096, "payloadTooLarge"],
  ["LargeRumors", () => new LargeRumors(options), 1 << 20, "payloadTooLarge"],
  ["RumorMongering", () => new RumorMongering(options), 1200, "rumorTooLarge"],
  [
    "repaired DirectMail",
    () => new Repaired(new DirectMail(options), { sampler }),
    1200,
    "mailTooLarge",
  ],
  [
    "Coordinated",
    () => new Coordinated({ ...options, coordinator: NO_PEER }),
    1200,
    "mailTooLarge",
  ],
  ["SpanningTree", () => new SpanningTree({ ...options, branches: [] }), 1200, "leafTooLarge"],
])("%s", (_, create, bytes, reason) => {
  test("refuses a large payload, and leaves no gap in its numbers", () => {
    const machine = create();
    expect(publish(machine, "t", bytes)).toEqual([
      { type: "publishRefused", reason, topic: "t", bytes },
    ]);
    expect(publish(machine, "t", bytes - 512)).toMatchObject([{ type: "delivered", number: 1 }]);
  });

  test("refuses a topic that receivers could not decode", () => {
    expect(publish(create(), "é".repeat(65), 1)).toMatchObject([{ reason: "topicTooLong" }]);
  });
});
