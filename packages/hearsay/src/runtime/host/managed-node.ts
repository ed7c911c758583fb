/**
 * What the platform needs of a node to shut it down at a signal, or when the process has nothing else to do.
 * @module
 */

/** @internal */
export interface WaitPeriod {
  /** Whether any wait began in the period. */
  readonly hasNewWait: boolean;
  /** Whether a wait was open for the whole period. */
  readonly hasLastingWait: boolean;
}

/** @internal */
export interface ManagedNode {
  readonly closeTimeoutMs: number;
  readonly hasDatabase: boolean;
  /** Whether the program has hooks of its own that have not finished. */
  hasProgramHooks(): boolean;
  /** Runs those hooks, and leaves the node open. */
  runProgramHooks(): void;
  /** Hands over jobs, keys, leadership, votes and writes. The node keeps serving. */
  drain(): void;
  /** After `drain`, names something that an exit at this moment would lose, interrupt or skip. */
  unfinished(): string | undefined;
  /** Describes the program's waits since the last call. */
  endPeriod(): WaitPeriod;
  unref(): void;
  /** @param beforeAdapters runs before the first adapter closes, or after the last hook if there is no adapter */
  close(timeoutMs: number, beforeAdapters?: () => Promise<void>): void;
}

/** The sockets and timers of a node, after they have stopped keeping the process alive. @internal */
export interface UnreferencedHandles {
  /** Whether the process must stay alive all the same. */
  hold(isHeld: boolean): void;
  /** The node has stopped. */
  end(): void;
}
