/** The papers' cases, computed again: clusters in virtual time, so they need CPU time and no clock. */
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { expect, test } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { runCommand } from "../index.ts";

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

/** The others take a minute and a half together. */
const SHORT = ["laws", "aggregation"];

test.each(sized(SHORT, [...SHORT, "hyparview", "plumtree", "demers", "state"]))(
  "the cases of %s come out with fewer nodes and runs, too",
  async (paper) => {
    const { status, out } = await hearsay("papers", paper, "--quick");
    expect(out).toMatch(/\d+ passed, 0 failed\n$/u);
    expect(status).toBe(0);
  },
);
