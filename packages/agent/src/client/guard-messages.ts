/**
 * What a command and the guard of its program send each other.
 * @module
 */

/** The times at which the program gets SIGTERM and SIGKILL unless later ones come; or a signal for it now. */
export type GuardOrder =
  | { readonly termAt: number; readonly killAt: number }
  | { readonly signal: NodeJS.Signals };

/** Sent once, when no process of the program is left. */
export interface GuardReport {
  /** As a shell reports it; absent if the program could not be started. */
  readonly status?: number;
  /** Why it could not be started. */
  readonly failure?: string;
  /** A signal came before the start. */
  readonly isCancelled?: boolean;
  /** Whether it was ended because its lease was not renewed in time. */
  readonly isLate: boolean;
}

/** A monotonic clock that all processes of a machine share. */
export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}
