/**
 * Promise: vitest tests can use the library. Test files that leave their nodes open do not affect
 * each other, even in a CI pod, and vitest still exits. With the thread pools, this needs Node.js
 * 22 (docs/protocols/exits.md).
 * @module
 */
import { describe } from "../../gate/programs.mjs";
import { IN_A_POD, writeCarelessTests } from "./careless-tests.mjs";
import { IMPORTED } from "./meeting.mjs";
import { Project } from "./project.mjs";

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkVitest({ folder, library }, assertions) {
  const project = new Project(folder, assertions);
  if (!(await project.install([library.tarball, "vitest@latest"]))) return;
  project.write(
    "meeting.test.ts",
    `import { expect, test } from "vitest";
${IMPORTED}
test("two members meet", async () => { expect(await meet()).toBe("hello"); });
`,
  );
  await project.runs("vitest runs a test", project.tool("vitest/vitest.mjs", "run"));

  const imports =
    'import { expect, test, vi } from "vitest";\nimport { createNode, sharedNode } from "hearsay";';
  writeCarelessTests(project, "mjs", imports, "vi");
  for (const pool of ["forks", "threads", "vmThreads"]) {
    const command = project.tool(
      "vitest/vitest.mjs",
      "run",
      "careless",
      `--pool=${pool}`,
      "--maxWorkers=1",
    );
    const outcome = await project.run([...IN_A_POD, ...command]);
    const complains = /HearsayWarning|prevents/u.test(outcome.stdout + outcome.stderr);
    const claim = `vitest's pool ${pool} keeps careless test files apart, and exits`;
    assertions.that(outcome.code === 0 && !complains, claim, describe(outcome));
  }
}
