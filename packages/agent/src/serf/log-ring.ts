/**
 * The last lines of the agent's log, for `serf monitor`.
 *
 *     2026/11/21 00:01:42 [INFO] agent: node started (name=web-1)
 *
 * @module
 */
import type { LogLine } from "./log-line.ts";

/**
 * The maximum number of log lines that a new monitor gets first. The limit is the same as in Serf's
 * agent.
 */
const MAX_LINES = 512;

/** Serf's names for log levels, each with the lowest pino level that it covers. */
const LEVELS: Readonly<Record<string, number>> = {
  TRACE: 10,
  DEBUG: 20,
  INFO: 30,
  WARN: 40,
  ERR: 50,
};

interface KeptLine {
  readonly level: number;
  readonly text: string;
}

export class LogRing {
  readonly #lines: KeptLine[] = [];
  readonly #followers = new Set<(line: KeptLine) => void>();

  push({ level, time, message, facts }: LogLine): void {
    const [name] = Object.entries(LEVELS).findLast(([, min]) => level >= min) ?? ["TRACE"];
    const clock = new Date(time).toISOString().slice(0, 19).replaceAll("-", "/").replace("T", " ");
    const text = `${clock} [${name}] agent: ${message}${facts === "" ? "" : ` (${facts})`}`;
    const line = { level, text };
    this.#lines.push(line);
    if (this.#lines.length > MAX_LINES) this.#lines.shift();
    for (const follower of this.#followers) follower(line);
  }

  hasLevel(level: string): boolean {
    return Object.hasOwn(LEVELS, level);
  }

  /**
   * Calls the listener with the buffered lines, and then with each new line.
   * @returns a function that removes the listener
   */
  follow(level: string, listener: (text: string) => void): () => void {
    const min = LEVELS[level] ?? 0;
    const follower = (line: KeptLine): void => {
      if (line.level >= min) listener(line.text);
    };
    for (const line of this.#lines) follower(line);
    this.#followers.add(follower);
    return () => void this.#followers.delete(follower);
  }
}
