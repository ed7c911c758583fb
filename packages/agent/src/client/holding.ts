/**
 * Implements `hearsay single` and `hearsay lock`.
 *
 *     waiting ──granted──▶ the program runs ──it exits, or a signal arrives──▶ the exit status
 *        ▲                       │ the lease or the agent is lost: the program is terminated
 *        └──────── a job ────────┴── a lock ──▶ an error
 *
 * @module
 */
import { constants } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { CommandError, UsageError } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import { leaseEventSchema } from "../answers/rings.ts";
import type { LeaseEventJson } from "../answers/rings.ts";
import { queryText, segment } from "./agent-client.ts";
import type { AgentClient } from "./agent-client.ts";
import { GuardedRun } from "./guarded-run.ts";
import type { GuardedProgram } from "./guarded-run.ts";
import { REOPEN_MS } from "./event-source.ts";
import { followHeld } from "./held-stream.ts";
import { afterPendingReads } from "./timer.ts";

export interface Holding extends GuardedProgram {
  readonly kind: "job" | "lock";
  readonly name: string;
  /** The query parameters of the route. */
  readonly query: { readonly timeoutMs?: number | undefined };
}

/**
 * The agent revokes the grant of a command that is paused for this long. The time is well above the
 * 4 s for which a renewal is valid at most.
 */
const TTL_MS = 10_000;
/**
 * How much longer than the lock's timeout the command waits, so that the agent can report the
 * timeout with its reason.
 */
const REPORT_MS = 2000;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const;
const START_FAILURES = new Map([
  ["ENOENT", "the program or its interpreter was not found"],
  ["EACCES", "it is not an executable file, or permission was denied"],
  ["ENOTDIR", "a part of its path is not a directory"],
]);

/**
 * @returns the exit status
 * @throws CommandError
 */
export async function runHolding(
  agent: AgentClient,
  holding: Holding,
  terminal: Terminal,
): Promise<number> {
  if (process.platform === "win32") {
    throw new UsageError("this command needs process groups, which Windows does not have");
  }
  const holder = new Holder(agent, holding, terminal);
  const onSignal = (signal: NodeJS.Signals): void => holder.interrupt(signal);
  for (const signal of SIGNALS) process.on(signal, onSignal);
  try {
    return await holder.hold();
  } finally {
    holder.cancelTimeout();
    for (const signal of SIGNALS) process.off(signal, onSignal);
  }
}

class Holder {
  readonly #agent: AgentClient;
  readonly #holding: Holding;
  readonly #terminal: Terminal;
  readonly #what: string;
  /** This controller is aborted when the command should exit. */
  readonly #done = new AbortController();
  #outcome: number | CommandError = 0;
  #run: GuardedRun | undefined;
  /** Resolves when the latest run of the program has ended, and its lease has been released. */
  #settled: Promise<void> = Promise.resolve();
  /** The reason why the current run of the program must end. */
  #loss: string | undefined;
  #isInterrupted = false;
  #hasConnected = false;
  #lastNote = "";
  cancelTimeout = (): void => {};

  constructor(agent: AgentClient, holding: Holding, terminal: Terminal) {
    this.#agent = agent;
    this.#holding = holding;
    this.#terminal = terminal;
    this.#what = `${holding.kind} ${printable(holding.name)}`;
  }

