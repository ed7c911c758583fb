/**
 * Performs the database calls that the state machine of durable maps requests, and reports their
 * failures.
 * @module
 */
import {
  assertNever,
  describeThrown,
  HearsayError,
  TransientMap,
} from "../../../core/kernel/index.ts";
import type {
  AbortOptions,
  AbortSignalLike,
  DatabaseServices,
  Instant,
  NodeEvent,
} from "../../../core/kernel/index.ts";
import { DURABLE } from "../protocol/index.ts";
import type { RowStoreCall, DurableCommand, DurableEvent } from "../protocol/index.ts";
import { ReportThrottle } from "../../../runtime/events/report-throttle.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import { detached } from "../../../runtime/host/clock.ts";
import type { CoordinationHost } from "../../agreement/api/coordination-host.ts";
import { otherClusterError } from "./cluster-errors.ts";

export class RowCalls implements Subsystem {
  /** The latest failure that the state machine has reported. */
  failure: { readonly at: Instant; readonly message: string } | undefined;
  readonly #database: DatabaseServices;
  readonly #node: CoordinationHost;
  readonly #clock: Clock;
  readonly #open = new TransientMap<number, CallSignal>();
  readonly #reports: ReportThrottle;
  /** Whether a call has succeeded since the latest failure, which ends an outage. */
  #hasRecovered = true;

  constructor(database: DatabaseServices, node: CoordinationHost, clock: Clock) {
    this.#database = database;
    this.#node = node;
    this.#clock = clock;
    this.#reports = new ReportThrottle(clock, (error) => node.trouble(error));
  }

  /**
   * Checks the database for configuration mistakes. A failed check is ignored: other calls report
   * an outage, and the next start of any instance checks again.
   */
  start(): void {
    this.#database
      .findMistake?.({})
      .then((mistake) => mistake && this.#node.trouble(mistake), noop);
  }

  deliver(given: NodeEvent): boolean {
    const event = given as DurableEvent;
    switch (event.type) {
      case "databaseCall":
        void detached(this.#clock, () => this.#perform(event.call, event.request));
        return true;
      case "databaseCallEnded":
        this.#abort(event.call);
        return true;
      case "databaseFailing": {
        this.failure = { at: this.#clock.now(), message: event.message };
        const message = `database calls are failing: ${event.message}. Durable maps serve local reads, and resume when the database answers`;
        this.#reports.add(
          "failing",
          () => new HearsayError("ERR_DATABASE", message),
          this.#hasRecovered,
        );
        this.#hasRecovered = false;
        return true;
      }
      case "databaseRestored": {
        const message =
          "the database was restored from a backup, has lost commits in a failover, or was replaced by a logical replica. Durable maps reload, and lose any writes that the database lacks: check for numbers of add() that were given out already. A replica that had caught up lacks none. If none of this happened, check that all nodes use the same database";
        this.#node.trouble(new HearsayError("ERR_DATABASE", message, { received: "restored" }));
        return true;
      }
      case "databaseDiffers": {
        const { member, expected, received } = event;
        const message = `the member ${JSON.stringify(member)} uses the schema ${JSON.stringify(received)}, and this node uses ${JSON.stringify(expected)}. They share no durable maps or ticks, so numbers and ticks can repeat. Give all instances of an application the same schema, and different applications different values of the option cluster`;
        const details = { option: "schema", expected, received };
        this.#reports.add("schema", () => new HearsayError("ERR_OPTION", message, details), false);
        return true;
      }
      case "clusterDiffers":
        this.#reports.add(
          "cluster",
          () => otherClusterError(event.member, event.expected, event.received),
          false,
        );
        return true;
      default:
        return false;
    }
  }

  close(): void {
    for (const [call] of this.#open.entries()) this.#abort(call);
    this.#reports.end();
  }

  async #perform(call: number, request: RowStoreCall): Promise<void> {
    const signal = new CallSignal();
    this.#open.set(call, signal);
    let outcome: DurableCommand;
    try {
      const answer = await this.#send(request, { signal });
      this.#hasRecovered = true;
      outcome = { type: "answered", call, answer };
    } catch (error) {
      const mayHaveRun = (error as { mayHaveRun?: unknown } | undefined)?.mayHaveRun !== false;
      outcome = { type: "failed", call, message: describeThrown(error).message, mayHaveRun };
    }
    if (this.#open.take(call) !== undefined) this.#node.running?.driver.command(DURABLE, outcome);
  }

  #abort(call: number): void {
    this.#open.take(call)?.abort();
  }

  /** Resolves with whether more rows remain to be removed. */
  async #cleanUp(keepMs: number, options: AbortOptions): Promise<boolean> {
    let hasBacklog = false;
    await this.#database.rows.cleanUp(keepMs, {
      ...options,
      onBacklog: () => void (hasBacklog = true),
    });
    return hasBacklog;
  }

  #send(request: RowStoreCall, options: AbortOptions): Promise<unknown> {
    const { rows } = this.#database;
    switch (request.method) {
      case "write":
        return rows.write(request.writes, options);
      case "read":
        return rows.read(request.keys, options);
      case "load":
        return rows.load(request.map, request.after, request.limit, options);
      case "changes":
        return (
          rows.changedKeys?.(request.cursor, request.limit, options) ??
          rows.changes(request.cursor, request.limit, options)
        );
      case "cleanUp":
        return this.#cleanUp(request.keepMs, options);
      default:
        return assertNever(request);
    }
  }
}

/**
 * A minimal replacement for `AbortSignal`. It is far cheaper to create, which matters because each
 * write needs a signal.
 */
class CallSignal implements AbortSignalLike {
  aborted = false;
  reason: Error | undefined;
  readonly #listeners: (() => void)[] = [];

  addEventListener(_: "abort", listener: () => void): void {
    this.#listeners.push(listener);
  }

  removeEventListener(_: "abort", listener: () => void): void {
    const index = this.#listeners.indexOf(listener);
    if (index >= 0) this.#listeners[index] = noop;
  }

  abort(): void {
    this.aborted = true;
    this.reason = new HearsayError("ERR_DATABASE", "the node no longer waits for this call");
    for (const listener of this.#listeners) listener();
  }
}
