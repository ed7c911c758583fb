import { expect, test } from "vitest";
import type { Variables } from "../../../runtime/platform/probes.ts";
import { testPlatformOf, testRunName } from "./test-run.ts";

const launch = (env: Variables, script = "/app/main.js") => ({ env, script, cwd: "/app" });

test.each([
  launch({ VITEST_POOL_ID: "1" }),
  launch({ JEST_WORKER_ID: "1", NODE_ENV: "test" }),
  launch({ NODE_TEST_CONTEXT: "child-v8" }),
  launch({}, "/app/node_modules/mocha/bin/mocha.js"),
])("a test runner keeps its nodes on the machine: %j", (runner) => {
  expect(testPlatformOf(runner)?.discovery).toBe("local");
});

test.each([{}, { NODE_ENV: "test" }, { NODE_ENV: "production", JEST_WORKER_ID: "1" }])(
  "%j may be a deployment",
  (env) => expect(testPlatformOf(launch(env))).toBeUndefined(),
);

test("two files of one worker of Vitest are separate runs", () => {
  const runOf = (VITEST_WORKER_ID: string) =>
    testRunName(launch({ VITEST_POOL_ID: "1", VITEST_WORKER_ID }));
  expect(runOf("1")).not.toBe(runOf("2"));
});
