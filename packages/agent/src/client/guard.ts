/**
 * Runs the program of `hearsay single` or `hearsay lock`, and ends its process group before the lease ends.
 *
 *     command ── times of the lease, signals ──▶ guard ──▶ the program, in a group of its own
 *                                                  └─ a pipe ─▶ sh, which kills the group when the guard dies
 *
 * A process of its own, in a session of its own, because a command that is killed or frozen can do nothing for its program.
 * Arguments: the ms between SIGTERM and SIGKILL while the lease lasts, and then the program.
 * @module
 */
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { machineMs } from "./guard-messages.ts";
import type { GuardOrder, GuardReport } from "./guard-messages.ts";

/**
 * Interval of polling for the end of the process group, for which there is no event. It delays the
 * next holder by this at most.
 */
const POLL_MS = 20;
const WATCHDOG_SCRIPT = 'read -r group && { read -r _ || kill -s KILL -- "-$group"; }';

const [grace = "", file = "", ...args] = process.argv.slice(2);
const watchdog = spawn("/bin/sh", ["-c", WATCHDOG_SCRIPT], {
  detached: true,
  stdio: ["pipe", "ignore", "ignore"],
});
let hasStarted = false;
let group: number | undefined;
let report: GuardReport = { isLate: false };
let leaseEndsAt = 0;
/** Finite once the program has got its signal. */
let graceEndsAt = Infinity;
let isKilled = false;
let isOver = false;
let termTimer: NodeJS.Timeout | undefined;
let killTimer: NodeJS.Timeout | undefined;

// Without a shell, the other two still end the program.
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
  // An order that has waited for this process to start may be too old.
  if (isOver || (!hasStarted && leftMs <= 0)) return;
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
  awaitKill();
  if (!hasStarted) start();
}

function start(): void {
  hasStarted = true;
  const child = spawn(file, args, { detached: true, stdio: "inherit" });
  group = child.pid;
  if (group !== undefined) watchdog.stdin.write(`${group}\n`);
  child.on("error", ({ code, message }: NodeJS.ErrnoException) => {
    report = { ...report, failure: code ?? message };
    finish();
  });
  child.on("exit", (code, signal) => {
    report = { ...report, status: code ?? 128 + constants.signals[signal ?? "SIGKILL"] };
    // What it has left in the background must not work beside the next holder.
    if (graceEndsAt === Infinity) stop("SIGTERM");
    awaitEmpty();
  });
}

function stop(signal: NodeJS.Signals): void {
  if (!hasStarted) return finish();
  signalGroup(signal);
  graceEndsAt = Math.min(graceEndsAt, machineMs() + Number(grace));
  awaitKill();
}

function awaitKill(): void {
  clearTimeout(killTimer);
  killTimer = setTimeout(
    () => {
      signalGroup("SIGKILL");
      // A lease that ends within the time of grace has ended the program too.
      if (leaseEndsAt < graceEndsAt) report = { ...report, isLate: true };
      isKilled = true;
    },
    Math.max(0, Math.min(leaseEndsAt, graceEndsAt) - machineMs()),
  );
}

/** After SIGKILL, only processes that wait to be collected can be left. */
function awaitEmpty(): void {
  if (isKilled || !signalGroup(0)) finish();
  else setTimeout(awaitEmpty, POLL_MS);
}

/** Whether the group still exists. */
function signalGroup(signal: NodeJS.Signals | 0): boolean {
  try {
    return group !== undefined && process.kill(-group, signal);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}

function finish(): void {
  if (isOver) return;
  isOver = true;
  group = undefined;
  watchdog.stdin.end(hasStarted && report.failure === undefined ? "\n" : "", () => {
    if (process.connected) process.send?.(report, () => process.exit());
    else process.exit();
  });
}
