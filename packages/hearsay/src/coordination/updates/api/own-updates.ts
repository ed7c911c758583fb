/**
 * The updates that this node makes to one map. Each update is a compare-and-swap on the leader,
 * which owns the map's keys.
 *
 *     caller   4 ◀──── "the value is 4, and it is your turn" ── leader
 *              4 ──fn──▶ 5 ── "replace 4 with 5" ─────────────▶ leader
 *
 * The leader either confirms the swap, or replies with the current value, and the function runs
 * again. This node's calls of `update` on one key run in order; `add` and `set` do not wait for
 * them.
 * @module
 */
import { encodeBase64 } from "../../../core/codec/index.ts";
import {
  truncateText,
  HearsayError,
  later,
  LazyMap,
  RESPONSE_MS,
  Slab,
  within,
} from "../../../core/kernel/index.ts";
import { updatedBytes } from "../protocol/index.ts";
import { UPDATE_REQUESTS } from "../../../cluster/requests/protocol/index.ts";
import type { AskedUpdate, CompareAndSwap, SwapResult } from "../protocol/index.ts";
import type { NodeRequests } from "../../../cluster/requests/api/node-requests.ts";
import type { Rings } from "../../rings/api/rings.ts";
import type { RequestOptions } from "../../../runtime/options/request-options.ts";
import { noop } from "../../../runtime/noop.ts";
import { CallBundles, UNSENT } from "./call-bundles.ts";
import type { CallAttempt } from "./call-bundles.ts";
import type { CarriedRows } from "./carried-rows.ts";
import type { MapGroup } from "./map-group.ts";
import { StrandedError } from "./stranded-calls.ts";
import type { StrandedCalls } from "./stranded-calls.ts";
import { callChange } from "../../../gossip/maps/api/value-change.ts";
import type { ChangeOutcome, ChangeValues } from "../../../gossip/maps/api/value-change.ts";
import type { CheckedUpdateOptions } from "../../../gossip/maps/api/write-options.ts";
import type { KeyUpdates } from "../../../gossip/maps/api/map-backend.ts";

export interface UpdatingNode {
  readonly requests: Pick<NodeRequests, "handle" | "requestVia" | "streamVia">;
  readonly rings: Rings;
  readonly stranded: StrandedCalls;
}

/** This node's replica of the map. */
interface LocalReplica {
  /** Returns `undefined` while the map has no store. */
  values(key: string): readonly Uint8Array[] | undefined;
  isLeader(): boolean;
  /** Whether a member, by default the leader, accepts several calls in one request. */
  acceptsBundles(member?: string): boolean;
  readonly rows: Pick<CarriedRows, "ofCall" | "mergeAnswer">;
}

/**
 * The maximum number of UTF-16 code units in the routing key of an update request. A longer key is
 * truncated, which is harmless because the request's payload contains the whole key.
 */
const MAX_UNITS = 80;
/**
 * The numbers of calls in flight at which a further call may share a request. Fewer calls leave at
 * once. More calls count singly towards the limits of requests, which thus still bound the queues.
 */
const BUNDLED = { from: 2, below: 4096 } as const;

const VALUES = /* @__PURE__ */ new Slab();

/**
 * The decoded bytes can share a slab, because an encoding that may retain its input is given a
 * copy.
 */
function bytesToDecode(base64: string): Uint8Array {
  return updatedBytes(base64, VALUES);
}

/**
 * A swap of such values has no room for the rows, so it always follows a turn, which carries them.
 */
function isLarge(values: readonly string[]): boolean {
  return values.reduce((sum, { length }) => sum + length, 0) > 128 << 10;
}

export class OwnUpdates implements KeyUpdates {
  readonly #store: string;
  readonly #node: UpdatingNode;
  readonly #replicas: () => Pick<MapGroup, "rule" | "ownerOf">;
  readonly #local: LocalReplica | undefined;
  /**
   * The latest update of each key that is in flight on this node. The next update of the key waits
   * for it instead of racing against it. The promise resolves with the leader's values, or with
   * `undefined` if the update has failed.
   */
  readonly #last = new LazyMap<string, Promise<readonly string[] | undefined>>();
  readonly #bundles: CallBundles | undefined;
  #inFlight = 0;

