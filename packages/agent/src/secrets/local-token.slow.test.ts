import { chmodSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { PROCESS_TEST_MS, until } from "@hearsay/terminal/test/processes";
import { createNode } from "hearsay";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCommand } from "../cli.ts";
import { startBareAgent } from "../test/agent-process.ts";
import { readLocalToken } from "./local-token.ts";

test.skipIf(process.platform === "win32")(
  "an agent with local discovery needs no set-up, and serves only its own user",
  { timeout: PROCESS_TEST_MS },
  async () => {
    const temporary = mkdtempSync(join(tmpdir(), "hearsay-local-"));
    vi.stubEnv("TMPDIR", temporary);
    const node = createNode({ name: "app", cluster: "shop", discovery: "local" });
    onTestFinished(async () => {
      await node.stop();
      vi.unstubAllEnvs();
      rmSync(temporary, { recursive: true });
    });
    await node.start();
    const { agent, ready } = await startBareAgent("a", "--cluster", "shop", "--discovery", "local");
    await until(async () => {
      const terminal = new MemoryTerminal({ HEARSAY_HTTP: ready.http });
      await runCommand(["members"], terminal);
      expect(terminal.stdout.text).toMatch(/^app .*alive/mu);
    });
    expect((await fetch(`http://${ready.http}/v1/members`)).status).toBe(401);
    expect(agent.stderr).not.toContain(readLocalToken(ready.http));

    const folder = join(temporary, `hearsay-${process.getuid?.()}`);
    chmodSync(folder, 0o755);
    expect(readLocalToken(ready.http)).toBeUndefined();
    chmodSync(folder, 0o700);
    agent.child.kill("SIGTERM");
    expect(await agent.ended).toMatchObject({ status: 0 });
    expect(readdirSync(folder).filter((name) => name.startsWith("token"))).toEqual([]);
  },
);

test.skipIf(process.platform === "win32")(
  "bare agents need no set-up, and serve only their own user",
  { timeout: PROCESS_TEST_MS },
  async () => {
    const temporary = mkdtempSync(join(tmpdir(), "hearsay-bare-"));
    onTestFinished(() => {
      vi.unstubAllEnvs();
      rmSync(temporary, { recursive: true });
    });
    vi.stubEnv("TMPDIR", temporary);
    const { ready } = await startBareAgent("a");
    await startBareAgent("b", "--join", ready.address);
    await until(async () => {
      const terminal = new MemoryTerminal({ HEARSAY_HTTP: ready.http });
      await runCommand(["members"], terminal);
      expect(terminal.stdout.text).toMatch(/^b .*alive/mu);
    });
    expect((await fetch(`http://${ready.http}/v1/members`)).status).toBe(401);

    vi.stubEnv("TMPDIR", join(temporary, "sidecar"));
    const { agent } = await startBareAgent("sidecar", "--join", ready.address);
    expect(await agent.ended).toMatchObject({ status: 1 });
    expect(agent.stderr).toMatch(/^hearsay: .*cannot join.*HEARSAY_SECRET to false/mu);
  },
);
