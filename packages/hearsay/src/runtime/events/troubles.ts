/**
 * Reports problems that belong to no call of the application, so that none is silent.
 *
 *     a handler of the application throws ─┐            ┌─▶ event `trouble`
 *     no seed answers, a foreign node ─────┼─▶ Troubles ┼─▶ logger
 *     a socket, a disk, a bug in hearsay ──┘            └─▶ the host, if there is neither and it must not be missed
 *
 * Reports repeated troubles once a minute.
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

/** Kinds of `trouble` events that a node reports in one minute. Further kinds are not reported. */
const MAX_KINDS = 64;

interface TroubleEmitter {
  emit(event: TroubleEvent): void;
  hears(type: "trouble"): boolean;
}

type TroubleDependencies = Pick<Ports, "clock" | "unheard" | "warn">;

export class Troubles {
  readonly #emitter: TroubleEmitter;
  readonly #logger: Logger;
  readonly #ports: TroubleDependencies;
  readonly #warnsOfAll: boolean;
  readonly #throttle = new Throttle(REPORT_INTERVAL_MS, MAX_KINDS);

  /** `warnsOfAll`: the host gets every trouble that has no listener and no logger. */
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
    this.#logger.warn({ err: cause }, message);
    this.#emitter.emit({ type: "trouble", error });
  }

  /** Reports an error of the driver. An exception in the application's protocol counts like that of a handler. */
  reportFromDriver(error: Error): void {
    const isHandler = error instanceof HearsayError && error.code === "ERR_HANDLER";
    if (isHandler && !this.#hasListener) this.#giveToHost(error);
    else this.report(error);
  }

  /** For a program that neither listens nor has a logger. `key` identifies the trouble. */
  warnIfUnheard(describe: () => HearsayError, key: string): void {
    if (this.#hasListener || !this.#throttle.passes(`warning ${key}`, this.#ports.clock.now()))
      return;
    this.#ports.warn?.(describe());
  }

  /** The same for a trouble that goes on; `key` identifies it. */
  reportThrottled(key: string, describe: () => Error): void {
    if (this.#throttle.passes(key, this.#ports.clock.now())) this.report(describe());
  }

  /** A function of the application's has thrown; `what` names it: `a listener`. */
  threw(what: string, error: unknown): void {
    this.#logger.error({ err: error }, `${what} threw`);
    const said = describeThrown(error).message;
    const wrapped = new HearsayError("ERR_HANDLER", `${what} threw: ${said}`, { cause: error });
    const hasListener = this.#hasListener;
    this.#emitter.emit({ type: "trouble", error: wrapped });
    if (!hasListener) this.#giveToHost(wrapped);
  }

  /** A listener of `trouble` has thrown an exception, which another `trouble` must not report. */
  listenerThrew(error: unknown): void {
    this.#logger.error({ err: error }, "a listener of trouble threw");
    const said = describeThrown(error).message;
    const message = `a listener of trouble threw: ${said}`;
    this.#giveToHost(new HearsayError("ERR_HANDLER", message, { cause: error }));
  }

  /** Not a `trouble` event, because its listener would probably call the same logger. */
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
  readonly error: HearsayError;
}
