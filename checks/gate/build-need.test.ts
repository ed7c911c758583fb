import { join } from "node:path";
import { expect, test } from "vitest";
import { root } from "../../scripts/bootstrap.mjs";
import { needsBuild } from "../../scripts/build-need.mjs";

test.for([
  ["a unit test", "packages/hearsay/src/core/codec/struct.test.ts"],
  ["a simulation", "packages/simulator/src/campaign/topics.slow.test.ts"],
  ["a unit test of the agent", "packages/agent/src/answers/validation.test.ts"],
] as const)("%s needs no build", ([, file]) => {
  expect(needsBuild(join(root, file))).toBe(false);
});

test.for([
  ["starts a process", "packages/hearsay/src/node/platform/signals.slow.test.ts"],
  ["starts a process through a helper", "packages/lab/src/replay/replay.test.ts"],
  ["starts a thread", "packages/hearsay/src/node/platform/hostile.slow.test.ts"],
  ["reads built files", "packages/agent/src/page/page-files.ts"],
  ["is outside the packages", "interop/handler.test.ts"],
] as const)("a file that %s needs a build", ([, file]) => {
  expect(needsBuild(join(root, file))).toBe(true);
});
