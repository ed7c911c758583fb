/**
 * Snapshots of maps in a store of the user's: read when a map is opened, written when it has changed.
 *
 *     open ───▶ read ──▶ whole ──▶ the map
 *                │  └──▶ damaged ──▶ what is whole of it, and the one before it; set aside, and reported
 *                └──▶ unreadable, too slow or too large ──▶ left alone, reported once, tried again: nothing replaces it until then
 *     change ─▶ write ─▶ failed ──▶ reported once, tried again
 *     close ──▶ delete
 *
 * No failure here makes a map fail: the other nodes hold it, too.
 * @module
 */
import type { Crc32 } from "../../core/codec/index.ts";
import type { ReportedSnapshot } from "../../protocols/membership/diagnosis/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import type {
  MapSnapshots,
  MapStore,
  SavedContents,
  SnapshotRead,
  SnapshotStore,
} from "../../protocols/maps/replication/index.ts";
import { NoRoomError, SnapshotDecoder } from "./snapshot-decoder.ts";
import type { DecodedSnapshot } from "./snapshot-decoder.ts";
import { SnapshotWriter } from "./snapshot-writer.ts";

export interface SnapshotsPorts {
  readonly store: SnapshotStore;
  readonly trouble: (error: HearsayError) => void;
  readonly wallMs: () => number;
  readonly crc32: Crc32 | undefined;
  /** The ledgers of maps with a policy, which the same disk keeps. @default there are none */
  readonly ledgers?: {
    isKept(map: string): boolean;
    discard(map: string): void;
  };
  /** Starts a timer, and returns the function that cancels it. @default reads have no time limit */
  readonly after?: (ms: number, callback: () => void) => () => void;
  /** Calls back in a later event-loop iteration. */
  readonly nextTurn: (callback: () => void) => void;
}

/** How long opening a map waits for one call of the store, in ms. A map without its snapshot is better than a start that hangs. */
const READ_TIMEOUT_MS = 10_000;

/** Counters of a node's snapshots since the node was created. */
export interface SnapshotStats {
  /** Snapshots that were written. */
  readonly written: number;
  /** Reads and writes that have failed. */
  readonly failures: number;
  /** Damaged snapshots that were set aside. */
  readonly damaged: number;
  /** Maps whose snapshot cannot be read or written at present. */
  readonly failing: number;
}

/** @internal Of a node that keeps none. */
export const NO_SNAPSHOTS: SnapshotStats = { written: 0, failures: 0, damaged: 0, failing: 0 };

export class Snapshots implements MapSnapshots {
  readonly #ports: SnapshotsPorts;
  /** By map. Each was reported. */
  readonly #troubles = new Map<string, ReportedSnapshot>();
  readonly #decoder: SnapshotDecoder;
  readonly #writer: SnapshotWriter;
  /** By map: reads that have timed out. The next attempt waits for the same read, so a slow store succeeds in the end. */
  readonly #lateReads = new Map<string, Promise<Uint8Array | undefined>>();
  /** A listing that has timed out. The next attempt waits for the same call. */
  #lateListing: ReturnType<SnapshotStore["maps"]> | undefined;
  /** By map: the write or deletion in progress. A map that is opened again reads its result. */
  readonly #changing = new Map<string, Promise<void>>();
  /** Each ends the wait for a call of the store. */
  readonly #calls = new Set<(error: Error) => void>();
  #isClosed = false;
  #written = 0;
  #failures = 0;
  #damaged = 0;

  constructor(ports: SnapshotsPorts) {
    this.#ports = ports;
    this.#decoder = new SnapshotDecoder(ports.crc32, ports.nextTurn);
    this.#writer = new SnapshotWriter(ports.store, ports.crc32);
  }

