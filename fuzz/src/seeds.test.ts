/** A quick test, so that a new message without a seed fails early. */
import { DEFAULT_LAYER_LIMITS, readLayers } from "hearsay/internal";
import type { Instant } from "hearsay/kernel";
import { expect, test } from "vitest";
import { HOUSE } from "./conversation.ts";
import { House } from "./house.ts";
import { packetSeeds } from "./targets/codec-targets.ts";

test("every type of message has a seed", () => {
  const { messages } = new House(HOUSE.name, HOUSE.address, 0 as Instant);
  const seeded = new Set<string>();
  const reported = {
    message: (bytes: Uint8Array, start: number) =>
      seeded.add(bytes.subarray(start, start + 3).join()),
    drop: () => {},
  };
  for (const seed of packetSeeds()) readLayers(seed, DEFAULT_LAYER_LIMITS, reported);
  const starts = [...seeded];
  const missing = messages.filter(({ prefix }) => {
    const start = prefix.join();
    return !starts.some((seen) => seen === start || seen.startsWith(`${start},`));
  });
  expect(messages.length).toBeGreaterThan(50);
  expect(missing.map(({ type, prefix }) => `${type} ${prefix.join()}`)).toEqual([]);
});
