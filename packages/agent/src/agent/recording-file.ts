/**
 * Writes an agent's recording to two files, so that a complete recording is always available for
 * replay.
 *
 *     FILE        the recording that is being written
 *     FILE.old    the previous recording, which may come from an earlier agent process
 *     FILE.new    the next recording, until its initial state is on disk; then FILE is
 *                 renamed to FILE.old, and FILE.new to FILE
 *
 * Lines are written at the end of each event-loop iteration, so a killed process loses at most the
 * lines of one iteration. A disk error ends the recording, but does not stop the node.
 * @module
 */
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import type { RecordingSink } from "hearsay/recording";

/**
 * The number of characters of a recording that are buffered in memory. Beyond the limit, the buffer
 * is written to the file immediately.
 */
const MAX_WAITING_CHARS = 1 << 20;

/** Only the agent's user may read the file, because it contains the cluster's messages. */
const MODE = 0o600;

export class RecordingFile implements RecordingSink {
  readonly #path: string;
  readonly #onError: (error: Error) => void;
  #fd: number | undefined;
  /** Whether the next `write` begins a new recording. */
  #begins = false;
  #isClosed = false;
  #waiting: string[] = [];
  #waitingChars = 0;
  #timer: NodeJS.Immediate | undefined;

  /**
   * @param onError called once, when the recording ends because it cannot be written
   * @throws the system error if no file can be created at `path`
   */
  constructor(path: string, onError: (error: Error) => void) {
    this.#path = path;
    this.#onError = onError;
    const why = whyNoRecording(path);
    if (why !== undefined) throw new Error(why);
    // An earlier agent was killed between the two renames, so FILE.new is its latest recording.
    if (!existsSync(path) && existsSync(this.#next)) renameSync(this.#next, path);
    closeSync(openSync(this.#next, "w", MODE));
    rmSync(this.#next);
    process.on("exit", this.#flush);
  }

  begin(): void {
    this.#flush();
    this.#begins = true;
  }

  write(text: string): void {
    if (this.#isClosed) return;
    if (this.#begins) return this.#attempt(() => this.#rotate(text));
    this.#waiting.push(text);
    this.#waitingChars += text.length;
    if (this.#waitingChars > MAX_WAITING_CHARS) this.#flush();
    else this.#timer ??= setImmediate(this.#flush);
  }

  /** Flushes the buffer and ends the recording. */
  close(): void {
    this.#flush();
    this.#end();
  }

  get #next(): string {
    return `${this.#path}.new`;
  }

  /** Replaces the full file with a new one. `text` is the state from which a replay starts. */
  #rotate(text: string): void {
    const fd = openSync(this.#next, "w", MODE);
    const full = this.#fd;
    this.#fd = fd;
    this.#begins = false;
    if (full !== undefined) closeSync(full);
    writeAll(fd, text);
    fsyncSync(fd);
    if (existsSync(this.#path)) renameSync(this.#path, `${this.#path}.old`);
    renameSync(this.#next, this.#path);
  }

  readonly #flush = (): void => {
    clearImmediate(this.#timer);
    this.#timer = undefined;
    const text = this.#waiting.join("");
    this.#waiting = [];
    this.#waitingChars = 0;
    const fd = this.#fd;
    if (text !== "" && fd !== undefined) this.#attempt(() => writeAll(fd, text));
  };

  #attempt(act: () => void): void {
    try {
      act();
    } catch (error) {
      this.#end();
      this.#onError(error as Error);
    }
  }

  #end(): void {
    this.#isClosed = true;
    process.off("exit", this.#flush);
    const fd = this.#fd;
    this.#fd = undefined;
    if (fd !== undefined) closeSync(fd);
  }
}

/**
 * Returns why a path is unsuitable for a recording. A directory or a device is rejected because it
 * would be renamed to FILE.old.
 */
export function whyNoRecording(path: string): string | undefined {
  const isOther = existsSync(path) && !statSync(path).isFile();
  return isOther ? "the path is a directory or a device; name a file" : undefined;
}

/** Loops until all bytes are written, because a write can be partial. */
function writeAll(fd: number, text: string): void {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at);
}
