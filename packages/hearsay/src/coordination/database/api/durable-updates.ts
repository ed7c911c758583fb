/**
 * Implements `add`, `update` and `latest` for one durable map. The callback of an update runs on
 * this node with the cached row, and its result is written with a compare-and-swap. So an update
 * without contention takes one statement.
 * @module
 */
import { abortable, HearsayError, later, within } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { DurableResult, Operation, Version } from "../protocol/index.ts";
import type { NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import { deadlineAfter } from "../../../cluster/maps/api/closing-maps.ts";
import type { KeyUpdates } from "../../../gossip/maps/api/map-backend.ts";
import { callChange } from "../../../gossip/maps/api/value-change.ts";
import type { ChangeValues } from "../../../gossip/maps/api/value-change.ts";
import type { CheckedUpdateOptions } from "../../../gossip/maps/api/write-options.ts";

interface KeyDependencies {
  operate(key: string, operation: Operation, timeoutMs: number): Promise<DurableResult>;
  /** Returns the cached version of a key, or `undefined` until the map is ready. */
  cached(key: string): Version | undefined;
  /** Releases the reservation that a failed compare-and-swap has made for its retry. */
  abandon(key: string): void;
}

interface Progress {
  /** The latest swap of an update, unless it has succeeded. */
  swap: Promise<DurableResult> | undefined;
}

export class DurableUpdates implements KeyUpdates {
  readonly #host: NodeMapHost;
  readonly #keys: KeyDependencies;
  /**
   * For each key, a promise that resolves when the key's last update has finished. The next update
   * waits for it instead of racing against it.
   */
  readonly #last = new Map<string, Promise<void>>();

  constructor(host: NodeMapHost, keys: KeyDependencies) {
    this.#host = host;
    this.#keys = keys;
  }

  /**
   * A promise that resolves when all updates in flight have finished, or `undefined` if there are
   * none.
   */
  get inFlight(): Promise<unknown> | undefined {
    return this.#last.size === 0 ? undefined : Promise.all(this.#last.values());
  }

  async add(key: string, amount: number, options: CheckedUpdateOptions): Promise<number> {
    const operation = { type: "add", amount, ttlMs: options.ttlMs } as const;
    const result = await abortable(
      () => this.#keys.operate(key, operation, options.timeoutMs),
      options,
    );
    return result.sum as number;
  }

  async read(key: string, options: CheckedUpdateOptions): Promise<Uint8Array[]> {
    const read = (): Promise<DurableResult> =>
      this.#keys.operate(key, { type: "read" }, options.timeoutMs);
    return valuesOf((await abortable(read, options)).version as Version);
  }

  update(key: string, change: ChangeValues, options: CheckedUpdateOptions): Promise<void> {
    const earlier = this.#last.get(key);
    const progress: Progress = { swap: undefined };
    const own = this.#try(key, change, options, earlier, progress);
    const abandon = (): void => this.#keys.abandon(key);
    // The swap of an aborted update may still be in flight, and can fail its comparison later.
    const end = (): void => void progress.swap?.then(abandon, abandon);
    const last = Promise.all([earlier, own.then(end, end)]).then(() => {
      if (this.#last.get(key) === last) this.#last.delete(key);
    });
    this.#last.set(key, last);
    return own;
  }

  async #try(
    key: string,
    change: ChangeValues,
    { timeoutMs, signal, ttlMs }: CheckedUpdateOptions,
    earlier: Promise<void> | undefined,
    progress: Progress,
  ): Promise<void> {
    const host = this.#host;
    const endsAt: Instant = later(host.now(), timeoutMs);
    const leftMs = (): number => Math.max(1, Math.ceil(endsAt - host.now()));
    const operate = (operation: Operation): Promise<DurableResult> =>
      abortable(
        () => {
          const result = this.#keys.operate(key, operation, leftMs());
          if (operation.type === "swap") progress.swap = result;
          return result;
        },
        { signal },
      );
    const tooLate = (code: "ERR_TIMEOUT" | "ERR_DATABASE", why: string): never => {
      const message = `${JSON.stringify(key)} was not updated within ${timeoutMs} ms: ${why}`;
      throw Object.assign(new HearsayError(code, message), { mayHaveRun: false });
    };
    const inTime = <T>(promise: Promise<T>, onTimeout: () => never): Promise<T> =>
      within(promise, { signal, deadline: deadlineAfter<T>(host, leftMs(), onTimeout) });
    if (earlier !== undefined) {
      await inTime(earlier, () =>
        tooLate("ERR_DATABASE", "earlier updates of the key have not committed"),
      );
    }
    const read = async (): Promise<Version> => (await operate({ type: "read" })).version as Version;
    if (signal?.aborted === true) throw signal.reason;
    const cached = this.#keys.cached(key);
    let version = cached ?? (await read());
    for (let losses = 0; ; losses++) {
      const calledAt = host.now();
      if (calledAt >= endsAt) tooLate("ERR_TIMEOUT", "other writes kept changing the key");
      const outcome = await callChange(change, valuesOf(version), (pending) =>
        inTime(pending, () => tooLate("ERR_TIMEOUT", "the function has not returned")),
      );
      let current: Version | undefined;
      if ("value" in outcome && (outcome.value ?? version.value) !== undefined) {
        const computeMs = Math.ceil(host.now() - calledAt);
        const swap = { ifStamp: version.stamp, value: outcome.value, ttlMs, losses, computeMs };
        current = (await operate({ type: "swap", ...swap })).version;
        if (current === undefined) return void (progress.swap = undefined);
      } else {
        // An outcome without a write is not verified by a swap, so read the row again if it came
        // from the cache, which may be stale.
        current = version === cached ? await read() : version;
        if (current.stamp === version.stamp) {
          if ("error" in outcome) throw outcome.error;
          return;
        }
      }
      version = current;
    }
  }
}

function valuesOf({ value }: Version): Uint8Array[] {
  return value === undefined ? [] : [value];
}
