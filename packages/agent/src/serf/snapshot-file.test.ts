import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { SerfSnapshot } from "./snapshot-file.ts";

test("a line that a full disk has cut off does not swallow the next one", () => {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-serf-snapshot-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "snapshot");
  writeFileSync(file, "alive: web-1 10.0.0.1:7946\nalive: web-2 10.0.");
  new SerfSnapshot(file, false, { info: () => {}, warn: () => {} }).close(true);
  expect(readFileSync(file, "utf8")).toBe("alive: web-1 10.0.0.1:7946\nleave\n");
});
