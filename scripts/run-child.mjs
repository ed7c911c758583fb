/**
 * Runs a program as if it replaced this process: the program gets the terminal and handles signals,
 * and this process exits with the program's status.
 * @module
 */
import { spawn } from "node:child_process";
import { constants } from "node:os";

/**
 * @param {readonly string[]} args The arguments for Node, including the program's file.
 * @param {string} cwd
 * @param {(status: number) => number | Promise<number>} [finish] Runs after the program has exited,
 * and returns the exit status to use.
 */
export function runChild(args, cwd, finish = (status) => status) {
  const child = spawn(process.execPath, args, { cwd, stdio: "inherit" });
  // On Windows, the console sends its events to the child too, and `kill` cannot send a signal.
  const forward = (/** @type {NodeJS.Signals} */ signal) => {
    if (process.platform !== "win32") child.kill(signal);
  };
  // On a terminal, Ctrl-C reaches the child directly. Forwarding it would look like a second
  // Ctrl-C, which makes most programs exit immediately. The handler then only keeps this process
  // from exiting before its child.
  process.on("SIGINT", () => process.stdin.isTTY || forward("SIGINT"));
  process.on("SIGTERM", () => forward("SIGTERM"));
  process.on("SIGHUP", () => forward("SIGHUP"));
  child.on("error", (error) => {
    process.stderr.write(`${error.message}\n`);
    process.exitCode = 1;
  });
  child.on("exit", async (code, signal) => {
    process.exit(await finish(code ?? 128 + (signal === null ? 0 : constants.signals[signal])));
  });
}
