import { expect, test } from "vitest";
import { simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";

test("a ring for ticks that are rows needs a leader only while it has a mandatory claim", () =>
  simulate(async ({ node }) => {
    const { group } = (await node("a")).ring("cron");
    expect(group.needsLeader).toBe(true);
    group.isOnlyForTicks = true;
    const handlers = { granted() {}, ended() {} };
    group.claim({ key: "tick:t", ttlMs: 1000, isOptional: true, ...handlers });
    expect(group.needsLeader).toBe(false);
    group.claim({ key: "lock:x", ...handlers });
    expect(group.needsLeader).toBe(true);
  }));