  get stats(): SnapshotStats {
    const [written, failures, damaged] = [this.#written, this.#failures, this.#damaged];
    return { written, failures, damaged, failing: this.#troubles.size };
  }

  /** Maps whose snapshot cannot be read or written at present. */
  get troubles(): readonly ReportedSnapshot[] {
    return [...this.#troubles.values()];
  }

  /** Whether no other node uses these snapshots. */
  get isExclusive(): boolean {
    return this.#ports.store.isExclusive === true;
  }

  /** Of which maps there are snapshots; `undefined` if that cannot be read at present. */
  async maps(): Promise<readonly string[] | undefined> {
    try {
      const listing = this.#lateListing ?? this.#ports.store.maps();
      this.#lateListing = undefined;
      const maps = await this.#inTime(listing, () => (this.#lateListing = listing));
      this.#troubles.delete(ALL);
      return maps;
    } catch (error) {
      // The listing is retried often, and a store's errors may differ each time.
      if (!this.#isClosed && !this.#troubles.has(ALL)) this.#failed(ALL, "read", error);
      return undefined;
    }
  }

  /** Whether a snapshot is still needed after a hand-over: by the ledger that stays beside it, or by the nodes that share it. */
  isNeeded(map: string): boolean {
    return this.#ports.store.isExclusive === false || this.#ports.ledgers?.isKept(map) === true;
  }

  /** The snapshot of a closing map will be deleted, so its ledger must go too. */
  discardLedger(map: string): void {
    this.#ports.ledgers?.discard(map);
  }

  /** The node has written its last snapshot. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const giveUp of this.#calls) giveUp(new Error("the node has stopped"));
    try {
      await this.#ports.store.close?.();
    } catch (error) {
      this.#report("the snapshot store cannot be closed", error);
    }
  }

  read(store: MapStore, done: (read: SnapshotRead) => void): void {
    const refused = (error: unknown): SnapshotRead => {
      if (!(error instanceof NoRoomError)) throw error;
      this.#failed(store.name, "read", error);
      return "unreadable";
    };
    void this.#read(store)
      .catch(refused)
      .then((read) => {
        if (read !== "unreadable") this.#troubles.delete(store.name);
        this.#decoder.release(store);
        done(read);
      });
  }

  write(store: MapStore, done: (isWritten: boolean) => void): void {
    this.#change(store.name, this.#write(store).then(done));
  }

  delete(store: MapStore, done: () => void): void {
    this.#change(store.name, this.#delete(store.name).then(done));
  }

  #change(map: string, change: Promise<void>): void {
    const over = change.finally(() => {
      if (this.#changing.get(map) === over) this.#changing.delete(map);
    });
    this.#changing.set(map, over);
  }

  /** Never rejects. */
  async #delete(map: string): Promise<void> {
    this.#troubles.delete(map);
    try {
      await this.#ports.store.delete?.(map);
    } catch (error) {
      this.#failures++;
      this.#report(`the snapshot of map ${map}, which is closed, cannot be deleted`, error);
    }
  }

  /** @throws NoRoomError */
  async #read(store: MapStore): Promise<SnapshotRead> {
    const map = store.name;
    let bytes: Uint8Array | undefined;
    try {
      while (this.#changing.has(map)) await this.#inTime(this.#changing.get(map));
      bytes = await this.#readBytes(map);
    } catch (error) {
      this.#failed(map, "read", error);
      return "unreadable";
    }
    if (bytes === undefined) return contentsOf(await this.#previous(store));
    let snapshot: DecodedSnapshot;
    try {
      snapshot = await this.#decoder.decode(store, bytes);
    } catch (error) {
      if (error instanceof NoRoomError) throw error;
      await this.#setAside(map, "cannot be used", error);
      return contentsOf(await this.#previous(store));
    }
    const { head, damage, rowCount } = snapshot;
    if (head !== undefined && head.of !== map) {
      await this.#setAside(map, `belongs to map ${head.of}`);
      return contentsOf(await this.#previous(store));
    }
    if (damage === undefined) return contentsOf(snapshot);
    const older = await this.#previous(store);
    const rest = older === undefined ? "" : ", and the previous snapshot supplies the rest";
    await this.#setAside(map, `is damaged (${damage}): ${rowCount} keys could be read${rest}`);
    return contentsOf(older, snapshot);
  }

  #readBytes(map: string): Promise<Uint8Array | undefined> {
    const read = this.#lateReads.get(map) ?? this.#ports.store.read(map);
    this.#lateReads.delete(map);
    return this.#inTime(read, () => this.#lateReads.set(map, read));
  }

  #inTime<T>(call: T | Promise<T>, onLate?: () => void): Promise<T> {
    return new Promise((resolve, reject) => {
      const cancel = this.#ports.after?.(READ_TIMEOUT_MS, () => {
        onLate?.();
        giveUp(new Error(`the store has not answered within ${READ_TIMEOUT_MS} ms`));
      });
      const end = (): void => {
        cancel?.();
        this.#calls.delete(giveUp);
      };
      const giveUp = (error: Error): void => {
        end();
        reject(error);
      };
      this.#calls.add(giveUp);
      void Promise.resolve(call).then(resolve, reject).then(end);
    });
  }

  /** The snapshot before the last one, as far as it is whole. This step is optional, so its errors are ignored. @throws NoRoomError */
  async #previous(store: MapStore): Promise<DecodedSnapshot | undefined> {
    try {
      const bytes = await this.#inTime(this.#ports.store.readPrevious?.(store.name));
      if (bytes === undefined) return undefined;
      const snapshot = await this.#decoder.decode(store, bytes);
      return (snapshot.head?.of ?? store.name) === store.name ? snapshot : undefined;
    } catch (error) {
      if (error instanceof NoRoomError) throw error;
      return undefined;
    }
  }

  /** Never rejects. */
  async #write(store: MapStore): Promise<boolean> {
    const { name } = store;
    const writtenAtMs = Math.max(0, Math.floor(this.#ports.wallMs()));
    try {
      await this.#writer.write(store, writtenAtMs);
    } catch (error) {
      this.#failed(name, "write", error);
      return false;
    }
    this.#written++;
    this.#troubles.delete(name);
    return true;
  }

  #failed(map: string, act: "read" | "write", error: unknown): void {
    this.#failures++;
    const reason = error instanceof Error ? error.message : String(error);
    const known = this.#troubles.get(map);
    if (known?.act === act && known.reason === reason) return;
    const isReported = [...this.#troubles.values()].some((one) => one.reason === reason);
    this.#troubles.set(map, { map, act, reason });
    if (isReported) return;
    this.#report(failureWords(map, act), error);
  }

  async #setAside(map: string, what: string, error?: unknown): Promise<void> {
    this.#damaged++;
    let kept = "";
    try {
      const where = await this.#inTime(this.#ports.store.setAside?.(map));
      if (where !== undefined) kept = `; it is kept at ${where}`;
    } catch {
      // The damage is reported, and the next snapshot replaces the file.
    }
    this.#report(`the snapshot of map ${map} ${what}${kept}`, error);
  }

  #report(message: string, cause?: unknown): void {
    const why = cause instanceof Error ? `: ${cause.message}` : "";
    this.#ports.trouble(new HearsayError("ERR_SNAPSHOT", `${message}${why}`, { cause }));
  }
}

/** The rows of these snapshots, the oldest first. Only the first can be intact, and so have a context. */
function contentsOf(...given: (DecodedSnapshot | undefined)[]): SavedContents | "none" {
  const snapshots = given.filter((one) => one !== undefined);
  if (snapshots[0] === undefined) return "none";
  const { context, floor } = snapshots[0];
  const encoded = {
    pages: snapshots.flatMap(({ pages }) => pages),
    rowCount: snapshots.reduce((sum, { rowCount }) => sum + rowCount, 0),
    weight: snapshots.reduce((sum, { weight }) => sum + weight, 0),
  };
  return { context, floor, rows: [], encoded };
}

/** Stands for the list of all snapshots. */
const ALL = "*";

function failureWords(map: string, act: "read" | "write"): string {
  if (map === ALL)
    return "the snapshots of maps cannot be read: the node leaves them unchanged and retries. Until then, other nodes lack them, and new maps with a policy may not start";
  return act === "read"
    ? `the snapshot of map ${map} cannot be read: the node leaves it unchanged and retries, and saves no new snapshot of the map until then`
    : `the snapshot of map ${map} cannot be written: the node tries again`;
}
