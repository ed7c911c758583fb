/**
 * Starts a program whose exit status is reported truthfully.
 *
 *     this process ──▶ a shell that only waits ──▶ the program
 *
 * Node.js reports status 0 for a child that a signal without a name has killed, such as a real-time
 * signal. A shell reports 128 + n for every signal.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcess, SpawnOptions } from "node:child_process";
import { accessSync, constants, existsSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { processTable } from "./process-table.ts";

/**
 * The shell outlives the signals that are sent to the program's process group. Its own messages,
 * such as "Terminated", are discarded: the program's standard error arrives as descriptor 3.
 */
const SCRIPT = `trap : HUP INT QUIT ABRT USR1 USR2 PIPE ALRM TERM
trap : ${Array.from({ length: 31 }, (_, i) => 34 + i).join(" ")}
(exec "$@" 2>&3 3>&-)
exit`;
/** The search path of `spawn` if the environment has none. */
const DEFAULT_PATH = "/usr/bin:/bin";

export interface StartedProgram {
  /** The shell, or the program itself if the system needs or has no shell. */
  readonly child: ChildProcess;
  /** Sends SIGTERM to the program's main process. */
  terminate(): void;
}

/**
 * The program inherits standard error. A program that cannot be executed fails as in `spawn`.
 * @param stdio the program's standard input and output
 */
export function startProgram(
  [file = "", ...args]: readonly string[],
  stdio: "inherit" | "pipe",
  options: Pick<SpawnOptions, "env" | "detached">,
): StartedProgram {
  const [shell, ...flags] = shellCommand();
  const { PATH, SHELLOPTS } = options.env ?? process.env;
  const found = findExecutable(file, PATH);
  if (shell === undefined || found === undefined) {
    const child = spawn(file, args, { ...options, stdio: [stdio, stdio, "inherit"] });
    return { child, terminate: () => void child.kill() };
  }
  // `exec` and `env` would read a leading dash as an option, and dash's `exec` does not accept `--`.
  const program = file.startsWith("-") ? resolve(found) : file;
  // bash would replace an exported SHELLOPTS with its own options. `env` cannot start a program
  // whose name looks like an assignment.
  const restores = SHELLOPTS !== undefined && !program.includes("=");
  const restore = restores ? ["/usr/bin/env", `SHELLOPTS=${SHELLOPTS}`] : [];
  const child = spawn(shell, [...flags, "-c", SCRIPT, "hearsay", ...restore, program, ...args], {
    ...options,
    stdio: [stdio, stdio, "ignore", 2],
  });
  return { child, terminate: () => terminateChildOf(child) };
}

/**
 * Prefers bash, because dash drops variables with names such as `log.level`. The flags keep bash
 * from reading files and functions. macOS and Windows have no real-time signals.
 */
function shellCommand(): string[] {
  if (process.platform === "darwin" || process.platform === "win32") return [];
  if (existsSync("/bin/bash")) return ["/bin/bash", "--norc", "-p"];
  return existsSync("/bin/sh") ? ["/bin/sh"] : [];
}

function findExecutable(file: string, path = DEFAULT_PATH): string | undefined {
  const candidates = file.includes("/") ? [file] : path.split(":").map((dir) => join(dir, file));
  return candidates.find((candidate) => {
    try {
      accessSync(candidate, constants.X_OK);
      return statSync(candidate).isFile();
    } catch {
      return false;
    }
  });
}

/** The shell is paused during the search, so that it cannot start the program unnoticed. */
function terminateChildOf(shell: ChildProcess): void {
  if (!shell.kill("SIGSTOP")) return;
  const program = processTable()?.find(({ parent }) => parent === shell.pid);
  try {
    if (program !== undefined) process.kill(program.pid, "SIGTERM");
  } catch {
    // The program has become a process of another user.
  }
  shell.kill(program === undefined ? "SIGKILL" : "SIGCONT");
}
