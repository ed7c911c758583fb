/**
 * This node's part in a job that runs on one member. The agreement protocol decides where the job
 * runs; this class only calls the function.
 *
 *     claim ──granted──▶ the function runs ──returns──▶ finished on this node
 *                           │                             └──the signal aborts──▶ release,
 *                           │                                                     and claim again
 *                           └──throws──▶ backoff ──▶ the grant passes to a new claim,
 *                                                    with a new token
 *
 * The node releases its claim only after the function has returned, so that two runs never overlap.
 * `JobCall` has the exceptions.
 *
 * @see docs/jobs.md
 * @module
 */
import {
  ONLY_SIGNAL,
  checkOptions,
  HearsayError,
  later,
  MINUTE_MS,
  SECOND_MS,
  untilAborted,
  Waiters,
  waitFor,
} from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import type { Group, ClaimHandle } from "../../agreement/api/group.ts";
import type { Work } from "../../../runtime/calls/work.ts";
import { HaltWatch } from "../../rings/api/halt-watch.ts";
import type { OwnHalt } from "../../rings/api/ring-context.ts";
import type { RingHalt } from "../../rings/api/ring-view.ts";
import type { Rings } from "../../rings/api/rings.ts";
import { noop } from "../../../runtime/noop.ts";
import { JobCall, reasonOf } from "./job-call.ts";
import { JobFailures } from "./job-failures.ts";
import type { JobFailure } from "./job-failures.ts";
import { JobRestarts } from "./job-restarts.ts";
import type { ResolvedSingleOptions, SingleFunction } from "./single-options.ts";

/** The status of a job that this node takes part in. */
export interface JobView {
  /** The name of the job. */
  readonly name: string;
  /** The member that runs the job, as far as this node knows. */
  readonly runner: string | undefined;
  /** Why the job has no runner, for how long, and what an operator can do about it. */
  readonly halt: RingHalt | undefined;
  /** The last error of the job on this node, and whether the job keeps failing. */
  readonly failure?: JobFailure | undefined;
}

/** @internal */
export interface SingleJobPorts {
  readonly rings: Rings;
  readonly group: Group;
  /** Called when the job has stopped permanently on this node. */
  ended(): void;
}

/** One claim, from its request to its release. */
interface Attempt {
  readonly handle: ClaimHandle;
  readonly controller: AbortController;
  isRunning: boolean;
}

/**
 * A function that throws runs again after this time, which doubles with each failure up to the cap.
 * A run that has lasted as long as the cap counts as healthy, and resets the backoff.
 */
const FIRST_RETRY_MS = SECOND_MS;
const RETRY_CAP_MS = MINUTE_MS;
/** A job without a runner is reported after this time, which is longer than a failover takes. */
const IDLE_MS = 30 * SECOND_MS;

const NO_TAGS = {
  why: "noTags",
  words: "no member that has the job open has its tags",
  cure: "Give a member the tags",
  missing: [],
};
const NOT_GRANTED = {
  why: "notGranted",
  words: "this node is waiting for the leader to assign the job to a member",
  cure: "If this persists, check that the members can reach each other over TCP, and that none is blocked",
  missing: [],
};

/** A job that runs on one member, returned by `node.single`. See docs/jobs.md. */
export class SingleJob {
  /** The name of the job. */
  readonly name: string;
  readonly #function: SingleFunction;
  readonly #options: ResolvedSingleOptions;
  readonly #ports: SingleJobPorts;
  readonly #idle: HaltWatch;
  readonly #failures: JobFailures;
  readonly #restarts: JobRestarts;
  readonly #ended: Promise<void>;
  /** Resolves when the group has changed, or the job is stopped. */
  readonly #changed = new Waiters();
  /** Resolves when the function is overdue, but keeps running. */
  readonly #overdue = new Waiters();
  #attempt: Attempt | undefined;
  /** The time at which the job was assigned to this node. Retries do not change it. */
  #heldSince: number | undefined;
  #isFinished = false;
  #call: JobCall | undefined;

