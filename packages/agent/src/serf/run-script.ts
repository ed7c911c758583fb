/**
 * Runs a shell script for an event, with a time limit.
 *
 *     input ──socket──▶ cat ──pipe──▶ sh -c SCRIPT, then a mark with its status ──pipe──▶ cat ──socket──▶ output
 *
 * Node.js gives a child sockets, which cannot be opened as `/dev/stdin` or `/dev/stdout`. So a shell puts pipes around the script.
 * The mark follows the script's last byte. It shows that the script has ended, even if a child of it keeps the pipe open.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { randomUUID } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { within } from "hearsay/kernel";
import { deadlineIn } from "../timeouts.ts";
import type { Socket } from "node:net";

/** Bytes at the end of a script's output that are kept, as in Serf's agent. */
const MAX_OUTPUT_BYTES = 8192;

/**
 * A script that has reached its time limit may clean up for so long. Other scripts wait meanwhile.
 */
const GRACE_MS = 5000;

/**
 * Output may come so long after a script's end, as it does through `exec > >(tee log)`. It can
 * delay the answer to a query.
 */
const AFTER_END_MS = 200;

/** An exit status is at most 255. */
const STATUS_DIGITS = 3;

/**
 * `$1` is the script and `$2` the mark. Only the script gets SIGTERM, so that it can still write while it cleans up. When the agent
 * has stopped reading, the last `cat` discards the output of children in the background, which SIGPIPE would end otherwise.
 */
const PIPES = `trap '' TERM
copy() { PATH="$PATH:/bin:/usr/bin" cat; }
copy | { (trap - TERM; exec /bin/sh -c "$1" 2>&1); printf '%s%0${STATUS_DIGITS}d' "$2" $?; } | { copy || copy >/dev/null; }`;

export interface ScriptCall {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Standard input. */
  readonly input: string | Uint8Array;
  readonly limitMs: number;
}

export interface ScriptResult {
  /** The end of what it has written to standard output and standard error. */
  readonly output: Buffer;
  /** `output`, and what its children have written right after its end. */
  readonly lastOutput: Promise<Buffer>;
  /** `null` if it has not started, or was killed with its whole group. */
  readonly exitCode: number | null;
  /** Why it has failed, if it has. */
  readonly failure?: string;
}

/** Resolves when the script itself has ended. Never rejects: a script that cannot even start has failed. */
export function runScript(script: string, call: ScriptCall): Promise<ScriptResult> {
  return new Promise((resolve) => {
    try {
      const shell = process.platform === "win32" ? startCmd(script, call) : startSh(script, call);
      watch(shell, call, resolve);
    } catch (error) {
      // Too many open files or processes, or too large an environment.
      const output = Buffer.alloc(0);
      const failure = (error as Error).message;
      resolve({ output, lastOutput: Promise.resolve(output), exitCode: null, failure });
    }
  });
}

interface Shell {
  readonly child: ChildProcessWithoutNullStreams;
  /** Comes before the status in the output. Without one, the child is the script itself. */
  readonly mark?: string;
  /** Ends the script, and all that it has started. */
  kill(signal: NodeJS.Signals): void;
  /** The agent needs no more of this stream. */
  release(stream: Socket): void;
}

function startSh(script: string, { environment }: ScriptCall): Shell {
  const mark = randomUUID();
  // A group of its own, so that what the script has started ends with it.
  const options = { env: environment, detached: true };
  const child = spawn("/bin/sh", ["-c", PIPES, "sh", script, mark], options);
  const kill = (signal: NodeJS.Signals): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, signal);
    } catch {
      // All of it has ended.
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
    // Children may stay, unless their script has reached the limit.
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
  // A child that could not start for lack of files has no streams.
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on("error", () => {});
    stream?.on("data", (chunk: Buffer) => {
      const status = output.take(chunk);
      if (status !== undefined) finish(status);
    });
  }
  // Scripts need not read what they get.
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

/** The end of a script's output, without the mark. */
class Output {
  readonly #mark: string | undefined;
  #kept = Buffer.alloc(0);

  constructor(mark: string | undefined) {
    this.#mark = mark;
  }

  get bytes(): Buffer {
    return this.#kept.subarray(-MAX_OUTPUT_BYTES);
  }

  /** @returns the script's status, if it has come with this chunk */
  take(chunk: Buffer): number | undefined {
    const all = Buffer.concat([this.#kept, chunk]);
    // More than is needed: the end may turn out to be the start of the mark.
    this.#kept = all.subarray(-2 * MAX_OUTPUT_BYTES);
    if (this.#mark === undefined) return undefined;
    const start = all.indexOf(this.#mark);
    const end = start + this.#mark.length + STATUS_DIGITS;
    if (start < 0 || end > all.length) return undefined;
    this.#kept = Buffer.concat([all.subarray(0, start), all.subarray(end)]);
    return Number(all.toString("latin1", end - STATUS_DIGITS, end));
  }
}
