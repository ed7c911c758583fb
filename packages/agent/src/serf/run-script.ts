/**
 * Runs a shell script for an event, with a time limit.
 *
 *     input  ──socket──▶ cat ──pipe──▶ sh -c SCRIPT, then a marker and the exit status
 *     output ◀──socket── cat ◀──pipe───┘
 *
 * Node.js connects a child process through sockets, which cannot be opened as `/dev/stdin` or
 * `/dev/stdout`. A wrapper shell therefore connects the script through pipes. The marker follows
 * the script's last byte. It shows that the script has exited, even if one of the script's children
 * keeps the pipe open.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { randomUUID } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { within } from "hearsay/internal";
import { deadlineIn } from "../timeouts.ts";
import type { Socket } from "node:net";

/** Bytes at the end of a script's output that are kept, as in Serf's agent. */
const MAX_OUTPUT_BYTES = 8192;

/**
 * The time that a script gets to clean up after it has reached its time limit. Other scripts wait
 * in the meantime.
 */
const GRACE_MS = 5000;

/**
 * The time for which output is still collected after a script exits, because output arrives late
 * with `exec > >(tee log)`, for example. This wait can delay the response to a query.
 */
const AFTER_END_MS = 200;

/** An exit status is at most 255. */
const STATUS_DIGITS = 3;

/**
 * The wrapper script, in which `$1` is the user's script and `$2` is the marker. The wrapper
 * ignores SIGTERM, so that the user's script can still write while it cleans up. Once the agent has
 * stopped reading, the last `cat` discards the output of background children, which SIGPIPE would
 * otherwise kill.
 */
const PIPES = `trap '' TERM
copy() { PATH="$PATH:/bin:/usr/bin" cat; }
copy | { (trap - TERM; exec /bin/sh -c "$1" 2>&1); printf '%s%0${STATUS_DIGITS}d' "$2" $?; } | { copy || copy >/dev/null; }`;

export interface ScriptCall {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The script's standard input. */
  readonly input: string | Uint8Array;
  readonly limitMs: number;
}

export interface ScriptResult {
  /** The tail of what the script wrote to standard output and standard error. */
  readonly output: Buffer;
  /** `output`, plus what the script's children wrote shortly after the script exited. */
  readonly lastOutput: Promise<Buffer>;
  /**
   * The exit code, or `null` if the script failed to start or was killed with its whole process
   * group.
   */
  readonly exitCode: number | null;
  /** The reason why the script failed, if it did. */
  readonly failure?: string;
}

/**
 * Runs a script, and resolves when the script itself has exited. It never rejects: a script that
 * cannot start is reported as failed.
 */
export function runScript(script: string, call: ScriptCall): Promise<ScriptResult> {
  return new Promise((resolve) => {
    try {
      const shell = process.platform === "win32" ? startCmd(script, call) : startSh(script, call);
      watch(shell, call, resolve);
    } catch (error) {
      // Spawning throws if there are too many open files or processes, or if the environment is too
      // large.
      const output = Buffer.alloc(0);
      const failure = (error as Error).message;
      resolve({ output, lastOutput: Promise.resolve(output), exitCode: null, failure });
    }
  });
}

interface Shell {
  readonly child: ChildProcessWithoutNullStreams;
  /**
   * The marker that precedes the exit status in the output. If there is no marker, `child` is the
   * script itself.
   */
  readonly mark?: string;
  /** Kills the script and all the processes that it started. */
  kill(signal: NodeJS.Signals): void;
  /** Releases a stream that the agent no longer reads. */
  release(stream: Socket): void;
}

function startSh(script: string, { environment }: ScriptCall): Shell {
  const mark = randomUUID();
  // Use a separate process group, so that the script's children can be killed together with the
  // script.
  const options = { env: environment, detached: true };
  const child = spawn("/bin/sh", ["-c", PIPES, "sh", script, mark], options);
  const kill = (signal: NodeJS.Signals): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, signal);
    } catch {
      // All processes in the group have already exited.
    }
  };
  return { child, mark, kill, release: (stream) => stream.destroy() };
}

