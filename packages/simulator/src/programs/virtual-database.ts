/**
 * A database in virtual time, with faults, for the node option `database`.
 *
 *     const database = new VirtualDatabase(cluster);
 *     await cluster.form(["a", "b"], { database });
 *     database.isDown = true;
 *
 * @see docs/testing.md
 * @module
 */
import {
  abortable,
  HearsayError,
  optionError,
  withChangedKeys,
  refuseOptions,
} from "../../../hearsay/src/core/kernel/index.ts";
import type {
  AbortOptions,
  ChangedKey,
  Database,
  DatabaseRow,
  DatabaseServices,
  RowAnswer,
  DatabaseChanges,
} from "../../../hearsay/src/core/kernel/index.ts";
import type { EventLoop } from "../world/event-loop.ts";
import { FaultyMachines, reportSettings } from "../timeline/fault-settings.ts";
import type { VirtualCluster } from "./virtual-cluster.ts";
import { VirtualTables } from "./virtual-tables.ts";

/**
 * The methods of a database, as `VirtualDatabase.calls` counts them. `rows.changes` includes
 * `changedKeys`.
 */
export type DatabaseCall =
  | "discovery.find"
  | "discovery.withdraw"
  | "arbiter.read"
  | "arbiter.swap"
  | "rows.write"
  | "rows.read"
  | "rows.load"
  | "rows.changes"
  | "rows.cleanUp"
  | "claimTick";

/** The contents of a `VirtualDatabase` at one moment. */
export interface DatabaseBackup {
  /** When the backup was taken, in milliseconds since 1970. */
  readonly takenAt: number;
}

type Statement<T> = (tables: VirtualTables, beganMs: number) => T;
type Call = <T>(
  kind: DatabaseCall,
  options: AbortOptions | undefined,
  run: Statement<T>,
) => Promise<T>;
type Outcome<T> = { readonly value: T } | { readonly error: HearsayError };

const WRITES: ReadonlySet<DatabaseCall> = new Set(["arbiter.swap", "rows.write", "claimTick"]);
/** How often a waiting call checks whether a pause has ended. */
const PAUSE_POLL_MS = 50;