  /** @internal */
  constructor(
    name: string,
    fn: SingleFunction,
    options: ResolvedSingleOptions,
    ports: SingleJobPorts,
  ) {
    this.name = name;
    this.#function = fn;
    this.#options = options;
    this.#ports = ports;
    this.#idle = new HaltWatch(ports.rings.clock, IDLE_MS, () => this.#reportIdle());
    this.#failures = new JobFailures(ports.rings.clock);
    this.#restarts = new JobRestarts(name, ports.rings);
    this.#ended = ports.rings.host.calls.detached(() => this.#run());
  }

  /** Whether the job is running on this node, or has finished on this node. */
  get isHere(): boolean {
    return this.#attempt?.isRunning === true;
  }

  /** The member that runs the job, as far as this node knows. */
  get runner(): string | undefined {
    const { self } = this.#ports.rings;
    const holder = this.#ports.group.holderOf(`job:${this.name}`);
    return this.isHere ? self : holder === self ? undefined : holder;
  }

  /**
   * Stops the job on this node permanently. Another member starts the job when its function has
   * returned. Resolves at that time, or after `stopWithinMs` or, without that option, 10 s. To stop
   * the job from its own function, call `stop` without `await`, and then return.
   * @param options a `signal` cancels the wait, but the job still stops on this node
   */
  stop(options: AbortOptions = {}): Promise<void> {
    const { calls } = this.#ports.rings.host;
    return calls.runClose(async () => {
      checkOptions(options, ONLY_SIGNAL);
      calls.detached(() => this.#finish());
      if (this.#call?.isOverdue === true) return;
      await untilAborted(Promise.race([this.#ended, this.#overdue.wait()]), options);
    }, options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** @internal */
  get view(): JobView {
    const { name, runner } = this;
    const failure = this.#failures.last;
    return {
      name,
      runner,
      halt: runner === undefined ? { forMs: this.#idle.forMs, ...this.#whyIdle } : undefined,
      ...(failure && { failure }),
    };
  }

  /** @internal The job's row for `node.work`. */
  get report(): JobView & { readonly ring: string; readonly heldMs: number | undefined } {
    const { group, rings } = this.#ports;
    const view = { ...this.view, ring: group.name };
    if (this.#heldSince === undefined) return { ...view, heldMs: undefined };
    // The job remains assigned to this node even while a retry waits for its new token.
    const heldMs = Math.round(rings.clock.now() - this.#heldSince);
    return { ...view, runner: rings.self, halt: undefined, heldMs };
  }

  /** @internal */
  get isFailing(): boolean {
    return this.#failures.last?.isFailing === true;
  }

  /** @internal Whether the job has been reported to have no runner. */
  get isHalted(): boolean {
    return this.#idle.isReported;
  }

  /**
   * @internal Why the job has no runner, unless the cause is that its whole ring is unavailable.
   */
  get ownHalt(): OwnHalt | undefined {
    const halt = this.isHalted && !this.#ports.group.isHalted ? this.view.halt : undefined;
    return halt && { kind: "job", name: this.name, ...halt };
  }

  /** @internal Stops the job, and returns the work that a closing node waits for. */
  endAsWork(): Work {
    this.#finish();
    this.#call?.limit();
    return {
      name: `job ${JSON.stringify(this.name)}`,
      ended: this.#ended,
      giveUp: () => this.#call?.giveUp(),
    };
  }

  #finish(): void {
    this.#isFinished = true;
    this.#attempt?.controller.abort(
      new HearsayError("ERR_STATE", `job ${this.name} was stopped on this node`),
    );
    this.#changed.resolve();
  }

  /**
   * Withdraws the claim of an overdue function once another member has the job, so that the leader
   * does not move the job back to a node that cannot run it.
   */
  #releaseIfReplaced(): void {
    if (this.#call?.isOverdue !== true || this.#attempt === undefined) return;
    const { group, rings } = this.#ports;
    if ((group.holderOf(`job:${this.name}`) ?? rings.self) === rings.self) return;
    const { handle } = this.#attempt;
    this.#attempt = this.#heldSince = undefined;
    handle.release();
  }

  async #run(): Promise<void> {
    const { group } = this.#ports;
    const unwatch = group.watch(() => {
      this.#releaseIfReplaced();
      this.#idle.set(!this.#isFinished && this.runner === undefined);
      this.#changed.resolve();
    });
    // Yield first, so that the application receives the job object before the job's function can
    // run.
    await Promise.resolve();
    group.wake();
    if (!this.#isFinished && this.runner === undefined) await this.#awaitHeadStart();
    while (!this.#isFinished && !group.isClosed) {
      if (group.isEligible) await this.#serve();
      else await this.#changed.wait();
    }
    unwatch();
    this.#idle.set(false);
    this.#ports.ended();
  }

  async #awaitHeadStart(): Promise<void> {
    const { group, rings } = this.#ports;
    const { clock } = rings;
    const at = later(clock.now(), group.headStartMs(this.name));
    while (clock.now() < at && !this.#isFinished && this.runner === undefined) {
      await this.#changed.wait({ deadline: { clock, at, onTimeout: noop } });
    }
  }

  /**
   * Waits for the grant and runs the function, retrying whenever it throws, until the job must stop
   * on this node.
   */
  async #serve(): Promise<void> {
    const { rings } = this.#ports;
    const { clock } = rings;
    const controller = new AbortController();
    const { signal } = controller;
    for (
      let retryMs = FIRST_RETRY_MS;
      !signal.aborted;
      retryMs = Math.min(2 * retryMs, RETRY_CAP_MS)
    ) {
      const token = await this.#claim(controller);
      if (token === undefined || signal.aborted) break;
      (this.#attempt as Attempt).isRunning = true;
      this.#idle.set(false);
      const startedAt = clock.now();
      this.#heldSince ??= startedAt;
      this.#call = new JobCall(
        `job ${this.name}`,
        this.#options.stopWithinMs,
        rings,
        this.#failures,
      );
      const hasThrown = await this.#call.run(this.#function, { signal, token }, () => {
        this.#releaseIfReplaced();
        this.#overdue.resolve();
      });
      if (!hasThrown) this.#failures.endSeries();
      if (clock.now() - startedAt >= RETRY_CAP_MS) retryMs = FIRST_RETRY_MS;
      const at = later(clock.now(), hasThrown ? retryMs : Infinity);
      await waitFor(noop, { signal, deadline: { clock, at, onTimeout: noop } }).catch(noop);
    }
    this.#heldSince = undefined;
    this.#failures.endSeries();
    const attempt = this.#attempt;
    this.#attempt = undefined;
    attempt?.handle.release();
    if (attempt?.isRunning === true) this.#restarts.aborted(signal.reason);
  }

  /** Resolves with the fencing token, or with `undefined` if the signal aborts first. */
  #claim(controller: AbortController): Promise<number | undefined> {
    const { signal } = controller;
    const granted = waitFor<number>(
      ({ resolve }) => {
        const handle = this.#ports.group.claim({
          key: `job:${this.name}`,
          rebalances: this.#options.rebalance,
          replaces: this.#attempt?.handle,
          granted: resolve,
          ended: (why) => controller.abort(reasonOf(`job ${this.name}`, why)),
        });
        this.#attempt = { handle, controller, isRunning: false };
      },
      { signal },
    );
    return granted.catch((error: unknown) => {
      if (!signal.aborted) throw error;
      return undefined;
    });
  }

  get #whyIdle(): Omit<RingHalt, "forMs"> {
    const { group } = this.#ports;
    if (group.isHalted) return group.halt;
    return group.isEligible ? NOT_GRANTED : NO_TAGS;
  }

  #reportIdle(): void {
    const halt = this.#whyIdle;
    const { words, cure } = halt;
    const message = `job ${this.name} has had no runner for ${Math.round(this.#idle.forMs / 1000)} s, as seen from this node: ${words}. ${cure}`;
    this.#ports.rings.reportHalt(message, "noRunner", this.#idle.lasting("jobs", this.name, halt));
  }
}
