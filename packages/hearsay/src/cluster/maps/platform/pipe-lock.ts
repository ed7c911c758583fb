/**
 * A lock that lets one process at a time use a directory on Windows, where Node.js cannot create a
 * socket in a directory.
 *
 *     listen on a pipe that is named after the directory
 *         ├─ the name is in use ─▶ give up
 *         └─ otherwise ─▶ hold the lock until `release`, or until the process exits
 *
 * Pipes are local to one machine or container, so the lock does not exclude processes on other
 * machines or in other containers.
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

  /** `prefix` is prepended to the name of the pipe. */
  constructor(directory: string, prefix = "\\\\.\\pipe\\") {
    this.#directory = directory;
    this.#prefix = prefix;
  }

  /** Acquires the lock if no other process holds it. The directory must exist. */
  async acquire(): Promise<LockOutcome> {
    if (this.#server !== undefined) return "held";
    const server = net.createServer((socket) => socket.destroy());
    try {
      const path = await this.#pipe();
      await new Promise<void>((resolve, reject) => {
        // Without `exclusive`, the workers of `node:cluster` would share the pipe.
        server.on("error", reject).listen({ path, exclusive: true }, resolve);
      });
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === "EADDRINUSE" ? "taken" : "unguarded";
    }
    // The lock must not keep the process alive.
    this.#server = server.unref();
    return "held";
  }

  release(): void {
    this.#server?.close();
    this.#server = undefined;
  }

  /** Returns the pipe's name, which is the same however the directory's path is spelled. */
  async #pipe(): Promise<string> {
    const directory = await disk.realpath(this.#directory);
    const hash = crypto.createHash("sha256").update(directory.toLowerCase());
    return `${this.#prefix}hearsay-${hash.digest("hex")}`;
  }
}