/** A simulated database with fault injection, for the node option `database`. */
export class VirtualDatabase implements Database {
  /** The name of the database in error messages. */
  readonly name: string = "the virtual database";
  /** Whether calls fail without an effect. */
  isDown = false;
  /** Whether calls hang. They run when the pause ends, even if their callers have given up. */
  isPaused = false;
  /** The machines whose calls fail without an effect. */
  readonly refused: Set<string> = new FaultyMachines("refused", (words) => this.#fault(words));
  /** The machines whose calls never arrive, and therefore hang. */
  readonly cutOff: Set<string> = new FaultyMachines("cutOff", (words) => this.#fault(words));
  /** Whether writes, swaps and tick claims commit but are reported to the caller as failed. */
  losesAnswers = false;
  /** The one-way delay of a call and of its reply, in milliseconds. */
  delayMs = 1;
  /**
   * The milliseconds from the start of a write, swap or claim to its commit. After you lower this
   * delay, later transactions commit before earlier transactions.
   */
  commitDelayMs = 0;
  /** How many calls of each method have arrived. */
  readonly calls: Record<DatabaseCall, number> = {
    "discovery.find": 0,
    "discovery.withdraw": 0,
    "arbiter.read": 0,
    "arbiter.swap": 0,
    "rows.write": 0,
    "rows.read": 0,
    "rows.load": 0,
    "rows.changes": 0,
    "rows.cleanUp": 0,
    claimTick: 0,
  };
  readonly #cluster: VirtualCluster;
  /** The tables for each value of the node option `cluster`. */
  #tables = new Map<string, VirtualTables>();
  readonly #backups = new WeakMap<DatabaseBackup, Map<string, VirtualTables>>();
  /**
   * The transactions that have begun but not committed, with the commit position at which each
   * began.
   */
  readonly #open = new Set<{ readonly tables: VirtualTables; readonly position: number }>();
  #restores = 0;
  #versions = 0;

  constructor(cluster: VirtualCluster) {
    const settings = ["isDown", "isPaused", "losesAnswers", "delayMs", "commitDelayMs"] as const;
    reportSettings<VirtualDatabase>(this, settings, (words) => this.#fault(words));
    refuseOptions(arguments[1]);
    this.#cluster = cluster;
    cluster.adopt(this, (machine) => this.client(machine));
  }

  /**
   * Connects the test itself to the database. A node with the option `database` uses the `client`
   * of its machine instead.
   */
  connect(cluster: string | undefined): DatabaseServices {
    return this.#services(cluster, undefined);
  }

  /**
   * Returns the database for the processes of one machine, so that a test can wrap it. A paused
   * process receives its replies late. A killed process receives none, although its write may
   * commit. The machine need not exist yet.
   */
  client(machine: string): Database {
    return { name: this.name, connect: (cluster) => this.#services(cluster, machine) };
  }

  /** @internal The number of rows in all tables, including deletions. */
  get rowCount(): number {
    return [...this.#tables.values()].reduce((sum, tables) => sum + tables.rowCount, 0);
  }

  /**
   * Returns the committed row of a key, which may be a deletion. `cluster` is the nodes' option
   * `cluster`.
   */
  row(map: string, key: string, cluster?: string): DatabaseRow | undefined {
    return copyOf(this.#tablesOf(cluster).row({ map, key }));
  }

  /** Copies all committed contents, for `restore`. */
  backup(): DatabaseBackup {
    const backup = { takenAt: this.#cluster.wallMs() };
    this.#backups.set(backup, copyTables(this.#tables));
    return backup;
  }

  /**
   * Replaces all contents with a backup. Open transactions fail.
   * @throws HearsayError `ERR_OPTION`
   */
  restore(backup: DatabaseBackup): void {
    this.#fault("restore");
    const tables = this.#backups.get(backup);
    if (tables === undefined) throw optionError("backup", "a backup of this database", backup);
    this.#tables = copyTables(tables);
    this.#open.clear();
    this.#restores++;
  }

  /** Clears all faults. Transactions that have already begun keep their commit delay. */
  mend(): void {
    this.isDown = false;
    this.isPaused = false;
    this.refused.clear();
    this.cutOff.clear();
    this.losesAnswers = false;
    this.delayMs = 1;
    this.commitDelayMs = 0;
  }

  #services(cluster: string | undefined, machine: string | undefined): DatabaseServices {
    const call = this.#connection(cluster, machine);
    const nowMs = (): number => this.#cluster.wallMs();
    const answer = <Item>(items: Item[]): RowAnswer<Item> => ({ items, nowMs: nowMs() });
    let hasAnswered = false;
    return {
      discovery: {
        name: this.name,
        isRegistry: true,
        listsAll: true,
        find: async (query) => {
          // As with PostgreSQL, a lookup removes expired entries only if the previous lookup
          // succeeded, because an outage also lets the entries of running nodes expire.
          const sweeps = hasAnswered;
          hasAnswered = false;
          const found = await call("discovery.find", query, (tables) =>
            tables.register(query, nowMs(), sweeps),
          );
          hasAnswered = true;
          return found;
        },
        withdraw: (query) => call("discovery.withdraw", query, (tables) => tables.withdraw(query)),
      },
      arbiter: {
        read: (name, options) => call("arbiter.read", options, (tables) => tables.record(name)),
        swap: (name, version, value, options) =>
          call("arbiter.swap", options, (tables) => {
            return tables.swap(name, version, { version: String(++this.#versions), value });
          }),
      },
      rows: withChangedKeys({
        write: (writes, options) => {
          const sent = writes.map((write) => copyOf(write));
          return call("rows.write", options, (tables, beganMs) => {
            const outcomes = sent.map((write) => tables.write(write, beganMs));
            return answer(outcomes.map(({ isWritten, row }) => ({ isWritten, row: copyOf(row) })));
          });
        },
        read: (keys, options) =>
          call("rows.read", options, (tables) => {
            return answer(keys.flatMap((key) => copyOf(tables.row(key)) ?? []));
          }),
        load: (map, after, limit, options) =>
          call("rows.load", options, (tables) => {
            return answer(tables.load(map, after, limit).map((row) => copyOf(row)));
          }),
        changes: (cursor, limit, options) =>
          call("rows.changes", options, (tables) => this.#changes(tables, cursor, limit)),
        changedKeys: (cursor, limit, options) =>
          call("rows.changes", options, (tables) => {
            const changes = this.#changes(tables, cursor, limit);
            return { ...changes, items: changes.items.map(withoutValue) };
          }),
        cleanUp: (keepMs, options) =>
          call("rows.cleanUp", options, (tables) => {
            if (tables.cleanUp(keepMs, nowMs())) options?.onBacklog?.();
          }),
      }),
      claimTick: (claim, options) =>
        call("claimTick", options, (tables) => tables.claimTick(claim, nowMs())),
    };
  }

  /**
   * Creates a connection. It belongs to the process that is running on the machine when the first
   * call is made.
   */
  #connection(cluster: string | undefined, machine: string | undefined): Call {
    let loop: EventLoop | undefined;
    return <T>(kind: DatabaseCall, options: AbortOptions | undefined, run: Statement<T>) => {
      const send = (resolve: (value: T) => void, reject: (error: unknown) => void): void => {
        const from = (loop ??= this.#cluster.loopOf(machine));
        if (from.isEnded || (machine !== undefined && this.cutOff.has(machine))) return;
        const reply = (outcome: Outcome<T>): void => {
          const settle = () =>
            "value" in outcome ? resolve(outcome.value) : reject(outcome.error);
          this.#cluster.setTimeout(() => from.take(settle), this.delayMs);
        };
        this.#whenRunning(this.delayMs, () => {
          this.calls[kind]++;
          const isRefused = this.isDown || (machine !== undefined && this.refused.has(machine));
          if (isRefused) reply(failure("refused the connection", false));
          else this.#transact(this.#tablesOf(cluster), WRITES.has(kind), run, reply);
        });
      };
      return abortable(() => new Promise<T>(send), { signal: options?.signal });
    };
  }

  #transact<T>(
    tables: VirtualTables,
    isWrite: boolean,
    run: Statement<T>,
    reply: (outcome: Outcome<T>) => void,
  ): void {
    const beganMs = this.#cluster.wallMs();
    if (!isWrite) return reply({ value: run(tables, beganMs) });
    const transaction = { tables, position: tables.position };
    this.#open.add(transaction);
    const commit = (): void => {
      if (!this.#open.delete(transaction)) return reply(failure("was restarted", true));
      const value = run(tables, beganMs);
      reply(this.losesAnswers ? failure("closed the connection", true) : { value });
    };
    if (this.commitDelayMs === 0) commit();
    else this.#whenRunning(this.commitDelayMs, commit);
  }

  #changes(tables: VirtualTables, cursor: string | undefined, limit: number): DatabaseChanges {
    const [restores, after] = cursor?.split(":").map(Number) ?? [];
    const isRestored = cursor !== undefined && restores !== this.#restores;
    const waiting = after === undefined || isRestored ? [] : tables.since(after);
    const page = waiting.slice(0, limit);
    const hasMore = waiting.length > limit;
    // As in PostgreSQL, an open transaction keeps the cursor from advancing, so rows that were
    // committed later are returned twice.
    const open = [...this.#open].find((transaction) => transaction.tables === tables);
    const oldest = open?.position ?? tables.position;
    return {
      items: page.map(({ row }) => copyOf(row)),
      nowMs: this.#cluster.wallMs(),
      cursor: `${this.#restores}:${hasMore ? (page.at(-1)?.position ?? after) : oldest}`,
      hasMore,
      isRestored,
    };
  }

  #fault(words: string): void {
    this.#cluster.log.fault("database", `database ${words}`);
  }

  #whenRunning(afterMs: number, task: () => void): void {
    const attempt = () => (this.isPaused ? this.#whenRunning(PAUSE_POLL_MS, task) : task());
    this.#cluster.setTimeout(attempt, afterMs);
  }

  #tablesOf(cluster = ""): VirtualTables {
    const tables = this.#tables.get(cluster) ?? new VirtualTables();
    this.#tables.set(cluster, tables);
    return tables;
  }
}

function withoutValue({ map, key, stamp, value }: DatabaseRow): ChangedKey {
  return { map, key, stamp, bytes: key.length + (value?.length ?? 0) };
}

function failure(what: string, mayHaveRun: boolean): Outcome<never> {
  const error = new HearsayError("ERR_DATABASE", `the virtual database ${what}`);
  return { error: Object.assign(error, { mayHaveRun }) };
}

/** Copies a row's value, so that processes and the database never share a buffer. */
function copyOf<Row extends { readonly value: Uint8Array | undefined } | undefined>(row: Row): Row {
  return row?.value === undefined ? row : { ...row, value: new Uint8Array(row.value) };
}

function copyTables(all: Map<string, VirtualTables>): Map<string, VirtualTables> {
  return new Map(Array.from(all, ([cluster, tables]) => [cluster, tables.copy()]));
}
