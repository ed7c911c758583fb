/**
 * The one timer of a bare machine, which rings at the machine's deadline.
 *
 * The deadline moves with nearly every input. So the timer is set again only for an earlier time,
 * and a timer that rings too early sets itself again.
 * @module
 */
import { invariant, NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Due, Timeline } from "../time/timeline.ts";
import type { VirtualHost } from "./virtual-host.ts";

/** What the timer needs of its machine. */
export interface TimedMachine {
  /** By the clock of the host. */
  readonly deadline: Instant;
  timeout(): void;
}

/** Far more than a correct machine needs at one instant, and reached at once by a stuck one. */
const MAX_TIMEOUTS_AT_ONCE = 1000;

export class DeadlineTimer implements Due {
  readonly #machine: TimedMachine;
  readonly #host: VirtualHost;
  readonly #timeline: Timeline;
  /** The last known deadline, by the time of the simulation. */
  #deadline: Instant = NEVER;
  /** When the timer is due. An older entry of the timeline that rings at another time is ignored. */
  #wakeAt: Instant = NEVER;
  /** Whether it has rung, and waits for a busy process. */
  #isQueued = false;
  #timeoutsAt: Instant = NEVER;
  #timeouts = 0;

  constructor(machine: TimedMachine, host: VirtualHost, timeline: Timeline) {
    this.#machine = machine;
    this.#host = host;
    this.#timeline = timeline;
  }

  /** Sets the timer for the present deadline of the machine. */
  rearm(): void {
    this.#arm(this.#host.clock.whenShown(this.#machine.deadline));
  }

  /** The process has ended. */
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
    // After a pause, the timer is set again when all waiting inputs are done.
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
