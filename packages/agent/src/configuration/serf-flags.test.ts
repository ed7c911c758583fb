/** A command line of `serf agent` with two dashes runs with `--serf`, and its refusal says so. */
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { expect, it } from "vitest";
import { runCommand } from "../cli.ts";
// Loaded before the time of a test runs.
import "../agent/check.ts";

async function check(line: string) {
  const terminal = new MemoryTerminal({});
  const status = await runCommand(["agent", "--check", ...line.split(" ")], terminal);
  return { status, stdout: terminal.stdout.text, stderr: terminal.stderr.text };
}

it.each([
  "--bind 0.0.0.0:7946 --join 127.0.0.1:7000 --tag role=web",
  "--bind 127.0.0.1 --encrypt EREREREREREREREREREREQ== --http 127.0.0.1:0",
  "--bind 127.0.0.1 --rpc-addr 0.0.0.0:7373",
])("%s is refused with advice, and means the same as with one dash after --serf", async (line) => {
  expect(await check(line)).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("--serf"),
  });
  const accepted = await check(`--serf ${line}`);
  expect(accepted.status).toBe(0);
  expect(accepted).toEqual(await check(line.replaceAll(/--(?!http)/gu, "-")));
});

it("--serf alone has the defaults of Serf", async () => {
  expect((await check("--serf")).stdout).toMatch(/0\.0\.0\.0:7946 .*127\.0\.0\.1:7373/su);
});
