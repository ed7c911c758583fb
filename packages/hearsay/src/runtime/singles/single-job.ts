/**
 * A job that runs on one member, as this node sees it. The machine of agreement decides where; this only calls the function.
 *
 *     claim ──granted──▶ the function runs ──returns──▶ done here ──▶ the signal aborts ──▶ release, and claim again
 *                           └──throws──▶ a pause ──▶ the grant passes to a new claim, with a new token
 *
 * @see docs/run-it-once.md
 * @module
 */
import { abortable, HearsayError, later } from "../../kernel/index.ts";
import type { AbortOptions, AbortSignalLike } from "../../kernel/index.ts";
import type { Group, ClaimHandle } from "../agreement/group.ts";
import type { Clock } from "../host/clock.ts";
import { Work } from "../lifecycle/work.ts";
import { HaltWatch } from "../ownership/halt-watch.ts";
import type { OwnHalt } from "../ownership/halts.ts";
import type { RingHalt } from "../ownership/ring-view.ts";
import { noop } from "../noop.ts";
import { JobCall, reasonOf } from "./job-call.ts";
import { OLD_PEER_POLL_MS, OldPeersOfJob } from "./peers-of-9fb040c.ts";
import type { OldAnswer, OldRequest, OldRival } from "./peers-of-9fb040c.ts";
import type { ResolvedSingleOptions, SingleFunction } from "./single-options.ts";

/** A job that a node takes part in. */
export interface JobView {
  /** The name that the job was given. */
  readonly name: string;
  /** The member that runs it, as far as this node knows. */
  readonly runner: string | undefined;
  /** While there is none: for how long, the reason, and what an operator can do. */
  readonly halt: RingHalt | undefined;
}

export interface SingleJobPorts {
  readonly self: string;
  readonly group: Group;
  readonly clock: Clock;
  /** A member of 9fb040c that has the job open. */
  oldRival(signal: AbortSignalLike): Promise<OldRival | undefined>;
  /** The function has thrown. */
  threw(error: unknown): void;
  trouble(error: Error): void;
  halted(): void;
  /** The job is over on this node. */
  ended(): void;
}

/** One claim, from its request to its release. */
interface Attempt {
  readonly handle: ClaimHandle;
  readonly controller: AbortController;

  isRunning: boolean;
}

/**
 * A function that throws runs again after this time, which doubles each time. Quick after a passing
 * error, and rare after a lasting one.
 */
const FIRST_RETRY_MS = 1000;
const RETRY_CAP_MS = 60_000;
/** A job without a runner is reported after this time. Longer than a failover takes. */
const IDLE_MS = 30_000;

const NO_TAGS = {
  why: "noTags",
  words: "no member that has the job open has its tags",
  cure: "Give a member the tags",
  missing: [],
};
const NOT_GRANTED = {
  why: "notGranted",
  words: "this node waits for the coordinator to give the job to a member",
  cure: "If it lasts, check that the members can reach each other by TCP, and that none hangs",
  missing: [],
};

