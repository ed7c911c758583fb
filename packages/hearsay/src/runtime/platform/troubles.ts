/**
 * Counts errors, and reports them at a limited rate.
 *
 *     seen      x x x x x x x x           x
 *     reported  x            x (7 more)   x          one of a kind each `TROUBLE_INTERVAL_MS`
 * @module
 */
import { HearsayError, LazyMap } from "../../core/kernel/index.ts";
import type { ErrorCode } from "../../core/kernel/index.ts";
import { realTime } from "./real-time.ts";

// A flood of errors must not flood the log.
/** At most one report of a kind in this time. */
export const TROUBLE_INTERVAL_MS = 1_000;

interface Kind {
  count: number;
  suppressed: number;
  reportedAt: number;
}

/** Kinds are system codes and names from this code, so there are few. */
export class SocketTroubles {
  readonly #report: (error: Error) => void;
  readonly #kinds = new LazyMap<string, Kind>();

  /** `report` is called in a later tick, never from inside `note`. */
  constructor(report: (error: Error) => void) {
    this.#report = report;
  }

  /** How often each kind was seen. */
  get counts(): ReadonlyMap<string, number> {
    return new Map(Array.from(this.#kinds, ([kind, { count }]) => [kind, count]));
  }

  /** `describe` is called only if this one will be reported. */
  note(kind: string, code: ErrorCode, describe: () => string, cause?: unknown): void {
    let row = this.#kinds.get(kind);
    if (row === undefined) {
      row = { count: 0, suppressed: 0, reportedAt: -Infinity };
      this.#kinds.set(kind, row);
    }
    row.count++;
    const now = realTime.now();
    if (now - row.reportedAt < TROUBLE_INTERVAL_MS) {
      row.suppressed++;
      return;
    }
    const more =
      row.suppressed === 0
        ? ""
        : ` (and ${row.suppressed} more of this kind since the last report)`;
    row.suppressed = 0;
    row.reportedAt = now;
    const error = new HearsayError(code, `${describe()}${more}`, { cause });
    realTime.nextTick(() => this.#report(error));
  }
}
