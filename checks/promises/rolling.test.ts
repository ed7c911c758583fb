import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Story } from "./member.mjs";
import type { Traffic } from "./programs/member-traffic.mjs";
import { judge } from "./rolling.mjs";

const TRAFFIC: Traffic = { done: {}, failures: [], written: ["w"], sums: ["k 1", "k 2"] };
const MAPS: Record<string, object> = { written: { w: "x" }, sums: { k: 2 } };

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "performance"] }));
afterEach(() => void vi.useRealTimers());

async function failedClaims(traffic: Partial<Traffic>): Promise<string[]> {
  const failed: string[] = [];
  const story = new Story("upgrade", {
    that: (holds, claim) => void (holds || failed.push(claim)),
  });
  const call = async (_: string, map: unknown) => MAPS[String(map)];
  story.members = [{ name: "a", address: "", call, kill: async () => {} }];
  await Promise.all([judge(story, [{ ...TRAFFIC, ...traffic }]), vi.runAllTimersAsync()]);
  return failed;
}

test("an upgrade without a fault passes", async () => {
  expect(await failedClaims({})).toEqual([]);
});

test.each([
  ["a failed request", { failures: ["ERR_UNANSWERED"] }, "no call fails"],
  ["a lost write", { written: ["w", "lost"] }, "no confirmed write is lost"],
  ["one sum for two additions", { sums: ["k 2", "k 2"] }, "each addition counts once"],
  ["an addition that counts twice", { sums: ["k 2"] }, "each addition counts once"],
])("%s is found", async (_, traffic, claim) => {
  expect(await failedClaims(traffic)).toEqual([`upgrade: ${claim}`]);
});
