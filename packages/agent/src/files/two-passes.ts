/**
 * Reads an input twice, in bounded memory. The first pass copies a pipe to a temporary file.
 * @module
 */
import { randomUUID } from "node:crypto";
import { open, unlink } from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Input } from "@hearsay/terminal";
import { OWNER_ONLY } from "./replace-file.ts";

const READ_BYTES = 65_536;

export class TwoPasses {
  #file: FileHandle | undefined;
  #copy: FileHandle | undefined;

  /** @param source a path or a stream */
  async *first(source: string | Input): AsyncGenerator<Uint8Array> {
    if (typeof source !== "string") return yield* this.#copying(source);
    const file = (this.#file = await open(source));
    yield* (await file.stat()).isFile() ? read(file, 0) : this.#copying(read(file, null));
  }

  /** Reads the input again. Call this method only after the first pass has finished. */
  second(): AsyncGenerator<Uint8Array> {
    return read((this.#copy ?? this.#file) as FileHandle, 0);
  }

  async close(): Promise<void> {
    await Promise.all([this.#file?.close(), this.#copy?.close()]);
  }

  async *#copying(input: Input): AsyncGenerator<Uint8Array> {
    const path = join(tmpdir(), `hearsay-${randomUUID()}`);
    this.#copy = await open(path, "wx+", OWNER_ONLY).catch(cannotCopy);
    // Unlink the copy at once, so that it disappears even if the process is killed.
    await unlink(path);
    for await (const piece of input) {
      await this.#copy.appendFile(piece).catch(cannotCopy);
      yield typeof piece === "string" ? Buffer.from(piece) : piece;
    }
  }
}

function cannotCopy(cause: NodeJS.ErrnoException): never {
  const advice = "set TMPDIR to a writable folder with enough room, or pass the name of a file";
  throw new Error(`cannot keep a temporary copy in ${tmpdir()} (${cause.code}); ${advice}`, {
    cause,
  });
}

/** @param start `null` for a pipe, which has no positions */
async function* read(file: FileHandle, start: 0 | null): AsyncGenerator<Uint8Array> {
  for (let position: number | null = start; ;) {
    const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(READ_BYTES), position });
    if (bytesRead === 0) return;
    if (position !== null) position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
