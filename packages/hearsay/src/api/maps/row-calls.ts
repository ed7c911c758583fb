/**
 * Performs the calls that the machine of durable maps asks of the database.
 * @module
 */
import { assertNever, describeThrown } from "../../core/kernel/index.ts";
import type { AbortOptions, RowStore } from "../../core/kernel/index.ts";
import type { DatabaseCall, DurableCommand } from "../../protocols/maps/durable/index.ts";

export class RowCalls {
  readonly #rows: RowStore;
  readonly #command: (command: DurableCommand) => void;
  readonly #open = new Map<number, AbortController>();

  constructor(rows: RowStore, command: (command: DurableCommand) => void) {
    this.#rows = rows;
    this.#command = command;
  }

  async perform(call: number, request: DatabaseCall): Promise<void> {
    const controller = new AbortController();
    this.#open.set(call, controller);
    let outcome: DurableCommand;
    try {
      const answer = await this.#send(request, { signal: controller.signal });
      outcome = { type: "answered", call, answer };
    } catch (error) {
      const mayHaveRun = (error as { mayHaveRun?: unknown } | undefined)?.mayHaveRun !== false;
      outcome = { type: "failed", call, message: describeThrown(error).message, mayHaveRun };
    }
    if (this.#open.delete(call)) this.#command(outcome);
  }

  abort(call: number): void {
    const controller = this.#open.get(call);
    this.#open.delete(call);
    controller?.abort();
  }

  close(): void {
    for (const call of this.#open.keys()) this.abort(call);
  }

  #send(request: DatabaseCall, options: AbortOptions): Promise<unknown> {
    const rows = this.#rows;
    switch (request.method) {
      case "write":
        return rows.write(request.writes, options);
      case "read":
        return rows.read(request.keys, options);
      case "load":
        return rows.load(request.map, request.after, request.limit, options);
      case "changes":
        return rows.changes(request.cursor, request.limit, options);
      case "cleanUp":
        return rows.cleanUp(request.keepMs, options);
      default:
        return assertNever(request);
    }
  }
}
