/**
 * The backend of a map whose rows are stored in the database, and cached by the state machine in
 * coordination/database/protocol/.
 * @module
 */
import {
  CONVERGENCE_MS,
  HearsayError,
  invariant,
  optionError,
  within,
} from "../../../core/kernel/index.ts";
import type { CrdtLimits } from "../../../gossip/crdt/index.ts";
import type { DurableResult, DurableTable, Operation, Version } from "../protocol/index.ts";
import type { NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import { noop } from "../../../runtime/noop.ts";
import { deadlineAfter } from "../../../cluster/maps/api/closing-maps.ts";
import type { DurableCommands } from "./durable-commands.ts";
import { DurableUpdates } from "./durable-updates.ts";
import { checkMapKey } from "../../../gossip/maps/api/entry-checks.ts";
import type {
  BackendListener,
  BackendOptions,
  MapBackend,
  KeyUpdates,
  ScannedPage,
} from "../../../gossip/maps/api/map-backend.ts";
import type { AskedWrite, PendingWrite } from "../../../gossip/maps/api/map-writes.ts";
import type { CheckedWriteOptions, WriteResult } from "../../../gossip/maps/api/write-options.ts";

/** `close` waits this long for the last writes, which equals the default timeout of a write. */
const CLOSE_TIMEOUT_MS = 2 * CONVERGENCE_MS;

export class DatabaseBackend implements MapBackend {
  readonly needsHandOver: boolean = false;
  readonly #map: string;
  readonly #host: NodeMapHost;
  readonly #commands: DurableCommands;
  readonly #updates: DurableUpdates;
  readonly #onClosed: () => void;
  /** The listener of `open`, until it has been notified that the map is ready or has failed. */
  #waiting: BackendListener | undefined;
  /**
   * The error for unfinished writes, which is set while a closing map waits for its last writes.
   * Reopening the map clears it.
   */
  #closing: Error | undefined;
  /** The reason why the map could not be opened. All calls on the map fail with this error. */
  #refusal: HearsayError | undefined;
  /** The writes of one statement resolve together, and share one confirmation. */
  #confirmation: Promise<DurableResult> | undefined;

  constructor(map: string, host: NodeMapHost, commands: DurableCommands, onClosed: () => void) {
    this.#map = map;
    this.#host = host;
    this.#commands = commands;
    this.#onClosed = onClosed;
    this.#updates = new DurableUpdates(host, {
      operate: (key, operation, timeoutMs) => this.#operate(key, operation, timeoutMs),
      cached: (key) => this.#cached(key),
      abandon: (key) => commands.send({ type: "abandonUpdate", map, key }),
    });
  }

  get table(): DurableTable | undefined {
    return this.#commands.machine?.table(this.#map);
  }

  get replicas(): readonly string[] {
    return this.#commands.machine?.replicas(this.#map) ?? [];
  }

  get isLoading(): boolean {
    return this.#waiting !== undefined;
  }

  open(listener: BackendListener): void {
    this.#waiting = listener;
    this.#closing = undefined;
    if (this.#commands.machine?.isReady(this.#map) === true) this.settle();
  }

  /** Notifies the listener that the map is ready or, with `error`, that it cannot be opened. */
  settle(error?: Error): void {
    const listener = this.#waiting;
    this.#waiting = undefined;
    if (error === undefined) listener?.ready();
    else listener?.failed(error);
  }

  /**
   * Fails the map with `error`, and closes it in the state machine, so that other members no longer
   * count this replica.
   */
  refuse(error: HearsayError, unsent: readonly number[]): void {
    const failure = { code: error.code, message: error.message, mayHaveRun: false };
    for (const id of unsent) this.#commands.settle({ type: "durableSettled", id, failure });
    this.#refusal = error;
    this.#closing = new HearsayError("ERR_STATE", `${JSON.stringify(this.#map)} was closed`);
    this.finishClosing();
    this.settle(error);
  }

  configure({ durable }: BackendOptions): void {
    if (durable === false)
      throw optionError("durable", "true, with which the map was opened", durable);
  }

  checkLookupKey(key: string, limits: CrdtLimits): void {
    checkMapKey(key, limits);
  }

  write(asked: AskedWrite, { copies, strict, timeoutMs }: CheckedWriteOptions): PendingWrite {
    invariant("key" in asked, "a durable map has only writes of keys");
    const { value, ttlMs } = asked.type === "set" ? asked : { value: undefined, ttlMs: undefined };
    return this.#operate(asked.key, { type: "put", value, ttlMs }, timeoutMs).then(
      copies === "all" ? () => this.#confirm(strict === true) : noop,
    );
  }

  updates(): KeyUpdates {
    return this.#updates;
  }

  async scan(after: string | undefined): Promise<ScannedPage> {
    const map = this.#map;
    if (this.#refusal !== undefined) throw this.#refusal;
    this.#commands.machineWith(map);
    const { page } = await this.#commands.ask(map, (id) => ({ type: "scan", id, map, after }));
    return page as ScannedPage;
  }

  isLinearizable(): boolean {
    return true;
  }

  /**
   * Waits for the writes in flight. Resolves with whether they have finished within `timeoutMs`.
   */
  async drain(timeoutMs: number): Promise<boolean> {
    const [host, map] = [this.#host, this.#map];
    const endsAt = host.now() + timeoutMs;
    const updates = this.#updates.inFlight;
    if (updates) await within(updates, { deadline: deadlineAfter(host, timeoutMs, noop) });
    if (this.table === undefined) return true;
    const leftMs = Math.max(0, endsAt - host.now());
    const drained = this.#commands.ask(map, (id) => ({
      type: "drain",
      id,
      map,
      timeoutMs: leftMs,
    }));
    return (await drained.catch((): DurableResult => ({}))).isDrained !== false;
  }

  async close(remove: () => Error): Promise<void> {
    const closed = remove();
    if (this.#refusal !== undefined) return;
    this.#closing = closed;
    await this.drain(CLOSE_TIMEOUT_MS);
    if (this.#closing === closed) this.finishClosing();
  }

  /** Stops waiting for the last writes of a map that is being closed, and rejects them. */
  finishClosing(): void {
    const closed = this.#closing;
    if (closed === undefined) return;
    this.#closing = undefined;
    this.#onClosed();
    this.#commands.send({ type: "close", map: this.#map });
    this.#commands.rejectAll(this.#map, closed);
  }

  #operate(key: string, operation: Operation, timeoutMs: number): Promise<DurableResult> {
    if (this.#refusal !== undefined) throw this.#refusal;
    return this.#commands.operate(this.#map, key, operation, timeoutMs);
  }

  #cached(key: string): Version | undefined {
    const { machine } = this.#commands;
    if (machine?.isReady(this.#map) !== true) return undefined;
    const { stamp = 0, value, expiresAt = Infinity } = this.table?.row(key) ?? {};
    // Check the expiry here, because after a pause a call can run before the timer that deletes the
    // value, and a swap compares only the stamp.
    const isExpired = expiresAt <= machine.databaseMs(this.#host.now());
    return { stamp, value: isExpired ? undefined : value };
  }

  async #confirm(isStrict: boolean): Promise<WriteResult> {
    const map = this.#map;
    this.#confirmation ??= Promise.resolve().then(() => {
      this.#confirmation = undefined;
      if (this.table === undefined) return {};
      return this.#commands.ask(map, (id) => ({ type: "confirm", id, map }));
    });
    const { copies = 0, unconfirmed = [] } = await this.#confirmation;
    if (!isStrict || unconfirmed.length === 0) return { copies, unconfirmed };
    const message = `copies: the write is committed, but was not confirmed by ${unconfirmed.join(", ")}, which may still read the old value`;
    throw new HearsayError("ERR_TIMEOUT", message, { option: "copies", received: unconfirmed });
  }
}
