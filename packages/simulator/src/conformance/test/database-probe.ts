/**
 * One client of a database under test, with the calls and assertions that the rules share.
 * @module
 */
import type {
  ChangedKey,
  Database,
  DatabaseRow,
  DatabaseServices,
  RowKey,
  RowStore,
  RowWrite,
  WriteOutcome,
} from "../../../../hearsay/src/core/kernel/index.ts";

/**
 * An empty database for one test case. A case that needs an optional method passes if the method is
 * missing.
 */
export interface DatabaseStage {
  /** Creates another client of this database, as a separate process would. */
  connect(): Database;
  /** Makes all further calls fail, for example by refusing connections. */
  fail(): Promise<void> | void;
  /**
   * Calls `write` with a client whose transaction stays open, and resolves with the function that
   * commits it.
   */
  holdCommit?(write: (database: Database) => Promise<unknown>): Promise<() => Promise<unknown>>;
  /**
   * Makes a backup, and resolves with the function that restores it. Existing clients then reach
   * the restored database.
   */
  backup?(): Promise<() => Promise<unknown>>;
  /** Called after the test case, even if the case failed. */
  close?(): Promise<void> | void;
}

export const MAP = "map";
/** The iteration limit for loops that finish much sooner on a correct database. */
const MAX_CALLS = 10_000;
/** This is more calls than an in-memory database can answer in a millisecond. */
const CALLS_PER_MS = 10_000;

export class Probe {
  readonly services: DatabaseServices;

  constructor(stage: Pick<DatabaseStage, "connect">, cluster?: string) {
    this.services = stage.connect().connect(cluster);
  }

  async attempt(write: RowWrite): Promise<WriteOutcome> {
    const { items } = await this.services.rows.write([write]);
    expectEqual("the number of outcomes", items.length, 1);
    return items[0] as WriteOutcome;
  }

  /** Performs writes that must succeed, in one call. */
  async storeAll(writes: readonly RowWrite[]): Promise<DatabaseRow[]> {
    const { items } = await this.services.rows.write(writes);
    return writes.map((write, i) => {
      const { isWritten, row } = items[i] ?? {};
      expectEqual(`isWritten of ${show(write)}`, isWritten, true);
      const { stamp = row?.stamp, ttlMs } = write;
      const expiresAt = ttlMs === undefined ? undefined : row?.expiresAt;
      expectRows("the new row", [row], [{ ...write, stamp: stamp as number, expiresAt }]);
      expectEqual("whether the stamp is a safe integer", Number.isSafeInteger(stamp), true);
      return row as DatabaseRow;
    });
  }

  async store(write: RowWrite): Promise<DatabaseRow> {
    return (await this.storeAll([write]))[0] as DatabaseRow;
  }

  /** Performs a write that must leave its key unchanged. */
  async expectRefusal(write: RowWrite, current: DatabaseRow | undefined): Promise<void> {
    const { isWritten, row } = await this.attempt(write);
    expectEqual(`isWritten of ${show(write)}`, isWritten, false);
    if (row !== undefined) expectRows("the row of a refused write", [row], [current]);
    await this.expectRead([write], current === undefined ? [] : [current]);
  }

  async expectRead(keys: readonly RowKey[], expected: readonly DatabaseRow[]): Promise<void> {
    const { items } = await this.services.rows.read(keys.map(({ map, key }) => ({ map, key })));
    expectRows("read", items, expected);
  }

  /** Loads all rows of a map, in the order in which the pages return them. */
  async load(map: string, limit: number): Promise<DatabaseRow[]> {
    const rows: DatabaseRow[] = [];
    await repeat("load to reach the last row", async () => {
      const { items } = await this.services.rows.load(map, rows.at(-1)?.key, limit);
      expectAtMost("the rows of a page", items.length, limit);
      rows.push(...items);
      return items.length < limit;
    });
    return rows;
  }

  async cursor(): Promise<string> {
    return (await this.services.rows.changes(undefined, 1)).cursor;
  }

