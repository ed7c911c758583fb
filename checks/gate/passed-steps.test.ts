import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { conclusion } from "./conclusion.mjs";
import type { Step } from "./conclusion.mjs";
import { PassedSteps } from "./passed-steps.mjs";
import { runStages } from "./runner.mjs";

let repository: string;
const write = (file: string, text = ""): void => writeFileSync(join(repository, file), text);

beforeEach(() => {
  repository = mkdtempSync(join(tmpdir(), "hearsay-passed-"));
  execFileSync("git", ["init", "--quiet"], { cwd: repository });
  write(".gitignore", "build/\n*.log\n");
  write("source", "1");
  execFileSync("git", ["add", "."], { cwd: repository });
  return () => rmSync(repository, { recursive: true });
});

function step(name: string, script = "true"): Step {
  const line = `cd "$0" && printf ${name} >>ran.log && ${script} && echo "2 passed, 0 failed"`;
  return { name, command: ["sh", "-c", line, repository], counts: true };
}

/** Returns the names of the steps that ran, and the last line of the log. */
async function run(steps: Step[], env = {}): Promise<string> {
  write("ran.log");
  const stages = steps.map((one) => ({ name: one.name, steps: [one], width: 1 }));
  const { results } = await runStages(stages, new PassedSteps(repository, env), () => {});
  return `${readFileSync(join(repository, "ran.log"), "utf8")}: ${conclusion(results).at(-1)}`;
}

// The steps need a POSIX shell.
describe.skipIf(process.platform === "win32")("a second run", () => {
  test("repeats only the steps that failed or were not reached, and counts all tests", async () => {
    const steps = [step("a"), step("b", "test -e lucky.log"), step("c")];
    expect(await run(steps)).toBe("ab: 2 passed, 1 failed");
    write("lucky.log");
    expect(await run(steps)).toBe("bc: 6 passed, 0 failed");
    expect(await run(steps)).toBe(": 6 passed, 0 failed");
  });

  test.each([
    ["an edit", () => write("source", "2")],
    ["a new file", () => write("untracked")],
    ["a deletion", () => rmSync(join(repository, "source"))],
  ])("repeats a step after %s", async (_, change) => {
    await run([step("a")]);
    change();
    expect(await run([step("a")])).toMatch(/^a:/u);
  });

  test.each([{ HEARSAY_NIGHTLY: "7" }, { CI: "true" }])("repeats a step with %j", async (env) => {
    await run([step("a")]);
    expect(await run([step("a")], env)).toMatch(/^a:/u);
  });

  test("repeats the build, whose output may have been removed", async () => {
    const steps = [{ ...step("a"), prepares: true }, step("b")];
    await run(steps);
    expect(await run(steps)).toMatch(/^a:/u);
  });

  test("repeats a step during which the tree has changed", async () => {
    const steps = [step("a", "printf 2 >source")];
    await run(steps);
    write("source", "1");
    expect(await run(steps)).toMatch(/^a:/u);
  });
});
