/**
 * Serf's events and queries in the agent's log: did the deployment reach this machine?
 *
 *     event, query ─┬─ up to 60 in a minute ─▶ a line each
 *                   └─ further ones ─▶ counted ─▶ one line at the end of the minute
 *
 * @module
 */
import type { HearsayNode, Logger } from "hearsay";
import { REPORT_INTERVAL_MS } from "hearsay/kernel";

/** Time until a summary. Shorter fills the log, and longer delays the report. */
const PERIOD_MS = REPORT_INTERVAL_MS;

/** Serf events and queries per minute that get their own line in the log. */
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
