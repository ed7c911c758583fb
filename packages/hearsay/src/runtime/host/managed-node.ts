/**
 * What the platform needs from a node in order to shut it down on a signal, or when the process has
 * nothing else to do.
 * @module
 */

export interface WaitPeriod {
  /** Whether any wait began in the period. */
  readonly hasNewWait: boolean;
  /** Whether a wait was open for the whole period. */
  readonly hasLastingWait: boolean;
}

export interface ManagedNode {
  readonly closeTimeoutMs: number;
  readonly hasDatabase: boolean;
  /** Whether the program has hooks of its own that have not finished. */
  hasProgramHooks(): boolean;
  /** Runs the program's hooks, and leaves the node open. */
  runProgramHooks(): void;
  /**
   * Transfers jobs, keys, leadership, votes and writes to other members. The node keeps serving.
   */
  drain(): void;
  /**
   * Hurries the replication of the node's data. Unlike `drain`, this gives nothing up, because the
   * process may keep running. A node of an earlier copy of the library lacks this method.
   * @internal
   */
  handOverData?(): void;
  /** After `drain`, names something that an exit at this moment would lose, interrupt or skip. */
  unfinished(): string | undefined;
  /** Describes the program's waits since the last call. */
  endPeriod(): WaitPeriod;
  unref(): void;
  /**
   * @param beforeAdapters runs before the first adapter closes, or after the last hook if there is
   * no adapter
   */
  close(timeoutMs: number, beforeAdapters?: () => Promise<void>): void;
}

/** The sockets and timers of a node, after they have stopped keeping the process alive. */
export interface UnreferencedHandles {
  /** Sets whether the process must stay alive nevertheless. */
  hold(isHeld: boolean): void;
  /** Call this when the node has stopped. */
  end(): void;
}
