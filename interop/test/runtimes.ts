/** The command lines of Bun and Deno. `.ci/run` installs each in a folder with its name and version. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { lacks } from "../../scripts/gate.mjs";

const TOP = process.env["HEARSAY_RUNTIMES"] ?? "";
const DENO_FLAGS = ["run", "--allow-all", "--no-config", "--node-modules-dir=manual"];

export const RUNTIMES: Readonly<Record<"Bun" | "Deno", readonly string[]>> = {
  Bun: [join(TOP, "bun-1.5.0", "bin", "bun")],
  Deno: [join(TOP, "deno-2.9.10", "bin", "deno"), ...DENO_FLAGS],
};

/** Environment variables that keep the runtimes from contacting their makers. */
export const OFFLINE = { DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1" } as const;

const isMissing = Object.values(RUNTIMES).some(([program = ""]) => !existsSync(program));

export const lacksRuntimes: boolean = lacks(
  isMissing ? "HEARSAY_RUNTIMES lacks a runtime: see .ci/run" : undefined,
);
