/**
 * The file in which a voter keeps its votes and its replicated state. It is stored with the
 * snapshots of maps, and contains `state` followed by its CRC-32.
 *
 * Invariant: the file contains everything that the node has promised. A failed write is retried,
 * and the node does not vote until the write succeeds. A write never replaces a state that this
 * process has not read, because such a state belongs to an earlier process or to another process
 * that shares the store.
 * @see docs/protocols/agreement.md#vote-files
 * @module
 */
import { encodeUtf8 } from "../../../core/codec/index.ts";
import type { Crc32 } from "../../../core/codec/index.ts";
import { describeThrown, HearsayError } from "../../../core/kernel/index.ts";
import type { SnapshotStore } from "../../../core/kernel/index.ts";
import type { ReplicaStorage } from "../../../cluster/maps/api/replica-storage.ts";
import { storedRingName } from "../protocol/index.ts";
import { noop } from "../../../runtime/noop.ts";
import { causeOf } from "../../../runtime/events/lasting-troubles.ts";
import type { Lasting, ReportTrouble } from "../../../runtime/events/lasting-troubles.ts";

/**
 * The callbacks of a write. `failed` is called after each failed attempt, and either `saved` or
 * `found` ends the write.
 */
export interface WriteOutcomes {
  saved(): void;
  failed(): void;
  /**
   * Called instead of `saved` if the file was unreadable at first, and turns out to contain this
   * state of an earlier process. Nothing was written.
   */
  found(state: Uint8Array): void;
}

const FILE_PREFIX = "~ring~";
const CHECKSUM_BYTES = 4;

const BLOCKS = "Until it is read, no node can start a new map with a policy";

/** Decides whether the votes of a node go into its snapshot store. */
export class VoterFiles {
  readonly #storage: ReplicaStorage | undefined;
  readonly #trouble: ReportTrouble;
  #hasReported = false;

  constructor(storage: ReplicaStorage | undefined, trouble: ReportTrouble) {
    this.#storage = storage;
    this.#trouble = trouble;
  }

  /** Whether the node keeps its votes in its snapshot store, or may have done so before. */
  get areUsed(): boolean {
    return this.#storage?.store.isExclusive === true;
  }

  /**
   * Reads all vote files, and retries until that succeeds or `end` is called.
   * @param onKnown Called once this node has no unread votes, because all files have been read or
   * another process has locked the directory.
   */
  readAll(found: (ring: string, state: Uint8Array) => void, onKnown: () => void): void {
    const storage = this.#storage;
    if (storage === undefined) return;
    const read = async (name: string): Promise<void> => {
      let isRead = false;
      const bytes = await storage.retry(
        () => storage.read(name, () => readLatest(storage.store, name)),
        (error) => this.#reportFailure(name, error, () => !isRead),
      );
      isRead = true;
      if (bytes === undefined) return;
      const state = intactStateOf(bytes, storage.crc32);
      const ring = state && storedRingName(state);
      if (state === undefined)
        this.#report(
          `the vote file ${name} is damaged. Check the disk. Its votes are lost, and so may be the latest updates`,
        );
      else if (ring !== undefined) found(ring, state);
    };
    storage.scan(
      (names) => {
        const files = names.filter((name) => name.startsWith(FILE_PREFIX));
        void Promise.all(files.map(read)).then(onKnown);
      },
      // `Snapshots` reports the failure.
      (error) => {
        if (isTaken(error)) onKnown();
      },
    );
  }

  end(): void {
    this.#storage?.stop();
  }

  /** Returns the vote file of a ring, or `undefined` if the votes stay in memory. */
  open(ring: string): VoterFile | undefined {
    const storage = this.#storage;
    if (storage?.store.isExclusive === true) return new VoterFile(ring, storage, this.#trouble);
    if (storage === undefined || storage.store.isExclusive === false || this.#hasReported)
      return undefined;
    this.#hasReported = true;
    const message = `this node keeps its votes in ring ${ring} and all other rings in memory, because other nodes may share its snapshot store. A crash of most nodes can then lose the latest updates. Give the store the property isExclusive: true if only this node uses it, or false if it is shared`;
    const error = new HearsayError("ERR_SNAPSHOT", message, { option: "maps.snapshots" });
    void Promise.resolve().then(() => this.#trouble(error));
    return undefined;
  }

  #reportFailure(name: string, cause: unknown, persists: () => boolean): void {
    const message = `a vote file cannot be read (${describeThrown(cause).message}). Check the disk. The node retries every second. ${BLOCKS}`;
    this.#report(message, cause, {
      kind: "vote files",
      name,
      cause: causeOf(cause, name),
      persists,
    });
  }

  #report(message: string, cause?: unknown, lasting?: Lasting): void {
    this.#trouble(new HearsayError("ERR_SNAPSHOT", message, { cause }), lasting);
  }
}

