/**
 * How wrong the time of the maps can be after steps of clocks. A small error always counts, because
 * a node follows it. A large error counts only where the manual lets it become a node's time.
 * @module
 */
import { boundsUntil, errorAt, errorsUntil, MAX_DRIFT_MS, NOTICE_MS } from "../clock-errors.ts";
import type { ErrorBounds } from "../clock-errors.ts";
import { faultsAround, floodedMs } from "./faults.ts";
import type { GossipHistory, Run, Write } from "./history.ts";

/** A clock within this distance can agree with a time that itself agrees with the true time. */
const SMALL_MS = 2 * MAX_DRIFT_MS;

export class MapTime {
  readonly #history: GossipHistory;
  /** From when at least half of the running clocks may have had a large error. */
  readonly #outvotedMs: number;
  /** From when a run with a large error may have had its own time, because it had not met the cluster. */
  readonly #strayMs: number;

  constructor(history: GossipHistory) {
    const { runs, clockSteps } = history;
    this.#history = history;
    const moments = [
      ...clockSteps.map(({ atMs }) => atMs),
      ...(clockSteps.length > 0 ? runs.flatMap((run) => [run.startMs, endOf(run)]) : []),
    ].filter((ms) => ms < Infinity);
    const isOutvoted = (ms: number): boolean => {
      const wrong = this.#wrongRuns(ms);
      const right = runs.filter((run) => !wrong.includes(run) && this.isSettled(run, ms));
      const isLost = right.length === 0 && this.#hasLargeError(ms);
      return isLost || (wrong.length > 0 && wrong.length >= Math.max(2, right.length));
    };
    const hasStray = (ms: number): boolean =>
      this.#wrongRuns(ms).some((run) => ms < this.#settledMs(run));
    this.#outvotedMs = Math.min(...moments.filter(isOutvoted));
    this.#strayMs = Math.min(...moments.filter(hasStray));
  }

  /** Whether a run is running, and has had time to meet the cluster. */
  isSettled(run: Run, atMs: number): boolean {
    return this.#settledMs(run) <= atMs && atMs < endOf(run);
  }

  /** The error of the time by which a write has got its expiry. */
  ofWrite({ writer, call }: Write): ErrorBounds {
    return this.#bounds(call.settledMs, this.#mayBeStray(writer, call.calledMs));
  }

  /** The error of a write's stamp, which can derive from any earlier stamp of its key or its writer. */
  ofStamp({ writer, call }: Write): ErrorBounds {
    const { behindMs, aheadMs } = this.#bounds(call.settledMs, this.#strayMs <= call.settledMs);
    // A node with a wrong clock has taken its time from a message, which was delayed.
    const { latencyMs, line } = this.#history.plan;
    const isCorrected = this.#wrongRuns(call.calledMs).includes(writer);
    const delayMs = isCorrected ? Math.max(latencyMs[1], line?.latencyMs ?? 0) : 0;
    return { behindMs: behindMs + delayMs, aheadMs };
  }

  /** The errors that the expiry time of a write can have: those of the clocks until then. */
  errorsOf({ call }: Write): number[] {
    return [0, ...errorsUntil(this.#history.clockSteps, call.settledMs)];
  }

  /** The error of the time by which a run shows keys. */
  ofReader(run: Run, atMs: number): ErrorBounds {
    const isCutOff = faultsAround(this.#history, run.startMs, atMs).length > 0;
    return this.#bounds(atMs, isCutOff && this.#mayBeStray(run, atMs));
  }

  /** Whether all clocks were corrected early enough, and outvote the wrong clocks of the runs that have ended. */
  isRightInTheEnd(): boolean {
    const { clockSteps, runs, survivors, readMs } = this.#history;
    const wasWrong = ({ name, exitMs }: Run): boolean =>
      exitMs < Infinity &&
      [0, NOTICE_MS].some((ms) => errorAt(clockSteps, name, exitMs - ms) !== 0);
    return (
      clockSteps.every(({ atMs }) => atMs + 3 * NOTICE_MS < readMs) &&
      survivors.every(({ name }) => errorAt(clockSteps, name) === 0) &&
      runs.filter(wasWrong).length < survivors.length
    );
  }

  /** Like `ofReader`, for all copies of a write. A stray node can hold the only copy if the write had no time to spread. */
  ofCopies({ writer, call }: Write, reader: Run, atMs: number): ErrorBounds {
    const spreadMs = floodedMs(this.#history, Math.max(call.settledMs, writer.readyMs));
    const hasSpread = this.isSettled(writer, call.calledMs) && spreadMs <= endOf(writer);
    return this.#strayMs <= spreadMs && !hasSpread
      ? this.#bounds(atMs, true)
      : this.ofReader(reader, atMs);
  }

  /** How far the times of two nodes that have met can differ. */
  skewMs(atMs: number): number {
    const { behindMs, aheadMs } = this.#bounds(atMs, false, SMALL_MS);
    return behindMs + aheadMs;
  }

  #bounds(atMs: number, isStray: boolean, limitMs = Infinity): ErrorBounds {
    const isExposed = isStray || this.#outvotedMs <= atMs;
    return boundsUntil(this.#history.clockSteps, atMs, isExposed ? limitMs : SMALL_MS);
  }

  #mayBeStray(run: Run, atMs: number): boolean {
    return this.#strayMs <= atMs && atMs < this.#settledMs(run);
  }

  #settledMs(run: Run): number {
    return floodedMs(this.#history, run.readyMs);
  }

  #hasLargeError(untilMs: number): boolean {
    const { behindMs, aheadMs } = boundsUntil(this.#history.clockSteps, untilMs);
    return Math.max(behindMs, aheadMs) > SMALL_MS;
  }

  #wrongRuns(atMs: number): Run[] {
    const { runs, clockSteps } = this.#history;
    return runs.filter(
      ({ name, startMs, exitMs }) =>
        startMs <= atMs && atMs < exitMs && Math.abs(errorAt(clockSteps, name, atMs)) > SMALL_MS,
    );
  }
}

function endOf({ closeMs, exitMs }: Run): number {
  return Math.min(closeMs, exitMs);
}