function startCmd(script: string, { environment }: ScriptCall): Shell {
  // cmd does not understand the backslashes with which Node.js would escape quotes.
  const options = { env: environment, windowsVerbatimArguments: true, windowsHide: true };
  const child = spawn("cmd", ["/C", `"${script}"`], options);
  const kill = (): void => {
    const killArgs = ["/T", "/F", "/PID", `${child.pid}`];
    spawn("taskkill", killArgs, { stdio: "ignore", windowsHide: true }).on("error", () =>
      child.kill(),
    );
  };
  return { child, kill, release: (stream) => stream.removeAllListeners("data").unref() };
}

function watch(
  { child, mark, kill, release }: Shell,
  { input, limitMs }: ScriptCall,
  done: (result: ScriptResult) => void,
): void {
  const output = new Output(mark);
  const closed = new Promise<void>((resolve) => child.on("close", () => resolve()));
  let isLate = false;
  let hasEnded = false;
  const limit = setTimeout(() => {
    isLate = true;
    kill("SIGTERM");
  }, limitMs);
  const lastLimit = setTimeout(kill, limitMs + GRACE_MS, "SIGKILL").unref();
  const finish = (exitCode: number | null, trouble?: string): void => {
    if (hasEnded) return;
    hasEnded = true;
    clearTimeout(limit);
    // The script's children may keep running, unless the script reached its time limit.
    if (!isLate) clearTimeout(lastLimit);
    child.unref();
    child.stdin?.destroy();
    const lastOutput = atLatest(closed, AFTER_END_MS).then(() => {
      for (const stream of [child.stdout, child.stderr]) if (stream) release(stream as Socket);
      return output.bytes;
    });
    const ofStatus = exitCode === 0 ? undefined : `status ${exitCode}`;
    const failure = isLate ? `killed after ${limitMs / 1000} s` : (trouble ?? ofStatus);
    done({ output: output.bytes, lastOutput, exitCode, ...(failure !== undefined && { failure }) });
  };
  child.on("error", ({ message }) => finish(null, message));
  child.on("exit", (status, signal) => {
    clearTimeout(lastLimit);
    if (signal !== null) finish(null, `killed by ${signal}`);
    else if (mark === undefined) finish(status);
    else
      void closed.then(() =>
        finish(null, "the shell exited without reporting the script's status"),
      );
  });
  // A child that failed to start for lack of file descriptors has no streams.
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on("error", () => {});
    stream?.on("data", (chunk: Buffer) => {
      const status = output.take(chunk);
      if (status !== undefined) finish(status);
    });
  }
  // Ignore write errors, because a script does not have to read its input.
  child.stdin?.on("error", () => {}).end(input);
}

async function atLatest(event: Promise<void>, ms: number): Promise<void> {
  // After a long event-loop iteration, timers run before the pending output is read.
  const isLate = await within(
    event.then(() => false),
    { deadline: deadlineIn(ms, () => true) },
  );
  if (isLate) await setImmediate();
}

/** The tail of a script's output, without the marker. */
class Output {
  readonly #mark: string | undefined;
  #kept = Buffer.alloc(0);

  constructor(mark: string | undefined) {
    this.#mark = mark;
  }

  get bytes(): Buffer {
    return this.#kept.subarray(-MAX_OUTPUT_BYTES);
  }

  /** @returns the script's exit status, if it arrived with this chunk */
  take(chunk: Buffer): number | undefined {
    const all = Buffer.concat([this.#kept, chunk]);
    // Keep more than `MAX_OUTPUT_BYTES`, because the last bytes may turn out to be the start of the
    // marker.
    this.#kept = all.subarray(-2 * MAX_OUTPUT_BYTES);
    if (this.#mark === undefined) return undefined;
    const start = all.indexOf(this.#mark);
    const end = start + this.#mark.length + STATUS_DIGITS;
    if (start < 0 || end > all.length) return undefined;
    this.#kept = Buffer.concat([all.subarray(0, start), all.subarray(end)]);
    return Number(all.toString("latin1", end - STATUS_DIGITS, end));
  }
}
