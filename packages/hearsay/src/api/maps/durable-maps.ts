/**
 * The durable maps of a node: calls become commands of the machine (protocols/maps/durable/), and its events become promises.
 * @module
 */
import { CONVERGENCE_MS, HearsayError, optionError } from "../../core/kernel/index.ts";
import { TransientMap, within } from "../../core/kernel/index.ts";
import type { NodeEvent, Waiter } from "../../core/kernel/index.ts";
import { DURABLE } from "../../protocols/maps/durable/index.ts";
import type { DurableCommand, DurableEvent } from "../../protocols/maps/durable/index.ts";
import type { DurableProtocol, DurableResult } from "../../protocols/maps/durable/index.ts";
import type { Operation, Version } from "../../protocols/maps/durable/index.ts";
import { KIND_NAMES } from "../../protocols/maps/replication/index.ts";
import type {
  HostedMaps,
  MapsConfig,
  NodeMapHost,
} from "../../protocols/maps/replication/index.ts";
import type { Clock } from "../host/clock.ts";
import { noop } from "../noop.ts";
import type { ResolvedRingOptions } from "../options/ring-options.ts";
import type { SubsystemHost } from "../runtime/subsystem-host.ts";
import { deadlineAfter } from "./closing-maps.ts";
import { DurableLimits } from "./durable-limits.ts";
import { DurableUpdates } from "./durable-updates.ts";
import type { AskedWrite, PendingWrite } from "./map-writes.ts";
import type { OldRings } from "./old-rings.ts";
import type { Snapshots } from "./snapshots.ts";
import type { CheckedWriteOptions, WriteResult } from "./write-options.ts";

export interface DurablePorts {
  readonly node: Pick<SubsystemHost, "running" | "need" | "trouble">;
  readonly host: NodeMapHost<Snapshots>;
  readonly soon: Clock["soon"];
  readonly hosted: HostedMaps;
  readonly config: MapsConfig;
  /** Resolves when the node has tried each instance that discovery lists. */
  contacted(): Promise<void>;
  /** `undefined` on a node without requests, whose maps have no rings. */
  oldRings(): OldRings | undefined;
  /** Resolves when the node has joined its cluster, or is alone. */
  joined(): Promise<void>;
  isNodeEnding(): boolean;
  ready(map: string, error?: Error): void;
  changed(event: Extract<DurableEvent, { type: "durableChanged" }>): void;
  /** Another node has opened a durable map that is not open here. */
  heardOf(map: string): void;
}

interface Entry {
  readonly updates: DurableUpdates;
  /** Only for resuming the ring that the map had before it was durable. */
  readonly policy: ResolvedRingOptions | undefined;
  /** Whether the plain store of the map is open, for a migration. */
  hasPlain: boolean;
  /** Set while the map waits for its last writes. Opening the map again clears it. */
  closing: Error | undefined;
}

/**
 * Operations in flight on durable maps. More are refused with `ERR_QUEUE_FULL`. The limit equals
 * that of a node's commands.
 */
const MAX_DURABLE_OPERATIONS = 65_536;
/** The default timeout of a write. */
const CLOSE_TIMEOUT_MS = 2 * CONVERGENCE_MS;

export class DurableMaps {
  readonly #ports: DurablePorts;
  readonly #limits: DurableLimits;
  readonly #entries = new Map<string, Entry>();
  readonly #waiting = new TransientMap<number, Waiter<DurableResult> & { readonly map: string }>();
  readonly #confirmations = new Map<string, Promise<DurableResult>>();
  #count = 0;
  #isStarted = false;
  #isFlushDue = false;

  constructor(ports: DurablePorts) {
    this.#ports = ports;
    this.#limits = new DurableLimits(ports.config);
  }

  /** `undefined` while the node does not run. */
  get machine(): DurableProtocol | undefined {
    return this.#ports.node.running?.durable;
  }

