/**
 * Starts servers in separate processes, which find each other through local discovery.
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "./nodes.mjs";

/** A folder outside the project, which is removed when this process exits. */
export const FOLDER = mkdtempSync(join(tmpdir(), "hearsay-servers-"));
const children = [];
process.on("exit", () => {
  for (const child of children) child.kill("SIGKILL");
  rmSync(FOLDER, { recursive: true, force: true });
});

/**
 * The environment of the servers. It is not inherited, because a hosting platform's variables would
 * make the nodes use a network other than loopback.
 */
export const ENV = { PATH: process.env.PATH, TMPDIR: FOLDER, HEARSAY_DISCOVERY: "local" };

/**
 * Starts a server. In the result, `says` waits for a pattern in the output and returns its first
 * group, and `ended` resolves with the exit status or the signal.
 */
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
