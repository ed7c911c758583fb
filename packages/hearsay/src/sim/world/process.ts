/**
 * The process of a host. It decides when the machine handles its inputs.
 *
 *     idle      handles inputs at once
 *     busy      a slow process takes some time for each input; others wait
 *     paused    everything waits, also the timer
 *
 * There is one timer, for the machine's deadline.
 * @module
 */
import { invariant, later, NEVER } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";
import type { FirstNodeCounts } from "./node-counts.ts";
import type { Due, Timeline } from "../time/timeline.ts";
import type { Datagram } from "../network/udp.ts";
import { WaitingRoom } from "./waiting-room.ts";
import type { Waiting } from "./waiting-room.ts";

/** What a process needs of its host. */
export interface Worker {
  readonly name: string;
  readonly alive: boolean;
  /** The machine's deadline, by the world's time. */
  readonly deadline: Instant;
  deliver(waiting: Waiting): void;
  /** The deadline has come. */
  timeout(): void;
}

/** With more timeouts at one moment, a deadline does not move. */
const MAX_IDLE_TIMEOUTS = 1000;

export class Process implements Due {
  readonly #worker: Worker;
  readonly #timeline: Timeline;
  readonly #counts: FirstNodeCounts;
  readonly #room: WaitingRoom;
  #isPaused = false;
  /** Ms for each input. */
  #workMs = 0;
  #busyUntil: Instant = 0 as Instant;
  /** The machine's last known deadline, by the world's time. */
  #deadline: Instant = NEVER;
  /** When the timer is due. An older one that rings at another time is ignored. */
  #wakeAt: Instant = NEVER;
  #timeoutsAt: Instant = NEVER;
  #timeouts = 0;

  constructor(
    worker: Worker,
    timeline: Timeline,
    counts: FirstNodeCounts,
    bufferBytes: number | undefined,
  ) {
    this.#worker = worker;
    this.#timeline = timeline;
    this.#counts = counts;
    this.#room = new WaitingRoom(bufferBytes);
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Whether inputs are handled at once now. */
  get isIdle(): boolean {
    return !this.#isPaused && this.#busyUntil <= this.#timeline.now;
  }

  /** As SIGSTOP. */
  pause(): void {
    this.#isPaused = true;
  }

  /** As SIGCONT: first the inputs that have waited, then the timer. */
  resume(): void {
    this.#isPaused = false;
    this.#workOn();
  }

  /** Makes each input take `ms` from now on; 0 ends that. */
  slow(ms: number): void {
    this.#workMs = ms;
  }

  /** Ends the process, and removes everything that waits. */
  end(): void {
    this.#isPaused = false;
    this.#busyUntil = this.#timeline.now;
    this.#room.empty();
    this.#deadline = NEVER;
    this.#wakeAt = NEVER;
  }

  /** Handles an input, now or after those that wait. */
  take(waiting: Waiting): void {
    if (this.isIdle) {
      this.#worker.deliver(waiting);
      return this.tire();
    }
    this.#counts.waited++;
    this.#room.add(waiting);
  }

  /** Stores a datagram for later; false if the socket's buffer is full. */
  keep(datagram: Datagram): boolean {
    this.#counts.waited++;
    return this.#room.addDatagram(datagram);
  }

  /** Begins the time that the last input takes. */
  tire(): void {
    if (this.#workMs === 0) return;
    this.#counts.slowed++;
    this.#busyUntil = later(this.#timeline.now, this.#workMs);
    this.#timeline.schedule(this.#busyUntil, { due: () => this.#workOn() });
  }

  /** The timer is due. */
  due(): void {
    const { now } = this.#timeline;
    if (now !== this.#wakeAt) return;
    this.#wakeAt = NEVER;
    if (!this.#worker.alive || this.#isPaused) return;
    if (this.#busyUntil > now) return this.#room.addTimer();
    if (this.#deadline > now) return this.arm(this.#deadline);
    this.#timeouts = this.#timeoutsAt === now ? this.#timeouts + 1 : 0;
    this.#timeoutsAt = now;
    if (this.#timeouts >= MAX_IDLE_TIMEOUTS) {
      invariant(false, `${this.#worker.name}: the deadline does not move`);
    }
    this.#worker.timeout();
    this.tire();
  }

  /** Sets the timer for the machine's deadline. */
  rearm(): void {
    this.arm(this.#worker.deadline);
  }

  /** The same with a known deadline. A timer that rings too early does nothing. */
  arm(deadline: Instant): void {
    this.#deadline = deadline;
    if (deadline >= this.#wakeAt || deadline === NEVER) return;
    const { now } = this.#timeline;
    this.#wakeAt = deadline > now ? deadline : now;
    this.#timeline.schedule(this.#wakeAt, this);
  }

  /** An input is done, or a pause is over. Handles waiting inputs until one of them takes time. */
  #workOn(): void {
    while (this.#worker.alive && this.isIdle) {
      const next = this.#room.next();
      if (next === undefined) return this.rearm();
      this.#worker.deliver(next);
      this.tire();
    }
  }
}
