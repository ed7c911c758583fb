/**
 * Changes of a value that depend on the value: each goes to the owner of the key, which takes it only if nothing has changed meanwhile.
 *
 *     caller   4 ◀───────────── "it is 4" ───── owner
 *              4 ──fn──▶ 5 ── "4 becomes 5" ──▶ owner: it is 6 by now
 *              6 ──fn──▶ 7 ◀─── "no: 6" ───────┘
 *                        └──── "6 becomes 7" ──▶ owner: done ──▶ all others, as any write
 *
 * @module
 */
import { decodeBase64, decodeUtf8, encodeBase64, encodeUtf8 } from "../../codec/index.ts";
import {
  checkInteger,
  checkNames,
  checkSignal,
  cutText,
  HearsayError,
  untilAborted,
} from "../../kernel/index.ts";
import type { AbortSignalLike } from "../../kernel/index.ts";
import type { RequestHandler, RequestOptions } from "../requests/request-options.ts";
import { checkTtl } from "./write-options.ts";

/** The name of these requests, and of the ring that says who owns which key. */
export const UPDATE_REQUESTS = "hearsay.maps";

/** The value of a key as it is stored; `undefined` if there is none. */
type Stored = Uint8Array | undefined;

/** Makes the next value of a key. It gets several values after concurrent writes, the latest first. */
export type ChangeValues = (values: readonly Uint8Array[]) => Promise<Stored>;

/** A shared map that this node holds, whether or not a program uses it here. */
export interface HeldMap {
  ready(): Promise<void>;
  values(key: string): readonly Uint8Array[];
  /** Takes effect at once; resolves when the value is on its way. */
  write(key: string, value: Stored, ttlMs?: number): Promise<void> | undefined;
}

/** How nodes ask each other. */
export interface UpdateRequests {
  request(name: string, key: string, value: unknown, options: RequestOptions): Promise<unknown>;
  handle(name: string, handler: RequestHandler): unknown;
}

export interface MapUpdatesPorts {
  readonly requests: UpdateRequests;
  /** Opens the map if need be; `undefined` for a name that cannot be one. */
  held(store: string): HeldMap | undefined;
  now(): number;
  after(ms: number, callback: () => void): () => void;
}

/** Options of `update` and `add`. */
export interface UpdateOptions {
  /** Ms for the whole update, with all its tries and the wait for earlier updates of the key. @default 10000 */
  readonly timeoutMs?: number;
  /** Ends the wait: the promise rejects with the signal's `reason`. The value may change all the same. @default none */
  readonly signal?: AbortSignalLike | undefined;
  /** Ms after which the new value is deleted on all nodes. Range 1..31,536,000,000. @default it stays */
  readonly ttlMs?: number;
}

const NAMES: Readonly<Record<keyof UpdateOptions, true>> = {
  timeoutMs: true,
  signal: true,
  ttlMs: true,
};

/** @throws HearsayError `ERR_OPTION` */
export function checkUpdateOptions(options: UpdateOptions): void {
  checkNames(options, NAMES, "options");
  checkInteger("timeoutMs", options.timeoutMs ?? DEFAULT_TIMEOUT_MS, 1, 3_600_000);
  checkSignal(options.signal);
  if (options.ttlMs !== undefined) checkTtl(options.ttlMs);
}

/** Replaces the values of a key, if they are still those of `before`. Values travel in base64. */
interface Exchange {
  readonly store: string;
  readonly key: string;
  readonly before: readonly string[];
  /** `undefined` deletes the key. */
  readonly after?: string | undefined;
  readonly ttlMs?: number | undefined;
}

/** Adds to a number. */
interface Addition {
  readonly store: string;
  readonly key: string;
  readonly amount: number;
  readonly ttlMs?: number | undefined;
}

interface Verdict {
  readonly isDone: boolean;
  readonly values: readonly string[];
}

const DEFAULT_TIMEOUT_MS = 10_000;
/** Units of a long key that decide on its owner. */
const MOST_UNITS = 80;

export class MapUpdates {
  readonly #ports: MapUpdatesPorts;
  /**
   * The last update of each key that is under way here: the next one waits for it, in place of a race against it. It resolves with
   * the owner's values, unless it has failed.
   */
  readonly #last = new Map<string, Promise<readonly string[] | undefined>>();

  /** From now on this node decides on the keys that it owns. */
  constructor(ports: MapUpdatesPorts) {
    this.#ports = ports;
    ports.requests.handle(UPDATE_REQUESTS, (value) => {
      const asked = value as Exchange | Addition;
      return "amount" in asked ? this.#addHere(asked) : this.#decide(asked);
    });
  }

