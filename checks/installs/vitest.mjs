/**
 * Promise: tests of vitest use the library. Test files that leave their nodes open do not affect each other, also in a CI pod,
 * and vitest exits.
 * @module
 */
import { describe } from "../programs.mjs";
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
  // On Node.js 20, vitest 5 cannot run a second file in a `vm` context.
  const inContexts = process.versions.node.startsWith("20.") ? [] : ["vmThreads"];
  for (const pool of ["forks", "threads", ...inContexts]) {
    const line = project.tool(
      "vitest/vitest.mjs",
      "run",
      "careless",
      `--pool=${pool}`,
      "--maxWorkers=1",
    );
    const outcome = await project.run([...IN_A_POD, ...line]);
    const complains = /HearsayWarning|prevents/u.test(outcome.stdout + outcome.stderr);
    const claim = `vitest's pool ${pool} keeps careless test files apart, and exits`;
    assertions.that(outcome.code === 0 && !complains, claim, describe(outcome));
  }
}
