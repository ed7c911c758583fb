import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

interface Work {
  readonly name: string;
  readonly blocks: number;
  readonly bytes: number;
}

test("a node and a message cost the same work and memory in complete graphs of any size", async () => {
  const program = join(import.meta.dirname, "test", "broadcast-work.ts");
  const line = ["--expose-gc", program, "600", "6000"];
  const { stdout } = await promisify(execFile)(process.execPath, line);
  const rows = stdout
    .trim()
    .split("\n")
    .map((row) => JSON.parse(row) as Work);
  const byProtocol = Map.groupBy(rows, ({ name }) => name);
  expect([...byProtocol.keys()]).toEqual(["rumor", "mail", "tree"]);
  for (const pair of byProtocol.values()) {
    const [small, large] = pair as [Work, Work];
    // One list of all peers in each node, or one loop over them, exceeds these bounds.
    expect(large.blocks / small.blocks, stdout).toBeLessThan(1.35);
    expect(large.bytes / small.bytes, stdout).toBeLessThan(1.35);
  }
});
