/**
 * Counts hits per key across all instances. Each key is counted by two instances, a primary and a
 * backup.
 *
 *     hit ──request──▶ primary ──▶ response: the count and the window
 *                        └─ no response ─▶ backup ── no response ─▶ this instance
 *     updated window ──channel──▶ whichever of primary and backup did not count the hit
 *
 * Each request carries the requester's copy of the window, so an instance that takes over has the
 * counts immediately.
 * @see docs/internals/adapters.md#rate-limits
 * @module
 */
import { createHash, randomBytes } from "node:crypto";
import { HearsayError } from "hearsay";
import type { ErrorCode } from "hearsay";
import { REPORT_INTERVAL_MS } from "hearsay/internal";
import { pause } from "../node/calls.ts";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { LONGEST_MS } from "./hit-window.ts";
import type { Hits, HitWindow } from "./hit-window.ts";
import { WindowClock } from "./window-clock.ts";
import type { WindowTime } from "./window-clock.ts";
import { REQUEST_TIMEOUT_MS, WindowCopies } from "./window-copies.ts";
import { afterStep } from "./window-steps.ts";
import type { Outcome, Penalty, PointsStep, Step } from "./window-steps.ts";
import { MAX_CLIENTS, WindowTable } from "./window-table.ts";

interface CountRequest {
  readonly key: string;
  readonly step: Step;
  readonly run: string;
}

interface SentRequest extends CountRequest {
  readonly known: HitWindow | undefined;
  readonly time: WindowTime;
}

interface CountAnswer extends Outcome {
  readonly time: WindowTime;
  /** How far the instance's wall clock has stepped forward. It is absent if 0. */
  readonly stepMs?: number | undefined;
  /** Whether the instance is closing. Only the response to a read has this field. */
  readonly isClosing?: boolean | undefined;
}

/**
 * The number of characters of a client's key that a rate limit stores. A longer key is replaced by
 * its hash. Addresses and ids fit within the limit, and clients cannot exhaust memory with long
 * keys.
 */
const MAX_KEY_LENGTH = 200;

/** Returns the name of the request handler that counts the hits of a rate limit. */
export function handlerOf(name: string): string {
  return `rate limit ${name} hits`;
}

export class SharedHits {
  /** Instances with the same name share their counts. */
  readonly name: string;
  /**
   * Transfers this instance's counts to the other instances, and closes the node if the store
   * created it.
   */
  readonly close: () => Promise<void>;
  readonly #program: ProgramNode;
  readonly #storeId: string = randomBytes(6).toString("base64url");
  readonly #clock: WindowClock;
  readonly #table: WindowTable;
  readonly #copies: WindowCopies;
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #reportedAt = new Map<ErrorCode, number>();
  /** Resolves when the other instances have reported whether their wall clocks have stepped too. */
  #stepChecked: Promise<void> = Promise.resolve();

