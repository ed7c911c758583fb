/**
 * The event loop of one process in virtual time, from its start to its end.
 *
 *     due timers ──▶ what the sockets have received ──▶ `afterIo`
 *
 * Each callback is a step of its own: promises settle before the next one runs. While the process
 * is paused or busy, callbacks wait in this order, as in a real process.
 * @module
 */
import { later, NEVER } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";
import type { Clock } from "../../runtime/index.ts";
import type { HostClock } from "../world/host-clock.ts";
import type { Due, Timeline } from "../time/timeline.ts";
import { DATAGRAM_CHARGE_BYTES, SOCKET_BUFFER_BYTES } from "../world/waiting-room.ts";

export interface LoopSurroundings {
  readonly timeline: Timeline;
  /** The clocks of the machine. */
  readonly clock: HostClock;
  /** Wall-clock ms of the virtual world since 1970. */
  readonly epochMs: () => number;
  /** What the monotonic clock shows at the start, because it has no fixed origin. */
  readonly startsAt: number;
  /** Called before a callback runs. */
  readonly ran: () => void;
}

type Task = () => void;

export class EventLoop implements Clock {
  readonly #around: LoopSurroundings;
  /** How far the monotonic clock of the process is ahead of the machine's. */
  readonly #offset: number;
  readonly #timers = new Set<LoopTimer>();
  readonly #lateTimers: LoopTimer[] = [];
  readonly #waiting: { readonly task: Task; readonly charge: number }[] = [];
  #buffered = 0;
  #state: "running" | "paused" | "ended" = "running";
  /** Ms that each callback takes. */
  #workMs = 0;
  #busyUntil = 0 as Instant;
  #isScheduled = false;

  constructor(around: LoopSurroundings) {
    this.#around = around;
    this.#offset = around.startsAt - around.clock.read(around.timeline.now);
  }

  get isEnded(): boolean {
    return this.#state === "ended";
  }

  get isPaused(): boolean {
    return this.#state === "paused";
  }

  // The clock of the process.

  now(): Instant {
    return this.#shown(this.#around.timeline.now);
  }

  wallMs(): number {
    return Math.max(0, Math.floor(this.#around.epochMs() + this.#around.clock.wallMs));
  }

  epochSeconds(): number {
    return Math.floor(this.wallMs() / 1000);
  }

  wake(at: Instant, callback: () => void): () => void {
    if (at === NEVER) return () => {};
    if (this.isEnded) return this.#bury(at, callback);
    const timer = new LoopTimer(this, at, callback);
    this.#timers.add(timer);
    this.#schedule(timer);
    return () => {
      this.#forget(timer);
      timer.release();
    };
  }

  /** Data that is due at the same time as a timer was received before it. */
  afterIo(callback: () => void): void {
    if (this.isEnded) return void this.#bury(this.now(), callback);
    this.#around.timeline.after(0, { due: () => this.take(callback) });
  }

  // Called by the machine.

  /** Runs a callback, now or after those that wait. */
  take(task: Task): void {
    if (this.isEnded) return;
    if (this.#isIdle) this.#run(task);
    else this.#wait(task, 0);
  }

  /** The same for a datagram; false if the socket's buffer is full. */
  takeDatagram(bytes: number, task: Task): boolean {
    if (this.isEnded) return true;
    const charge = bytes + DATAGRAM_CHARGE_BYTES;
    if (this.#isIdle) this.#run(task);
    else if (this.#buffered + charge > SOCKET_BUFFER_BYTES) return false;
    else this.#wait(task, charge);
    return true;
  }

  /** As SIGSTOP. */
  pause(): void {
    if (this.#state === "running") this.#state = "paused";
  }

  /** As SIGCONT. */
  resume(): void {
    if (this.#state !== "paused") return;
    this.#state = "running";
    this.#workOn();
  }

  /** Makes each callback take `ms` from now on; 0 ends that. */
  slow(ms: number): void {
    this.#workMs = ms;
  }

  /** The clock runs at another rate, so timers are due at other times. */
  rearm(): void {
    for (const timer of this.#timers) this.#schedule(timer);
  }

  /** Ends the process. No callback runs any more. */
  end(): void {
    this.#state = "ended";
    for (const timer of this.#timers) timer.release();
    this.#timers.clear();
    this.#lateTimers.length = 0;
    this.#waiting.length = 0;
  }

  /** @internal A timer is due. */
  ring(timer: LoopTimer): void {
    if (!this.#timers.has(timer)) return;
    if (this.now() < timer.at) return this.#schedule(timer);
    if (!this.#isIdle) {
      this.#timers.delete(timer);
      this.#lateTimers.push(timer);
      return;
    }
    this.#forget(timer);
    this.#run(timer.callback);
  }

  /**
   * After the end of a process, promises of its node are still open in the test. `stop` of the node
   * settles them, and may need a timer for that.
   */
  #bury(at: Instant, callback: () => void): () => void {
    let isDue = true;
    this.#around.timeline.after(Math.max(0, at - this.now()), {
      due: () => {
        if (!isDue) return;
        this.#around.ran();
        callback();
      },
    });
    return () => void (isDue = false);
  }

  /** Whether a callback can run at once. */
  get #isIdle(): boolean {
    const isFree = this.#state === "running" && this.#busyUntil <= this.#around.timeline.now;
    return isFree && this.#lateTimers.length === 0 && this.#waiting.length === 0;
  }

  #shown(at: Instant): Instant {
    return (this.#around.clock.read(at) + this.#offset) as Instant;
  }

  #schedule(timer: LoopTimer): void {
    const { clock, timeline } = this.#around;
    let due = clock.whenShown((timer.at - this.#offset) as Instant);
    // The sum of two numbers can lack the last bit. A timer that rings too early would ring again
    // and again.
    while (this.#shown(due) < timer.at) {
      due = (due + Math.max(due, 1) * Number.EPSILON) as Instant;
    }
    timeline.schedule(due, timer);
  }

  #forget(timer: LoopTimer): void {
    if (this.#timers.delete(timer)) return;
    const late = this.#lateTimers.indexOf(timer);
    if (late >= 0) this.#lateTimers.splice(late, 1);
  }

  #wait(task: Task, charge: number): void {
    this.#buffered += charge;
    this.#waiting.push({ task, charge });
  }

  #run(task: Task): void {
    this.#around.ran();
    task();
    if (this.#workMs === 0 || this.isEnded) return;
    this.#busyUntil = later(this.#around.timeline.now, this.#workMs);
    this.#workOn();
  }

  /** Runs the next waiting callback as soon as the process is free. */
  #workOn(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const due = (): void => {
      this.#isScheduled = false;
      if (this.#state !== "running") return;
      if (this.#busyUntil > this.#around.timeline.now) return this.#workOn();
      const task = this.#next();
      if (task === undefined) return;
      this.#run(task);
      this.#workOn();
    };
    this.#around.timeline.schedule(this.#busyUntil, { due });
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

  /** It stays on the timeline until it is due, and must not keep a process that has ended in memory. */
  release(): void {
    this.callback = doNothing;
  }
}

function doNothing(): void {}
