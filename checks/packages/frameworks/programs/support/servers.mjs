/**
 * Servers in processes of their own, which find each other as the instances on one machine do.
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "./nodes.mjs";

/** A folder outside the project, which is removed at the exit. */
export const FOLDER = mkdtempSync(join(tmpdir(), "hearsay-servers-"));
const children = [];
process.on("exit", () => {
  for (const child of children) child.kill("SIGKILL");
  rmSync(FOLDER, { recursive: true, force: true });
});

/** Not the variables of this process: those of a platform would take the nodes off loopback. */
export const ENV = { PATH: process.env.PATH, TMPDIR: FOLDER, HEARSAY_DISCOVERY: "local" };

/** `says` waits for a pattern in the output, and returns its first group. `ended` resolves with the exit status or the signal. */
export function startServer(args, env = {}) {
  const stdio = ["ignore", "pipe", "inherit"];
  const child = spawn(process.execPath, args, { env: { ...ENV, ...env }, stdio });
  children.push(child);
  let output = "";
  let isClosed = false;
  child.stdout.on("data", (data) => (output += data));
  const ended = once(child, "close").then(([status, signal]) => {
    isClosed = true;
    return status ?? signal;
  });
  const says = async (pattern) => {
    await until(() => isClosed || pattern.test(output));
    if (!pattern.test(output)) throw new Error(`${args} exited without ${pattern}: ${output}`);
    return pattern.exec(output)[1];
  };
  return { says, ended, signal: (signal) => child.kill(signal) };
}
