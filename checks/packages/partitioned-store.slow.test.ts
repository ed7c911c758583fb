/** Runs the example `partitioned-store`, with its real processes. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { root } from "../rules/sources.mjs";

test("on five processes, a restarted replica gets its hint, as the tutorial shows", async () => {
  const program = join(root, "examples/partitioned-store/start.ts");
  const { stdout } = await promisify(execFile)(process.execPath, [program]);
  const tutorial = readFileSync(join(root, "docs/guides/partitioned-store.md"), "utf8");
  expect(stdout).toBe(/^```text\n([^]*?)^```$/mu.exec(tutorial)?.[1]);
});
