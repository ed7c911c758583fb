/**
 * Runs the program of `hearsay single` or `hearsay lock`, and terminates all of its processes
 * before the lease expires.
 *
 *     command ── lease deadlines, signals ──▶ guard ──▶ a shell and the program, in their own session
 *                                               └─ pipe ─▶ sh: starts killer.ts if the guard dies
 *
 * The guard is a separate process in its own session, because a command that is killed or paused
 * cannot stop its program. The guard's arguments are the grace period in milliseconds, which is the
 * time between SIGTERM and SIGKILL while the lease lasts, and then the program.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { writeSync } from "node:fs";
import { constants } from "node:os";
import { fileURLToPath } from "node:url";
import { machineMs } from "./guard-messages.ts";
import type { GuardOrder, GuardReport } from "./guard-messages.ts";
import { ProgramProcesses } from "./program-processes.ts";
import { startProgram } from "./shell-parent.ts";

/**
 * No event reports the exit of a grandchild, so the guard polls. Each poll reads the whole process
 * table, so the interval grows.
 */
const POLL_MS = { first: 10, last: 250 };
/** A process that survives SIGKILL for this long is reported. */
const SURVIVOR_MS = 2000;
const KILLER = fileURLToPath(new URL("./killer.js", import.meta.url));
/**
 * The watchdog script remembers the last line from the guard: the program's sessions, or an empty
 * line once the program has exited. The shell stops the main process groups immediately, because
 * Node.js takes time to start, and kills them itself if Node.js fails.
 */
const WATCHDOG_SCRIPT = `sessions=
while read -r line; do sessions=$line; done
each() { for session in $sessions; do kill -s "$1" -- "-\${session%%:*}"; done; }
[ -z "$sessions" ] || { each STOP; "$0" "$1" $sessions || each KILL; }`;

const [grace = "", file = "", ...args] = process.argv.slice(2);
const watchdog = spawn("/bin/sh", ["-c", WATCHDOG_SCRIPT, process.execPath, KILLER], {
  detached: true,
  stdio: ["pipe", "ignore", "ignore"],
});
let hasStarted = false;
/** The program's processes, once the program has started successfully. */
let program: ProgramProcesses | undefined;
let report: GuardReport = { isLate: false };
let leaseEndsAt = 0;
/** The end of the grace period, which is `Infinity` until the program has been sent a signal. */
let graceEndsAt = Infinity;
let killedAt = Infinity;
let hasWarned = false;
let isFinished = false;
let termTimer: NodeJS.Timeout | undefined;
let killTimer: NodeJS.Timeout | undefined;
let pollTimer: NodeJS.Timeout | undefined;

// Ignore watchdog errors, because the guard can still terminate the program without a shell.
for (const part of [watchdog, watchdog.stdin]) part.on("error", () => {});
process.on("SIGUSR1", () => {});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => stop(signal));
}
process.on("disconnect", () => stop("SIGTERM"));
process.on("message", (order: GuardOrder) =>
  "signal" in order ? stop(order.signal) : keep(order),
);

function keep({ termAt, killAt }: Extract<GuardOrder, { termAt: number }>): void {
  const leftMs = termAt - machineMs();
  // An order that was queued while this process started may already have expired.
  if (isFinished || (!hasStarted && leftMs <= 0)) return;
  leaseEndsAt = Math.max(leaseEndsAt, killAt);
  clearTimeout(termTimer);
  termTimer = setTimeout(
    () => {
      if (graceEndsAt !== Infinity) return;
      report = { ...report, isLate: true };
      stop("SIGTERM");
    },
    Math.max(0, leftMs),
  );
  scheduleKill();
  if (!hasStarted) start();
}

function start(): void {
  hasStarted = true;
  // Node.js would reject an empty name as an invalid argument. Report that the program was not
  // found, as a shell does.
  if (file === "") return fail({ code: "ENOENT", message: "" });
  let child: ChildProcess;
  try {
    child = startProgram([file, ...args], "inherit", { detached: true }).child;
  } catch (error) {
    // Node.js emits only the most common spawn errors as events, and throws the rest.
    return fail(error as NodeJS.ErrnoException);
  }
  child.on("error", fail);
  if (child.pid === undefined) return;
  // Inform the watchdog first, because the guard could be killed while it looks up the start time.
  watchdog.stdin.write(`${child.pid}:\n`);
  program = ProgramProcesses.of(child.pid);
  informWatchdog();
  child.on("exit", (code, signal) => {
    report = { ...report, status: code ?? 128 + constants.signals[signal ?? "SIGKILL"] };
    // Terminate the program's background processes, so that they do not overlap with the next lease
    // holder.
    if (graceEndsAt === Infinity) stop("SIGTERM");
    else poll();
  });
}

function fail({ code, message }: { readonly code?: string | undefined; message: string }): void {
  report = { ...report, failure: code ?? message };
  finish();
}

function stop(signal: NodeJS.Signals): void {
  if (isFinished) return;
  if (program === undefined) {
    report = { ...report, status: 128 + constants.signals[signal], isCancelled: true };
    return finish();
  }
  program.signal(signal);
  graceEndsAt = Math.min(graceEndsAt, machineMs() + Number(grace));
  scheduleKill();
  poll();
}

function scheduleKill(): void {
  if (killedAt !== Infinity) return;
  clearTimeout(killTimer);
  killTimer = setTimeout(
    () => {
      // The lease ran out before the grace period did.
      if (leaseEndsAt < graceEndsAt) report = { ...report, isLate: true };
      killedAt = machineMs();
      poll();
    },
    Math.max(0, Math.min(leaseEndsAt, graceEndsAt) - machineMs()),
  );
}

/**
 * Polls until no process is left, and then reports to the command. The command keeps the lease
 * until then.
 */
function poll(nextMs = POLL_MS.first): void {
  clearTimeout(pollTimer);
  if (isFinished || program === undefined) return;
  if (killedAt !== Infinity) program.kill();
  const liveProcesses = program.liveProcesses();
  informWatchdog();
  if (liveProcesses.length === 0 && report.status !== undefined) return finish();
  if (liveProcesses.length > 0 && machineMs() > killedAt + SURVIVOR_MS)
    warn(liveProcesses.map(({ pid }) => pid));
  pollTimer = setTimeout(poll, nextMs, Math.min(2 * nextMs, POLL_MS.last));
}

function warn(pids: readonly number[]): void {
  if (hasWarned) return;
  hasWarned = true;
  const cause = "they belong to another user or are blocked in the kernel";
  try {
    writeSync(
      2,
      `hearsay: waiting for processes that SIGKILL did not terminate (${pids.join(", ")}): ${cause}\n`,
    );
  } catch {
    // Standard error is closed.
  }
}

function informWatchdog(): void {
  watchdog.stdin.write(`${program?.sessions.join(" ") ?? ""}\n`);
}

function finish(): void {
  if (isFinished) return;
  isFinished = true;
  watchdog.stdin.end("\n", () => {
    if (process.connected) process.send?.(report, () => process.exit());
    else process.exit();
  });
}
