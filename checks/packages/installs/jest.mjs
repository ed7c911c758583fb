/**
 * Promise: jest tests can use the library like any other package: with `require`, from TypeScript
 * through ts-jest, and from ES modules. Test files that leave their nodes open do not affect each
 * other, even in a CI pod, and jest still exits.
 * @module
 */
import { describe } from "../../gate/programs.mjs";
import { IN_A_POD, writeCarelessTests } from "./careless-tests.mjs";
import { IMPORTED, REQUIRED } from "./meeting.mjs";
import { Project } from "./project.mjs";

const TEST = `test("two members meet", async () => { expect(await meet()).toBe("hello"); });\n`;

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkJest({ folder, library }, assertions) {
  const project = new Project(folder, assertions, {
    jest: { transform: { "\\.ts$": ["ts-jest", { tsconfig: "tsconfig.json" }] } },
  });
  const tools = ["jest@latest", "ts-jest@latest", "typescript@6.0.3", "@types/jest@30.0.0"];
  if (!(await project.install([library.tarball, ...tools]))) return;
  const compilerOptions = { module: "commonjs", target: "es2025", strict: true, types: ["jest"] };
  project.write("tsconfig.json", JSON.stringify({ compilerOptions }));
  project.write("required.test.js", REQUIRED + TEST);
  project.write("typed.test.ts", IMPORTED + TEST);
  project.write("module.test.mjs", IMPORTED + TEST);
  const jest = project.tool("jest/bin/jest.js");
  await project.runs("jest runs tests that require the library", [...jest, "required"]);
  await project.runs("ts-jest runs tests in TypeScript", [...jest, "typed"]);
  const [node = "", ...args] = jest;
  const modules = [node, "--experimental-vm-modules", ...args];
  await project.runs("jest runs tests that are modules", [...modules, "--testMatch=**/*.mjs"]);

  writeCarelessTests(
    project,
    "js",
    'const { createNode, sharedNode } = require("hearsay");',
    "jest",
  );
  for (const workers of ["--runInBand", "--maxWorkers=2"]) {
    const outcome = await project.run([...IN_A_POD, ...jest, workers, "careless"]);
    const complains = /Warning|did not exit|failed to exit|torn down/u.test(outcome.stderr);
    const claim = `jest ${workers} keeps careless test files apart, and exits`;
    assertions.that(outcome.code === 0 && !complains, claim, describe(outcome));
  }
}
