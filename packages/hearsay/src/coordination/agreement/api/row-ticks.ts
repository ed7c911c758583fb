/**
 * Implements `ring.once` with a database. A tick belongs to the call that inserts its row.
 *
 *     head start ──▶ read the ring's record ──▶ claim the row ──▶ true or false
 *                              └──▶ the ring's grant ──┘
 *
 * The ring's grant is needed only while nodes without the database take part.
 * @see docs/protocols/rings.md#ticks-as-rows
 * @module
 */
import { LASTING_TICK_MS, TICK_MEMORY_FACTOR } from "../protocol/index.ts";
import { isRowRecorded, tickRouteOf } from "../protocol/index.ts";
import type { TickRoute } from "../protocol/index.ts";
import { describeThrown, HearsayError, later, waitFor } from "../../../core/kernel/index.ts";
import { RESPONSE_MS, ROUND_TRIP_MS, within } from "../../../core/kernel/index.ts";
import type { AbortOptions, DatabaseServices, Instant, Rng } from "../../../core/kernel/index.ts";
import type { Group } from "./group.ts";
import type { Groups } from "./groups.ts";
import type { Work } from "../../../runtime/calls/work.ts";
import { noop } from "../../../runtime/noop.ts";
import { TickTurns } from "./tick-turns.ts";
import { claimTtlMs, isTaken, tickKey } from "./tick.ts";
import type { Tick } from "./tick.ts";
import { claimInRing } from "./ticks.ts";
import { detached } from "../../../runtime/host/clock.ts";

/**
 * The timeout of the first attempt. It doubles after each timeout, so that a call to a slow
 * database eventually succeeds.
 */
const FIRST_TIMEOUT_MS = 2 * RESPONSE_MS;
/** The longest pause between two attempts to claim a tick. */
const MAX_PAUSE_MS = 2 * RESPONSE_MS;

const TWO_32 = 0x1_0000_0000;

interface Call extends Tick {
  readonly group: Group;
  readonly controller: AbortController;
  /**
   * Whether other members may be relying on this call to run the tick. If so, the call continues
   * even if its ring is closed.
   */
  mayOwn: boolean;
  /** The last failure of the database. */
  failure: unknown;
}

/** The abort reason of a call that leaves the tick to other members. */
const YIELDED: unique symbol = Symbol("yielded");

export class RowTicks {
  readonly #groups: Groups;
  readonly #database: Pick<DatabaseServices, "arbiter" | "claimTick">;
  readonly #calls = new Map<Call, Promise<unknown>>();
  readonly #turns = new TickTurns();
  readonly #rng: Rng;
  #isClosed = false;

  constructor(groups: Groups, database: Pick<DatabaseServices, "arbiter" | "claimTick">, rng: Rng) {
    this.#rng = rng;
    this.#groups = groups;
    this.#database = database;
  }

  /** @throws HearsayError `ERR_QUEUE_FULL`; the signal's reason */
  once(group: Group, tick: Tick, options: AbortOptions): Promise<boolean> {
    const decide = (): Promise<boolean> => this.#call(group, tick, options);
    return this.#turns.run(group, tick, this.#groups.clock, options, decide);
  }

  async #call(group: Group, tick: Tick, { signal }: AbortOptions): Promise<boolean> {
    const { clock } = this.#groups;
    const controller = new AbortController();
    const call: Call = { ...tick, group, controller, mayOwn: false, failure: undefined };
    const onTimeout = (): boolean => {
      if (!call.mayOwn) this.#report(call, call.failure === undefined ? "late" : "unreachable");
      return false;
    };
    const deadline = { clock, at: later(tick.askedAt, tick.ttlMs), onTimeout };
    const result = waitFor<boolean>(
      ({ resolve, reject }) => {
        const settle = (isMine: boolean): void => {
          call.mayOwn = isMine;
          resolve(isMine);
        };
        controller.signal.addEventListener("abort", () => resolve(false));
        const unwatch = group.watch(() => this.#review(call));
        this.#decide(call).then(settle, reject);
        return unwatch;
      },
      { signal, deadline },
    );
    this.#calls.set(call, result.catch(noop));
    try {
      const isMine = await result;
      if (isMine) call.mayOwn = false;
      return isMine;
    } finally {
      this.#calls.delete(call);
      if (call.mayOwn) this.#report(call, "inDoubt");
      controller.abort(YIELDED);
    }
  }