  /** Whether this map is open, or is being closed. */
  has(map: string): boolean {
    return this.#entries.has(map);
  }

  /** `hasPlain`: the plain store of this name is open already. */
  open(map: string, hasPlain = false, policy?: ResolvedRingOptions): void {
    const known = this.#entries.get(map);
    if (known !== undefined) {
      known.closing = undefined;
      if (this.machine?.isReady(map) === true) this.#ports.ready(map);
      return;
    }
    const updates = new DurableUpdates(
      this.#ports.host,
      (key, operation, timeoutMs) => this.#operate(map, key, operation, timeoutMs),
      (key) => this.#cached(map, key),
    );
    const entry = { updates, policy, hasPlain, closing: undefined };
    this.#entries.set(map, entry);
    if (this.#isStarted) this.#begin(map, entry);
  }

  /** A name is opened again. Without the option, its durable map cannot wait for its last writes. */
  finishClosing(map: string, isDurable: boolean): void {
    const closing = this.#entries.get(map)?.closing;
    if (closing !== undefined && !isDurable) this.#end(map, closing);
  }

  start(): void {
    this.#isStarted = true;
    for (const [map, entry] of this.#entries) this.#begin(map, entry);
  }

  /** For a map that is open. */
  updates(map: string): DurableUpdates {
    return (this.#entries.get(map) as Entry).updates;
  }

  /** @throws HearsayError if the write is invalid, or the node does not run */
  write(map: string, asked: AskedWrite, options: CheckedWriteOptions): PendingWrite {
    const { copies, strict, timeoutMs } = options;
    if (strict === true && copies !== "all") {
      throw optionError("copies", '"all", because `strict` is set', copies);
    }
    if (asked.type === "add") throw new Error("BUG: a counter cannot be durable");
    const { value, ttlMs } = asked.type === "set" ? asked : { value: undefined, ttlMs: undefined };
    const written = this.#operate(map, asked.key, { type: "put", value, ttlMs }, timeoutMs);
    return written.then(copies === "all" ? () => this.#confirm(map, strict === true) : noop);
  }

  /** Resolves with the maps whose writes in flight have not ended within `timeoutMs`. */
  async drainAll(timeoutMs: number): Promise<string[]> {
    const maps = [...this.#entries.keys()];
    const areDrained = await Promise.all(maps.map((map) => this.#drain(map, timeoutMs)));
    return maps.filter((_, i) => areDrained[i] !== true);
  }

  async #drain(map: string, timeoutMs: number): Promise<boolean> {
    const { host } = this.#ports;
    const endsAt = host.now() + timeoutMs;
    const updates = this.#entries.get(map)?.updates.inFlight;
    if (updates) await within(updates, { deadline: deadlineAfter(host, timeoutMs, noop) });
    if (this.machine?.table(map) === undefined) return true;
    const leftMs = Math.max(0, endsAt - host.now());
    const drained = this.#ask(map, (id) => ({ type: "drain", id, map, timeoutMs: leftMs }));
    return (await drained.catch((): DurableResult => ({}))).isDrained !== false;
  }

  /** Closes a map after its writes in flight. Those that remain reject with `closed`. */
  async close(map: string, closed: Error): Promise<void> {
    const entry = this.#entries.get(map);
    if (entry === undefined) return;
    entry.closing = closed;
    await this.#drain(map, CLOSE_TIMEOUT_MS);
    if (this.#entries.get(map)?.closing === closed) this.#end(map, closed);
  }

  /** The node has stopped. */
  stop(error: Error): void {
    for (const map of this.#entries.keys()) {
      this.#ports.oldRings()?.end(map, false);
      this.#abandon(map, error);
    }
  }

  /** The plain store of a durable map has changed. */
  plainChanged(map: string, keys: readonly string[]): void {
    this.#command({ type: "plainChanged", map, keys });
  }

  /** A store that was unreadable during the migration can still have a snapshot. */
  snapshotSought(map: string): void {
    this.#command({ type: "snapshotSought", map });
  }

  /** Takes the events of durable maps; false for any other event. */
  deliver(given: NodeEvent): boolean {
    const event = given as DurableEvent;
    const ports = this.#ports;
    switch (event.type) {
      case "durableSettled":
        this.#settle(event);
        return true;
      case "durableChanged":
        ports.changed(event);
        return true;
      case "durableReady":
        ports.ready(event.map);
        return true;
      case "durableUnknown":
        ports.heardOf(event.map);
        return true;
      case "plainSeeded":
        ports.hosted.inStep(event.map);
        return true;
      case "ringSought":
        if (
          ports.oldRings()?.findRunning(event.map, this.#entries.get(event.map)?.policy) === true
        ) {
          this.#command({ type: "ringFound", map: event.map });
        }
        return true;
      case "votesWanted": {
        const confirmed = (): void => this.#command({ type: "votesConfirmed", map: event.map });
        ports.oldRings()?.resume(event.map, event.mayConfirm ? confirmed : undefined);
        return true;
      }
      case "plainLost": {
        const message = `${event.name}, the last replica of map ${JSON.stringify(event.map)} without the option durable, has failed before it handed the map over. Its last second of writes and updates may be lost. Check the keys that must not repeat, and stop old instances gracefully`;
        ports.node.trouble(new HearsayError("ERR_MEMORY_LOST", message, { received: "restarted" }));
        return true;
      }
      case "votesImported":
        ports.oldRings()?.end(event.map, true);
        return true;
      case "plainWanted":
        this.#setPlain(event.map, event.isOpen);
        return true;
      default:
        return false;
    }
  }

  #begin(map: string, entry: Entry): void {
    const ports = this.#ports;
    const { snapshots } = ports.host;
    const tell = (command: DurableCommand): void => {
      if (this.#entries.get(map) === entry) this.#command(command);
    };
    tell({ type: "open", map });
    const found = Promise.all([snapshots?.maps(), ports.oldRings()?.find(map, entry.policy)]);
    const stored = found.then(([saved, foundedMs]) => {
      // A snapshot store that cannot be listed may have the map.
      const hasSnapshot = entry.hasPlain || (saved?.includes(map) ?? snapshots !== undefined);
      tell({
        type: "stored",
        map,
        hasSnapshot,
        hasDisk: snapshots?.isExclusive === true,
        foundedMs,
      });
    });
    Promise.all([stored, ports.joined()]).then(() => tell({ type: "joined", map }), noop);
    Promise.all([stored, ports.contacted()]).then(() => tell({ type: "contacted", map }), noop);
  }

  /** The plain store is closed when the database has all its rows, so it needs no hand-over and no snapshot. */
  #setPlain(map: string, isOpen: boolean): void {
    const { host, hosted } = this.#ports;
    const entry = this.#entries.get(map);
    if (entry === undefined) return;
    const hadPlain = entry.hasPlain;
    entry.hasPlain = isOpen;
    if (!isOpen) {
      // Also a snapshot that cannot be deleted is not lent, because this name is now durable.
      if (host.snapshots?.isExclusive) host.command({ type: "kept", store: map, isKept: false });
      return hosted.close(map, false, noop);
    }
    if (!hadPlain) {
      hosted.open(
        map,
        KIND_NAMES["last-writer-wins"],
        (error) => this.plainSettled(map, error),
        () => this.machine?.isSeeding(map) !== true,
      );
    } else if (hosted.isReady(map)) this.plainSettled(map);
  }

  /** The plain store of a durable map has ended its search, or cannot be opened. */
  plainSettled(map: string, error?: Error): void {
    if (error !== undefined) return this.#ports.ready(map, error);
    this.#command({ type: "plainReady", map, isNodeEnding: this.#ports.isNodeEnding() });
  }

  #operate(
    map: string,
    key: string,
    operation: Operation,
    timeoutMs: number,
  ): Promise<DurableResult> {
    const { node, host, soon } = this.#ports;
    const machine = node.need().durable as DurableProtocol;
    if (machine.table(map) === undefined) {
      throw new HearsayError(
        "ERR_STATE",
        `${JSON.stringify(map)} is closed, or its node has not started`,
      );
    }
    this.#limits.check(machine, map, key, operation);
    if (this.#waiting.size >= MAX_DURABLE_OPERATIONS) {
      const message = `${MAX_DURABLE_OPERATIONS} operations are already waiting for the database: await some of them`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    if (!this.#isFlushDue) {
      // An idle node sends at once. A busy node collects the operations of all sockets first.
      if (machine.isBusy || soon === undefined) host.nextTurn(this.#flush);
      else soon(this.#flush);
    }
    this.#isFlushDue = true;
    return this.#ask(map, (id) => ({ type: "operate", id, map, key, operation, timeoutMs }));
  }

  #cached(map: string, key: string): Version | undefined {
    const { machine } = this;
    if (machine?.isReady(map) !== true) return undefined;
    const { stamp = 0, value, expiresAt = Infinity } = machine.table(map)?.row(key) ?? {};
    // After a pause, a call can come before the timer that deletes the value, and a swap compares only the stamp.
    const isExpired = expiresAt <= machine.databaseMs(this.#ports.host.now());
    return { stamp, value: isExpired ? undefined : value };
  }

  readonly #flush = (): void => {
    this.#isFlushDue = false;
    this.#command({ type: "flush" });
  };

  async #confirm(map: string, isStrict: boolean): Promise<WriteResult> {
    const { copies = 0, unconfirmed = [] } = await this.#confirmation(map);
    if (!isStrict || unconfirmed.length === 0) return { copies, unconfirmed };
    const message = `copies: the write is committed, but was not confirmed by ${unconfirmed.join(", ")}, which may still read the old value`;
    throw new HearsayError("ERR_TIMEOUT", message, { option: "copies", received: unconfirmed });
  }

  /** The writes of one statement resolve together, and share one confirmation. */
  #confirmation(map: string): Promise<DurableResult> {
    const shared =
      this.#confirmations.get(map) ??
      Promise.resolve().then(() => {
        this.#confirmations.delete(map);
        if (this.machine?.table(map) === undefined) return {};
        return this.#ask(map, (id) => ({ type: "confirm", id, map }));
      });
    this.#confirmations.set(map, shared);
    return shared;
  }

  #ask(map: string, command: (id: number) => DurableCommand): Promise<DurableResult> {
    const id = ++this.#count;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { map, resolve, reject });
      this.#command(command(id));
    });
  }

  #settle({ id, result = {}, failure }: Extract<DurableEvent, { type: "durableSettled" }>): void {
    const waiter = this.#waiting.take(id);
    if (failure === undefined) return waiter?.resolve(result);
    const { code, message, mayHaveRun } = failure;
    waiter?.reject(Object.assign(new HearsayError(code, message), { mayHaveRun }));
  }

  #end(map: string, closed: Error): void {
    this.#ports.oldRings()?.end(map, false);
    if (this.#entries.get(map)?.hasPlain === true) this.#ports.hosted.close(map, true, noop);
    this.#entries.delete(map);
    this.#command({ type: "close", map });
    this.#abandon(map, closed);
  }

  #abandon(map: string, cause: Error): void {
    for (const [id, waiter] of this.#waiting.entries()) {
      if (waiter.map !== map) continue;
      this.#waiting.take(id);
      const message = `${cause.message} before the database had answered. A write may have happened`;
      waiter.reject(Object.assign(new HearsayError("ERR_STATE", message), { mayHaveRun: true }));
    }
  }

  #command(command: DurableCommand): void {
    this.#ports.node.running?.driver.command(DURABLE, command);
  }
}
