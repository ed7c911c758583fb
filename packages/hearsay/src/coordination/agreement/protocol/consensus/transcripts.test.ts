/**
 * Each file in `transcripts/` shows one rule of consensus. `test/transcript.ts` lists the commands.
 * Vitest's `--update` rewrites the output; check the difference against the file's comments.
 */
import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { playTranscript } from "../test/transcript.ts";

const FOLDER = new URL("transcripts/", import.meta.url);

test.each(readdirSync(FOLDER))("%s", async (name) => {
  const file = fileURLToPath(new URL(name, FOLDER));
  await expect(playTranscript(readFileSync(file, "utf8"))).toMatchFileSnapshot(file);
});