  async hold(): Promise<number> {
    const { kind, name, query } = this.#holding;
    const path = `/v1/${kind}s/${segment(name)}${queryText({ ...query, ttlMs: TTL_MS })}`;
    const { signal } = this.#done;
    if (query.timeoutMs !== undefined) this.#limitWait(query.timeoutMs);
    while (!signal.aborted) {
      let why: string;
      try {
        why = await followHeld(this.#agent, path, leaseEventSchema, signal, (one) =>
          this.#take(one),
        );
      } catch (error) {
        if (!this.#hasConnected) throw error;
        why = (error as Error).message;
      }
      this.#lose(why);
      await this.#settled;
      if (kind === "lock") this.#end(new CommandError(`${this.#what}: ${why}`));
      if (!signal.aborted) this.#note(`${why}; trying again`);
      await sleep(REOPEN_MS, undefined, { signal }).catch(() => {});
    }
    if (typeof this.#outcome === "number") return this.#outcome;
    throw this.#outcome;
  }

  interrupt(signal: NodeJS.Signals): void {
    this.#isInterrupted = true;
    if (this.#run === undefined) this.#end(this.#statusAfter(128 + constants.signals[signal]));
    else this.#run.stop(signal);
  }

  #limitWait(timeoutMs: number): void {
    this.cancelTimeout = afterPendingReads(timeoutMs + REPORT_MS, () => {
      const why = `the agent at ${this.#agent.at} does not answer, and may be paused or unreachable`;
      this.#end(new CommandError(`${this.#what} was not granted within ${timeoutMs} ms: ${why}`));
    });
  }

  async #take(event: LeaseEventJson): Promise<void> {
    this.#hasConnected = true;
    if (event.type === "lost") return this.#lose(printable(event.message));
    // With a timeout of 0, a responsive agent may take as long as the ring needs to decide.
    if (event.type !== "waiting" || this.#holding.query.timeoutMs === 0) this.cancelTimeout();
    if (event.type === "waiting") return this.#note("waiting for its turn");
    if (event.type === "error") {
      this.#lose(printable(event.message));
      await this.#settled;
      return this.#end(new CommandError(printable(event.message)));
    }
    await this.#settled;
    if (this.#done.signal.aborted) return;
    this.#note(`running here, with token ${event.token}`);
    this.#loss = undefined;
    this.#run = new GuardedRun(this.#agent, event, this.#holding);
    this.#settled = this.#settle(this.#run);
  }

  #lose(why: string): void {
    if (this.#run === undefined || this.#loss !== undefined) return;
    this.#loss = why;
    this.#run.stop("SIGTERM");
  }

  async #settle(run: GuardedRun): Promise<void> {
    const report = await run.ended;
    this.#run = undefined;
    const late =
      report?.isLate === true ? "the agent has not renewed the lease in time" : undefined;
    const loss = late ?? this.#loss;
    // The program may still be running, so the lease is left to expire instead of being released.
    if (report === undefined) {
      return this.#end(
        new CommandError(`${this.#what}: the guard process of the program was killed`),
      );
    }
    const fate = report.isCancelled === true ? "was not started" : "was stopped";
    if (report.failure !== undefined) {
      const file = JSON.stringify(this.#holding.command[0]);
      const why = START_FAILURES.get(report.failure);
      const reason = why === undefined ? report.failure : `${why} (${report.failure})`;
      this.#terminal.stderr.write(`hearsay: cannot run ${printable(file)}: ${reason}\n`);
      this.#end(report.failure === "ENOENT" ? 127 : 126);
    } else if (loss === undefined) this.#end(this.#statusAfter(report.status ?? 1));
    else if (this.#holding.kind === "lock") {
      this.#end(new CommandError(`${this.#what} was lost, and its program ${fate}: ${loss}`));
    } else if (this.#isInterrupted) this.#end(0);
    else this.#note(`the program ${fate}: ${loss}`);
    await run.release();
  }

  /** An interrupted job exits with status 0, because a signal is the normal way to stop a job. */
  #statusAfter(status: number): number {
    return this.#holding.kind === "job" && this.#isInterrupted ? 0 : status;
  }

  #end(outcome: number | CommandError): void {
    if (this.#done.signal.aborted) return;
    this.#outcome = outcome;
    this.#done.abort();
  }

  /**
   * Prints a status message for a job. A lock prints none, because it is used in scripts whose
   * output must stay unchanged.
   */
  #note(text: string): void {
    if (this.#holding.kind === "lock" || text === this.#lastNote) return;
    this.#lastNote = text;
    this.#terminal.stderr.write(`hearsay: ${this.#what}: ${text}\n`);
  }
}