  /**
   * Called when the node closes. Waiting calls resolve with `false`, and the shutdown waits for the
   * returned claims, which are still in flight.
   */
  endAll(): Work[] {
    this.#isClosed = true;
    return [...this.#calls].flatMap(([call, result]) => {
      this.#review(call);
      if (!call.mayOwn) return [];
      const giveUp = (): void => call.controller.abort(YIELDED);
      return { name: `tick ${JSON.stringify(call.name)}`, ended: result.then(noop), giveUp };
    });
  }

  /** Ends a call that must not claim its tick, or no longer needs to. */
  #review(call: Call): void {
    const { group } = call;
    if (call.mayOwn) return;
    const isExcluded = group.state !== undefined && !group.isEligible;
    const isClosed = this.#isClosed || group.isClosed;
    if (isClosed || isExcluded || isTaken(group, call)) call.controller.abort(YIELDED);
  }

  async #decide(call: Call): Promise<boolean> {
    const { group, name, ttlMs, isLasting, controller } = call;
    const { host } = this.#groups;
    const { signal } = controller;
    this.#review(call);
    await within(this.#groups.readiness.contacted(), { signal });
    const processId = group.state?.run ?? `${this.#rng.below(TWO_32)}.${this.#rng.below(TWO_32)}`;
    const claimant = `${host.need().membership.local.name}:${processId}:${this.#groups.nextId()}`;
    await this.#sleep(call, group.headStartMs(name));
    const route = await this.#route(call);
    if (route === "ringThenRow") {
      const granted = (): void => void (call.mayOwn = true);
      // A node without the database may have run the tick up to `ttlMs` ago, and has left no row.
      const options = { signal, granted, lookbackMs: ttlMs };
      if (!(await claimInRing(group, call, this.#groups, options))) return false;
    }
    const keepMs = isLasting === true ? LASTING_TICK_MS : TICK_MEMORY_FACTOR * ttlMs;
    const claim = { ring: group.name, key: name, claimant, keepMs };
    const isMine = await this.#retry(call, async (options) => {
      const { mayOwn } = call;
      call.mayOwn = true;
      try {
        return await this.#database.claimTick(claim, options);
      } catch (error) {
        const hasNotRun = (error as { mayHaveRun?: boolean } | undefined)?.mayHaveRun === false;
        if (hasNotRun && options.signal?.aborted !== true) call.mayOwn = mayOwn;
        throw error;
      }
    });
    if (isMine && route === "row") this.#tellRing(call);
    return isMine;
  }

  async #route(call: Call): Promise<Exclude<TickRoute, "unknown">> {
    const { group } = call;
    const { clock, host } = this.#groups;
    for (let pauseMs = ROUND_TRIP_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
      const record = await this.#retry(call, (options) =>
        this.#database.arbiter.read(group.name, options),
      );
      const { state } = group;
      const { cluster } = host.need().agreement;
      const route = state && tickRouteOf(state, cluster, record?.value, call);
      if (route === "row" || route === "ringThenRow") return route;
      // Use the record if it is enough, because the ring opens only when the node is ready, and
      // readiness waits for the registrations of killed instances to expire.
      if (state === undefined && group.isEligible) {
        const wallMs =
          (clock.wallMs?.() ?? 1000 * clock.epochSeconds()) - (clock.now() - call.askedAt);
        if (isRowRecorded(cluster, record?.value, wallMs, call.ttlMs)) return "row";
      }
      await this.#ringChange(call, later(clock.now(), pauseMs));
    }
  }

  /**
   * Marks a tick as taken in the ring, without waiting for the result. The other members then need
   * not query the database, and a node without the database that joins later does not run the tick
   * again. The row remembers a lasting tick, so the ring and its record need not.
   */
  #tellRing(call: Call): void {
    const { group, name } = call;
    if (!group.mayAct || group.isFull) return;
    const ttlMs = claimTtlMs({ ...call, isLasting: false });
    group.claim({ key: tickKey(name), ttlMs, isOptional: true, granted: noop, ended: noop });
  }

  /** Retries a database call until it succeeds, or until the call of `once` ends. */
  async #retry<T>(call: Call, attempt: (options: AbortOptions) => Promise<T>): Promise<T> {
    const { clock } = this.#groups;
    const { signal } = call.controller;
    let timeoutMs = FIRST_TIMEOUT_MS;
    for (let pauseMs = ROUND_TRIP_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
      this.#review(call);
      if (signal.aborted) throw signal.reason;
      const own = new AbortController();
      const onTimeout = (): never => {
        const error = new HearsayError("ERR_TIMEOUT", `no answer within ${timeoutMs} ms`);
        timeoutMs *= 2;
        throw error;
      };
      const deadline = { clock, at: later(clock.now(), timeoutMs), onTimeout };
      try {
        const answer = detached(clock, () => attempt({ signal: own.signal }));
        const result = await within(answer, { signal, deadline });
        call.failure = undefined;
        return result;
      } catch (error) {
        own.abort(error);
        call.failure = error;
      }
      await this.#sleep(call, pauseMs);
    }
  }

  #sleep({ controller: { signal } }: Call, ms: number): Promise<void> | undefined {
    if (ms === 0) return undefined;
    const { clock } = this.#groups;
    const deadline = { clock, at: later(clock.now(), ms), onTimeout: noop };
    return waitFor(noop, { signal, deadline });
  }

  #ringChange({ group, controller: { signal } }: Call, at: Instant): Promise<void> {
    const deadline = { clock: this.#groups.clock, at, onTimeout: noop };
    return waitFor<void>(({ resolve }) => group.watch(resolve), { signal, deadline });
  }

  #report({ group, name, failure }: Call, why: "late" | "unreachable" | "inDoubt"): void {
    const hasCause = failure !== undefined && failure !== YIELDED;
    group.skipped.add(name, why, hasCause ? describeThrown(failure).message : undefined);
  }
}
