import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Step } from "./conclusion.mjs";
import { perform, runStages } from "./runner.mjs";
import type { Stage } from "./runner.mjs";

const shell = (script: string): Step => ({
  name: script,
  command: ["sh", "-c", script],
  counts: false,
});

const stage = (name: string, ...scripts: string[]): Stage => ({
  name,
  steps: scripts.map(shell),
  width: 1,
});

function temporaryFile(): string {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-runner-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, "file");
}

// The steps need a POSIX shell.
const isWindows = process.platform === "win32";

test.skipIf(isWindows)("a stage with a failure finishes, and no later stage starts", async () => {
  const file = temporaryFile();
  const { results, skipped } = await runStages(
    [stage("first", "true"), stage("second", "exit 3", "true"), stage("third", `touch "${file}"`)],
    undefined,
    () => {},
  );
  expect(results.map(({ code }) => code)).toEqual([0, 3, 0]);
  expect(skipped).toEqual(["third"]);
  expect(existsSync(file)).toBe(false);
});

test.skipIf(isWindows)(
  "a stage of the nightly run lets later stages start after a failure",
  async () => {
    const stages = [
      { ...stage("first", "false"), continuesOnFailure: true },
      stage("second", "true"),
    ];
    const { results } = await runStages(stages, undefined, () => {});
    expect(results.map(({ code }) => code)).toEqual([1, 0]);
  },
);

test.skipIf(isWindows)("the output of a step is shown while the step runs", async () => {
  const file = temporaryFile();
  // The step can only finish after its first line has been shown.
  const step = shell(`echo one; until [ -e "${file}" ]; do sleep 0.05; done; printf two`);
  const shown: string[] = [];
  const { output } = await perform(step, (line) => {
    shown.push(line);
    writeFileSync(file, "");
  });
  expect(shown).toEqual(["one", "two"]);
  expect(output).toBe("one\ntwo\n");
});
