/**
 * The contract of a store for map snapshots, such as a directory, a bucket or a database.
 *
 *     map ── every few seconds if it has changed, and at stop ──▶ write, or appendSegment
 *     map ◀── once, at the next start ─────────────────────────── read
 *     map ── closed by the program, and another node has it ────▶ delete
 *
 * The parameter `map` is the name of the map in the cluster, such as `flags`. Other kinds of shared
 * value have a prefix, as in `~or~carts`, `~set~tags` and `~sum~hits`.
 *
 * The node verifies what it reads, so a store need not detect a damaged snapshot. A store should
 * replace a snapshot atomically. If the store fails, the node emits a `trouble` event and retries
 * at every interval. The node never replaces a snapshot that it could not read.
 * @module
 */

/**
 * Custom storage for the snapshots of maps, for the option `maps.snapshots`. A store should replace
 * a snapshot atomically. It does not need to detect damage, because the node verifies what it
 * reads.
 */
export interface SnapshotStore {
  /**
   * Whether only one node at a time uses this store, as with a local disk. Only then does the node
   * also save its votes in the store, which makes updates with a policy durable. Set it to `false`
   * for a store that several nodes share.
   * @default votes stay in memory, and the node reports that once
   */
  readonly isExclusive?: boolean;
  /**
   * Reads the snapshot of a map, and resolves with `undefined` if there is none. Rejects if the
   * snapshot cannot be read.
   */
  read(map: string): Promise<Uint8Array | undefined>;
  /**
   * Reads the snapshot that the last `write` replaced. The node calls it if the current snapshot is
   * damaged.
   * @default no previous snapshot is kept
   */
  readPrevious?(map: string): Promise<Uint8Array | undefined>;
  /**
   * Replaces the snapshot of a map. The iterator encodes each chunk on demand, so await I/O between
   * chunks to keep the event loop responsive.
   */
  write(map: string, pieces: Iterable<Uint8Array>): Promise<void>;
  /**
   * Appends the changes of a large map to its snapshot, and resolves with `true` when they are
   * durable. Resolves with `false`, and writes nothing, unless the snapshot has exactly `length`
   * bytes. A crash or an error may leave any prefix of the new bytes. Only used if `isExclusive` is
   * true.
   * @default each change rewrites the whole snapshot
   */
  appendSegment?(map: string, length: number, pieces: Iterable<Uint8Array>): Promise<boolean>;
  /** Lists the names of the maps that have a snapshot. */
  maps(): Promise<readonly string[]>;
  /**
   * Moves a snapshot that is damaged or has a newer format, so that the next `write` does not
   * overwrite it. Resolves with the new location, which the node reports to the user.
   * @default the next `write` overwrites the snapshot
   */
  setAside?(map: string): Promise<string>;
  /**
   * Deletes the current and the previous snapshot of a map, if they exist.
   * @default snapshots remain when a map is closed
   */
  delete?(map: string): Promise<void>;
  /** Called when the node has stopped, so that other processes may use the store. */
  close?(): Promise<void>;
}
