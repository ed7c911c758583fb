/**
 * Advances virtual time while programs wait.
 *
 *     program awaits ─▶ no microtask is left ─▶ one step of virtual time ─▶ promises settle ─▶ …
 *
 * Virtual time does not advance while a program can continue, or when no program is waiting.
 * @module
 */
import { HearsayError, later } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Timeline } from "../time/timeline.ts";
import { runAs } from "./callers.ts";
import { runIn } from "./globals/virtual-globals.ts";
import { HostTurns } from "./host-turns.ts";

/**
 * The maximum number of callbacks at one instant of virtual time. Beyond it, a program is assumed
 * to loop with a delay of 0 ms, and fails with `ERR_STALLED`. Each event that was already scheduled
 * raises the limit by `CAUSED_BY_EACH`, because a healing partition delivers everything that
 * hundreds of nodes have sent. The limit is far above what correct programs need, yet an endless
 * loop reaches it within seconds.
 */
const MAX_AT_ONCE = 100_000;
const CAUSED_BY_EACH = 10;

/** A waiting program. */
interface Run {
  readonly startedAt: Instant;
  readonly endsAt: Instant;
  readonly reject: (error: unknown) => void;
}

export class Runs {
  readonly #timeline: Timeline;
  readonly #runs = new Set<Run>();
  #turns: HostTurns | undefined;
  #hasRun = false;
  /** The number of callbacks that have run at the current instant. */
  #atOnce = 0;
  #maxAtOnce = MAX_AT_ONCE;

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
  }

  /**
   * Called before a callback of a program runs, so that the program's promises settle before time
   * advances.
   */
  ran(): void {
    this.#hasRun = true;
  }

  /**
   * Runs a program until its promise settles.
   * @throws HearsayError `ERR_STALLED` if the promise is still pending after `withinMs`, or if no
   * event is left that could settle it
   */
  run<T>(program: () => T | Promise<T>, withinMs: number): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const { now } = this.#timeline;
      const run: Run = { startedAt: now, endsAt: later(now, withinMs), reject };
      this.#runs.add(run);
      const outcome = (async () => program())();
      outcome.then(resolve, reject).finally(() => this.#runs.delete(run));
      if (this.#turns !== undefined) return;
      // Create the channel outside all processes, because the test's own timers run in its context,
      // even if a virtual machine started the wait.
      this.#turns = runAs(undefined, () =>
        runIn(undefined, () => new HostTurns(() => this.#turn())),
      );
      this.#turns.request();
    });
  }

  /** Rejects all waiting programs with an error. */
  fail(error: unknown): void {
    for (const run of this.#runs) this.#end(run, error);
  }

  /**
   * Advances virtual time. It is called when all microtasks have run, so no program can make
   * progress at the current time.
   */
  #turn(): void {
    try {
      this.#hasRun = false;
      while (!this.#hasRun && this.#runs.size > 0) this.#step();
    } catch (error) {
      // A callback of a program has thrown, which would also crash a real process.
      this.fail(error);
    }
    if (this.#runs.size > 0) return this.#turns?.request();
    this.#turns?.close();
    this.#turns = undefined;
  }

  #step(): void {
    const { now, nextAt } = this.#timeline;
    for (const run of this.#runs) {
      if (nextAt === Infinity) this.#end(run, stalled(run, now, ", and no events are left"));
      else if (nextAt > run.endsAt) this.#end(run, stalled(run, run.endsAt));
    }
    if (this.#runs.size === 0) return;
    this.#atOnce = nextAt > now ? 0 : this.#atOnce + 1;
    if (nextAt > now) this.#maxAtOnce = MAX_AT_ONCE + CAUSED_BY_EACH * this.#timeline.pending;
    if (this.#atOnce > this.#maxAtOnce) {
      const message = `virtual time is stuck at ${now} ms: more than ${MAX_AT_ONCE} callbacks were due at once. Look for a loop that waits for 0 ms`;
      throw new HearsayError("ERR_STALLED", message);
    }
    this.#timeline.step();
  }

  #end(run: Run, error: unknown): void {
    this.#runs.delete(run);
    run.reject(error);
  }
}

function stalled(run: Run, at: number, why = ""): HearsayError {
  const waited = Math.round(at - run.startedAt);
  const message =
    `the program is still waiting after ${waited} ms of virtual time${why}. ` +
    "Await only what happens in the virtual cluster, or allow more time with { within }";
  return new HearsayError("ERR_STALLED", message);
}
