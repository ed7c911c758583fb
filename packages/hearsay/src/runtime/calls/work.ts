/**
 * A function of the program that a shutdown waits for: a request handler, a job, the holder of a
 * lock, or an `onClose` hook.
 * @module
 */

export interface Work {
  /** The name of the function in a `trouble` event, such as `job "report"`. */
  readonly name: string;
  /** Resolves when the function has returned or was abandoned. */
  readonly ended: Promise<void>;
  /** Abandons the function: the shutdown continues without it. */
  giveUp(): void;
}
