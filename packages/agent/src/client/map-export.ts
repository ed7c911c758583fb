/**
 * `hearsay kv export`. The lines are parsed as an import parses them, so a successful export is
 * readable.
 * @module
 */
import { randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { open, realpath, rename, rm, stat, writeFile } from "node:fs/promises";
import { CommandError, isReported, UsageError, written } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import { BACKUP_TYPE, readBackup } from "../files/backup-format.ts";
import { OWNER_ONLY } from "../files/replace-file.ts";
import { queryText, segment } from "./agent-client.ts";
import type { AgentClient } from "./agent-client.ts";
import { SILENT, watchedPieces } from "./event-source.ts";
import { keyCount, keyProgress } from "./progress.ts";

const WRITE_CHARS = 65_536;

/** @param file `-` for standard output */
export async function exportMap(
  agent: AgentClient,
  map: string,
  file: string,
  { stdout, stderr }: Terminal,
  stop: AbortSignal,
  allowMissingReplicas?: true,
): Promise<void> {
  const report = keyProgress(stderr, "exporting");
  let keys = 0;
  async function* download(): AsyncGenerator<string> {
    const path = `/v1/maps/${segment(map)}/export${queryText({ allowMissingReplicas })}`;
    const { body } = await agent.download(path, BACKUP_TYPE, stop);
    const giveUp = (): void => void body.destroy(new Error(`the agent ${SILENT}`));
    let piece = "";
    for await (const { text, content, warning } of readBackup(watchedPieces(body, giveUp))) {
      if (warning !== undefined) stderr.write(`hearsay: warning: ${warning}\n`);
      if (typeof content !== "string") report(++keys);
      piece += `${text}\n`;
      if (piece.length < WRITE_CHARS) continue;
      yield piece;
      piece = "";
    }
    yield piece;
  }
  try {
    if (file === "-") {
      for await (const piece of download()) {
        if (!(await written(stdout, piece))) throw new Error("cannot write the output");
      }
    } else await save(file, download(), () => keys === 0);
  } catch (error) {
    if (isReported(error) && !stop.aborted) throw error;
    const outcome = file === "-" ? "the output is incomplete" : `${file} was not written`;
    const why = stop.aborted ? "interrupted by a signal" : (error as Error).message;
    const message = `the export failed after ${keyCount(keys)}, and ${outcome}: ${why}`;
    throw new CommandError(printable(message), { cause: error });
  }
  stderr.write(`exported ${keyCount(keys)} from ${printable(map)}\n`);
}

/** Whether a file has keys. A file that cannot be read as a backup may have some. */
async function mayHaveKeys(file: string): Promise<boolean> {
  if (((await stat(file).catch(() => undefined))?.size ?? 0) === 0) return false;
  try {
    for await (const { content } of readBackup(createReadStream(file)))
      if (typeof content !== "string") return true;
    return false;
  } catch {
    return true;
  }
}

/**
 * Writes the backup atomically, so that an earlier backup is replaced only by a complete one.
 * @param isEmpty whether the backup has no keys, which is known after the last piece
 */
async function save(
  path: string,
  pieces: AsyncIterable<string>,
  isEmpty: () => boolean,
): Promise<void> {
  if ((await stat(path).catch(() => undefined))?.isFile() === false) {
    throw new UsageError(
      `${printable(path)} is not a regular file; omit it to use standard output`,
    );
  }
  const file = await realpath(path).catch(() => path);
  const draft = `${file}.${randomUUID()}.tmp`;
  const handle = await open(draft, "wx", OWNER_ONLY);
  try {
    await writeFile(handle, pieces);
    await handle.sync();
    await handle.close();
    if (isEmpty() && (await mayHaveKeys(file))) {
      throw new Error(
        "the map is empty, but the file is not; if the map should be empty, delete the file or export to another one",
      );
    }
    await rename(draft, file);
  } finally {
    await handle.close();
    await rm(draft, { force: true });
  }
}