  /** Has the owner of a key add to its number. Resolves with the new one. */
  async add(
    addition: Addition,
    { timeoutMs = DEFAULT_TIMEOUT_MS, signal }: UpdateOptions,
  ): Promise<number> {
    const options = { timeoutMs, signal };
    const owned = ownedKey(addition.key);
    return (await this.#ports.requests.request(
      UPDATE_REQUESTS,
      owned,
      addition,
      options,
    )) as number;
  }

  /** Settles when the owner has taken what `change` makes of its value. */
  async update(
    store: string,
    key: string,
    change: ChangeValues,
    options: UpdateOptions,
  ): Promise<void> {
    const place = `${store}\n${key}`;
    const earlier = this.#last.get(place) ?? Promise.resolve(undefined);
    const own = this.#try(store, key, change, options, earlier);
    // One that gives up does not let the next overtake the earlier ones.
    const last = earlier.then(() => own).catch(() => undefined);
    this.#last.set(place, last);
    const forget = (): void => {
      if (this.#last.get(place) === last) this.#last.delete(place);
    };
    void last.then(forget);
    await own;
    forget();
  }

  async #try(
    store: string,
    key: string,
    change: ChangeValues,
    { timeoutMs = DEFAULT_TIMEOUT_MS, signal, ttlMs }: UpdateOptions,
    earlier: Promise<readonly string[] | undefined>,
  ): Promise<readonly string[]> {
    const { now, after: later, requests } = this.#ports;
    const endsAt = now() + timeoutMs;
    const leftMs = (): number => Math.max(1, Math.ceil(endsAt - now()));
    const ask = (exchange: Exchange, retry: boolean): Promise<Verdict> => {
      const options = { timeoutMs: leftMs(), signal, retry };
      return requests.request(
        UPDATE_REQUESTS,
        ownedKey(key),
        exchange,
        options,
      ) as Promise<Verdict>;
    };
    const tooLate = (why: string): HearsayError => {
      const message = `${JSON.stringify(key)} was not updated within ${timeoutMs} ms: ${why}`;
      return new HearsayError("ERR_TIMEOUT", message);
    };
    const inTime = <T>(promise: Promise<T>, why: string): Promise<T> => {
      let cancel = (): void => {};
      const overdue = new Promise<never>((_, reject) => {
        cancel = later(leftMs(), () => reject(tooLate(why)));
      });
      return untilAborted(Promise.race([promise, overdue]), { signal }).finally(cancel);
    };
    let before = await inTime(earlier, "earlier updates of this node have not ended");
    // Only reads: it deletes the key if that has no value.
    before ??= (await ask({ store, key, before: [] }, true)).values;
    for (;;) {
      const value = await inTime(change(before.map(bytesOf)), "the function has not returned");
      const after = value && encodeBase64(value);
      const { isDone, values }: Verdict = await ask({ store, key, before, after, ttlMs }, false);
      if (isDone) return values;
      if (now() >= endsAt) throw tooLate("others have changed it again and again");
      before = values;
    }
  }

  async #decide({ store, key, before, after, ttlMs }: Exchange): Promise<Verdict> {
    const map = await this.#mapOf(store, key);
    // From here to the write nothing else runs.
    const values = map.values(key).map((value) => encodeBase64(value));
    if (!areSame(values, before)) return { isDone: false, values };
    const next = after === undefined ? [] : [after];
    if (!areSame(values, next) || ttlMs !== undefined) {
      await map.write(key, next.map(bytesOf)[0], ttlMs);
    }
    return { isDone: true, values: next };
  }

  async #addHere({ store, key, amount, ttlMs }: Addition): Promise<number> {
    const map = await this.#mapOf(store, key);
    const before = numberOf(key, map.values(key)[0]);
    const after = before + amount;
    if (!Number.isSafeInteger(after)) {
      throw new Error(
        `${JSON.stringify(key)} is ${before}: ${amount} more is more than a number can hold`,
      );
    }
    await map.write(key, encodeUtf8(String(after)), ttlMs);
    return after;
  }

  async #mapOf(store: unknown, key: unknown): Promise<HeldMap> {
    const map =
      typeof store === "string" && typeof key === "string" ? this.#ports.held(store) : undefined;
    if (map === undefined) throw new Error("this node cannot open the map");
    await map.ready();
    return map;
  }
}

/** What decides on the owner of a key of a map. */
function ownedKey(key: string): string {
  return cutText(` ${key}`, MOST_UNITS);
}

function numberOf(key: string, value: Stored): number {
  const text = value === undefined ? "0" : decodeUtf8(value);
  const number = Number(text);
  if (text.trim() !== "" && Number.isSafeInteger(number)) return number;
  throw new Error(
    `${JSON.stringify(key)} has another value than a whole number: ${text.slice(0, 40)}`,
  );
}

function areSame(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((text, i) => text === others[i]);
}

function bytesOf(text: string): Uint8Array {
  const bytes = decodeBase64(text);
  if (bytes === undefined) throw new Error("the value of an update is not base64");
  return bytes;
}
