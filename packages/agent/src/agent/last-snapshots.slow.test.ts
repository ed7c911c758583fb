import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PROCESS_TEST_MS } from "@hearsay/terminal/test/processes";
import { expect, onTestFinished, test } from "vitest";
import { startAgent } from "../test/agent-process.ts";

test.each([
  { flag: "--snapshots", isBroken: true, stop: "SIGTERM" },
  { flag: "--snapshots", isBroken: true, stop: "leave" },
  { flag: "--serf-snapshot", isBroken: true, stop: "SIGTERM" },
  { flag: "--snapshots", isBroken: false, stop: "SIGTERM" },
])(
  "the exit status tells whether the last snapshot was saved: %j",
  { timeout: PROCESS_TEST_MS },
  async ({ flag, isBroken, stop }) => {
    const folder = mkdtempSync(join(tmpdir(), "hearsay-last-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const disk = join(folder, "disk");
    mkdirSync(disk);
    const { agent, ready } = await startAgent("a", flag, join(disk, "saved"));
    const call = async (method: string, path: string, body: string): Promise<void> => {
      const headers = { "content-type": "application/json" };
      const answer = await fetch(`http://${ready.http}/v1/${path}`, { method, headers, body });
      expect(answer.ok, await answer.text()).toBe(true);
    };
    await call("PUT", "maps/flags/keys/first", "1");
    if (isBroken) {
      rmSync(disk, { recursive: true, maxRetries: 5 });
      writeFileSync(disk, "");
    }
    await call("PUT", "maps/flags/keys/last", "2");
    if (stop === "leave") await call("POST", "leave", "{}");
    else agent.child.kill("SIGTERM");
    expect((await agent.ended).status, agent.stderr).toBe(isBroken ? 1 : 0);
    expect(agent.stderr.includes("the last snapshot was not saved")).toBe(isBroken);
  },
);
