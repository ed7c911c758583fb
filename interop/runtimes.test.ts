/** One encrypted cluster of Node.js, Bun and Deno, which find each other by `createNode()`. */
import { mkdtempSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { HEARSAY_SECRET, START_MS } from "./test/chat.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { lacksRuntimes, OFFLINE, RUNTIMES } from "./test/runtimes.ts";
import { until } from "./test/until.ts";

const PROGRAM = join(import.meta.dirname, "test", "any-runtime.mjs");

test.skipIf(lacksRuntimes)(
  "each runtime asks all, hears all, and reads what all have written, also after a crash",
  async () => {
    const TMPDIR = mkdtempSync(join(tmpdir(), "hearsay-runtimes-"));
    const env = { ...OFFLINE, HEARSAY_SECRET, TMPDIR, HOME: TMPDIR };
    const commands = [[process.execPath], [process.execPath], ...Object.values(RUNTIMES)];
    const all = commands.map(
      (line) => new TestProcess([...line, PROGRAM, `${commands.length}`], { env }),
    );
    try {
      const said = () => all.map(({ output }) => output).join("\n--\n");
      await until(said, 2 * START_MS, () => all.every(({ output }) => output.includes("all done")));
      for (const { output } of all) expect(output).toContain(", encrypts, ");
      const [crashed, ...survivors] = all;
      crashed?.kill("SIGKILL");
      await until(said, 2 * START_MS, () =>
        survivors.every(({ output }) => output.includes("survived")),
      );
      expect(said()).not.toMatch(/ERR_SEND|ERR_SOCKET/u);
      for (const { child } of survivors) child.kill("SIGTERM");
      await Promise.all(all.map(({ ended }) => ended));
      expect(readdirSync(join(TMPDIR, `hearsay-${process.getuid?.()}`))).toEqual([]);
    } finally {
      await Promise.all(all.map((one) => one.stop()));
      removeFolder(TMPDIR);
    }
  },
);
