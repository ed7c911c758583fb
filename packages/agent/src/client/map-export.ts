/**
 * `hearsay kv export`. The lines are parsed as an import parses them, so a successful export is
 * readable.
 * @module
 */
import { randomUUID } from "node:crypto";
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
    } else await save(file, download());
  } catch (error) {
    if (isReported(error) && !stop.aborted) throw error;
    const outcome = file === "-" ? "the output is incomplete" : `${file} was not written`;
    const why = stop.aborted ? "interrupted by a signal" : (error as Error).message;
    const message = `the export failed after ${keyCount(keys)}, and ${outcome}: ${why}`;
    throw new CommandError(printable(message), { cause: error });
  }
  stderr.write(`exported ${keyCount(keys)} from ${printable(map)}\n`);
}

/** Writes the backup atomically, so that an earlier backup is replaced only by a complete one. */
async function save(path: string, pieces: AsyncIterable<string>): Promise<void> {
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
    await rename(draft, file);
  } finally {
    await handle.close();
    await rm(draft, { force: true });
  }
}
