/**
 * Real processes of the built command, and whether they are gone.
 *
 * They run what `npm run build` has made; `npm test` builds first.
 * @module
 */
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { TestProcess, until } from "./test-process.ts";
import type { ProcessOptions } from "./test-process.ts";

export { until };

export const PROGRAM: string = fileURLToPath(
  new URL("../../../agent/bin/hearsay.js", import.meta.url),
);

/** A bound for a test of processes that hangs, not for a slow one: other tests keep the machine busy. */
export const PROCESS_TEST_MS = 300_000;

export class Command extends TestProcess {
  constructor(
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
    options: ProcessOptions = {},
  ) {
    if (!existsSync(PROGRAM)) throw new Error(`no ${PROGRAM}: run \`npm run build\` first`);
    const all = { ...process.env, NO_COLOR: "1", ...env };
    super([process.execPath, PROGRAM, ...args], {
      env: all,
      stdio: ["ignore", "pipe", "pipe"],
      ...options,
    });
  }
}

/** Follows the events of a demo as its page does, from its first agent on. */
export async function watchDemo(demo: Command): Promise<{ url: string; close(): Promise<void> }> {
  const url = await demo.shows(/in a browser: (\S+)\n/u);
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
