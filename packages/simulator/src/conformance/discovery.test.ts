import { expect, test } from "vitest";
import { discoveryConformance } from "./discovery.ts";

/** Runs the case about doubtful exits for a provider that gives this answer once its platform has failed. */
function checkAfterFailure(answer: () => Promise<boolean>): Promise<void> | undefined {
  let hasFailed = false;
  const cases = discoveryConformance({
    make: () => ({
      connect: () => ({
        name: "platform",
        find: async () => [],
        describeProcess: () => "process",
        hasExited: async () => hasFailed && answer(),
      }),
      spawn: () => ({
        description: "process",
        kill: () => {},
        replace: () => expect.unreachable(),
      }),
      fail: () => void (hasFailed = true),
    }),
  });
  return cases.find(({ name }) => name.startsWith("an exit is not reported"))?.run();
}

test("when its platform has failed, hasExited may reject, but must not report an exit", async () => {
  const rejecting = checkAfterFailure(() => Promise.reject(new Error("unavailable")));
  await expect(rejecting).resolves.toBeUndefined();
  await expect(checkAfterFailure(async () => true)).rejects.toThrow(
    "a process on a platform that has failed as exited",
  );
});
