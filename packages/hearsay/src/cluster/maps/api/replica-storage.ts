/**
 * Manages access to a node's snapshot store, which contains the snapshots of maps and the vote
 * files. It scans the store once at startup, serializes the accesses to each file, and decides how
 * long to wait for a call and when to retry.
 * @see docs/protocols/replica-lifecycle.md
 * @module
 */
import { crc32 as portableCrc32 } from "../../../core/codec/index.ts";
import type { Crc32 } from "../../../core/codec/index.ts";
import { later } from "../../../core/kernel/index.ts";
import type { SnapshotStore } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";

/**
 * How long opening a map waits for one call of the store, in ms. A map without its snapshot is
 * better than a start that hangs.
 */
const READ_TIMEOUT_MS = 10_000;
/**
 * The timeout is counted in steps of this length. A call cannot proceed while the process is paused,
 * and a pause of any length then uses up only one step.
 */
const STEP_MS = 1000;
/**
 * The retry delay is short, because the node neither votes nor offers its snapshots until the call
 * succeeds.
 */
const RETRY_MS = 1000;
/** The key in `#pending` for the call that lists all files. No file has this name. */
const LISTING = "";

type Bytes = Uint8Array | undefined;

export class ReplicaStorage {
  readonly store: SnapshotStore;
  /** Computes the checksums of the files. */
  readonly crc32: Crc32;
  readonly #clock: Pick<Clock, "now" | "wake">;
  /** For each file, a promise that resolves when its last queued access has finished. */
  readonly #queues = new Map<string, Promise<void>>();
  /** For each file, the read whose result no caller has received yet. */
  readonly #pending = new Map<string, Promise<unknown>>();
  /** The callbacks that `stop` runs. Each cancels a timer or aborts a wait. */
  readonly #onStop = new Set<() => void>();
  readonly #onScanFailed: ((error: unknown) => void)[] = [];
  #scan: Promise<readonly string[]> | undefined;
  #isStopped = false;

  constructor(
    store: SnapshotStore,
    clock: Pick<Clock, "now" | "wake">,
    crc32: Crc32 = portableCrc32,
  ) {
    this.store = store;
    this.crc32 = crc32;
    this.#clock = clock;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /**
   * Starts the startup scan, or subscribes to it if it has already started. `failed` is called
   * after each failed attempt, and `listed` after the first success.
   */
  scan(listed: (names: readonly string[]) => void, failed: (error: unknown) => void): void {
    this.#onScanFailed.push(failed);
    this.#scan ??= this.retry(
      () => this.list(),
      (error) => this.#onScanFailed.forEach((callback) => callback(error)),
    );
    void this.#scan.then(listed);
  }

  /** Lists the current names of all files. Rejects if the store fails or is too slow. */
  list(): Promise<readonly string[]> {
    return this.#attempt(LISTING, () => this.store.maps());
  }

  /**
   * Reads a file once its queued accesses have finished. Rejects if the store fails or is too slow.
   */
  async read(
    name: string,
    call: () => Promise<Bytes> = () => this.store.read(name),
  ): Promise<Bytes> {
    while (this.#queues.has(name)) await this.inTime(this.#queues.get(name));
    return this.#attempt(name, call);
  }

  /**
   * Runs `access` after the earlier accesses to this file. It has no time limit, because a late
   * write must not overtake a newer one.
   */
  inOrder<T>(name: string, access: () => Promise<T>): Promise<T> {
    const result = this.#queues.get(name)?.then(access) ?? access();
    const end = (): void => {
      if (this.#queues.get(name) === ended) this.#queues.delete(name);
    };
    const ended = result.then(end, end);
    this.#queues.set(name, ended);
    return result;
  }

  /** Waits for a call of the store. Rejects if the call takes too long or the node stops. */
  inTime<T>(call: T | Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      let cancel: () => void;
      const wait = (leftMs: number): void => {
        if (leftMs <= 0)
          return reject(new Error(`the store has not answered within ${READ_TIMEOUT_MS} ms`));
        cancel = this.#after(
          STEP_MS,
          () => wait(leftMs - STEP_MS),
          () => reject(new Error("the node has stopped")),
        );
      };
      wait(READ_TIMEOUT_MS);
      void Promise.resolve(call)
        .then(resolve, reject)
        .then(() => cancel());
    });
  }

  /** Repeats an attempt until it succeeds. Never settles if the node stops first. */
  async retry<T>(attempt: () => Promise<T>, failed: (error: unknown) => void): Promise<T> {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        if (!this.#isStopped) failed(error);
      }
      await new Promise<void>((resolve) => this.retryLater(resolve));
    }
  }

  /**
   * Calls back when a failed call should be repeated, unless the node stops or the returned
   * function is called.
   */
  retryLater(callback: () => void): () => void {
    return this.#after(RETRY_MS, callback, noop);
  }

  /** Ends all waits and retries. */
  stop(): void {
    this.#isStopped = true;
    for (const end of this.#onStop) end();
  }

  /** Closes the store, so that other processes can use it. */
  async close(): Promise<void> {
    this.stop();
    await this.store.close?.();
  }

  /**
   * Makes one attempt at a call. If an earlier call has timed out, the attempt waits for that call
   * instead of starting another. A slow store therefore succeeds eventually, and hanging calls do
   * not exhaust the thread pool.
   */
  async #attempt<T>(key: string, start: () => Promise<T>): Promise<T> {
    const call = (this.#pending.get(key) as Promise<T> | undefined) ?? start();
    this.#pending.set(key, call);
    await this.inTime(Promise.allSettled([call]));
    if (this.#pending.get(key) === call) this.#pending.delete(key);
    return call;
  }

  #after(ms: number, callback: () => void, onStop: () => void): () => void {
    const cancel = (): void => {
      cancelTimer();
      this.#onStop.delete(stop);
    };
    const stop = (): void => {
      cancel();
      onStop();
    };
    const cancelTimer = this.#clock.wake(later(this.#clock.now(), ms), () => {
      this.#onStop.delete(stop);
      callback();
    });
    if (this.#isStopped) stop();
    else this.#onStop.add(stop);
    return cancel;
  }
}