  constructor(
    store: string,
    node: UpdatingNode,
    replicas: () => Pick<MapGroup, "rule" | "ownerOf">,
    local?: LocalReplica,
  ) {
    this.#local = local;
    this.#store = store;
    this.#node = node;
    this.#replicas = replicas;
    this.#bundles =
      local &&
      new CallBundles({
        node,
        rows: local.rows,
        accepts: (member) => local.acceptsBundles(member),
        sendAlone: (attempt) => this.#sendAlone(attempt),
      });
  }

  /** Sends the calls that wait for others to share their request. */
  flush(): void {
    this.#bundles?.flush();
  }

  /** Asks the leader to add to the number stored under a key. Resolves with the new number. */
  add(key: string, amount: number, options: CheckedUpdateOptions): Promise<number> {
    const { timeoutMs, signal, ttlMs } = options;
    const addition = { store: this.#store, key, amount, ttlMs };
    return this.#ask(addition, { timeoutMs, signal }) as Promise<number>;
  }

  /** Reads the values of a key from the leader. */
  async read(key: string, options: CheckedUpdateOptions): Promise<Uint8Array[]> {
    const { timeoutMs, signal } = options;
    const read = { store: this.#store, key, before: [], turn: "none" } as const;
    const result = await this.#ask(read, { timeoutMs, signal, retry: true }, true);
    return (result as SwapResult).values.map(bytesToDecode);
  }

  /**
   * Resolves when the leader has accepted the result of applying `change` to the leader's value.
   */
  async update(key: string, change: ChangeValues, options: CheckedUpdateOptions): Promise<void> {
    const earlier = this.#last.get(key);
    const own = this.#try(key, change, options, earlier);
    // Also wait for the earlier updates, so that the next update cannot overtake them if this one
    // gives up early.
    const last = (earlier?.then(() => own) ?? own).catch(() => undefined);
    this.#last.set(key, last);
    const forget = (): void => {
      if (this.#last.get(key) === last) this.#last.delete(key);
    };
    try {
      await own;
    } catch (error) {
      void last.then(forget);
      throw error;
    }
    forget();
  }

  async #try(
    key: string,
    change: ChangeValues,
    { timeoutMs, signal, ttlMs, optimistic, isTake }: CheckedUpdateOptions,
    earlier: Promise<readonly string[] | undefined> | undefined,
  ): Promise<readonly string[]> {
    const { clock } = this.#node.rings;
    const endsAt = later(clock.now(), timeoutMs);
    const read = { store: this.#store, key, before: [], isTake };
    const ask = (exchange: CompareAndSwap, retry: boolean): Promise<SwapResult> => {
      const options = { timeoutMs: this.#leftMs(endsAt), signal, retry };
      return this.#ask(exchange, options, retry || optimistic === true) as Promise<SwapResult>;
    };
    const tooLate = (why: string): HearsayError => {
      const message = `${JSON.stringify(key)} was not updated within ${timeoutMs} ms: ${why}`;
      return Object.assign(new HearsayError("ERR_TIMEOUT", message), { mayHaveRun: false });
    };
    const inTime = <T>(promise: Promise<T>, why: string): Promise<T> => {
      const onTimeout = (): never => {
        throw tooLate(why);
      };
      return within(promise, { signal, deadline: { clock, at: endsAt, onTimeout } });
    };
    const take = async (): Promise<readonly string[]> =>
      (await ask({ turn: "take", ...read }, true)).values;
    if (signal?.aborted === true) throw signal.reason;
    let before = await (earlier &&
      inTime(earlier, "earlier updates of this node have not finished"));
    if (optimistic === true)
      before ??= this.#local?.values(key)?.map((bytes) => encodeBase64(bytes));
    if (before !== undefined && isLarge(before)) before = undefined;
    let hasTurn = before === undefined;
    before ??= await take();
    try {
      for (;;) {
        const outcome: ChangeOutcome = await callChange(
          change,
          before.map(bytesToDecode),
          (pending) => inTime(pending, "the function has not returned"),
        );
        if ("error" in outcome) {
          // The function may have thrown because of a stale local value, and no swap follows to
          // detect that. So an optimistic update retries with the leader's value.
          if (optimistic !== true || hasTurn) throw outcome.error;
          before = await take();
          hasTurn = true;
          continue;
        }
        const after = outcome.value && encodeBase64(outcome.value);
        const swap = { store: this.#store, key, before, isTake, after, ttlMs, isSlow: hasTurn };
        const result: SwapResult = await ask(swap, false);
        if (result.isDone) return after === undefined ? [] : [after];
        hasTurn = true;
        if (clock.now() >= endsAt) throw tooLate("other nodes kept changing the key");
        before = result.values;
      }
    } catch (error) {
      // Give up the turn. If this request is lost, the turn times out.
      if (hasTurn) this.#ask({ ...read, turn: "pass" }, { timeoutMs: RESPONSE_MS }).catch(noop);
      throw error;
    }
  }

  /**
   * @param mayStrand whether the call stops waiting for a leader that has been replaced; the call
   * is then retried if it has the option `retry`
   */
  async #ask(
    asked: AskedUpdate,
    options: RequestOptions & { timeoutMs: number },
    mayStrand = false,
  ): Promise<unknown> {
    const endsAt = later(this.#node.rings.clock.now(), options.timeoutMs);
    let bundles = this.#mayBundle(options) ? this.#bundles : undefined;
    for (let limits = options; ; bundles = undefined) {
      const { rule } = this.#replicas();
      const isLocal = this.#local?.isLeader() === true;
      const rows = isLocal ? undefined : this.#rowsFor(asked);
      const ownerOf = (): string => {
        const replicas = this.#replicas();
        if (replicas.rule !== rule || (isLocal && !this.#local?.isLeader())) throw UNSENT;
        return replicas.ownerOf(options.timeoutMs);
      };
      const isWatched = mayStrand && rule !== "all";
      const attempt = { request: { rule, rows, ...asked }, options: limits, isWatched, ownerOf };
      if (bundles === undefined) this.flush();
      this.#inFlight++;
      try {
        const answer = await (bundles?.add(attempt) ?? this.#sendAlone(attempt));
        if (!Array.isArray(answer)) return answer;
        this.#local?.rows.mergeAnswer(asked.key, answer[1] as string);
        return answer[0];
      } catch (error) {
        const isRepeated = error instanceof StrandedError && options.retry === true;
        if (error !== UNSENT && !isRepeated) throw error;
        limits = { ...options, timeoutMs: this.#leftMs(endsAt) };
      } finally {
        this.#inFlight--;
      }
    }
  }

  /** A call with a signal needs a request of its own, which the signal can cancel. */
  #mayBundle({ signal }: RequestOptions): boolean {
    const isBusy = this.#inFlight >= BUNDLED.from || this.#bundles?.wasShared === true;
    if (!isBusy || this.#inFlight >= BUNDLED.below) return false;
    return signal === undefined && this.#local?.acceptsBundles() === true;
  }

  #sendAlone({ request, options, isWatched, ownerOf }: CallAttempt): Promise<unknown> {
    const { requests, stranded } = this.#node;
    const key = truncateText(` ${request.key}`, MAX_UNITS);
    const send = (route: () => string): Promise<unknown> =>
      requests.requestVia(route, UPDATE_REQUESTS, key, request, options);
    return isWatched ? stranded.watch(ownerOf, send) : send(ownerOf);
  }

  /** Returns the rows that a call carries, or `undefined` if it only gives up its turn. */
  #rowsFor(asked: AskedUpdate): string | undefined {
    if ("turn" in asked && asked.turn === "pass") return undefined;
    if ("amount" in asked || asked.turn !== undefined) return this.#local?.rows.ofCall(asked.key);
    return this.#local && (isLarge(asked.before) ? "" : this.#local.rows.ofCall(asked.key));
  }

  #leftMs(endsAt: number): number {
    return Math.max(1, Math.ceil(endsAt - this.#node.rings.clock.now()));
  }
}
