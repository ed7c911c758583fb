/** The warm-up of the topic benchmarks follows the library's default limits. */
import { expect, test } from "vitest";
import { messagesToFillLogs } from "../../bench/harness/topic-logs.mjs";
import { deliveryConfigs } from "../../packages/hearsay/src/cluster/topics/api/delivery-options.ts";
import { resolveRepairConfig } from "../../packages/hearsay/src/gossip/repair/config.ts";

test.each([100, 1024, 65_536])("the warm-up with %i bytes fills both kinds of log", (bytes) => {
  const logs = [deliveryConfigs({}, 1200).pubSub, resolveRepairConfig({})];
  for (const { maxCount, maxBytes } of logs) {
    expect(messagesToFillLogs(bytes)).toBeGreaterThanOrEqual(Math.min(maxCount, maxBytes / bytes));
  }
});
