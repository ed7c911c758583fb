/**
 * Logs Serf's events and queries, so that an operator can see, for example, whether a deployment
 * event reached this machine.
 *
 *     event, query ─┬─ up to 60 in a minute ─▶ one line each
 *                   └─ any further ─▶ counted ─▶ one summary line at the end of the minute
 *
 * @module
 */
import type { HearsayNode, Logger } from "hearsay";
import { REPORT_INTERVAL_MS } from "hearsay/internal";

/**
 * The period that a summary covers. A shorter period would fill the log, and a longer one would
 * delay the report.
 */
const PERIOD_MS = REPORT_INTERVAL_MS;

/**
 * The number of Serf events and queries per minute that get their own line in the log. Further ones
 * are counted in a summary line.
 */
const MAX_LINES = 60;

export class EventLog {
  readonly #logger: Pick<Logger, "info">;
  #count = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(logger: Pick<Logger, "info">) {
    this.#logger = logger;
  }

  /** Logs what this node receives from now on, until `close`. */
  follow(node: Pick<HearsayNode, "serf">): void {
    node.serf.on("event", ({ name, payload }) => {
      this.#take({ event: name, bytes: payload.length }, "received an event");
    });
    node.serf.on("query", ({ name, from, payload }) => {
      this.#take({ query: name, from, bytes: payload.length }, "received a query");
    });
  }

  close(): void {
    clearTimeout(this.#timer);
  }

  #take(facts: object, message: string): void {
    this.#timer ??= setTimeout(() => this.#summarize(), PERIOD_MS).unref();
    if (++this.#count <= MAX_LINES) this.#logger.info(facts, message);
  }

  #summarize(): void {
    const further = this.#count - MAX_LINES;
    if (further > 0) {
      this.#logger.info({ further }, "received more events and queries in the last minute");
    }
    this.#count = 0;
    this.#timer = undefined;
  }
}
