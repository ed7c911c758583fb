/** A PM2 daemon of a test's own, which exits with the test. */
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { onTestFinished } from "vitest";
import { RUN_VARIABLE } from "../../scripts/leftover-processes.mjs";
import { removeFolder } from "./remove-folder.ts";

const PM2 = createRequire(import.meta.url).resolve("pm2/bin/pm2");

/** `pm2` runs a command, `shell` runs a script that calls pm2, and `output` returns what all workers have printed. */
export function usePm2(workerEnv: Readonly<Record<string, string>>) {
  const home = mkdtempSync(join(tmpdir(), "hearsay-pm2-"));
  // Without the last two, PM2 asks its makers' server for its latest version.
  const quiet = { PM2_HOME: home, PM2_DISCRETE_MODE: "true", PM2_DISABLE_VERSION_CHECK: "true" };
  const inherited = { PATH: process.env["PATH"], [RUN_VARIABLE]: process.env[RUN_VARIABLE] };
  const env = { ...inherited, TMPDIR: home, ...workerEnv, ...quiet };
  const pm2 = (...line: string[]) => promisify(execFile)(process.execPath, [PM2, ...line], { env });
  const define = 'node=$1 pm2=$2; pm2() { "$node" "$pm2" "$@"; }';
  const shell = (script: string, cwd: string) =>
    promisify(execFile)("sh", ["-ec", `${define}\n${script}`, "sh", process.execPath, PM2], {
      env,
      cwd,
    });
  const logs = join(home, "logs");
  const output = () =>
    readdirSync(logs)
      .map((file) => readFileSync(join(logs, file)))
      .join("\n");
  const ownLog = () => readFileSync(join(home, "pm2.log"), "utf8");
  onTestFinished(async () => {
    await pm2("kill");
    removeFolder(home);
  });
  return { pm2, shell, output, ownLog };
}
