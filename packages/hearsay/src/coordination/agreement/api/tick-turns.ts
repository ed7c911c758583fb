/**
 * Queues calls of `ring.once`, so that a burst of ticks is delayed instead of refused.
 * @module
 */
import { HearsayError, later, waitFor } from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import type { Group } from "./group.ts";
import { isTaken } from "./tick.ts";
import type { Tick } from "./tick.ts";

/**
 * The number of `ring.once` calls that a node has in flight in one ring, or in its database.
 * Further calls are queued. The limit leaves half of `MAX_CLAIMS` to jobs and locks.
 */
export const MAX_TICKS_IN_FLIGHT = 2048;
/**
 * The number of `ring.once` calls that a node queues for one ring, or for its database. More are
 * refused with `ERR_QUEUE_FULL`.
 */
export const MAX_QUEUED_TICKS = 64_000;

export class TickTurns {
  #inFlight = 0;
  readonly #queued = new Set<() => boolean>();
  /**
   * The iterator over `#queued` is reused, because a new iterator would have to skip all deleted
   * entries again.
   */
  #cursor: Iterator<() => boolean, undefined> | undefined;

  /**
   * Calls `decide` when it is the tick's turn. The time in the queue counts toward `ttlMs`, because
   * a later claim could repeat a tick that has already been forgotten.
   * @throws HearsayError `ERR_QUEUE_FULL`; the signal's reason
   */
  async run(
    group: Group,
    tick: Tick,
    clock: Clock,
    { signal }: AbortOptions,
    decide: () => Promise<boolean>,
  ): Promise<boolean> {
    if (this.#inFlight < MAX_TICKS_IN_FLIGHT) this.#inFlight++;
    else if (!(await this.#wait(group, tick, clock, { signal }))) return false;
    try {
      return await decide();
    } finally {
      this.#passOn();
    }
  }

  /** Waits in the queue, and resolves with whether the call got its turn. */
  #wait(group: Group, tick: Tick, clock: Clock, { signal }: AbortOptions): Promise<boolean> {
    if (this.#queued.size >= MAX_QUEUED_TICKS) {
      const message = `${MAX_QUEUED_TICKS} calls of once() are already queued, so ring ${group.name} refuses another: await some of them`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const onTimeout = (): boolean => {
      const cause = `the queue of once() was still waiting for ${MAX_TICKS_IN_FLIGHT} earlier calls`;
      if (!isTaken(group, tick)) group.skipped.add(tick.name, "late", cause);
      return false;
    };
    const deadline = { clock, at: later(tick.askedAt, tick.ttlMs), onTimeout };
    return waitFor<boolean>(
      ({ resolve }) => {
        const review = (): void => void (group.isClosed && resolve(false));
        // Check the deadline, because after a pause of the process the call's turn can come before
        // its overdue timer fires.
        const takeTurn = (): boolean => {
          const isInTime = clock.now() < deadline.at;
          resolve(isInTime || onTimeout());
          return isInTime;
        };
        const unwatch = group.watch(review);
        this.#queued.add(takeTurn);
        const forget = group.addPendingTick(tick);
        review();
        return () => (forget(), unwatch(), void this.#queued.delete(takeTurn));
      },
      { signal, deadline },
    );
  }

  #passOn(): void {
    while (this.#queued.size > 0) {
      this.#cursor ??= this.#queued.values();
      if (this.#cursor.next().value?.() === true) return;
    }
    this.#cursor = undefined;
    this.#inFlight--;
  }
}
