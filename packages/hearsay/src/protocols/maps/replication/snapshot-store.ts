/**
 * The contract of a place for snapshots of maps: a directory, a bucket, a database.
 *
 *     map ── every few seconds if it has changed, and at stop ──▶ write, or appendSegment
 *     map ◀── once, at the next start ─────────────────────────── read
 *     map ── closed by the program, and another node has it ────▶ delete
 *
 * `map` is the name of the map in the cluster: `flags`, and for other kinds `~or~carts`, `~set~tags`, `~sum~hits`.
 *
 * The node checks what it reads, so a store need not detect a damaged snapshot. A store should replace a snapshot as a
 * whole or not at all. The node reports an error of the store as trouble, and tries again at every interval. It never
 * replaces a snapshot that it could not read.
 * @module
 */

export interface SnapshotStore {
  /**
   * Whether only one node at a time uses this store, as with a disk of its own. Only then does the node also store its votes here, which
   * makes updates with a policy durable. Set `false` for a store that several nodes share.
   * @default votes stay in memory, and the node reports that once
   */
  readonly isExclusive?: boolean;
  /** The snapshot of a map; `undefined` if there is none. Rejects if it cannot be read. */
  read(map: string): Promise<Uint8Array | undefined>;
  /** The snapshot that the last `write` has replaced. It is read when the present one is damaged. @default none is kept */
  readPrevious?(map: string): Promise<Uint8Array | undefined>;
  /** Replaces the snapshot of a map. Each piece is made when the iterator asks for it, so await I/O between pieces to keep the event loop responsive. */
  write(map: string, pieces: Iterable<Uint8Array>): Promise<void>;
  /**
   * Appends the changes of a large map to its snapshot, and resolves with `true` when they are durable. Resolves with `false`, and writes
   * nothing, unless the snapshot has exactly `length` bytes. A crash or an error may leave any prefix of the new bytes. Only used if
   * `isExclusive` is true. @default each change rewrites the whole snapshot
   */
  appendSegment?(map: string, length: number, pieces: Iterable<Uint8Array>): Promise<boolean>;
  /** The maps that have a snapshot. */
  maps(): Promise<readonly string[]>;
  /**
   * Moves a snapshot that is damaged, or of a newer format, to where the next `write` does not replace it. Returns that
   * place for the report to the user. @default the next `write` replaces it
   */
  setAside?(map: string): Promise<string>;
  /** Deletes the snapshot of a map and the one before it, if there are any. @default they stay when a program closes a map */
  delete?(map: string): Promise<void>;
  /** The node has stopped: other processes may use the store. */
  close?(): Promise<void>;
}
