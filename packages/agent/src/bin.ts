/**
 * The `hearsay` command as a process.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { runCommand } from "./cli.ts";

/**
 * After a command has ended, an open connection keeps the process alive for this long at most.
 * Enough to flush the output.
 */
const LINGER_MS = 500;

/** The reader may exit first, as in `hearsay members | head -1`. */
function ignoringErrors(stream: NodeJS.WriteStream): NodeJS.WriteStream {
  return stream.on("error", () => {});
}

let stderr: NodeJS.WriteStream | undefined;
// Node.js opens a standard stream when it is first used.
const terminal: Terminal = {
  env: process.env,
  stdout: ignoringErrors(process.stdout),
  get stdin() {
    return process.stdin;
  },
  get stderr() {
    return (stderr ??= ignoringErrors(process.stderr));
  },
};

void runCommand(process.argv.slice(2), terminal).then((status) => {
  process.exitCode = status;
  setTimeout(() => process.exit(), LINGER_MS).unref();
});
