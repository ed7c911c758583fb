/**
 * The code that `sim campaign` and `sim trials` share: both create one job per seed, run the jobs
 * on threads, and print one combined report. The library's runner plans, runs and shrinks each
 * seed.
 * @module
 */
import { EXIT } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";

export const MS_PER_HOUR = 3_600_000;

interface BatchReport {
  /** The number of seeds that were not run because of Ctrl-C. */
  readonly missing: number;
  readonly failures: readonly unknown[];
}

/** Creates one job for each seed that the command line selects. */
export function jobsOf<Job>(
  { seed, seeds }: { readonly seed: number; readonly seeds: number },
  common: Job,
): (Job & { readonly seed: number })[] {
  return Array.from({ length: seeds }, (_, i) => ({ seed: seed + i, ...common }));
}

/** Prints a report as JSON or as text, and returns the exit status. */
export function printReport(
  report: BatchReport,
  text: () => string,
  json: boolean | undefined,
  terminal: Terminal,
): number {
  terminal.stdout.write(`${json === true ? JSON.stringify(report, undefined, 2) : text()}\n`);
  // After Ctrl-C, the exit status reports the interruption, even if failures were found before.
  if (report.missing > 0) return EXIT.interrupted;
  return report.failures.length > 0 ? EXIT.failed : EXIT.ok;
}

export function doneText(done: number, missing: number): string {
  return missing === 0 ? `${done}` : `${done} of ${done + missing}, stopped`;
}

export function countersText(counts: Readonly<Record<string, number>>): string {
  const nonZero = Object.entries(counts).filter(([, count]) => count > 0);
  return nonZero.map(([name, count]) => `${name} ${count}`).join("  ");
}

/** Adds up counters by name. */
export function total(parts: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  const totals: Record<string, number> = {};
  for (const part of parts) {
    for (const [name, count] of Object.entries(part)) totals[name] = (totals[name] ?? 0) + count;
  }
  return totals;
}
