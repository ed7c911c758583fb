/**
 * The single timer of a `NodeMachine` that runs without a driver. It fires at the machine's
 * deadline.
 *
 * The deadline changes with nearly every input. The timer is therefore rescheduled only when the
 * deadline moves to an earlier time, and a timer that fires too early reschedules itself.
 * @module
 */
import { invariant, NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Due, Timeline } from "../time/timeline.ts";
import type { VirtualHost } from "./virtual-host.ts";

/** The interface of the machine that the timer uses. */
export interface TimedMachine {
  /** The machine's deadline, on the host's clock. */
  readonly deadline: Instant;
  timeout(): void;
}

/**
 * The maximum number of timeouts of one machine at a single instant. Beyond it, the simulation
 * throws, because the machine is stuck. A correct machine needs far fewer timeouts.
 */
const MAX_TIMEOUTS_AT_ONCE = 1000;

export class DeadlineTimer implements Due {
  readonly #machine: TimedMachine;
  readonly #host: VirtualHost;
  readonly #timeline: Timeline;
  /** The last known deadline, in simulation time. */
  #deadline: Instant = NEVER;
  /**
   * The time at which the timer is due. A stale timeline event that fires at another time is
   * ignored.
   */
  #wakeAt: Instant = NEVER;
  /** Whether the timer has fired and is waiting in the queue of a busy process. */
  #isQueued = false;
  #timeoutsAt: Instant = NEVER;
  #timeouts = 0;

  constructor(machine: TimedMachine, host: VirtualHost, timeline: Timeline) {
    this.#machine = machine;
    this.#host = host;
    this.#timeline = timeline;
  }

  /** Sets the timer to the machine's current deadline. */
  rearm(): void {
    this.#arm(this.#host.clock.whenShown(this.#machine.deadline));
  }

  /** Cancels the timer when the process has exited. */
  stop(): void {
    this.#deadline = NEVER;
    this.#wakeAt = NEVER;
    this.#isQueued = false;
  }

  due(): void {
    const { now } = this.#timeline;
    const { loop, name } = this.#host;
    if (now !== this.#wakeAt) return;
    this.#wakeAt = NEVER;
    // A paused process sets the timer again after it has resumed and handled all waiting inputs.
    if (loop.isPaused) return;
    if (!loop.isIdle) return this.#queue();
    if (this.#deadline > now) return this.#arm(this.#deadline);
    this.#timeouts = this.#timeoutsAt === now ? this.#timeouts + 1 : 0;
    this.#timeoutsAt = now;
    if (this.#timeouts >= MAX_TIMEOUTS_AT_ONCE) {
      invariant(false, `${name}: the deadline does not advance after a timeout`);
    }
    loop.take(() => this.#machine.timeout());
  }

  #queue(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#host.loop.enqueue(() => {
      this.#isQueued = false;
      if (this.#machine.deadline <= this.#host.now) this.#machine.timeout();
      else this.rearm();
    });
  }

  #arm(deadline: Instant): void {
    this.#deadline = deadline;
    if (deadline >= this.#wakeAt) return;
    const { now } = this.#timeline;
    this.#wakeAt = deadline > now ? deadline : now;
    this.#timeline.schedule(this.#wakeAt, this);
  }
}
