/**
 * The clock for Node.js: monotonic time, one-shot timers, and a way to read waiting packets before
 * a callback runs.
 * @module
 */
import type { Instant } from "../../core/kernel/index.ts";
import type { Clock } from "../host/clock.ts";
import { ProcessHandles } from "./process-handles.ts";
import { realTime } from "./real-time.ts";
import { inLoadContext } from "./load-context.ts";

/** The longest delay that `setTimeout` supports. It treats a longer delay as 1 ms. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/**
 * The maximum number of event-loop iterations that `afterIo` waits. libuv reads 32 datagrams from a
 * socket per iteration, so 16 iterations deliver the first 512 waiting datagrams. An idle iteration
 * costs a few microseconds.
 */
export const IO_TURNS = 16;

/**
 * The number of datagrams that libuv reads in one event-loop iteration. An iteration that reads
 * fewer has emptied the socket.
 */
const TURN_DATAGRAMS = 32;

/**
 * After this many consecutive iterations with fewer than `TURN_DATAGRAMS`, no datagram is waiting.
 * One iteration is not enough, because it may not have polled the sockets.
 */
const QUIET_TURNS = 2;

/**
 * The clock for Node.js. Its timers keep the process alive.
 *
 * `afterIo` relies on the order of libuv's phases: timers, then poll (sockets), then check
 * (immediates). A timer that is late because the loop was blocked runs before the packets that
 * arrived in the meantime. An immediate that the timer sets runs after one poll phase, which does
 * not block.
 */
export class NodeClock implements Clock {
  /** @internal */
  readonly handles: ProcessHandles = new ProcessHandles();

  now(): Instant {
    return realTime.now() as Instant;
  }

  epochSeconds(): number {
    return Math.floor(realTime.wallMs() / 1_000);
  }

  wallMs(): number {
    return realTime.wallMs();
  }

  wake(at: Instant, callback: () => void): () => void {
    let timer: NodeJS.Timeout | undefined;
    const arm = (): void => {
      const delay = Math.ceil(at - realTime.now());
      timer = realTime.setTimeout(fire, Math.min(Math.max(delay, 0), MAX_DELAY_MS));
      this.handles.add(timer);
    };
    const cancel = (): void => {
      realTime.clearTimeout(timer);
      if (timer !== undefined) this.handles.delete(timer);
    };
    const fire = (): void => {
      this.handles.delete(timer as NodeJS.Timeout);
      // Node rounds the loop's time to milliseconds and may fire up to 1 ms early.
      if (realTime.now() < at) arm();
      else callback();
    };
    if (at < Infinity) inLoadContext(arm);
    return cancel;
  }

  soon(callback: () => void): void {
    inLoadContext(() => realTime.nextTick(callback));
  }

  afterIo(callback: () => void, received?: () => number): void {
    let turns = IO_TURNS;
    let quiet = 0;
    let before = received?.();
    const turn = (): void => {
      turns--;
      const now = received?.();
      quiet = now !== undefined && now - (before ?? 0) < TURN_DATAGRAMS ? quiet + 1 : 0;
      before = now;
      if (turns === 0 || quiet === QUIET_TURNS) callback();
      else realTime.setImmediate(turn);
    };
    inLoadContext(() => realTime.setImmediate(turn));
  }

  detached<T>(task: () => T): T {
    return inLoadContext(task);
  }
}
