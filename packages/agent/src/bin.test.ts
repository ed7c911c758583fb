import { spawnSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";

const PROGRAM = fileURLToPath(new URL("../bin/hearsay.js", import.meta.url));

it("a command fails if it cannot write its output", () => {
  const readOnly = openSync(PROGRAM, "r");
  const { status, stderr } = spawnSync(process.execPath, [PROGRAM, "keygen"], {
    stdio: ["ignore", readOnly, "pipe"],
    encoding: "utf8",
  });
  closeSync(readOnly);
  expect(stderr).toContain("cannot write the output");
  expect(status).toBe(1);
});
