/**
 * `add`, `update` and `latest` of one durable map. The function of an update runs here, between a read and a compare-and-swap.
 * @module
 */
import { abortable, HearsayError, later, within } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { DurableResult, Operation, Version } from "../../protocols/maps/durable/index.ts";
import type { NodeMapHost } from "../../protocols/maps/replication/index.ts";
import { noop } from "../noop.ts";
import { deadlineAfter } from "./closing-maps.ts";
import type { ChangeValues, KeyUpdates } from "./own-updates.ts";
import type { CheckedUpdateOptions } from "./write-options.ts";

type Operate = (key: string, operation: Operation, timeoutMs: number) => Promise<DurableResult>;

export class DurableUpdates implements KeyUpdates {
  readonly #host: NodeMapHost;
  readonly #operate: Operate;
  /** The end of the last update of each key. The next one waits for it instead of racing against it. */
  readonly #last = new Map<string, Promise<void>>();

  constructor(host: NodeMapHost, operate: Operate) {
    this.#host = host;
    this.#operate = operate;
  }

  /** Resolves when the updates that have begun have ended; `undefined` if there are none. */
  get inFlight(): Promise<unknown> | undefined {
    return this.#last.size === 0 ? undefined : Promise.all(this.#last.values());
  }

  async add(key: string, amount: number, options: CheckedUpdateOptions): Promise<number> {
    const operation = { type: "add", amount, ttlMs: options.ttlMs } as const;
    const result = await abortable(() => this.#operate(key, operation, options.timeoutMs), options);
    return result.sum as number;
  }

  async read(key: string, options: CheckedUpdateOptions): Promise<Uint8Array[]> {
    const read = (): Promise<DurableResult> =>
      this.#operate(key, { type: "read" }, options.timeoutMs);
    return valuesOf((await abortable(read, options)).version as Version);
  }

  update(key: string, change: ChangeValues, options: CheckedUpdateOptions): Promise<void> {
    const earlier = this.#last.get(key);
    const own = this.#try(key, change, options, earlier);
    const last = Promise.all([earlier, own.catch(noop)]).then(() => {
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
  ): Promise<void> {
    const host = this.#host;
    const endsAt: Instant = later(host.now(), timeoutMs);
    const leftMs = (): number => Math.max(1, Math.ceil(endsAt - host.now()));
    const operate = (operation: Operation): Promise<DurableResult> =>
      abortable(() => this.#operate(key, operation, leftMs()), { signal });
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
    let { version } = await operate({ type: "read" });
    for (let losses = 0; version !== undefined; losses++) {
      if (host.now() >= endsAt) tooLate("ERR_TIMEOUT", "other nodes kept changing the key");
      const changed = change(valuesOf(version));
      const value = await inTime(changed, () =>
        tooLate("ERR_TIMEOUT", "the function has not returned"),
      );
      if (value === undefined && version.value === undefined) return;
      ({ version } = await operate({ type: "swap", ifStamp: version.stamp, value, ttlMs, losses }));
    }
  }
}

function valuesOf({ value }: Version): Uint8Array[] {
  return value === undefined ? [] : [value];
}
