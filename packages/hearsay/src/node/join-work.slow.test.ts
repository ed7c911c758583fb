import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test("a member's join, leave, failure or return costs a node about the same among 500 and 5,000 members", async () => {
  const program = join(import.meta.dirname, "test", "join-work.ts");
  const { stdout } = await promisify(execFile)(process.execPath, [program, "500", "5000"]);
  const lines = stdout.trim().split("\n");
  const rows: { change: string; blocks: number }[] = lines.map((line) => JSON.parse(line));
  const changes = Map.groupBy(rows, ({ change }) => change);
  expect([...changes.keys()]).toEqual(["crash", "partition", "return", "join", "leave"]);
  // The node has more branches in each tree. One loop over all members exceeds the bound.
  for (const [change, [small, large]] of changes) {
    expect(large!.blocks / small!.blocks, `${change}\n${stdout}`).toBeLessThanOrEqual(1.3);
  }
});
