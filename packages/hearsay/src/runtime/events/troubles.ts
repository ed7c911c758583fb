/**
 * Reports background problems, which belong to no call of the application, so that they do not go
 * unnoticed.
 *
 *     an application's handler throws ─────┐            ┌─▶ `trouble` event
 *     no seed answers, a foreign node ─────┼─▶ Troubles ┼─▶ logger
 *     a socket, a disk, a bug in hearsay ──┘            └─▶ the host
 *
 * The host gets a problem only if there is neither a listener nor a logger, and the problem must
 * not be missed. A repeated problem is reported once a minute.
 * @module
 */
import {
  describeThrown,
  HearsayError,
  REPORT_INTERVAL_MS,
  Throttle,
} from "../../core/kernel/index.ts";
import { SILENT } from "../host/clock.ts";
import type { Logger, Ports } from "../host/clock.ts";
import { GuardedLogger } from "../host/logger.ts";
import { MAX_KINDS, ReportThrottle } from "./report-throttle.ts";
import type { CodedError } from "../../core/kernel/errors.ts";

interface TroubleEmitter {
  emit(event: TroubleEvent): void;
  hears(type: "trouble"): boolean;
}

type TroubleDependencies = Pick<Ports, "clock" | "unheard" | "warn"> & {
  readonly observer?: { trouble(error: Error): void } | undefined;
};

export class Troubles {
  readonly #emitter: TroubleEmitter;
  readonly #logger: Logger;
  readonly #ports: TroubleDependencies;
  readonly #warnsOfAll: boolean;
  readonly #throttle = new Throttle(REPORT_INTERVAL_MS, MAX_KINDS);
  readonly #reports: ReportThrottle;

  /** With `warnsOfAll`, the host gets every problem if there is neither a listener nor a logger. */
  constructor(
    emitter: TroubleEmitter,
    logger: Logger,
    ports: TroubleDependencies,
    warnsOfAll = false,
  ) {
    this.#warnsOfAll = warnsOfAll;
    this.#emitter = emitter;
    this.#logger = logger;
    this.#ports = ports;
    this.#reports = new ReportThrottle(ports.clock, (error) => this.report(error));
    if (logger instanceof GuardedLogger) {
      logger.onFailure = (error, message) => this.#loggerFailed(error, message);
    }
  }

  get #hasListener(): boolean {
    return this.#logger !== SILENT || this.#emitter.hears("trouble");
  }

  report(cause: Error): void {
    const { message } = cause;
    const error =
      cause instanceof HearsayError ? cause : new HearsayError("ERR_INTERNAL", message, { cause });
    if (this.#warnsOfAll) this.warnIfUnheard(() => error, error.code);
    this.#ports.observer?.trouble(error);
    this.#logger.warn({ err: cause }, message);
    this.#emitter.emit({ type: "trouble", error: error as CodedError });
  }

  /**
   * Reports an error of the driver. An exception in the application's own protocol is treated like
   * an exception in a handler.
   */
  reportFromDriver(error: Error): void {
    const isHandler = error instanceof HearsayError && error.code === "ERR_HANDLER";
    if (isHandler && !this.#hasListener) this.#giveToHost(error);
    else this.report(error);
  }

  /**
   * Warns through the host if the program has neither a `trouble` listener nor a logger. `key`
   * identifies the problem for throttling.
   */
  warnIfUnheard(describe: () => HearsayError, key: string): void {
    if (this.#hasListener || !this.#throttle.passes(`warning ${key}`, this.#ports.clock.now()))
      return;
    this.#ports.warn?.(describe());
  }

  /** Like `report`, but at most once a minute, for an ongoing problem that `key` identifies. */
  reportThrottled(key: string, describe: () => Error): void {
    this.#reports.add(key, describe, false);
  }

  /** Like `reportThrottled`, but a further loss within the minute is reported later. */
  reportLoss(key: string, describe: () => Error): void {
    this.#reports.add(key, describe);
  }

  /** Reports what the throttle has delayed. */
  end(): void {
    this.#reports.end();
  }

  /**
   * Reports that one of the application's functions has thrown. `what` names the function, such as
   * `a listener`.
   */
  threw(what: string, error: unknown): void {
    this.#logger.error({ err: error }, `${what} threw`);
    const said = describeThrown(error).message;
    const wrapped = new HearsayError("ERR_HANDLER", `${what} threw: ${said}`, { cause: error });
    this.#ports.observer?.trouble(wrapped);
    const hasListener = this.#hasListener;
    this.#emitter.emit({ type: "trouble", error: wrapped as CodedError });
    if (!hasListener) this.#giveToHost(wrapped);
  }

  /**
   * Reports that a `trouble` listener has thrown. That exception must not cause another `trouble`
   * event.
   */
  listenerThrew(error: unknown): void {
    this.#logger.error({ err: error }, "a listener of trouble threw");
    const said = describeThrown(error).message;
    const message = `a listener of trouble threw: ${said}`;
    this.#giveToHost(new HearsayError("ERR_HANDLER", message, { cause: error }));
  }

  /**
   * Warns through the host instead of emitting a `trouble` event, because the listener would
   * probably call the same logger.
   */
  #loggerFailed(cause: unknown, entry: string): void {
    if (!this.#throttle.passes("logger", this.#ports.clock.now())) return;
    const message = `the logger failed to log "${entry}": ${describeThrown(cause).message}`;
    this.#ports.warn?.(new HearsayError("ERR_HANDLER", message, { cause }));
  }

  #giveToHost(error: HearsayError): void {
    if (this.#throttle.passes(error.message, this.#ports.clock.now())) this.#ports.unheard?.(error);
  }
}

/**
 * A background error that does not belong to any call, such as a socket error or a seed that does
 * not answer.
 */
export interface TroubleEvent {
  readonly type: "trouble";
  readonly error: CodedError;
}