export class VoterFile {
  readonly #ring: string;
  readonly #name: string;
  readonly #store: SnapshotStore;
  readonly #storage: ReplicaStorage;
  readonly #trouble: ReportTrouble;
  /**
   * The state that this process has last read or written. It is `undefined` until the file has been
   * read successfully.
   */
  #known: { readonly state: Uint8Array | undefined } | undefined;
  /**
   * The state of the latest write, which may have reached the file even if the write has failed.
   */
  #attempted: Uint8Array | undefined;
  #writes = 0;
  /** Identifies the current episode of failures, which ends when an access succeeds. */
  #failure: object | undefined;
  #isTaken = false;
  #isClosed = false;
  #cancel: () => void = noop;

  constructor(ring: string, storage: ReplicaStorage, trouble: ReportTrouble) {
    this.#ring = ring;
    // The file name is a hash, because a ring's name can be too long for a file name. The state
    // contains the full name, so it is never used for a different ring.
    const name = encodeUtf8(ring);
    const hashes = [name, name.toReversed()].map((bytes) => storage.crc32(bytes).toString(16));
    this.#name = `${FILE_PREFIX}${hashes.join("-")}`;
    this.#store = storage.store;
    this.#storage = storage;
    this.#trouble = trouble;
  }

  /**
   * Resolves with the stored state, or with `undefined` if there is no intact file or it currently
   * cannot be read.
   */
  read(): Promise<Uint8Array | undefined> {
    return this.#enqueue(async () => {
      try {
        if (this.#known !== undefined) return this.#known.state;
        this.#known = { state: await this.#load() };
        this.#failure = undefined;
      } catch (error) {
        this.#isTaken = isTaken(error);
        this.#failed("read", error);
      }
      return this.#known?.state;
    });
  }

  /**
   * Like `read`, but retries while the file is unreadable, until `end` is called. It does not retry
   * if another process has locked the directory.
   */
  async readPatiently(): Promise<Uint8Array | undefined> {
    const state = await this.read();
    if (this.#known !== undefined || this.#isTaken || this.#isClosed) return state;
    await new Promise<void>((resolve) => {
      this.#cancel = this.#storage.retryLater(resolve);
    });
    return this.readPatiently();
  }

  /** Deletes a file whose ring has ended. */
  delete(): void {
    void this.#enqueue(async () => {
      try {
        await this.#store.delete?.(this.#name);
      } catch (cause) {
        const message = `the file with this node's votes in ring ${this.#ring} is obsolete, but cannot be deleted (${describeThrown(cause).message})`;
        this.#trouble(new HearsayError("ERR_SNAPSHOT", message, { cause }));
      }
    });
  }

  /**
   * Deletes the file if `isObsolete` is true for its state, with no other access between the test
   * and the deletion. Reports a failure, and then resolves with `false`.
   */
  deleteIf(isObsolete: (state: Uint8Array) => boolean): Promise<boolean> {
    return this.#enqueue(async () => {
      try {
        const state = await this.#load();
        if (state !== undefined && isObsolete(state)) await this.#store.delete?.(this.#name);
        return true;
      } catch (cause) {
        this.#report(
          `cannot be cleaned up (${describeThrown(cause).message}). Check the disk`,
          cause,
        );
        return false;
      }
    });
  }

  /** Edits the state of a ring that is not open. A failure is reported, and not retried. */
  amend(edit: (state: Uint8Array) => Uint8Array | undefined): void {
    void this.#enqueue(async () => {
      try {
        const stored = await this.#load();
        const state = stored && edit(stored);
        if (state === undefined) return;
        this.#attempted = state;
        await this.#store.write(this.#name, [state, trailerOf(state, this.#storage.crc32)]);
        this.#known &&= { state };
      } catch (cause) {
        const then = "After a restart, this node may not know that its copy is outdated";
        this.#report(
          `cannot be updated (${describeThrown(cause).message}). ${then}. Check the disk`,
          cause,
        );
      }
    });
  }

  /** Writes the state. This supersedes an earlier write that is still being retried. */
  write(state: Uint8Array, outcomes: WriteOutcomes): void {
    const number = ++this.#writes;
    this.#cancel();
    void this.#enqueue(() => this.#write(state)).then((outcome) => {
      if (this.#isClosed || number !== this.#writes) return;
      if (outcome === "saved") return outcomes.saved();
      if (outcome !== "failed") return outcomes.found(outcome);
      this.#cancel = this.#storage.retryLater(() => this.write(state, outcomes));
      outcomes.failed();
    });
  }

  end(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  /** Runs `access` after the earlier accesses to the file. `access` must never reject. */
  #enqueue<T>(access: () => Promise<T>): Promise<T> {
    return this.#storage.inOrder(this.#name, access);
  }

  /**
   * Makes one attempt to write. If the file contains the unread state of an earlier process,
   * returns that state instead.
   */
  async #write(state: Uint8Array): Promise<"saved" | "failed" | Uint8Array> {
    try {
      const stored = await this.#load();
      if (this.#known === undefined) {
        this.#known = { state: stored };
        if (stored !== undefined) return stored;
      }
      const own = [this.#known.state, this.#attempted];
      if (stored !== undefined && !own.some((one) => isSame(one, stored))) {
        throw new Error(
          "another process has replaced it; give each process a directory or store of its own",
        );
      }
      if (this.#isClosed) return "failed";
      this.#known = { state: stored };
      this.#attempted = state;
      await this.#store.write(this.#name, [state, trailerOf(state, this.#storage.crc32)]);
    } catch (error) {
      this.#failed("written", error);
      return "failed";
    }
    this.#known = { state };
    this.#failure = undefined;
    return "saved";
  }

  /** Reads the state from the store, or returns `undefined` if there is no intact file. */
  async #load(): Promise<Uint8Array | undefined> {
    const bytes = await readLatest(this.#store, this.#name);
    if (bytes === undefined) return undefined;
    const state = intactStateOf(bytes, this.#storage.crc32);
    if (state === undefined && this.#known === undefined)
      this.#report("is damaged, so this node takes part as a new voter. Check the disk");
    return state;
  }

  #failed(act: "read" | "written", cause: unknown): void {
    const failure = (this.#failure ??= {});
    const why = describeThrown(cause).message;
    const then = "This node does not vote until the disk works again, and retries every second";
    this.#report(`cannot be ${act} (${why}). ${then}`, cause, {
      kind: "rings",
      name: this.#ring,
      cause: `${act} ${causeOf(cause, this.#name)}`,
      persists: () => !this.#isClosed && this.#failure === failure,
    });
  }

  #report(what: string, cause?: unknown, lasting?: Lasting): void {
    const message = `the file with this node's votes in ring ${this.#ring} ${what}`;
    if (!this.#isClosed)
      this.#trouble(new HearsayError("ERR_SNAPSHOT", message, { cause }), lasting);
  }
}

