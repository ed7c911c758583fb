/** `--check` decides with the code of a start, and opens no port. */
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { expect, it } from "vitest";
import { runCommand } from "../cli.ts";
// Loaded before the time of a test runs.
import "./check.ts";

const VALUES: Readonly<Record<string, string>> = {
  KEY: "EREREREREREREREREREREQ==",
  SECRET: "kY3vQ8mZr1Lw6TnB0cXe5HsJ9dUa2GfP",
  TOKEN: "admin-token-of-the-test",
  RPC: "--rpc-addr=127.0.0.1:7373",
};

async function check(line: string) {
  const terminal = new MemoryTerminal({});
  const args = (line.match(/\S+/gu) ?? []).map((word) => VALUES[word] ?? word);
  const status = await runCommand(["agent", "--check", ...args], terminal);
  return { status, stdout: terminal.stdout.text, stderr: terminal.stderr.text };
}

it.each(["", "--join 127.0.0.1:7000"])(
  "a bare agent listens on loopback, and says so: %j",
  async (line) => {
    const { status, stdout } = await check(line);
    expect(status).toBe(0);
    expect(stdout).toMatch(/127\.0\.0\.1:7946 .*gossip.*Warnings:\n.*only on loopback/su);
  },
);

it.each([
  ["--bind 0.0.0.0", "--secret false"],
  ["--advertise 10.0.0.7:7946", "--secret false"],
  ["--join 10.0.0.7", "--secret false"],
  ["--join 10.0.0.7 --http-token TOKEN", "--secret false"],
  ["--discover shop", "--secret false"],
  ["--discovery dns:shop.invalid", "--secret false"],
  ["--secret SECRET", "--http-open"],
  ["--encrypt KEY --bind 127.0.0.1", "--http-open"],
  ["--encrypt KEY --http-token TOKEN RPC", "--rpc-open"],
  ["--secret SECRET --http-open RPC", "--rpc-open"],
  ["--discovery local RPC", "--rpc-open"],
  ["--bind 127.0.0.1 RPC", "--rpc-open"],
  ["--discovery local --bind 0.0.0.0", "--secret false"],
])("an agent with %s starts only with a credential or %s", async (line, remedy) => {
  const refused = await check(line);
  expect(refused).toMatchObject({ status: 2, stderr: expect.stringContaining(`add ${remedy}`) });
  expect(refused.stderr).toContain("ERR_KEY");
  const accepted = await check(`${line} ${remedy}`);
  expect(accepted).toMatchObject({ status: 0, stdout: expect.not.stringContaining("Warnings") });
});

it.each([
  ["--bind 127.0.0.1 --join 127.0.0.1:7000", "127.0.0.1:7946"],
  ["--discovery local", "127.0.0.1:7946"],
  ["--discovery local --bind 127.0.0.1", "127.0.0.1:7946"],
  ["--secret false", "0.0.0.0:7946"],
  ["--secret SECRET --http-token TOKEN", "0.0.0.0:7946"],
  ["--encrypt KEY RPC --rpc-auth sesame", "0.0.0.0:7946"],
])("an agent with %s listens on %s without a warning", async (line, address) => {
  const { status, stdout } = await check(line);
  expect(status).toBe(0);
  expect(stdout).toContain(address);
  expect(stdout).not.toContain("Warnings");
});

it.each([
  ["-node=web-1", /gossip on 0\.0\.0\.0:7946 has no secret/u],
  ["-retry-join=10.0.0.7", /gossip on 0\.0\.0\.0:7946 has no secret/u],
  ["-encrypt KEY", /HTTP API has no token.*RPC port has no key/su],
  ["-encrypt KEY --http-token TOKEN --verify-incoming false", /RPC port.*not protected yet/su],
])("an agent with Serf's flags %s starts as Serf would, and warns", async (line, warning) => {
  const { status, stdout } = await check(line);
  expect(status).toBe(0);
  expect(stdout).toContain("0.0.0.0:7946");
  expect(stdout).toMatch(warning);
});

it.each([
  ["--bind 127.0.0.1", /gossip, encrypted with a generated secret\n.*needs its token/u],
  ["-bind=127.0.0.1", /gossip, not encrypted\n.*needs no key/u],
])("on loopback, only Serf's flags leave the ports open: %s", async (line, ports) => {
  expect((await check(line)).stdout).toMatch(ports);
});
