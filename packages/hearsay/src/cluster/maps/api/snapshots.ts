/**
 * Keeps snapshots of maps in a store that the user provides. A snapshot is read when its map is
 * opened, and written when the map has changed.
 *
 *     open ───▶ read ─┬▶ intact ──▶ loaded
 *                     ├▶ damaged ─▶ its intact part and the previous snapshot are loaded;
 *                     │             the file is set aside and reported
 *                     └▶ unreadable, too slow or too large
 *                                 ▶ reported and retried; the file is not replaced meanwhile
 *     change ─▶ write ─▶ failed ──▶ reported and retried
 *     close ──▶ delete
 *
 * No snapshot failure makes a map fail, because the other nodes have replicas of the map too.
 * @module
 */
import type { Crc32 } from "../../../core/codec/index.ts";
import type { ReportedSnapshot } from "../../diagnosis/api/index.ts";
import { HearsayError } from "../../../core/kernel/index.ts";
import type {
  MapSnapshots,
  MapStore,
  SavedContents,
  SnapshotRead,
} from "../../../gossip/maps/protocol/index.ts";
import type { ReplicaStorage } from "./replica-storage.ts";
import { NoCapacityError, SnapshotDecoder } from "./snapshot-decoder.ts";
import type { DecodedSnapshot } from "./snapshot-decoder.ts";
import { SnapshotWriter } from "./snapshot-writer.ts";
import { causeOf } from "../../../runtime/events/lasting-troubles.ts";
import type { Lasting, ReportTrouble } from "../../../runtime/events/lasting-troubles.ts";

export interface SnapshotsDependencies {
  readonly storage: ReplicaStorage;
  readonly trouble: ReportTrouble;
  readonly wallMs: () => number;
  readonly crc32: Crc32 | undefined;
  /** The vote files of maps with a policy, which are on the same disk. @default there are none */
  readonly voteFiles?: {
    isKept(map: string): boolean;
    discard(map: string): void;
  };
  /** Calls back in a later event-loop iteration. */
  readonly nextTurn: (callback: () => void) => void;
}

/** Counters of a node's snapshots since the node was created. */
export interface SnapshotStats {
  /** The number of snapshots that were written. */
  readonly written: number;
  /** The number of reads and writes that have failed. */
  readonly failures: number;
  /** The number of damaged snapshots that were set aside. */
  readonly damaged: number;
  /** The number of maps whose snapshot currently cannot be read or written. */
  readonly failing: number;
}

/** The statistics of a node that keeps no snapshots. */
export const NO_SNAPSHOTS: SnapshotStats = { written: 0, failures: 0, damaged: 0, failing: 0 };

export class Snapshots implements MapSnapshots {
  readonly #dependencies: SnapshotsDependencies;
  /** The current snapshot failure of each map. */
  readonly #troubles = new Map<string, ReportedSnapshot>();
  readonly #decoder: SnapshotDecoder;
  readonly #writer: SnapshotWriter;
  readonly #storage: ReplicaStorage;
  #written = 0;
  #failures = 0;
  #damaged = 0;

  constructor(dependencies: SnapshotsDependencies) {
    this.#dependencies = dependencies;
    this.#storage = dependencies.storage;
    this.#decoder = new SnapshotDecoder(dependencies.crc32, dependencies.nextTurn);
    this.#writer = new SnapshotWriter(dependencies.storage.store, dependencies.crc32);
  }

