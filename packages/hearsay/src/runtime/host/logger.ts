/**
 * Calls the application's logger in the form that the logger expects, and prevents the logger's
 * failures from affecting the node.
 * @module
 */
import { errorAsJson, oneLine } from "../../core/kernel/index.ts";
import type { Logger } from "./clock.ts";
import { noop } from "../noop.ts";

/** winston ignores a message in the second argument, but accepts a whole entry in the first. */
type Winston = Record<keyof Logger, (entry: object) => unknown>;

export class GuardedLogger implements Logger {
  /** Receives the error that the logger has thrown, and the message that it failed to log. */
  onFailure: (error: unknown, message: string) => void = noop;
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  debug(details: object, message: string): void {
    this.#log("debug", details, message);
  }

  info(details: object, message: string): void {
    this.#log("info", details, message);
  }

  warn(details: object, message: string): void {
    this.#log("warn", details, message);
  }

  error(details: object, message: string): void {
    this.#log("error", details, message);
  }

  #log(level: keyof Logger, details: object, text: string): void {
    const logger = this.#logger;
    const message = oneLine(text);
    try {
      const result: unknown = isWinston(logger)
        ? (logger as Winston)[level](winstonEntry(details, message))
        : logger[level](details, message);
      if (result === undefined) return;
      Promise.resolve(result).catch((error: unknown) => this.onFailure(error, message));
    } catch (error) {
      this.onFailure(error, message);
    }
  }
}

/**
 * winston's default logger is the module itself, where `transports` is not an array but holds the
 * transport classes.
 */
function isWinston(logger: Logger): boolean {
  if (!("transports" in logger)) return false;
  return "createLogger" in logger || ("levels" in logger && Array.isArray(logger.transports));
}

/** winston has no serializer for errors in fields, and would write `{}`. */
function winstonEntry(details: object, message: string): object {
  if (!("err" in details)) return { ...details, message };
  return { ...details, message, err: errorAsJson(details.err, true) };
}
