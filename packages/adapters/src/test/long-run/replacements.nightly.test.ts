/** What nodes keep of the processes that have exited. See `replacements.mjs`. */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const PROGRAM = fileURLToPath(new URL("./replacements.mjs", import.meta.url));
/** The figure in docs/sizing.md. */
const BYTES_PER_PROCESS = 2048;

it("on the third day, a node keeps at most 2 KB of each replaced process", async ({ annotate }) => {
  const { stdout } = await promisify(execFile)(process.execPath, [PROGRAM, "6", "48", "72"]);
  await annotate(stdout);
  const [second, third] = stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Record<"peers" | "nodes" | "bytes", number>);
  const growth = (third!.bytes - second!.bytes) / (third!.peers - second!.peers) / third!.nodes;
  // A node must remember the writers of its maps, so no growth means that nothing was measured.
  expect(growth).toBeGreaterThan(100);
  expect(growth).toBeLessThan(BYTES_PER_PROCESS);
});