  constructor(program: ProgramNode, name: string) {
    this.name = name;
    this.#program = program;
    const adapter = `rate limit ${name}`;
    const full = `it tracks the maximum of ${MAX_CLIENTS} clients, and forgets one client for each new client: use a shorter window`;
    this.#clock = new WindowClock(program.platform, (ms) => this.#table.shift(ms));
    this.#table = new WindowTable(
      () => this.#clock.now(),
      () => this.#report("ERR_QUEUE_FULL", full),
    );
    const unhandle = program.node.handle<SentRequest, CountAnswer>(handlerOf(name), (request) => {
      this.#table.merge(request.key, request.known, this.#clock.receive(request.time));
      const stepMs = this.#clock.stepMs() || undefined;
      const isClosing = request.step.type === "read" ? this.#copies.isClosed : undefined;
      return { ...this.#countHere(request), time: this.#clock.reading, stepMs, isClosing };
    });
    this.#copies = new WindowCopies(program, adapter, this.#table, this.#clock);
    this.close = endWithNode(
      program,
      adapter,
      async () => {
        this.#copies.stopWaiting();
        await Promise.allSettled(this.#inFlight);
        await this.#copies.close(async (instance) => (await this.#askState(instance))?.isClosing);
        unhandle();
      },
      // Each count is held by only two instances. In a larger cluster, both may exit together while
      // other instances still need the count.
      { hasWork: () => this.#copies.size > 2 && this.#inFlight.size + this.#table.size > 0 },
    );
  }

  /**
   * Counts a hit, and resolves with the new total.
   * @throws HearsayError `ERR_OPTION` if the window is not a number
   */
  async add(key: string, windowMs: number, penalty?: Penalty): Promise<Hits> {
    const step: Step = {
      type: "hit",
      windowMs: lengthOf(windowMs),
      // JSON cannot represent `Infinity`, and no hit exceeds an infinite limit anyway.
      penalty: Number.isFinite(penalty?.limit) ? penalty : undefined,
    };
    return (await this.#whenReady(() => this.#apply(shortKey(key), step))) as Hits;
  }

  /**
   * Refunds a hit, whichever instance counted it. Resolves with `undefined` if the key has no
   * window.
   */
  refund(key: string): Promise<Hits | undefined> {
    return this.#whenReady(() => this.#apply(shortKey(key), { type: "refund" }));
  }

  /**
   * Resolves with the hits of a key without counting a new hit, or with `undefined` if the key has
   * no window.
   */
  get(key: string): Promise<Hits | undefined> {
    return this.#whenReady(() => this.#apply(shortKey(key), { type: "read" }));
  }

  /** Resets the hits of a key on all instances. */
  reset(key: string): Promise<void> {
    return this.#whenReady(async () => {
      await this.#apply(shortKey(key), { type: "reset" });
      this.#copies.publish(shortKey(key));
    });
  }

  /**
   * Applies an operation to the points of a key. Resolves with the key's total, or with `undefined`
   * if the key has no window.
   * @param mayEstimate whether to estimate, instead of rejecting, if the instances that count the
   * key do not respond
   * @throws HearsayError `ERR_OPTION` if the window is not a number, `ERR_TIMEOUT`
   */
  points(key: string, given: PointsStep, mayEstimate: boolean): Promise<Hits | undefined> {
    return this.#whenReady(async () => {
      const step = "windowMs" in given ? { ...given, windowMs: lengthOf(given.windowMs) } : given;
      const hits = await this.#apply(shortKey(key), step, mayEstimate);
      if (step.type === "delete") this.#copies.publish(shortKey(key));
      return hits;
    });
  }

  /** Resets all hits on all instances. */
  resetAll(): Promise<void> {
    return this.#whenReady(() => this.#copies.resetAll());
  }

  /**
   * Runs `call` once the store is ready. Calls start in the order in which they were made, and
   * `close` waits for them.
   */
  async #whenReady<T>(call: () => Promise<T>): Promise<T> {
    if (this.#clock.takeNewStep())
      this.#stepChecked = this.#stepChecked.then(() => this.#followStep());
    const result = Promise.all([this.#copies.ready(), this.#stepChecked]).then(call);
    this.#inFlight.add(result);
    try {
      return await result;
    } finally {
      this.#inFlight.delete(result);
      await pause(this.#program.node);
    }
  }

  /**
   * Advances the window clock by as much as the wall clocks of a majority of instances have
   * stepped.
   */
  async #followStep(): Promise<void> {
    await this.#copies.ready();
    const answers = await Promise.all(this.#copies.others.map((name) => this.#askState(name)));
    if (this.#copies.isIncomplete) return;
    const steps = [this.#clock.stepMs(), ...answers.map((answer) => answer?.stepMs ?? 0)];
    this.#clock.follow(steps.toSorted((a, b) => b - a)[this.#copies.majority - 1] ?? 0);
  }

  async #apply(key: string, step: Step, mayEstimate = true): Promise<Hits | undefined> {
    const { node } = this.#program;
    if (this.#copies.isIncomplete) {
      const text =
        "this instance has not reached all other instances yet, and counts without them: call node.start(), and check the seeds or discovery";
      this.#report("ERR_TIMEOUT", text);
    }
    const request = { key, step, run: this.#storeId };
    const asked: string[] = [];
    for (;;) {
      // Choose again in each iteration, because both counting instances may close during a request,
      // and other instances then count the key.
      const instance = this.#copies.answering(key).find((name) => !asked.includes(name));
      if (instance === undefined) break;
      asked.push(instance);
      const outcome =
        instance === node.name ? this.#countHere(request) : await this.#ask(instance, request);
      if (outcome === undefined) continue;
      if (!isRead(step)) this.#copies.share(key, instance);
      return outcome.hits;
    }
    if (mayEstimate) return this.#estimate(request);
    const text = "the instances that count a client do not answer";
    this.#report("ERR_TIMEOUT", `${text}, so the insuranceLimiter decides`);
    throw new HearsayError("ERR_TIMEOUT", text);
  }

  /**
   * Sends a read with an empty key, to obtain only the instance state that every response carries.
   */
  #askState(instance: string): Promise<CountAnswer | undefined> {
    return this.#ask(instance, { key: "", step: { type: "read" }, run: this.#storeId });
  }

  /** Sends a request to an instance. Resolves with `undefined` if the instance does not respond. */
  async #ask(instance: string, request: CountRequest): Promise<CountAnswer | undefined> {
    const { node } = this.#program;
    const handler = handlerOf(this.name);
    try {
      const timed = { ...request, known: this.#table.get(request.key), time: this.#clock.reading };
      const options = { timeoutMs: REQUEST_TIMEOUT_MS };
      const outcome = await node.attemptRequest<CountAnswer>(instance, handler, timed, options);
      this.#table.merge(request.key, outcome.window, this.#clock.receive(outcome.time));
      return outcome;
    } catch {
      void this.#copies.skipUntilCaughtUp(instance);
      return undefined;
    }
  }

  #countHere({ key, step, run }: CountRequest): Outcome {
    const outcome = afterStep(this.#table.get(key), step, run, this.#clock.now());
    if (outcome.window !== undefined) this.#table.set(key, outcome.window);
    return outcome;
  }

  /**
   * Estimates the total on the assumption that the other instances are as busy as this one. Each
   * instance then admits its share of the limit, so together they admit the whole limit.
   */
  #estimate(request: CountRequest): Hits | undefined {
    const { key, step } = request;
    this.#report(
      "ERR_TIMEOUT",
      "the instances that count a client do not answer, so this instance estimates the count",
    );
    const { window, hits } = this.#countHere(request);
    if (!isRead(step)) this.#copies.share(key, this.#program.node.name);
    if (hits === undefined || (step.type !== "hit" && step.type !== "add")) return hits;
    const [, own = 0, refunds = 0] = window?.shares.find(([run]) => run === this.#storeId) ?? [];
    return { ...hits, total: Math.max(hits.total, (own - refunds) * this.#copies.size) };
  }

  /**
   * Emits a `trouble` event but no process warning, because the limit still works, and high load
   * alone can cause the problem.
   */
  #report(code: ErrorCode, text: string): void {
    const { node, platform } = this.#program;
    const now = platform.now();
    if (now - (this.#reportedAt.get(code) ?? -Infinity) < REPORT_INTERVAL_MS) return;
    this.#reportedAt.set(code, now);
    const error = new HearsayError(code, `the rate limit "${this.name}" is not exact: ${text}`);
    node.dispatchEvent({ type: "trouble", error });
  }
}

function isRead({ type }: Step): boolean {
  return type === "read" || type === "balance";
}

/** A program's `keyGenerator` may return anything, such as a number or a whole header. */
function shortKey(given: unknown): string {
  const key = String(given);
  return key.length <= MAX_KEY_LENGTH ? key : createHash("sha256").update(key).digest("base64");
}

function lengthOf(windowMs: number): number {
  const ms = Math.min(LONGEST_MS, Math.max(1, windowMs));
  if (!Number.isNaN(ms)) return ms;
  const expected = "a number of milliseconds";
  const text = `the window of a rate limit: expected ${expected}, got ${String(windowMs)}`;
  throw new HearsayError("ERR_OPTION", text, { expected, received: windowMs });
}
