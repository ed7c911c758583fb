/**
 * The `hearsay` command as a process.
 * @module
 */
import { runCommand } from "./cli.ts";

/**
 * After a command has ended, an open connection keeps the process alive for this long at most.
 * Enough to flush the output.
 */
const LINGER_MS = 500;

// The reader may end first, as in `hearsay members | head -1`.
for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});

void runCommand(process.argv.slice(2), process).then((status) => {
  process.exitCode = status;
  setTimeout(() => process.exit(), LINGER_MS).unref();
});
