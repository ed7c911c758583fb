/**
 * Counts errors, and reports each kind of error at most once per `TROUBLE_INTERVAL_MS`.
 *
 *     seen      x x x x x x x x           x
 *     reported  x            x (7 more)   x
 * @module
 */
import { HearsayError, LazyMap } from "../../core/kernel/index.ts";
import type { ErrorCode } from "../../core/kernel/index.ts";
import { realTime } from "./real-time.ts";

// A flood of errors must not flood the log.
/** Each kind of error is reported at most once per interval. */
export const TROUBLE_INTERVAL_MS = 1_000;

interface Kind {
  count: number;
  suppressed: number;
  reportedAt: number;
}

/**
 * The number of kinds needs no limit, because a kind is either a system error code or a name that
 * hearsay defines.
 */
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

  /** Counts an error. `describe` is called only if the error will be reported. */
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
