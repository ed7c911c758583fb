/**
 * Runs a program once under a lease. It renews the lease at the agent, and passes the lease's
 * deadlines to the guard.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Environment } from "@hearsay/terminal";
import { renewalSchema } from "../answers/rings.ts";
import { anything } from "../answers/validation.ts";
import { segment } from "./agent-client.ts";
import type { AgentClient } from "./agent-client.ts";
import { machineMs } from "./guard-messages.ts";
import type { GuardOrder, GuardReport } from "./guard-messages.ts";

const GUARD = fileURLToPath(new URL("./guard.js", import.meta.url));
/**
 * A renewal that takes longer than this is retried, because only its own connection may be hanging.
 * The timeout is half of the longest time for which a renewal is valid.
 */
const ANSWER_MS = 2000;
/** Limits failing renewals to 50 per second. */
const MIN_PAUSE_MS = 20;

export interface GuardedProgram {
  /** The executable and its arguments. */
  readonly command: readonly string[];
  readonly env: Environment;
  /** The time between the first signal and SIGKILL, provided that the lease lasts that long. */
  readonly graceMs: number;
}

export class GuardedRun {
  /**
   * Resolves when all processes of the program have exited, or with `undefined` if the guard itself
   * was killed.
   */
  readonly ended: Promise<GuardReport | undefined>;
  readonly #agent: AgentClient;
  readonly #path: string;
  readonly #guard: ChildProcess;

  constructor(
    agent: AgentClient,
    { lease, token }: { readonly lease: string; readonly token: number },
    { command, env, graceMs }: GuardedProgram,
  ) {
    this.#agent = agent;
    this.#path = `/v1/leases/${segment(lease)}`;
    this.#guard = spawn(process.execPath, [GUARD, String(graceMs), ...command], {
      detached: true,
      stdio: ["inherit", "inherit", "inherit", "ipc"],
      env: { ...env, HEARSAY_FENCING_TOKEN: String(token) },
    });
    const over = new AbortController();
    this.ended = new Promise<GuardReport | undefined>((resolve) => {
      this.#guard.on("message", (report: GuardReport) => resolve(report));
      this.#guard.on("disconnect", () => resolve(undefined));
      this.#guard.on("error", ({ message }) => resolve({ failure: message, isLate: false }));
    }).finally(() => over.abort());
    void this.#renew(over.signal);
  }

  /**
   * Sends a signal to the program. SIGKILL follows after the grace period, or earlier if the lease
   * expires.
   */
  stop(signal: NodeJS.Signals): void {
    this.#order({ signal });
  }

  /**
   * Releases the lease, so that the next holder can start immediately. If the agent does not
   * respond, the lease expires by itself.
   */
  async release(): Promise<void> {
    await this.#agent.call("DELETE", this.#path, anything, undefined, ANSWER_MS).catch(() => {});
  }

  async #renew(over: AbortSignal): Promise<void> {
    // Learn the length of a lease from the responses, because it depends on the agent's preset.
    let longestMs = 0;
    while (!over.aborted) {
      const askedAt = machineMs();
      // Errors are ignored, because the guard terminates the program in time if the lease is not
      // renewed.
      const { validMs } = await this.#agent
        .call("POST", this.#path, renewalSchema, undefined, ANSWER_MS)
        .catch(() => ({ validMs: 0 }));
      longestMs = Math.max(longestMs, validMs);
      const endsAt = askedAt + validMs;
      if (validMs > 0) {
        this.#order({ termAt: endsAt - longestMs / 4, killAt: endsAt - longestMs / 20 });
      }
      const pauseMs = Math.max(MIN_PAUSE_MS, validMs / 10, longestMs / 40);
      await sleep(pauseMs, undefined, { signal: over }).catch(() => {});
    }
  }

  #order(order: GuardOrder): void {
    if (this.#guard.connected) this.#guard.send(order, () => {});
  }
}