  /**
   * Reads `changes` to the end, and asserts that the changes include the `expected` rows. Returns
   * the next cursor and all rows that were read.
   */
  async expectChanges(
    from: string,
    expected: readonly DatabaseRow[],
    limit = 100,
  ): Promise<{ cursor: string; rows: DatabaseRow[] }> {
    const rows = new Map<string, DatabaseRow>();
    let cursor = from;
    await repeat("changes to end", async () => {
      const changes = await this.services.rows.changes(cursor, limit);
      expectEqual("isRestored", changes.isRestored, false);
      expectAtMost("the rows of a page", changes.items.length, limit);
      for (const row of changes.items) rows.set(idOf(row), row);
      cursor = changes.cursor;
      return !changes.hasMore;
    });
    expectRows(
      "changes",
      expected.flatMap((row) => rows.get(idOf(row)) ?? []),
      expected,
    );
    await this.#expectChangedKeys(from, expected, limit);
    return { cursor, rows: [...rows.values()] };
  }

  async #expectChangedKeys(
    from: string,
    expected: readonly DatabaseRow[],
    limit: number,
  ): Promise<void> {
    if (this.services.rows.changedKeys === undefined) return;
    const rows = this.services.rows as Required<RowStore>;
    const keys = new Map<string, ChangedKey>();
    let cursor = from;
    await repeat("changedKeys to end", async () => {
      const changes = await rows.changedKeys(cursor, limit);
      expectEqual("isRestored of changedKeys", changes.isRestored, false);
      expectAtMost("the keys of a page", changes.items.length, limit);
      for (const key of changes.items) keys.set(idOf(key), key);
      cursor = changes.cursor;
      return !changes.hasMore;
    });
    for (const row of expected) {
      const found = keys.get(idOf(row));
      expectEqual(`changedKeys, the stamp of ${show(row.key)}`, found?.stamp, row.stamp);
      expectAtMost("a value's length, by changedKeys", row.value?.length ?? 0, found?.bytes ?? 0);
    }
  }

  async nowMs(): Promise<number> {
    return (await this.services.rows.read([{ map: MAP, key: "clock" }])).nowMs;
  }

  /** The suite has no timers, so it reads the database's clock until the time has passed. */
  async wait(ms: number): Promise<void> {
    const end = (await this.nowMs()) + ms;
    const isFinished = async (): Promise<boolean> => (await this.nowMs()) > end;
    await repeat(`the clock to advance by ${ms} ms`, isFinished, MAX_CALLS + CALLS_PER_MS * ms);
  }
}

/** Creates a write of a short value, whose writer is named after the value. */
export function put(key: string, value: number | undefined, more?: Partial<RowWrite>): RowWrite {
  const bytes = value === undefined ? undefined : Uint8Array.of(value);
  return { map: MAP, key, writer: `writer ${value}`, value: bytes, ttlMs: undefined, ...more };
}

export async function repeat(
  goal: string,
  isDone: () => Promise<boolean>,
  limit: number = MAX_CALLS,
): Promise<void> {
  for (let calls = 0; calls < limit; calls++) if (await isDone()) return;
  throw new Error(`expected ${goal} within ${limit} calls`);
}

export function expectEqual(what: string, found: unknown, expected: unknown): void {
  if (JSON.stringify(found) === JSON.stringify(expected)) return;
  throw new Error(`${what}: expected ${show(expected)}, got ${show(found)}`);
}

export function expectAtMost(what: string, found: number, limit: number): void {
  if (!(found <= limit)) throw new Error(`${what}: expected at most ${limit}, got ${found}`);
}

/** Asserts that the rows are equal, ignoring their order. */
export function expectRows(
  what: string,
  found: readonly (DatabaseRow | undefined)[],
  expected: readonly (DatabaseRow | undefined)[],
): void {
  const [got, wanted] = [found.map(textOf).toSorted(), expected.map(textOf).toSorted()];
  expectEqual(`${what}, the number of rows`, got.length, wanted.length);
  for (const [i, text] of got.entries()) {
    if (text !== wanted[i])
      throw new Error(`${what}: expected ${cut(wanted[i])}, got ${cut(text)}`);
  }
}

function textOf(row: DatabaseRow | undefined): string {
  if (row === undefined) return "no row";
  const { map, key, stamp, writer, expiresAt, value } = row;
  const bytes = value instanceof Uint8Array ? `bytes ${value.join(" ")}` : value;
  return JSON.stringify({ map, key, stamp, writer, expiresAt, value: bytes });
}

function idOf({ map, key }: RowKey): string {
  return JSON.stringify([map, key]);
}

function show(value: unknown): string {
  return cut(JSON.stringify(value));
}

function cut(text = "undefined"): string {
  return text.length > 300 ? `${text.slice(0, 300)}… (${text.length} characters)` : text;
}