  get stats(): SnapshotStats {
    const [written, failures, damaged] = [this.#written, this.#failures, this.#damaged];
    return { written, failures, damaged, failing: this.#troubles.size };
  }

  /** The failures of the maps whose snapshot currently cannot be read or written. */
  get troubles(): readonly ReportedSnapshot[] {
    return Array.from(this.#troubles.values(), (trouble) => ({ ...trouble }));
  }

  /** Whether no other node uses these snapshots. */
  get isExclusive(): boolean {
    return this.#storage.store.isExclusive === true;
  }

  /**
   * Resolves with the names of the maps that have snapshots, or with `undefined` if the list
   * currently cannot be read.
   */
  async maps(): Promise<readonly string[] | undefined> {
    try {
      const maps = await this.#storage.list();
      this.#troubles.delete(ALL);
      return maps;
    } catch (error) {
      this.#listingFailed(error);
      return undefined;
    }
  }

  /** Subscribes to the startup scan. See `ReplicaStorage.scan`. */
  scan(listed: (maps: readonly string[]) => void, failed?: () => void): void {
    this.#storage.scan(
      (maps) => {
        this.#troubles.delete(ALL);
        listed(maps);
      },
      (error) => {
        this.#listingFailed(error);
        failed?.();
      },
    );
  }

  /**
   * Whether a snapshot is still needed after a hand-over, because its vote file is kept or because
   * other nodes share the snapshot store.
   */
  isNeeded(map: string): boolean {
    return (
      this.#storage.store.isExclusive === false ||
      this.#dependencies.voteFiles?.isKept(map) === true
    );
  }

  /**
   * Discards a map's vote file. Call this when the snapshot of a closing map will be deleted,
   * because the vote file must be deleted with it.
   */
  discardVotes(map: string): void {
    this.#dependencies.voteFiles?.discard(map);
  }

  /** Closes the store. Call this after the node has written its last snapshot. */
  async close(): Promise<void> {
    try {
      await this.#storage.close();
    } catch (error) {
      this.#report("the snapshot store cannot be closed", error);
    }
  }

  read(store: MapStore, done: (read: SnapshotRead) => void): void {
    const refused = (error: unknown): SnapshotRead => {
      if (!(error instanceof NoCapacityError)) throw error;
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
    void this.#storage.inOrder(store.name, () => this.#write(store).then(done));
  }

  delete(store: MapStore, done: () => void): void {
    void this.#storage.inOrder(store.name, () => this.#delete(store.name).then(done));
  }

  #listingFailed(error: unknown): void {
    if (!this.#storage.isStopped) this.#failed(ALL, "read", error);
  }

  /** Deletes a map's snapshot. The promise never rejects. */
  async #delete(map: string): Promise<void> {
    this.#troubles.delete(map);
    try {
      await this.#storage.store.delete?.(map);
    } catch (error) {
      this.#failures++;
      this.#report(`the snapshot of map ${map}, which is closed, cannot be deleted`, error);
    }
  }

  /** @throws NoCapacityError */
  async #read(store: MapStore): Promise<SnapshotRead> {
    const map = store.name;
    let bytes: Uint8Array | undefined;
    try {
      bytes = await this.#storage.read(map);
    } catch (error) {
      if (!this.#storage.isStopped) this.#failed(map, "read", error);
      return "unreadable";
    }
    if (bytes === undefined) return contentsOf(await this.#previous(store));
    let snapshot: DecodedSnapshot;
    try {
      snapshot = await this.#decoder.decode(store, bytes);
    } catch (error) {
      if (error instanceof NoCapacityError) throw error;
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

  /**
   * Reads the intact part of the previous snapshot. This step is optional, so other errors are
   * ignored.
   * @throws NoCapacityError
   */
  async #previous(store: MapStore): Promise<DecodedSnapshot | undefined> {
    try {
      const bytes = await this.#storage.inTime(this.#storage.store.readPrevious?.(store.name));
      if (bytes === undefined) return undefined;
      const snapshot = await this.#decoder.decode(store, bytes);
      return (snapshot.head?.of ?? store.name) === store.name ? snapshot : undefined;
    } catch (error) {
      if (error instanceof NoCapacityError) throw error;
      return undefined;
    }
  }

  /**
   * Writes a map's snapshot, and resolves with whether that succeeded. The promise never rejects.
   */
  async #write(store: MapStore): Promise<boolean> {
    const { name } = store;
    const writtenAtMs = Math.max(0, Math.floor(this.#dependencies.wallMs()));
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
    // The object identifies the episode, so it is kept until the map recovers.
    const trouble = Object.assign(this.#troubles.get(map) ?? {}, { map, act, reason });
    this.#troubles.set(map, trouble);
    // If listing the snapshots has failed for the same reason, that report covers all maps.
    if (map !== ALL && this.#troubles.get(ALL)?.reason === reason) return;
    this.#report(failureMessage(map, act), error, {
      kind: "maps",
      name: map,
      cause: `${map === ALL ? "list" : act} ${causeOf(error, map)}`,
      persists: () => this.#troubles.get(map) === trouble,
    });
  }

  async #setAside(map: string, what: string, error?: unknown): Promise<void> {
    this.#damaged++;
    let kept = "";
    try {
      const where = await this.#storage.inTime(this.#storage.store.setAside?.(map));
      if (where !== undefined) kept = `; it is kept at ${where}`;
    } catch {
      // Ignore the error: the damage is still reported, and the next snapshot replaces the file.
    }
    this.#report(`the snapshot of map ${map} ${what}${kept}`, error);
  }

  #report(message: string, cause?: unknown, lasting?: Lasting): void {
    const why = cause instanceof Error ? `: ${cause.message}` : "";
    const error = new HearsayError("ERR_SNAPSHOT", `${message}${why}`, { cause });
    this.#dependencies.trouble(error, lasting);
  }
}

/**
 * Combines the rows of these snapshots, which are given oldest first. Only the first snapshot can
 * be intact, so only it can have a causal context.
 */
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

/** The placeholder map name for the list of all snapshots. */
const ALL = "*";

function failureMessage(map: string, act: "read" | "write"): string {
  if (map === ALL)
    return "the snapshots of maps cannot be read: the node leaves them unchanged and retries. Until then, other nodes lack them, and new maps with a policy may not start";
  return act === "read"
    ? `the snapshot of map ${map} cannot be read: the node leaves it unchanged and retries, and saves no new snapshot of the map until then`
    : `the snapshot of map ${map} cannot be written: the node tries again`;
}
