/** The automatic shutdown in real workers of `node:cluster`, under load. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const PROGRAM = join(import.meta.dirname, "test/replaced-workers.mjs");

test.skipIf(process.platform === "win32").for(["has no hook", "has a slow hook"])(
  "a worker that %s fails no request at SIGTERM",
  async (trait) => {
    const { stdout } = await promisify(execFile)(
      process.execPath,
      ["--no-warnings", PROGRAM, trait],
      {
        timeout: 120_000,
        killSignal: "SIGKILL",
      },
    );
    expect(stdout).toBe("200");
  },
);
