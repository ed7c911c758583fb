/**
 * Decides when a statement is so late that its connection may be dead, and repeats the statement on
 * another connection.
 * @see docs/internals/postgres.md#combined-leases
 * @module
 */
import { realTime } from "../../../runtime/platform/real-time.ts";

/**
 * A leader resigns 2 s after a heartbeat that the database has not confirmed, and the repetition
 * may need the rest of that time to connect.
 */
const LATE_MS = 500;
const BUSY_PAUSE_MS = 100;

export class LateStatements {
  /** The duration of the last statement that succeeded. */
  #usualMs = 0;
  #isRepeating = false;

  /**
   * Calls `repeat` at most once, if `answer` is late. Only one repetition runs at a time, so that a
   * stalled database does not get twice as many statements.
   * @param repeat must not reject
   */
  watch(answer: Promise<unknown>, repeat: () => Promise<void>): void {
    const sentAt = realTime.now();
    const onLate = (): void => {
      if (this.#isRepeating) {
        timer = realTime.setTimeout(onLate, BUSY_PAUSE_MS).unref();
        return;
      }
      this.#isRepeating = true;
      void repeat().then(() => (this.#isRepeating = false));
    };
    let timer = realTime.setTimeout(onLate, Math.max(LATE_MS, 2 * this.#usualMs)).unref();
    answer.then(
      () => {
        this.#usualMs = realTime.now() - sentAt;
        realTime.clearTimeout(timer);
      },
      () => realTime.clearTimeout(timer),
    );
  }
}