export class SingleJob {
  /** The name that the job was given. */
  readonly name: string;
  readonly #function: SingleFunction;
  readonly #options: ResolvedSingleOptions;
  readonly #ports: SingleJobPorts;
  readonly #idle: HaltWatch;
  readonly #ended: Promise<void>;
  readonly #oldPeers: OldPeersOfJob;
  #attempt: Attempt | undefined;
  #isOver = false;
  /** Ends the wait for the tags of the job. */
  #wake: () => void = noop;
  #call: JobCall | undefined;
  #work: Work | undefined;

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
    this.#idle = new HaltWatch(ports.clock, IDLE_MS, () => this.#reportIdle());
    this.#oldPeers = new OldPeersOfJob(name, ports, (isIdle) =>
      this.#idle.set(isIdle && !this.#isOver),
    );
    this.#ended = this.#run();
  }

  /** Whether the job runs on this node, or is done here. */
  get isHere(): boolean {
    return this.#attempt?.isRunning === true;
  }

  /** The member that runs the job, as far as this node knows. */
  get runner(): string | undefined {
    const { self, group } = this.#ports;
    const holder = group.holderOf(`job:${this.name}`);
    return this.isHere ? self : holder === self ? this.#oldPeers.runner : holder;
  }

  /**
   * Ends the job on this node, and resolves when its function has ended; if that function is the caller, at once. Another member
   * then starts it. This one does not take it again.
   * @param options a `signal` ends the wait; the job ends here all the same
   */
  async stop(options: AbortOptions = {}): Promise<void> {
    const work = this.endAsWork();
    await Promise.resolve();
    if (Work.awaitingCaller([work]).length === 0) await abortable(() => work.ended, options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** @internal */
  get view(): JobView {
    const { name, runner } = this;
    return {
      name,
      runner,
      halt: runner === undefined ? { forMs: this.#idle.forMs, ...this.#whyIdle } : undefined,
    };
  }

  /** @internal Whether it is reported to have no runner. */
  get isHalted(): boolean {
    return this.#idle.isReported;
  }

  /** @internal Its halt, unless that is the halt of its ring. */
  get ownHalt(): OwnHalt | undefined {
    const halt = this.isHalted && !this.#ports.group.isHalted ? this.view.halt : undefined;
    return halt && { kind: "job", name: this.name, ...halt };
  }

  /** @internal Ends the job, for a node that ends. */
  endAsWork(): Work {
    this.#isOver = true;
    this.#attempt?.controller.abort(
      new HearsayError("ERR_STATE", `job ${this.name} was stopped on this node`),
    );
    this.#wake();
    return (this.#work ??= new Work({
      name: `job ${JSON.stringify(this.name)}`,
      ended: this.#ended,
      call: () => this.#call?.promise,
      giveUp: () => this.#call?.giveUp(),
    }));
  }

  /** @internal @deprecated Does nothing: the job follows its ring by itself. */
  refresh(_left: readonly string[] = []): void {}

  /** @internal @deprecated Does nothing: the coordinator finds a second run. */
  async meet(_member: string): Promise<void> {}

  /** @internal Answers a member of 9fb040c. */
  answer(request: OldRequest, signal: AbortSignalLike): Promise<OldAnswer> {
    const abort = (): void =>
      this.#attempt?.controller.abort(reasonOf(`job ${this.name}`, "moved"));
    return this.#oldPeers.answer(request, signal, abort);
  }

  async #run(): Promise<void> {
    const { group } = this.#ports;
    const unwatch = group.watch(() => {
      this.#idle.set(!this.#isOver && this.runner === undefined);
      this.#wake();
    });
    // The application gets the job before its function can run.
    await Promise.resolve();
    group.wake();
    if (!this.#isOver && this.runner === undefined) await this.#awaitHeadStart();
    while (!this.#isOver && !group.isClosed) {
      if (group.isEligible) await this.#serve();
      else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    unwatch();
    this.#idle.set(false);
    this.#ports.ended();
  }

  async #awaitHeadStart(): Promise<void> {
    const waitMs = this.#ports.group.headStartMs(this.name);
    if (waitMs === 0) return;
    const waited = new AbortController();
    this.#wake = () => {
      if (this.#isOver || this.runner !== undefined) waited.abort();
    };
    await this.#sleep(waitMs, waited.signal);
  }

  /** Waits for the grant and runs the function, again if it throws, until the job must not run here any more. */
  async #serve(): Promise<void> {
    const controller = new AbortController();
    const { signal } = controller;
    for (
      let retryMs = FIRST_RETRY_MS;
      !signal.aborted;
      retryMs = Math.min(2 * retryMs, RETRY_CAP_MS)
    ) {
      const token = await this.#acquire(controller);
      if (token === undefined || signal.aborted) break;
      (this.#attempt as Attempt).isRunning = true;
      this.#idle.set(false);
      const { stopWithinMs } = this.#options;
      const after = (ms: number, callback: () => void): (() => void) => this.#after(ms, callback);
      this.#call = new JobCall(`job ${this.name}`, stopWithinMs, { ...this.#ports, after });
      const hasThrown = await this.#call.run(this.#function, { signal, token });
      await this.#sleep(hasThrown ? retryMs : Infinity, signal);
    }
    const attempt = this.#attempt;
    this.#attempt = undefined;
    this.#oldPeers.reset();
    attempt?.handle.release();
    this.#oldPeers.notifyWatchers();
  }

  /** Resolves with the token; without one if the signal aborts before. */
  #claim(controller: AbortController): Promise<number | undefined> {
    const before = this.#attempt;
    return new Promise((resolve) => {
      const onAbort = (): void => resolve(undefined);
      controller.signal.addEventListener("abort", onAbort);
      const handle = this.#ports.group.claim({
        key: `job:${this.name}`,
        rebalances: this.#options.rebalance,
        replaces: before?.handle,
        granted: (token) => {
          controller.signal.removeEventListener("abort", onAbort);
          resolve(token);
        },
        ended: (why) => controller.abort(reasonOf(`job ${this.name}`, why)),
      });
      this.#attempt = { handle, controller, isRunning: false };
      this.#oldPeers.token = undefined;
    });
  }

  /**
   * Resolves with a token once no member of 9fb040c has the job open. Ends early when the signal
   * aborts.
   */
  async #acquire(controller: AbortController): Promise<number | undefined> {
    const { signal } = controller;
    while (!signal.aborted) {
      const token = await this.#claim(controller);
      if (token === undefined) break;
      if (!(await this.#oldPeers.hasRival(token, signal))) return token;
      // Members of 9fb040c draw greater tokens meanwhile, so a new claim follows.
      do await this.#sleep(OLD_PEER_POLL_MS, signal);
      while (!signal.aborted && (await this.#oldPeers.hasRival(undefined, signal)));
    }
    return undefined;
  }

  get #whyIdle(): Omit<RingHalt, "forMs"> {
    const { group } = this.#ports;
    if (group.isHalted) return group.halt;
    return this.#oldPeers.halt ?? (group.isEligible ? NOT_GRANTED : NO_TAGS);
  }

  #reportIdle(): void {
    const { words, cure } = this.#whyIdle;
    this.#ports.halted();
    const message = `job ${this.name} has had no runner for ${Math.round(this.#idle.forMs / 1000)} s, as far as this node sees: ${words}. ${cure}`;
    this.#ports.trouble(new HearsayError("ERR_HALTED", message, { received: "noRunner" }));
  }

  #after(ms: number, callback: () => void): () => void {
    const { clock } = this.#ports;
    return clock.wake(later(clock.now(), ms), callback);
  }

  /** Ends early when the signal aborts: no timer may outlive the node. */
  #sleep(ms: number, signal: AbortSignalLike): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const end = (): void => {
        cancel?.();
        signal.removeEventListener("abort", end);
        resolve();
      };
      const cancel = ms === Infinity ? undefined : this.#after(ms, end);
      signal.addEventListener("abort", end);
    });
  }
}
