/**
 * One run of a program under a grant: renews the lease at the agent, and passes its times on to the guard.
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
/** A renewal that takes longer is repeated: its connection may be the only one that hangs. Half of the longest promise. */
const ANSWER_MS = 2000;
/** At most 50 renewals a second while they fail. */
const MIN_PAUSE_MS = 20;

export interface GuardedProgram {
  /** The file and its arguments. */
  readonly command: readonly string[];
  readonly env: Environment;
  /** Between the first signal and SIGKILL, while the lease lasts. */
  readonly graceMs: number;
}

export class GuardedRun {
  /** Resolves when no process of the program is left; with nothing if the guard itself was killed. */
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

  /** The program has its time of grace, or as much of it as the lease lasts. */
  stop(signal: NodeJS.Signals): void {
    this.#order({ signal });
  }

  /** Lets the next holder begin at once. If the agent does not answer, the lease runs out by itself. */
  async release(): Promise<void> {
    await this.#agent.call("DELETE", this.#path, anything, undefined, ANSWER_MS).catch(() => {});
  }

  async #renew(over: AbortSignal): Promise<void> {
    // The length of leases follows from the agent's preset.
    let longestMs = 0;
    while (!over.aborted) {
      const askedAt = machineMs();
      // Whatever goes wrong here, the guard ends the program in time.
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
