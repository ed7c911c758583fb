/**
 * Runs a shell script for an event, with a time limit.
 * @module
 */
import { spawn } from "node:child_process";

/** Bytes of a script's output that are kept, from its end, as in Serf's agent. */
const MAX_OUTPUT_BYTES = 8192;

/** A script that has reached its time limit may clean up for so long. */
const GRACE_MS = 5000;

export interface ScriptCall {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Standard input. */
  readonly input: string | Uint8Array;
  readonly limitMs: number;
}

export interface ScriptResult {
  /** The end of what it has written to standard output and standard error. */
  readonly output: Buffer;
  /** Why it has failed, if it has. */
  readonly failure?: string;
}

/** Never rejects: a script that cannot even start has failed. */
export function runScript(script: string, call: ScriptCall): Promise<ScriptResult> {
  return new Promise((resolve) => {
    try {
      start(script, call, resolve);
    } catch (error) {
      // Too many open files or processes, or too large an environment.
      resolve({ output: Buffer.alloc(0), failure: (error as Error).message });
    }
  });
}

function start(
  script: string,
  { environment, input, limitMs }: ScriptCall,
  done: (result: ScriptResult) => void,
): void {
  // A group of its own, so that what the script has started ends with it.
  const child = spawn("/bin/sh", ["-c", script], { env: environment, detached: true });
  let output = Buffer.alloc(0);
  let isLate = false;
  const end = (signal: NodeJS.Signals): void => {
    isLate = true;
    killGroup(child.pid, signal);
    // A daemon that the script has started is in another group, and may keep the output open.
    if (signal === "SIGKILL") for (const stream of child.stdio) stream?.destroy();
  };
  const timers = [
    setTimeout(end, limitMs, "SIGTERM"),
    setTimeout(end, limitMs + GRACE_MS, "SIGKILL"),
  ];
  const finish = (failure?: string): void => {
    for (const timer of timers) clearTimeout(timer);
    done({ output, ...(failure !== undefined && { failure }) });
  };
  child.on("error", ({ message }) => finish(message));
  child.on("close", (status, signal) => {
    if (isLate) finish(`ended after ${limitMs / 1000} s`);
    else if (status === 0) finish();
    else finish(signal === null ? `status ${status}` : `ended by ${signal}`);
  });
  const take = (chunk: Buffer): void => {
    output = Buffer.concat([output, chunk]).subarray(-MAX_OUTPUT_BYTES);
  };
  child.stdout.on("data", take);
  child.stderr.on("data", take);
  // Scripts need not read what they get.
  child.stdin.on("error", () => {});
  child.stdin.end(input);
}

function killGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, signal);
  } catch {
    // All of it has ended.
  }
}
