/**
 * Lets one process at a time use a directory.
 *
 *     listen on a socket in the directory ─▶ ask each other socket there
 *                                               ├─ held, or a competitor with a lower name ─▶ give up
 *                                               └─ none ─▶ held, until `release` or the end of the process
 *
 * The system closes the socket however its process ends. A file with a process number could outlive its process, and in
 * containers the numbers repeat. Node.js has no `flock`.
 * @module
 */
import crypto from "node:crypto";
import fs from "node:fs";
import disk from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import net from "node:net";
import type { Server } from "node:net";
import os from "node:os";
import { join, resolve as resolvePath } from "node:path";
import { RESPONSE_MS } from "../../../core/kernel/index.ts";
import { noop } from "../../../runtime/noop.ts";
import { hasExited } from "../../../runtime/platform/host-process.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";

/** `unguarded`: sockets do not work in this directory, so nothing keeps other processes out. */
export type LockOutcome = "held" | "taken" | "unguarded";

type State = "choosing" | "held";

const PREFIX = ".lock-";
/** Bytes of a Unix socket's path. The smallest limit among operating systems is 104. */
const MAX_PATH_BYTES = 100;
/**
 * A process that does not answer in this time is paused, and keeps its lock. A start waits this
 * long.
 */
const ANSWER_MS = RESPONSE_MS;
/**
 * Time between two questions to a competitor that has not decided yet. Deciding takes only a few
 * local calls.
 */
const RETRY_MS = 20;

/**
 * Queries to one process that competes for a directory's lock, which take about two seconds. If
 * that process has not decided by then, it counts as the lock's holder, and the caller tries again
 * later.
 */
const MAX_QUESTIONS = 100;

export class DirectoryLock {
  readonly #directory: string;
  readonly #name: string;
  #server: Server | undefined;
  /** Keeps a short path to a directory with a long one. */
  #handle: FileHandle | undefined;
  /** The same where there is no `/proc`: a link in the temporary folder. */
  #link: string | undefined;
  readonly #hasProc: boolean;
  #state: State = "choosing";

  constructor(directory: string, hasProc: boolean = process.platform === "linux") {
    this.#hasProc = hasProc;
    // Names have the same length in all versions, so that another lock's path fits if this one does.
    const suffix = hasProc ? "" : `p${process.pid}`;
    this.#name = PREFIX + crypto.randomBytes(6).toString("hex").slice(suffix.length) + suffix;
    this.#directory = directory;
  }

  /** Takes the lock if no other process has it. The directory exists. */
  async acquire(): Promise<LockOutcome> {
    if (this.#state === "held") return "held";
    try {
      await this.#listen();
    } catch {
      this.release();
      return "unguarded";
    }
    for (const other of await this.#others()) {
      if (await this.#yieldsTo(other)) {
        this.release();
        return "taken";
      }
    }
    this.#state = "held";
    return "held";
  }

  release(): void {
    this.#state = "choosing";
    // Closing removes the socket's file, by its path.
    this.#server?.close();
    this.#server = undefined;
    this.#handle?.close().catch(noop);
    this.#handle = undefined;
    if (this.#link !== undefined) fs.rmSync(this.#link, { force: true });
    this.#link = undefined;
  }

  async #listen(): Promise<void> {
    if (Buffer.byteLength(join(this.#directory, this.#name)) > MAX_PATH_BYTES) {
      if (this.#hasProc) this.#handle = await disk.open(this.#directory, "r");
      else {
        this.#link = join(os.tmpdir(), `hearsay${this.#name}`);
        await disk.symlink(resolvePath(this.#directory), this.#link);
      }
    }
    const server = net.createServer((socket) => {
      socket.on("error", noop);
      socket.end(this.#state);
    });
    this.#server = server;
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      // In a worker of `node:cluster`, the primary process would otherwise listen.
      // A process of another user needs write permission to find out whether the lock is stale.
      server.listen({ path: this.#path(this.#name), exclusive: true, writableAll: true }, resolve);
    });
    // The lock alone keeps no process alive.
    server.unref();
  }

  async #others(): Promise<string[]> {
    const files = await disk.readdir(this.#directory);
    return files.filter((file) => file.startsWith(PREFIX) && file !== this.#name);
  }

  /** Whether another process has the lock, or gets it. Of two that compete, the lower name does. */
  async #yieldsTo(other: string): Promise<boolean> {
    for (let asked = 0; asked < MAX_QUESTIONS; asked++) {
      const state = await this.#ask(other);
      if (state === "gone") return false;
      if (state === "held" || (state === "choosing" && other < this.#name)) return true;
      await new Promise((resolve) => realTime.setTimeout(resolve, RETRY_MS));
    }
    return true;
  }

  /** `silent`: it was just closing its socket, so ask again. */
  async #ask(other: string): Promise<State | "gone" | "silent"> {
    const socket = net.connect(this.#path(other));
    let isPaused = false;
    socket.setTimeout(ANSWER_MS, () => {
      isPaused = true;
      socket.destroy();
    });
    let answer = "";
    try {
      for await (const chunk of socket.setEncoding("utf8")) answer += String(chunk);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === "ENOENT") return "gone";
      // Another user's socket of 0.3 or earlier cannot be asked. It is almost always left over from a run under that user.
      if (code === "EACCES" || code === "EPERM") return "gone";
      if (code === "ECONNREFUSED") {
        if (await this.#mayBePaused(other)) return "held";
        // Its process has exited without closing it. No other socket ever has this name, so it does no harm if it cannot be removed.
        await disk.rm(join(this.#directory, other), { force: true }).catch(noop);
        return "gone";
      }
    }
    if (answer === "" && !isPaused) return "silent";
    return answer === "choosing" ? "choosing" : "held";
  }

  /**
   * macOS and BSD also refuse a connection if the backlog of a paused process is full, whereas Linux reports `EAGAIN`. On those
   * systems, a socket's name ends with its process id. An id from before the last boot means nothing.
   */
  async #mayBePaused(other: string): Promise<boolean> {
    const pid = Number(/p(\d+)$/u.exec(other)?.[1] ?? 0);
    if (this.#hasProc || pid === 0 || hasExited(pid)) return false;
    const stats = await disk.stat(join(this.#directory, other)).catch(() => undefined);
    return stats !== undefined && stats.mtimeMs > realTime.wallMs() - os.uptime() * 1000;
  }

  #path(name: string): string {
    if (this.#handle === undefined) return join(this.#link ?? this.#directory, name);
    return `/proc/self/fd/${this.#handle.fd}/${name}`;
  }
}
