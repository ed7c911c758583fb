/**
 * The event loop of a simulated process, which decides when callbacks run.
 *
 *     idle      a callback runs immediately
 *     busy      a slow process takes some time for each callback, and other callbacks wait
 *     paused    all callbacks wait
 *
 *     order of waiting callbacks:   due timers ──▶ socket input, in arrival order ──▶ `afterIo`
 *
 * Waiting datagrams are limited by the capacity of the receive buffer, and waiting stream data by
 * the windows of the streams. In a process that runs a program, each callback is a separate step of
 * the timeline, so that promises settle before the next callback.
 * @module
 */
import { later, NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import { noop } from "../../../hearsay/src/runtime/noop.ts";
import type { Clock } from "../../../hearsay/src/runtime/host/clock.ts";
import type { Due, Timeline } from "../time/timeline.ts";
import type { HostClock } from "./host-clock.ts";
import type { NodeCounters } from "./node-counts.ts";

/** What an event loop needs from the simulation. */
export interface LoopSurroundings {
  readonly timeline: Timeline;
  readonly counts: NodeCounters;
  /** The wall-clock time in milliseconds since 1970, unaffected by clock faults. */
  epochMs(): number;
  /** Called before a callback runs. */
  readonly ran: (() => void) | undefined;
}

export interface LoopOptions {
  /** The initial value of the process's monotonic clock. @default 0 */
  readonly startsAt?: number;
  /** The size of the receive buffer in bytes. @default 212992 */
  readonly bufferBytes?: number | undefined;
  /**
   * Set by a process that uses no promises. Its queued callbacks then run in one step of the
   * timeline, and this function is called after the last callback.
   */
  readonly onDrained?: () => void;
  /** Runs each callback in the context of the process. @default callbacks are called directly */
  readonly enter?: ((task: () => void) => void) | undefined;
}

/** The default receive buffer size of Linux (`net.core.rmem_default`). */
const SOCKET_BUFFER_BYTES = 212_992;
/**
 * The overhead that Linux charges to the buffer for each datagram, in addition to the payload. With
 * it, 92 packets of 1400 bytes fill the default buffer.
 */
const DATAGRAM_CHARGE_BYTES = 900;

/** Linux queues one more connection than the backlog, which is 511 in Node.js. */
const ACCEPT_QUEUE = 512;

type Task = () => void;

export class EventLoop implements Clock {
  readonly #around: LoopSurroundings;
  readonly #clock: HostClock;
  readonly #bufferBytes: number;
  readonly #onDrained: LoopOptions["onDrained"];
  readonly #enter: LoopOptions["enter"];
  /** How far the monotonic clock of the process is ahead of the host's clock. */
  readonly #offset: number;
  readonly #timers = new Set<LoopTimer>();
  readonly #lateTimers: LoopTimer[] = [];
  readonly #waiting: { readonly task: Task; readonly charge: number }[] = [];
  readonly #endListeners: Task[] = [];
  #buffered = 0;
  /** The number of connections that have arrived during the current pause. */
  #unaccepted = 0;
  #state: "running" | "paused" | "ended" = "running";
  /** The milliseconds that each callback takes. */
  #workMs = 0;
  #busyUntil = 0 as Instant;
  #isScheduled = false;

  constructor(around: LoopSurroundings, clock: HostClock, options: LoopOptions = {}) {
    this.#around = around;
    this.#clock = clock;
    this.#bufferBytes = options.bufferBytes ?? SOCKET_BUFFER_BYTES;
    this.#onDrained = options.onDrained;
    this.#enter = options.enter;
    this.#offset = (options.startsAt ?? 0) - clock.read(around.timeline.now);
  }

  get isEnded(): boolean {
    return this.#state === "ended";
  }

  get isPaused(): boolean {
    return this.#state === "paused";
  }

  /** Whether a callback can run immediately. */
  get isIdle(): boolean {
    if (this.#state !== "running" || this.#busyUntil > this.#around.timeline.now) return false;
    return this.#onDrained !== undefined || this.#lateTimers.length + this.#waiting.length === 0;
  }

  // Returns the time on the monotonic clock of the process.

  now(): Instant {
    return this.#shown(this.#around.timeline.now);
  }

  wallMs(): number {
    return Math.max(0, Math.floor(this.#around.epochMs() + this.#clock.wallMs));
  }

  epochSeconds(): number {
    return Math.floor(this.wallMs() / 1000);
  }

  wake(at: Instant, callback: () => void): () => void {
    if (at === NEVER || this.isEnded) return noop;
    const timer = new LoopTimer(this, at, callback);
    this.#timers.add(timer);
    this.#schedule(timer);
    return () => {
      this.#forget(timer);
      timer.release();
    };
  }

  /**
   * Runs a callback after pending I/O: data that is due at the same time as a timer is delivered
   * first.
   */
  afterIo(callback: () => void): void {
    if (this.isEnded) return;
    this.#around.timeline.after(0, { due: () => this.take(callback) });
  }

  // The host calls the following methods.

  /** Runs a callback immediately, or after the callbacks that are already queued. */
  take(task: Task): void {
    if (this.isEnded) return;
    if (this.isIdle) return this.#run(task);
    this.#around.counts.waited++;
    this.enqueue(task);
  }

  /** Like `take`, for a datagram. Returns false if the socket's buffer is full. */
  takeDatagram(bytes: number, task: Task): boolean {
    if (this.isEnded) return true;
    if (this.isIdle) {
      this.#run(task);
      return true;
    }
    this.#around.counts.waited++;
    const charge = bytes + DATAGRAM_CHARGE_BYTES;
    if (this.#buffered + charge > this.#bufferBytes) return false;
    this.#buffered += charge;
    this.#waiting.push({ task, charge });
    return true;
  }

  /** Reserves a place in the accept queue. Returns false if the process is paused and has none. */
  admit(): boolean {
    return !this.isPaused || this.#unaccepted++ < ACCEPT_QUEUE;
  }

  /** Queues a callback. The loop must not be idle. */
  enqueue(task: Task): void {
    this.#waiting.push({ task, charge: 0 });
  }

  /** Pauses the process, as SIGSTOP does. */
  pause(fillsAcceptQueue = false): void {
    if (this.#state === "running") {
      this.#state = "paused";
      this.#unaccepted = 0;
    }
    if (fillsAcceptQueue) this.#unaccepted = ACCEPT_QUEUE;
  }

  /** Resumes a paused process, as SIGCONT does. */
  resume(): void {
    if (this.#state !== "paused") return;
    this.#state = "running";
    if (this.#onDrained === undefined) this.#runWhenFree();
    else this.#runAll();
  }

  /** Makes each callback take `ms` from now on. 0 restores the normal speed. */
  slow(ms: number): void {
    this.#workMs = ms;
  }

  /** Blocks the loop for `ms`, as synchronous work does. 0 unblocks the loop. */
  occupy(ms: number): void {
    if (this.isEnded) return;
    const until = later(this.#around.timeline.now, ms);
    if (until < this.#busyUntil) this.#isScheduled = false;
    this.#busyUntil = until;
    this.#runWhenFree();
  }

  /** Reschedules the timers after the rate of the clock has changed. */
  rearm(): void {
    for (const timer of this.#timers) this.#schedule(timer);
  }

  /** Terminates the process. No further callbacks run. */
  end(): void {
    this.#state = "ended";
    for (const timer of this.#timers) timer.release();
    this.#timers.clear();
    this.#lateTimers.length = 0;
    this.#waiting.length = 0;
    this.#buffered = 0;
    this.#busyUntil = this.#around.timeline.now;
    for (const listener of this.#endListeners.splice(0)) listener();
  }

  /** Calls `listener` when the process terminates. */
  whenEnded(listener: Task): void {
    this.#endListeners.push(listener);
  }

  /** Reuses a terminated loop for the next process, which inherits the setting of `slow`. */
  reuse(): void {
    this.#state = "running";
  }

  /** @internal Called when a timer is due. */
  ring(timer: LoopTimer): void {
    if (!this.#timers.has(timer)) return;
    if (this.now() < timer.at) return this.#schedule(timer);
    if (!this.isIdle) {
      this.#timers.delete(timer);
      this.#lateTimers.push(timer);
      return;
    }
    this.#forget(timer);
    this.#run(timer.callback);
  }

  #shown(at: Instant): Instant {
    return (this.#clock.read(at) + this.#offset) as Instant;
  }

  #schedule(timer: LoopTimer): void {
    let due = this.#clock.whenShown((timer.at - this.#offset) as Instant);
    // Floating-point rounding can make `due` slightly too early. Correct it, because a timer that
    // fires too early would be rescheduled for the same time forever.
    while (this.#shown(due) < timer.at) {
      due = (due + Math.max(due, 1) * Number.EPSILON) as Instant;
    }
    this.#around.timeline.schedule(due, timer);
  }

  #forget(timer: LoopTimer): void {
    if (this.#timers.delete(timer)) return;
    const late = this.#lateTimers.indexOf(timer);
    if (late >= 0) this.#lateTimers.splice(late, 1);
  }

  #call(task: Task): void {
    this.#around.ran?.();
    if (this.#enter === undefined) task();
    else this.#enter(task);
  }

  #run(task: Task): void {
    this.#call(task);
    if (this.#workMs === 0 || this.isEnded) return;
    this.#around.counts.slowed++;
    this.#busyUntil = later(this.#around.timeline.now, this.#workMs);
    this.#runWhenFree();
  }

  /** Runs the waiting callbacks as soon as the process is no longer busy. */
  #runWhenFree(): void {
    const { timeline } = this.#around;
    if (this.#onDrained !== undefined) {
      timeline.schedule(this.#busyUntil, { due: () => this.#runAll() });
    } else if (!this.#isScheduled) {
      this.#isScheduled = true;
      timeline.schedule(this.#busyUntil, { due: () => this.#runOne() });
    }
  }

  /** Runs waiting callbacks until none is left or a callback makes the process busy. */
  #runAll(): void {
    while (this.isIdle) {
      const task = this.#next();
      if (task === undefined) return this.#onDrained?.();
      this.#run(task);
    }
  }

  #runOne(): void {
    this.#isScheduled = false;
    if (this.#state !== "running") return;
    if (this.#busyUntil <= this.#around.timeline.now) {
      const task = this.#next();
      if (task === undefined) return;
      this.#run(task);
    }
    this.#runWhenFree();
  }

  #next(): Task | undefined {
    const timer = this.#lateTimers.shift();
    if (timer !== undefined) return timer.callback;
    const next = this.#waiting.shift();
    this.#buffered -= next?.charge ?? 0;
    return next?.task;
  }
}

class LoopTimer implements Due {
  readonly #loop: EventLoop;
  readonly at: Instant;
  callback: () => void;

  constructor(loop: EventLoop, at: Instant, callback: () => void) {
    this.#loop = loop;
    this.at = at;
    this.callback = callback;
  }

  due(): void {
    this.#loop.ring(this);
  }

  /**
   * Drops the timer's references. The timer stays on the timeline until it is due, and must not
   * keep an exited process in memory.
   */
  release(): void {
    this.callback = noop;
  }
}
