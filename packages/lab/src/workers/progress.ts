/**
 * Shows the progress of a long command in a terminal. Ctrl-C ends the command with the results so
 * far.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import type { PartListener, Simulated } from "./parts.ts";

export interface Progress {
  readonly signal: AbortSignal;
  /** Records that one more job has finished. */
  step(): void;
  /**
   * Adds jobs that run after the jobs that were added before.
   * @param cost their total duration in any unit, which weights the bar and the time left
   * @default count
   */
  expect(count: number, cost?: number): void;
  /** Called when the completed fraction of a running job changes, or a simulation advances. */
  readonly part: PartListener;
  /** Writes results to the standard output, above the progress. */
  print(text: string): void;
}

interface Batch {
  readonly count: number;
  readonly cost: number;
}

const LOG_EVERY_MS = 10_000;

/**
 * Runs `work`, shows its progress, and aborts its signal at SIGINT.
 * @param shows whether a bar is shown; "log" writes a plain line every ten seconds instead
 *   @default a bar in a terminal
 */
export async function withProgress<T>(
  terminal: Terminal,
  what: string,
  work: (progress: Progress) => Promise<T>,
  shows: boolean | "log" = terminal.stderr.isTTY === true,
): Promise<T> {
  const { stderr } = terminal;
  const controller = new AbortController();
  const interrupt = (): void => controller.abort();
  let done = 0;
  let all = 0;
  const batches: Batch[] = [];
  /** The sum of the completed fractions of the running jobs. */
  let parts = 0;
  let simulated: Simulated = { ms: 0, rounds: 0, minLeftMs: 0 };
  const began = performance.now();
  /** When `done` or `parts` last changed. */
  let changedAt = began;
  let loggedAt = began;
  const show = (): void => {
    const now = performance.now();
    if (shows === false || (shows === "log" && now - loggedAt < LOG_EVERY_MS)) return;
    const [spent, total] = [costOfFirst(done + parts, batches), costOfFirst(all, batches)];
    const left = timeLeft(spent, total, changedAt - began, now - changedAt);
    const far = parts < 1e-6 ? simulatedText(simulated, left === "") : "";
    const line = `[${bar(spent, total)}] ${done} of ${all} ${what}${left}${far}`;
    stderr.write(shows === "log" ? `${line}\n` : `\r${line}\u001b[K`);
    loggedAt = now;
  };
  process.once("SIGINT", interrupt);
  try {
    return await work({
      signal: controller.signal,
      step: () => {
        done++;
        simulated = { ...simulated, minLeftMs: 0 };
        changedAt = performance.now();
        show();
      },
      expect: (count, cost = count) => {
        if (count > 0) batches.push({ count, cost });
        all += count;
        show();
      },
      part: (change, more) => {
        parts = Math.max(0, parts + change);
        if (change !== 0) changedAt = performance.now();
        if (more !== undefined) {
          const { minLeftMs } = more;
          simulated = {
            ms: simulated.ms + more.ms,
            rounds: simulated.rounds + more.rounds,
            minLeftMs,
          };
        }
        show();
      },
      print: (text) => {
        if (shows === true) stderr.write("\r\u001b[K");
        terminal.stdout.write(text);
        show();
      },
    });
  } finally {
    process.removeListener("SIGINT", interrupt);
    if (shows === true) stderr.write("\r\u001b[K");
  }
}

function costOfFirst(jobs: number, batches: readonly Batch[]): number {
  let [total, rest] = [0, jobs];
  for (const { count, cost } of batches) {
    const taken = Math.min(rest, count);
    total += (cost * taken) / count;
    rest -= taken;
  }
  return total;
}

/** No estimate is given during this initial time, because earlier estimates fluctuate. */
const FEW_MS = 2000;

/**
 * Returns a string such as `, about 3 min left`, estimated from the finished jobs.
 * @param passedMs the time that the finished jobs took
 * @param sinceMs the time since the progress last changed
 */
export function timeLeft(done: number, all: number, passedMs: number, sinceMs = 0): string {
  if (done === 0 || done >= all || passedMs < FEW_MS) return "";
  const leftMs = (passedMs / done) * (all - done) - sinceMs;
  return leftMs <= 0 ? "" : `, about ${timeText(leftMs)} left`;
}

/**
 * Returns a string such as `, 90 s simulated, at least 20 s left`, or `, 12.0 rounds simulated` if
 * the end is unknown.
 * @param withLeft whether to include the lower bound for the remaining time
 */
export function simulatedText({ ms, rounds, minLeftMs }: Simulated, withLeft: boolean): string {
  if (ms === 0 && rounds === 0) return "";
  const virtual = ms < 10_000 ? `${(ms / 1000).toFixed(1)} s` : timeText(ms);
  const far = rounds > 0 ? `${rounds.toFixed(rounds < 100 ? 1 : 0)} rounds` : virtual;
  const left = withLeft && minLeftMs > 0 ? `, at least ${timeText(minLeftMs)} left` : "";
  return `, ${far} simulated${left}`;
}

function timeText(ms: number): string {
  const seconds = Math.ceil(ms / 1000);
  if (seconds < 100) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 100 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}

/** The width of the bar in columns, chosen by eye. */
const BAR = 24;

/** Draws the completed fraction as a bar of characters. */
export function bar(done: number, all: number): string {
  const full = all === 0 ? 0 : Math.min(BAR, Math.floor((BAR * done) / all));
  return "#".repeat(full) + "-".repeat(BAR - full);
}
