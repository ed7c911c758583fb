/**
 * Lets one process at a time use a directory on Windows, where Node.js cannot put a socket into a directory.
 *
 *     listen on a pipe that is named after the directory ─┬─ the name is in use ─▶ give up
 *                                                         └─ held, until `release` or the end of the process
 *
 * Pipes belong to one machine or container, so it does not keep out the processes of another.
 * @module
 */
import crypto from "node:crypto";
import disk from "node:fs/promises";
import net from "node:net";
import type { Server } from "node:net";
import type { LockOutcome } from "./directory-lock.ts";

export class PipeLock {
  readonly #directory: string;
  readonly #prefix: string;
  #server: Server | undefined;

  /** `prefix` stands before the name of the pipe. */
  constructor(directory: string, prefix = "\\\\.\\pipe\\") {
    this.#directory = directory;
    this.#prefix = prefix;
  }

  /** Takes the lock if no other process has it. The directory exists. */
  async acquire(): Promise<LockOutcome> {
    if (this.#server !== undefined) return "held";
    const server = net.createServer((socket) => socket.destroy());
    try {
      const path = await this.#pipe();
      await new Promise<void>((resolve, reject) => {
        // Workers of `node:cluster` would otherwise share the pipe.
        server.on("error", reject).listen({ path, exclusive: true }, resolve);
      });
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === "EADDRINUSE" ? "taken" : "unguarded";
    }
    // The lock alone keeps no process alive.
    this.#server = server.unref();
    return "held";
  }

  release(): void {
    this.#server?.close();
    this.#server = undefined;
  }

  /** The same for all ways to spell the directory. */
  async #pipe(): Promise<string> {
    const directory = await disk.realpath(this.#directory);
    const hash = crypto.createHash("sha256").update(directory.toLowerCase());
    return `${this.#prefix}hearsay-${hash.digest("hex")}`;
  }
}
