/** The papers' cases, computed again: clusters in virtual time, so they need CPU time and no clock. */
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { expect, test, vi } from "vitest";
import { runCommand } from "../index.ts";

vi.setConfig({ testTimeout: 120_000 });

async function hearsay(...args: string[]): Promise<{ status: number; out: string }> {
  const terminal = new MemoryTerminal();
  const status = await runCommand(args, terminal);
  return { status, out: terminal.stdout.text };
}

test("SWIM's load does not depend on the size, and suspicion keeps a group together", async () => {
  const { status, out } = await hearsay("papers", "swim", "S4", "S7", "--quick");
  expect(out).toMatch(/9 passed, 0 failed\n$/u);
  expect(status).toBe(0);
});

test.each(["hyparview", "plumtree", "demers", "laws", "aggregation", "state"])(
  "the cases of %s come out with fewer nodes and runs, too",
  async (paper) => {
    const { status, out } = await hearsay("papers", paper, "--quick");
    expect(out).toMatch(/\d+ passed, 0 failed\n$/u);
    expect(status).toBe(0);
  },
);
