/**
 * The disk of a virtual machine. It outlives the processes that run on the machine.
 *
 *     disk.isFull = true       each write fails, as with ENOSPC
 *     disk.isDenied = true     each read and write fails, as with EACCES
 *     disk.delayMs = 500       each access takes this long
 *     disk.damage()            one bit of each file is flipped
 *     disk.undo()              the last write of each file is lost, as in a power failure
 *     disk.replace(files)      the files are replaced with an older copy or another machine's
 *
 * A write replaces a file atomically, so a process that is killed during a write leaves the old
 * file. A process that is killed while it appends to the snapshot of a large map leaves a random
 * prefix of the new bytes.
 * @module
 */
import type { Rng, SnapshotStore } from "../../../hearsay/src/core/kernel/index.ts";
import type { Timeline } from "../time/timeline.ts";
import { reportSettings } from "../timeline/fault-settings.ts";

/** The process that reads and writes. */
interface DiskUser {
  readonly isEnded: boolean;
  take(task: () => void): void;
}

/** The simulated disk of one machine, with fault injection. */
export class VirtualDisk {
  /** Whether writes fail with `ENOSPC`. */
  isFull = false;
  /** Whether reads and writes fail with `EACCES`. */
  isDenied = false;
  /** The milliseconds that each access takes. */
  delayMs = 1;
  readonly #files = new Map<string, Uint8Array>();
  /** The content of each file before its last write; `undefined` if there was no file. */
  readonly #former = new Map<string, Uint8Array | undefined>();
  /**
   * The accesses in flight. Each key is the function that interrupts an access, and its value is
   * the accessing process.
   */
  readonly #open = new Map<() => void, DiskUser>();
  readonly #timeline: Timeline;
  readonly #rng: Rng;
  readonly #onFault: (words: string) => void;

  constructor(timeline: Timeline, rng: Rng, onFault: (words: string) => void) {
    this.#onFault = onFault;
    reportSettings<VirtualDisk>(this, ["isFull", "isDenied", "delayMs"], onFault);
    this.#timeline = timeline;
    this.#rng = rng;
  }

  /** The paths of all files. A path consists of the directory and the name of the map. */
  get files(): string[] {
    return [...this.#files.keys()];
  }

  /** Flips one bit of a file. @param path @default every file */
  damage(path?: string): void {
    this.#onFault(`damage ${path ?? "all files"}`);
    for (const file of path === undefined ? this.files : [path]) {
      const bytes = this.#files.get(file)?.slice();
      if (bytes === undefined || bytes.length === 0) continue;
      const at = this.#rng.below(bytes.length);
      bytes[at] = (bytes[at] as number) ^ (1 << this.#rng.below(8));
      this.#files.set(file, bytes);
    }
  }

  /**
   * Restores the content that a file had before its last write. @param path @default every file
   */
  undo(path?: string): void {
    this.#onFault(`undo ${path ?? "all files"}`);
    for (const file of path === undefined ? this.files : [path]) {
      if (!this.#former.has(file)) continue;
      const bytes = this.#former.get(file);
      if (bytes === undefined) this.#files.delete(file);
      else this.#files.set(file, bytes);
      this.#former.delete(file);
    }
  }

  /** Returns a copy of all files, for `replace`. */
  copy(): ReadonlyMap<string, Uint8Array> {
    return new Map(this.#files);
  }

  /**
   * Replaces all files with a copy of this disk or of another disk.
   * @param files @default no files, as on a new disk
   */
  replace(files: ReadonlyMap<string, Uint8Array> = new Map()): void {
    this.#onFault("replace");
    this.#files.clear();
    this.#former.clear();
    for (const [path, bytes] of files) this.#files.set(path, bytes);
  }

  /** Clears all faults. Damaged files stay damaged. */
  mend(): void {
    this.isFull = false;
    this.isDenied = false;
    this.delayMs = 1;
  }

  /** @internal Interrupts the accesses of a process that has exited. */
  release(user: DiskUser): void {
    for (const [end, owner] of this.#open) if (owner === user) end();
  }

  /** @internal Returns the snapshot store through which one process accesses a directory. */
  directory(name: string, user: DiskUser): SnapshotStore {
    const prefix = `${name}/`;
    return {
      isExclusive: true,
      maps: () => {
        return this.#access(user, () => {
          const own = this.files.filter((path) => path.startsWith(prefix));
          return own.map((path) => path.slice(prefix.length)).toSorted();
        });
      },
      read: (map) => this.#access(user, () => this.#files.get(prefix + map)?.slice()),
      readPrevious: (map) => {
        return this.#access(user, () => this.#files.get(previousOf(prefix + map))?.slice());
      },
      write: (map, pieces) => {
        const bytes = joined(pieces);
        return this.#access(user, () => {
          if (this.isFull) throw new Error("ENOSPC: no space left on the virtual disk");
          const previous = this.#files.get(prefix + map);
          if (previous !== undefined) this.#files.set(previousOf(prefix + map), previous);
          this.#put(prefix + map, bytes);
        });
      },
      appendSegment: (map, length, pieces) => {
        const bytes = joined(pieces);
        const append = (part: Uint8Array): boolean => {
          const old = this.#files.get(prefix + map);
          if (old?.length === length) this.#put(prefix + map, joined([old, part]));
          return old?.length === length;
        };
        const act = (): boolean => {
          if (this.isFull) throw new Error("ENOSPC: no space left on the virtual disk");
          return append(bytes);
        };
        return this.#access(user, act, () => {
          if (!this.isFull && !this.isDenied)
            append(bytes.subarray(0, this.#rng.below(bytes.length + 1)));
        });
      },
      delete: (map) => {
        return this.#access(user, () => {
          for (const path of [prefix + map, previousOf(prefix + map)]) {
            this.#files.delete(path);
            this.#former.delete(path);
          }
        });
      },
      setAside: (map) => {
        const aside = `damaged/${prefix}${map}`;
        return this.#access(user, () => {
          const bytes = this.#files.get(prefix + map);
          if (bytes !== undefined) this.#put(aside, bytes);
          this.#files.delete(prefix + map);
          this.#former.delete(prefix + map);
          return aside;
        });
      },
    };
  }

  #put(path: string, bytes: Uint8Array): void {
    this.#former.set(path, this.#files.get(path));
    this.#files.set(path, bytes);
  }

  /**
   * Performs `act` after the disk's delay. If the process exits first, the promise stays pending,
   * and `interrupt` applies the partial effect of the unfinished access.
   */
  #access<T>(user: DiskUser, act: () => T, interrupt?: () => void): Promise<T> {
    return new Promise((resolve, reject) => {
      if (user.isEnded) return;
      const end = (): void => {
        this.#open.delete(end);
        interrupt?.();
      };
      this.#open.set(end, user);
      const task = (): void => {
        this.#open.delete(end);
        try {
          if (this.isDenied) throw new Error("EACCES: the virtual disk denies access");
          resolve(act());
        } catch (error) {
          reject(error);
        }
      };
      this.#timeline.after(this.delayMs, { due: () => user.take(task) });
    });
  }
}

function previousOf(path: string): string {
  return `previous/${path}`;
}

function joined(pieces: Iterable<Uint8Array>): Uint8Array {
  const all = Array.from(pieces, (piece) => piece.slice());
  const bytes = new Uint8Array(all.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of all) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}
