import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test("a member's join or leave costs a node about the same among 200 and 5,000 members", async () => {
  const program = join(import.meta.dirname, "test", "join-work.ts");
  const line = [program, "200", "5000"];
  const { stdout } = await promisify(execFile)(process.execPath, line);
  const rows = stdout.trim().split("\n");
  const [joinSmall, leaveSmall, joinLarge, leaveLarge] = rows.map((row) => JSON.parse(row).blocks);
  // The node has twice as many branches in each tree. One loop over all members exceeds the bound.
  expect(joinLarge / joinSmall, stdout).toBeLessThan(1.35);
  expect(leaveLarge / leaveSmall, stdout).toBeLessThan(1.35);
});
