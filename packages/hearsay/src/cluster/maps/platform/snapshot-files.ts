/**
 * Stores the snapshots of maps as files in a directory, with one snapshot file for each map.
 *
 *     flags.map              the snapshot; for a large map, the log is appended to it
 *     flags.map.previous     the previous snapshot
 *     flags.map.4711-1.new   the next snapshot, which is renamed to flags.map once it is on disk
 *     flags.map.damaged      a damaged snapshot, kept for manual inspection
 *     .lock-1a2b3c4d5e6f     the socket of the process that uses the directory (not on Windows)
 *
 * A crash in the middle of a write leaves an intact snapshot, and the next start removes the
 * temporary file. The files are readable only by their owner.
 * @module
 */
import disk from "node:fs/promises";
import { constants } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { HearsayError, HOUR_MS, optionError } from "../../../core/kernel/index.ts";
import type { SnapshotStore } from "../../../core/kernel/index.ts";
import { noop } from "../../../runtime/noop.ts";
import { DirectoryLock } from "./directory-lock.ts";
import { escapeCapitals } from "./snapshot-names-0.2.ts";
import { PipeLock } from "./pipe-lock.ts";
import { fileOf, mapOfFile, previousOf } from "./snapshot-names.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";

const OWNER_ONLY = 0o600;
/**
 * Without a lock, only temporary files older than this are removed, because a newer file may belong
 * to another process. No write takes an hour.
 */
const ABANDONED_MS = HOUR_MS;
/**
 * Pieces are combined into fewer, larger writes, but the size is limited because encoding blocks
 * the event loop. The first writes are small, because V8 has not compiled the encoder yet.
 */
const WRITE_BYTES = { first: 1 << 14, most: 1 << 17 } as const;

export class SnapshotFiles implements SnapshotStore {
  readonly directory: string;
  /** Always true, because a lock keeps other processes out of the directory. */
  readonly isExclusive: boolean = true;
  readonly #lock: DirectoryLock | PipeLock;
  readonly #foldsCase: boolean;
  #writes = 0;
  #hasWarned = false;
  /** Whether this process holds the directory's lock. */
  #isReady = false;
  #preparing: Promise<void> | undefined;

  /**
   * @param foldsCase Whether the file system may treat `Flags` and `flags` as the same name.
   * @default true on macOS and Windows
   * @throws HearsayError `ERR_OPTION`
   */
  constructor(
    directory: string,
    foldsCase: boolean = /^(?:darwin|win32)$/u.test(process.platform),
  ) {
    this.#foldsCase = foldsCase;
    if (typeof directory !== "string" || directory === "") {
      throw optionError("snapshots", "the path of a directory", directory);
    }
    this.directory = directory;
    this.#lock =
      process.platform === "win32" ? new PipeLock(directory) : new DirectoryLock(directory);
  }

  async maps(): Promise<string[]> {
    await this.#prepare();
    const files = await disk.readdir(this.directory);
    return [...new Set(files.flatMap((file) => mapOfFile(file) ?? []))].toSorted();
  }

  async read(map: string): Promise<Uint8Array | undefined> {
    return this.#read(this.#path(map));
  }

  async readPrevious(map: string): Promise<Uint8Array | undefined> {
    return this.#read(previousOf(this.#path(map)));
  }

  async write(map: string, pieces: Iterable<Uint8Array>): Promise<void> {
    await this.#prepare();
    // The directory may have been removed, and the lock with it.
    if (!(await exists(this.directory))) {
      this.#release();
      await this.#prepare();
    }
    const path = this.#path(map);
    const temporary = `${path}.${process.pid}-${++this.#writes}.new`;
    try {
      const file = await disk.open(temporary, writeFlags(constants.O_EXCL), OWNER_ONLY);
      try {
        await writeAll(file, pieces);
        await this.#flush(() => file.sync());
      } finally {
        await file.close();
      }
      if (await exists(path)) await disk.rename(path, previousOf(path));
      await disk.rename(temporary, path);
    } catch (error) {
      await disk.rm(temporary, { force: true }).catch(noop);
      throw error;
    }
    await this.#syncDirectory();
  }

