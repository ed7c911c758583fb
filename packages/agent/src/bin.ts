/**
 * The entry point of the `hearsay` executable.
 * @module
 */
import { EXIT } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { runCommand } from "./cli.ts";

/**
 * The maximum time for which an open connection keeps the process alive after a command has
 * finished. The time is long enough to flush the output.
 */
const LINGER_MS = 500;

/**
 * The error codes that mean that the reader of the output has exited, as in
 * `hearsay members | head -1`.
 */
const READER_GONE = new Set(["EPIPE", "ECONNRESET"]);

const args = process.argv.slice(2);
let hasLostOutput = false;

/**
 * Fails a command whose output cannot be written. The agent is exempt, because it must survive a
 * full disk, and its exit status must not depend on its log.
 */
function onOutputError({ code = "", message }: NodeJS.ErrnoException): void {
  if (READER_GONE.has(code) || args[0] === "agent" || hasLostOutput) return;
  hasLostOutput = true;
  process.exitCode ||= EXIT.failed;
  terminal.stderr.write(`hearsay: cannot write the output: ${message}\n`);
}

let stderr: NodeJS.WriteStream | undefined;
// The getters avoid opening unused streams, because Node.js opens a standard stream on first
// access.
const terminal: Terminal = {
  env: process.env,
  stdout: process.stdout.on("error", onOutputError),
  get stdin() {
    return process.stdin;
  },
  get stderr() {
    return (stderr ??= process.stderr.on("error", () => {}));
  },
};

void runCommand(args, terminal).then((status) => {
  process.exitCode = status === EXIT.ok && hasLostOutput ? EXIT.failed : status;
  setTimeout(() => process.exit(), LINGER_MS).unref();
});
