/**
 * The shutdown of a node: runs the phases of `shutdown-phases.ts`, and resolves overlapping calls
 * of `close`, `leave` and `stop`.
 * @see docs/production.md#shutdown
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import { isLargeCluster, nextTurn } from "../../runtime/calls/pacing.ts";
import type { Clock } from "../../runtime/host/clock.ts";
import { noop } from "../../runtime/noop.ts";
import { CloseHooks } from "./close-hooks.ts";
import { Deadline } from "./deadline.ts";
import { Drain } from "./drain.ts";
import { SHUTDOWN_PHASES } from "./shutdown-phases.ts";
import { ShutdownRun } from "./shutdown-run.ts";
import { ShutdownSteps } from "./shutdown-steps.ts";
import type { ShutdownContext, ShutdownNode } from "./shutdown-steps.ts";

export class Shutdown {
  readonly hooks: CloseHooks;
  readonly #node: ShutdownNode;
  readonly #clock: Clock;
  readonly #deadline: Deadline;
  readonly #context: ShutdownContext;
  /** The execution of `close` or `stop`, whichever was called first. */
  #final: ShutdownRun | undefined;
  #drain: Drain | undefined;
  #beforeAdapters: (() => Promise<void>) | undefined;

  constructor(node: ShutdownNode, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
    this.#deadline = new Deadline(clock);
    this.hooks = new CloseHooks((what, error) => node.threw(what, error));
    this.#context = {
      node,
      clock,
      deadline: this.#deadline,
      missedSuccessors: [],
      accounted: new Set(),
      isClosing: () => this.#closing !== undefined,
      endHooks: () => this.hooks.endEach(this.#beforeAdapters),
    };
  }

  /** Whether `close` or `stop` was called. */
  get hasBegun(): boolean {
    return this.#final !== undefined;
  }

  /**
   * Hands over this node's responsibilities in the cluster, while the node keeps serving. Each
   * further call triggers an immediate flush.
   */
  drain(): void {
    if (this.#drain !== undefined) return this.#drain.review();
    if (this.#final !== undefined || this.#node.running === undefined) return;
    this.#drain = new Drain(this.#node, this.#clock);
    this.hooks.drain();
    this.#drain.start();
  }

  /**
   * A description of some work that an exit at this moment would lose, interrupt or skip, or
   * `undefined` if there is none.
   */
  get unfinished(): string | undefined {
    const hook = this.hooks.unfinished;
    if (hook !== undefined) return `closing ${JSON.stringify(hook)}`;
    if (this.#drain === undefined || this.#node.running === undefined) return "its shutdown";
    return this.#drain.unfinished;
  }

  /**
   * @param isDefault whether neither the program nor its platform has set the timeout
   * @param beforeAdapters see `CloseHooks.endEach`
   */
  async close(
    timeoutMs: number,
    isDefault = false,
    beforeAdapters?: () => Promise<void>,
  ): Promise<void> {
    this.#deadline.set(timeoutMs, isDefault);
    if (this.#final !== undefined || this.#node.running === undefined) return this.stop();
    this.#beforeAdapters = beforeAdapters;
    await this.#end("close").outcome;
  }

  async leave(): Promise<boolean> {
    this.#node.need();
    try {
      return await (this.#closing ?? this.#beginLeave()).outcome;
    } catch (error) {
      // If a `close` has interrupted this `leave`, then `close` has announced the leave instead.
      const overtaker = this.#closing;
      if (overtaker === undefined) throw error;
      return overtaker.outcome;
    }
  }

  async stop(): Promise<void> {
    await (this.#final ?? this.#end("stop")).outcome;
  }

  /**
   * Runs the phases, and resolves with `true` if another member has received this node's leave
   * message.
   */
  async #runPhases(run: ShutdownRun): Promise<boolean> {
    const { method } = run;
    const deadline = this.#deadline;
    const steps = new ShutdownSteps(this.#context, run);
    const isStarted = this.#node.running !== undefined;
    for (const { until, rows, runsUnstarted, readsAllMembers } of SHUTDOWN_PHASES) {
      if (!isStarted && !runsUnstarted) continue;
      const yields =
        readsAllMembers && method === "leave" && isLargeCluster(this.#node.need().membership);
      const pending: Promise<unknown>[] = [];
      for (const { step, [method]: timeout } of rows) {
        if (timeout === undefined) continue;
        if (yields) await deadline.wait(nextTurn(this.#clock), deadline.limit(until));
        const timeoutMs = typeof timeout === "number" ? timeout : timeout(steps);
        const finished = steps[step](deadline.limit(until, timeoutMs));
        if (finished === undefined) continue;
        // The step may fail before it is awaited.
        finished.catch(noop);
        pending.push(finished);
      }
      // Await only if necessary, so that a node without jobs and discovery has given up its keys by
      // the time the call of `leave` returns.
      if (pending.length > 0) await Promise.all(pending);
    }
    if (method === "leave") this.#report(run);
    return steps.isLeaveKnown;
  }

  /** Runs the phases, and then closes the sockets even if a phase has failed. */
  #end(method: "close" | "stop"): ShutdownRun {
    // Set `#final` first, because the steps call into the program, which may call `close` again.
    const run = (this.#final = new ShutdownRun(method, this.#deadline));
    const all = async (): Promise<boolean> => {
      try {
        return await this.#runPhases(run);
      } finally {
        await this.#closeSockets(run);
      }
    };
    run.start(all());
    return run;
  }

  #beginLeave(): ShutdownRun {
    const run = new ShutdownRun("leave", this.#deadline);
    run.start(this.#runPhases(run));
    return run;
  }

  async #closeSockets(run: ShutdownRun): Promise<void> {
    try {
      this.#node.halt();
      this.#drain?.stop();
      const released = this.#node.release();
      this.#deadline.interrupt(stopped());
      await run.wait(
        released,
        this.#deadline.limit("sockets"),
        "the closing of the sockets",
        "machine",
      );
      this.#report(run);
    } finally {
      this.#node.finish();
    }
  }

  #report({ trouble }: ShutdownRun): void {
    if (trouble !== undefined) this.#node.trouble(trouble);
  }

  get #closing(): ShutdownRun | undefined {
    return this.#final?.method === "close" ? this.#final : undefined;
  }
}

export function stopped(reason = ""): HearsayError {
  return new HearsayError("ERR_STATE", `the node was stopped${reason}`);
}
