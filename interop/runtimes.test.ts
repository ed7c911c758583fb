/** One encrypted cluster of Node.js, Bun and Deno, which find each other by `createNode()`. */
import { existsSync, mkdtempSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { lacks } from "../scripts/gate.mjs";
import { HEARSAY_SECRET, START_MS } from "./test/chat.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { until } from "./test/until.ts";

const PROGRAM = join(import.meta.dirname, "test", "any-runtime.mjs");
/** `.ci/run` installs them, each in a folder with its name and version. */
const TOP = process.env["HEARSAY_RUNTIMES"] ?? "";
const OTHERS = [
  ["bun-1.5.0", "bun"],
  ["deno-2.9.10", "deno", "run", "--allow-all", "--no-config", "--node-modules-dir=manual"],
] as const;

const lines = OTHERS.map(([folder, program, ...flags]) =>
  [join(TOP, folder, "bin", program)].concat(flags),
);
const isMissing = lines.some(([program = ""]) => !existsSync(program));

test.skipIf(lacks(isMissing ? "HEARSAY_RUNTIMES lacks a runtime: see .ci/run" : undefined))(
  "each runtime asks all, hears all, and reads what all have written, also after a crash",
  async () => {
    const TMPDIR = mkdtempSync(join(tmpdir(), "hearsay-runtimes-"));
    const env = {
      HEARSAY_SECRET,
      TMPDIR,
      HOME: TMPDIR,
      DENO_NO_UPDATE_CHECK: "1",
      DO_NOT_TRACK: "1",
    };
    const commands = [[process.execPath], [process.execPath], ...lines];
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
