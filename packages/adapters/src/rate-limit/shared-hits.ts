/**
 * Hits by key, counted by all instances together.
 *
 *     hit ──request──▶ the first of the two instances that count the key ──▶ its number, and the window
 *                        └─ no answer ─▶ the second ── no answer ─▶ this instance        └──channel──▶ the other of the two
 *
 * A request brings the copy of the window that its instance has. So an instance that takes over has the numbers at once.
 * @see docs/internals/adapters.md#rate-limits
 * @module
 */
import { createHash, randomBytes } from "node:crypto";
import { HearsayError } from "hearsay";
import type { ErrorCode } from "hearsay";
import { REPORT_INTERVAL_MS } from "hearsay/kernel";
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
  /** How far the instance's wall clock has stepped forward. Instances up to 0.5 never send it. */
  readonly stepMs?: number | undefined;
  /** Only in the answer to a read. Instances up to 0.7 never send it. */
  readonly isClosing?: boolean | undefined;
}

/**
 * Characters of a client's key that a rate limit keeps. A longer key is kept as its hash. Addresses
 * and ids fit, and clients cannot fill the memory.
 */
const MAX_KEY_LENGTH = 200;

/** The handler that counts for a name. */
export function handlerOf(name: string): string {
  return `rate limit ${name} hits`;
}

export class SharedHits {
  /** Instances with the same name count together. */
  readonly name: string;
  /** Hands on the hits of this instance, and closes the node if it is the store's own. */
  readonly close: () => Promise<void>;
  readonly #program: ProgramNode;
  readonly #run: string = randomBytes(6).toString("base64url");
  readonly #clock: WindowClock;
  readonly #table: WindowTable;
  readonly #copies: WindowCopies;
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #reportedAt = new Map<ErrorCode, number>();
  /** Resolves when the instances have answered whether their wall clocks have stepped too. */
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
      this.#table.merge(request.key, request.known, this.#clock.heard(request.time));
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
      // Two instances have each count, and among more instances both may exit together.
      { hasWork: () => this.#copies.size > 2 && this.#inFlight.size + this.#table.size > 0 },
    );
  }

  /**
   * Counts a hit, and resolves with its number.
   * @throws HearsayError `ERR_OPTION` if the window is no number
   */
  async add(key: string, windowMs: number, penalty?: Penalty): Promise<Hits> {
    const step: Step = {
      type: "hit",
      windowMs: lengthOf(windowMs),
      // JSON has no `Infinity`, and no hit is beyond it.
      penalty: Number.isFinite(penalty?.limit) ? penalty : undefined,
    };
    return (await this.#whenReady(() => this.#apply(shortKey(key), step))) as Hits;
  }

  /** Takes a hit back, whichever instance it has come through; `undefined` if the key has no window. */
  refund(key: string): Promise<Hits | undefined> {
    return this.#whenReady(() => this.#apply(shortKey(key), { type: "refund" }));
  }

  /** The hits of a key, without a new one; `undefined` if it has no window. */
  get(key: string): Promise<Hits | undefined> {
    return this.#whenReady(() => this.#apply(shortKey(key), { type: "read" }));
  }

  /** Forgets the hits of a key, at all instances. */
  reset(key: string): Promise<void> {
    return this.#whenReady(async () => {
      await this.#apply(shortKey(key), { type: "reset" });
      this.#copies.publish(shortKey(key));
    });
  }

  /**
   * Resolves with the key's total; `undefined` if the key has no window.
   * @param mayEstimate whether to estimate, instead of rejecting, if the instances that count the key do not answer
   * @throws HearsayError `ERR_OPTION` if the window is no number, `ERR_TIMEOUT`
   */
  points(key: string, given: PointsStep, mayEstimate: boolean): Promise<Hits | undefined> {
    return this.#whenReady(async () => {
      const step = "windowMs" in given ? { ...given, windowMs: lengthOf(given.windowMs) } : given;
      const hits = await this.#apply(shortKey(key), step, mayEstimate);
      if (step.type === "delete") this.#copies.publish(shortKey(key));
      return hits;
    });
  }

  /** Forgets all hits, at all instances. */
  resetAll(): Promise<void> {
    return this.#whenReady(() => this.#copies.resetAll());
  }

  /** Calls begin in their order, and `close` waits for them. */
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

  /** Moves the windows' clock as far as the wall clocks of a majority have stepped. */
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
    const request = { key, step, run: this.#run };
    const asked: string[] = [];
    for (;;) {
      // Both instances may close during the request, and others count the key then.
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

  /** Reads no client's window, only what each answer says about the instance. */
  #askState(instance: string): Promise<CountAnswer | undefined> {
    return this.#ask(instance, { key: "", step: { type: "read" }, run: this.#run });
  }

  /** `undefined` if the instance does not answer. */
  async #ask(instance: string, request: CountRequest): Promise<CountAnswer | undefined> {
    const { node } = this.#program;
    const handler = handlerOf(this.name);
    try {
      const timed = { ...request, known: this.#table.get(request.key), time: this.#clock.reading };
      const options = { timeoutMs: REQUEST_TIMEOUT_MS };
      const outcome = await node.attemptRequest<CountAnswer>(instance, handler, timed, options);
      this.#table.merge(request.key, outcome.window, this.#clock.heard(outcome.time));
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
   * Assumes that the others are as busy as this instance. So each admits its share, and together
   * they admit the limit.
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
    const [, own = 0, refunds = 0] = window?.shares.find(([run]) => run === this.#run) ?? [];
    return { ...hits, total: Math.max(hits.total, (own - refunds) * this.#copies.size) };
  }

  /** Without a warning of the process: the limit still works, and load alone can cause it. */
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
