/**
 * A lock that lets one process at a time use a directory.
 *
 *     listen on a socket in the directory ─▶ query every other socket in it
 *         ├─ one holds the lock, or competes and has a lower name ─▶ give up
 *         └─ otherwise ─▶ hold the lock until `release`, or until the process exits
 *
 * The lock is a socket because the operating system closes it however the process exits. A PID file
 * could outlive its process, and PIDs repeat in containers. Node.js has no `flock`.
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

/**
 * The result of `acquire`. `unguarded` means that sockets do not work in this directory, so nothing
 * keeps other processes out.
 */
export type LockOutcome = "held" | "taken" | "unguarded";

type State = "choosing" | "held";

const PREFIX = ".lock-";
/**
 * The maximum size, in bytes, of a Unix socket's path. The smallest limit among operating systems
 * is 104.
 */
const MAX_PATH_BYTES = 100;
/**
 * A process that does not answer within this time is assumed to be paused, and keeps its lock. A
 * starting process is delayed by this long.
 */
const ANSWER_MS = RESPONSE_MS;
/**
 * The interval between two queries to a competing process that has not decided yet. Deciding takes
 * only a few local calls.
 */
const RETRY_MS = 20;

/**
 * The number of queries to one process that competes for a directory's lock. They take about two
 * seconds. If that process has not decided by then, it counts as the lock's holder, and the caller
 * tries again later.
 */
const MAX_QUESTIONS = 100;

export class DirectoryLock {
  readonly #directory: string;
  readonly #name: string;
  #server: Server | undefined;
  /**
   * An open handle on the directory. If the directory's path is too long for a socket, the handle
   * provides a short path under `/proc`.
   */
  #handle: FileHandle | undefined;
  /**
   * A symbolic link in the temporary directory, which provides the short path on systems without
   * `/proc`.
   */
  #link: string | undefined;
  readonly #hasProc: boolean;
  #state: State = "choosing";

  constructor(directory: string, hasProc: boolean = process.platform === "linux") {
    this.#hasProc = hasProc;
    // Socket names have the same length in all versions, so that the path of another process's
    // socket fits whenever this path fits.
    const suffix = hasProc ? "" : `p${process.pid}`;
    this.#name = PREFIX + crypto.randomBytes(6).toString("hex").slice(suffix.length) + suffix;
    this.#directory = directory;
  }

  /** Acquires the lock if no other process holds it. The directory must exist. */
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
    // Close the server first: that removes the socket file by its path, which may depend on the
    // handle or the link.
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
      // Without `exclusive`, the primary process would listen on behalf of a `node:cluster` worker.
      // `writableAll` is set because another user's process needs write permission to find out
      // whether the lock is stale.
      server.listen({ path: this.#path(this.#name), exclusive: true, writableAll: true }, resolve);
    });
    // The lock must not keep the process alive.
    server.unref();
  }

  async #others(): Promise<string[]> {
    const files = await disk.readdir(this.#directory);
    return files.filter((file) => file.startsWith(PREFIX) && file !== this.#name);
  }

  /**
   * Whether another process holds the lock or is about to win it. If two processes compete, the one
   * with the lower socket name wins.
   */
  async #yieldsTo(other: string): Promise<boolean> {
    for (let asked = 0; asked < MAX_QUESTIONS; asked++) {
      const state = await this.#ask(other);
      if (state === "gone") return false;
      if (state === "held" || (state === "choosing" && other < this.#name)) return true;
      await new Promise((resolve) => realTime.setTimeout(resolve, RETRY_MS));
    }
    return true;
  }

  /**
   * Queries the state of another process. `silent` means that the process was just closing its
   * socket, and should be asked again.
   */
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
      // A directory of version 0.3 or earlier can hold a socket that only another user may query.
      // The socket is almost always a leftover from an earlier process of that user.
      if (code === "EACCES" || code === "EPERM") return "gone";
      if (code === "ECONNREFUSED") {
        if (await this.#mayBePaused(other)) return "held";
        // The socket's process has exited without closing it. A failure to remove the file is
        // harmless, because no other socket ever has this name.
        await disk.rm(join(this.#directory, other), { force: true }).catch(noop);
        return "gone";
      }
    }
    if (answer === "" && !isPaused) return "silent";
    return answer === "choosing" ? "choosing" : "held";
  }

  /**
   * Whether the process behind a socket that refuses connections may only be paused. macOS and BSD
   * also refuse a connection if the backlog of a paused process is full, whereas Linux reports
   * `EAGAIN`. On macOS and BSD, a socket's name therefore ends with its process id. An id from
   * before the last boot is meaningless.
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