  async appendSegment(map: string, length: number, pieces: Iterable<Uint8Array>): Promise<boolean> {
    // Do not bypass an overridden `write`, because a subclass may transform or copy what it writes.
    if (this.write !== SnapshotFiles.prototype.write) return false;
    await this.#prepare();
    const path = this.#path(map);
    // Without the lock, another process may be appending to the same file.
    if (!this.#isReady || !(await exists(path))) return false;
    const file = await disk.open(path, writeFlags(constants.O_APPEND), OWNER_ONLY);
    try {
      if ((await file.stat()).size !== length) return false;
      await writeAll(file, pieces);
      await this.#flush(() => file.datasync());
      return true;
    } catch (error) {
      // Remove the partial segment, so that the next attempt can append too. Appending needs less
      // disk space than a rewrite.
      await file.truncate(length).catch(noop);
      throw error;
    } finally {
      await file.close();
    }
  }

  async setAside(map: string): Promise<string> {
    const path = this.#path(map);
    const aside = `${path}.damaged`;
    await disk.rename(path, aside);
    return aside;
  }

  async delete(map: string): Promise<void> {
    await this.#prepare();
    const path = this.#path(map);
    // Delete the previous snapshot first, so that a crash in between cannot bring back its
    // contents.
    await disk.rm(previousOf(path), { force: true });
    await disk.rm(path, { force: true });
    await this.#syncDirectory();
  }

  async close(): Promise<void> {
    await this.#preparing?.catch(noop);
    this.#release();
  }

  async #read(path: string): Promise<Uint8Array | undefined> {
    await this.#prepare();
    try {
      return await disk.readFile(path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw error;
    }
  }

  /**
   * Creates the directory, acquires its lock, and removes the partial files that a crash has left.
   */
  async #prepare(): Promise<void> {
    if (this.#isReady) return;
    this.#preparing ??= this.#takeDirectory().finally(() => (this.#preparing = undefined));
    await this.#preparing;
  }

  async #takeDirectory(): Promise<void> {
    await disk.mkdir(this.directory, { recursive: true });
    const outcome = await this.#lock.acquire();
    if (outcome === "taken") {
      const message = `another process keeps its snapshots in ${this.directory}; give each process a directory of its own`;
      throw new HearsayError("ERR_SNAPSHOT", message, { received: "taken" });
    }
    this.#isReady = outcome === "held";
    const oldest = outcome === "held" ? Infinity : realTime.wallMs() - ABANDONED_MS;
    for (const file of await disk.readdir(this.directory)) {
      const path = join(this.directory, file);
      if (TEMPORARY_FILE.test(file) && (await disk.stat(path)).mtimeMs < oldest)
        await disk.rm(path, { force: true }).catch(noop);
      else if (this.#foldsCase) await escapeCapitals(this.directory, file);
    }
  }

  #release(): void {
    this.#isReady = false;
    this.#lock.release();
  }

  #path(map: string): string {
    return join(this.directory, fileOf(map, this.#foldsCase));
  }

  /**
   * Calls `sync`, and warns once if that is denied, because the permission model of Node.js 26
   * disables `fsync`. `writeFlags` provides a substitute for files, but there is none for
   * directories.
   */
  async #flush(sync: () => Promise<void>): Promise<void> {
    try {
      await sync();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_ACCESS_DENIED") throw error;
      if (this.#hasWarned) return;
      this.#hasWarned = true;
      const message = `the permission model of Node.js disables fsync, so a power failure can undo the latest snapshots and votes in ${this.directory}. A crash of the process cannot. For full durability, use a database or run without --permission`;
      process.emitWarning(message, { type: "HearsayWarning", code: "ERR_SNAPSHOT" });
    }
  }

  /**
   * Makes a rename survive a power cut. Errors are ignored: not all file systems support this, and
   * the snapshot is intact either way.
   */
  async #syncDirectory(): Promise<void> {
    const directory = await disk.open(this.directory, "r").catch(() => undefined);
    if (directory !== undefined) await this.#flush(() => directory.sync()).catch(noop);
    await directory?.close();
  }
}

const TEMPORARY_FILE = /\.map\.\d+-\d+\.new$/u;

/** With `O_SYNC`, a file is on the disk before its rename, even where `fsync` is disabled. */
function writeFlags(mode: number): number {
  const sync = process.permission === undefined ? 0 : constants.O_SYNC;
  return constants.O_WRONLY | constants.O_CREAT | mode | sync;
}

async function exists(path: string): Promise<boolean> {
  try {
    await disk.access(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

async function writeAll(file: FileHandle, pieces: Iterable<Uint8Array>): Promise<void> {
  let gathered: Uint8Array[] = [];
  let bytes = 0;
  let written = 0;
  const flush = async (): Promise<void> => {
    if (bytes > 0) await file.writeFile(Buffer.concat(gathered));
    gathered = [];
    written += bytes;
    bytes = 0;
  };
  for (const piece of pieces) {
    gathered.push(piece);
    bytes += piece.length;
    if (bytes >= Math.min(WRITE_BYTES.first + written / 16, WRITE_BYTES.most)) await flush();
  }
  await flush();
}
