import { spawn } from "node:child_process";
import { once } from "node:events";
import { describe, expect, onTestFinished, test } from "vitest";
import { PATIENCE_MS } from "../../scripts/gate.mjs";

const script = (name: string): string =>
  JSON.stringify(new URL(`../../scripts/${name}.mjs`, import.meta.url).href);

/** A run that starts a detached process and exits. That process keeps the output open, so this resolves only when it is gone. */
async function run(lifeMs: number, exitStatus: number, graceMs: number) {
  const leftover = `process.send("started"); setTimeout(() => {}, ${lifeMs});`;
  const tests = `
    const options = { detached: true, stdio: ["ignore", "inherit", "inherit", "ipc"] };
    require("node:child_process")
      .spawn(process.execPath, ["--eval", ${JSON.stringify(leftover)}], options)
      .on("message", () => process.exit(${exitStatus}));`;
  const runner = `
    import { guardAgainstLeftovers } from ${script("leftover-processes")};
    import { runChild } from ${script("run-child")};
    runChild(["--eval", ${JSON.stringify(tests)}], ".", guardAgainstLeftovers(${graceMs}));`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", runner]);
  const [output, [status]] = await Promise.all([child.stdout.toArray(), once(child, "close")]);
  return { status, output: output.join("") };
}

const REPORT =
  /^FAILED {2}the tests left process \d+ behind; killing it: .* --eval process\.send.*\n$/u;

describe.runIf(process.platform === "linux")("a test run", () => {
  test("fails if it leaves a process, and only that process is killed", async () => {
    const bystander = spawn("sleep", ["600"]);
    onTestFinished(() => void bystander.kill());
    expect(await run(600_000, 0, 0)).toEqual({ status: 1, output: expect.stringMatching(REPORT) });
    expect(bystander.signalCode).toBeNull();
  });

  test("that has failed keeps its status, and leaves no process either", async () => {
    const outcome = await run(600_000, 7, PATIENCE_MS);
    expect(outcome).toEqual({ status: 7, output: expect.stringMatching(REPORT) });
  });

  test("passes if its last process exits a moment later", async () => {
    expect(await run(200, 0, PATIENCE_MS)).toEqual({ status: 0, output: "" });
  });
});
