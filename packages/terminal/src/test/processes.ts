/**
 * Real processes of the built command, and whether they are gone.
 *
 * They run what `npm run build` has made; `npm test` builds first.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

export const PROGRAM: string = fileURLToPath(
  new URL("../../../agent/bin/hearsay.js", import.meta.url),
);

/** A bound for a test of processes that hangs, not for a slow one: other tests keep the machine busy. */
export const PROCESS_TEST_MS = 300_000;

/** An update that gossip has missed comes with a state exchange, every 30 s. Two may be needed, and the first can be late. */
const TIMEOUT_MS = 120_000;

export class Command {
  readonly child: ChildProcess;
  readonly ended: Promise<{ status: number | null; signal: NodeJS.Signals | null }>;
  stdout = "";
  stderr = "";
  #hasEnded = false;

  constructor(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    if (!existsSync(PROGRAM)) throw new Error(`no ${PROGRAM}: run \`npm run build\` first`);
    this.child = spawn(process.execPath, [PROGRAM, ...args], {
      env: { ...process.env, NO_COLOR: "1", ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.child.stdout?.on("data", (chunk: Buffer) => (this.stdout += chunk.toString()));
    this.child.stderr?.on("data", (chunk: Buffer) => (this.stderr += chunk.toString()));
    this.ended = new Promise((resolve) => {
      this.child.once("close", (status, signal) => {
        this.#hasEnded = true;
        resolve({ status, signal });
      });
    });
  }

  /** Waits until stdout shows the pattern; a process that has ended will show nothing more. */
  async shows(pattern: RegExp, boundMs: number = TIMEOUT_MS): Promise<void> {
    await until(() => {
      if (!pattern.test(this.stdout) && !this.#hasEnded) throw this.#missing(pattern);
    }, boundMs);
    if (!pattern.test(this.stdout)) throw this.#missing(pattern);
  }

  #missing(pattern: RegExp): Error {
    return new Error(`no ${pattern} in stdout: ${this.stdout}\nstderr: ${this.stderr}`);
  }
}

/** Tries again until it no longer throws. */
export async function until(
  check: () => void | Promise<void>,
  boundMs: number = TIMEOUT_MS,
): Promise<void> {
  const began = Date.now();
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() - began > boundMs) throw error;
    }
    // Some checks start processes. Asking must not keep the machine busy.
    const pauseMs = Math.min(50 + (Date.now() - began) / 8, 500);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/** Follows the events of a demo as its page does, from its first agent on. */
export async function watchDemo(demo: Command): Promise<{ url: string; close(): Promise<void> }> {
  await demo.shows(/in a browser: \S+\n/u);
  const [, url = ""] = /in a browser: (\S+)/u.exec(demo.stdout) ?? [];
  let events: Response | undefined;
  await until(async () => {
    events = await fetch(`${url}v1/events`);
    if (!events.ok) throw new Error(`the demo's events: ${await events.text()}`);
  });
  // It refers to the response, whose stream the garbage collector would close otherwise.
  return { url, close: async () => events?.body?.cancel().catch(() => {}) };
}

/** Whether a process is there; one that has ended and was not yet asked for is not. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch {
    return false;
  }
  const stat = `/proc/${pid}/stat`;
  if (!existsSync(stat)) return true;
  return !/\) Z /u.test(readFileSync(stat, "utf8"));
}

/** The process ids that the demo has told. */
export function printedPids(text: string): number[] {
  return [...text.matchAll(/\(pid (\d+)\)/gu)].map((match) => Number(match[1]));
}

/**
 * The state of each member by its name, as the agent at this HTTP address sees it. For waiting: a request costs a
 * hundredth of a `hearsay members`, which is a process.
 */
export async function memberStates(http: string): Promise<Record<string, string>> {
  const answer = await fetch(`http://${http}/v1/members`, { headers: { connection: "close" } });
  const { members } = (await answer.json()) as { members: { name: string; state: string }[] };
  return Object.fromEntries(members.map(({ name, state }) => [name, state]));
}