/**
 * Whether another process has locked the directory, and is therefore responsible for the votes in
 * it.
 */
function isTaken(error: unknown): boolean {
  return error instanceof HearsayError && error.received === "taken";
}

/**
 * Reads the file, or else its previous version. A crash during a write can leave only the previous
 * version, which then contains everything that was promised.
 */
async function readLatest(store: SnapshotStore, name: string): Promise<Uint8Array | undefined> {
  return (await store.read(name)) ?? (await store.readPrevious?.(name));
}

/** Returns the state without its checksum, or `undefined` if the file is damaged. */
function intactStateOf(bytes: Uint8Array, crc32: Crc32): Uint8Array | undefined {
  const state = bytes.subarray(0, Math.max(0, bytes.length - CHECKSUM_BYTES));
  return isSame(trailerOf(state, crc32), bytes.subarray(state.length)) ? state : undefined;
}

function isSame(one: Uint8Array | undefined, other: Uint8Array): boolean {
  if (one?.length !== other.length) return false;
  const [left, right] = [viewOf(one), viewOf(other)];
  // Each write compares the whole file, which can have megabytes, so compare four bytes at a time.
  let at = 0;
  while (at + 4 <= one.length && left.getInt32(at, true) === right.getInt32(at, true)) at += 4;
  while (at < one.length && one[at] === other[at]) at++;
  return at === one.length;
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

function trailerOf(state: Uint8Array, crc32: Crc32): Uint8Array {
  const trailer = new Uint8Array(CHECKSUM_BYTES);
  new DataView(trailer.buffer).setUint32(0, crc32(state));
  return trailer;
}
