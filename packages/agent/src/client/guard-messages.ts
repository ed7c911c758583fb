/**
 * The messages between a command and the guard process that supervises its program.
 * @module
 */

/**
 * An order to the guard: either the times at which to send SIGTERM and SIGKILL to the program,
 * unless a later order postpones them, or a signal to send immediately.
 */
export type GuardOrder =
  | { readonly termAt: number; readonly killAt: number }
  | { readonly signal: NodeJS.Signals };

/** The report that the guard sends once, when all processes of the program have exited. */
export interface GuardReport {
  /** The exit status as a shell reports it, which is absent if the program could not be started. */
  readonly status?: number;
  /** The reason why the program could not be started. */
  readonly failure?: string;
  /** Whether a signal arrived before the program was started. */
  readonly isCancelled?: boolean;
  /** Whether the program was terminated because its lease was not renewed in time. */
  readonly isLate: boolean;
}

/** A monotonic clock that all processes of a machine share. */
export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}
