/**
 * A vitest setup file. If `HEARSAY_CALLS` names a folder, the function calls of each test file are
 * recorded there.
 * @module
 */
import { afterAll } from "vitest";

const folder = process.env["HEARSAY_CALLS"];
if (folder) {
  // This file runs again for each test file, but the recorder starts once in each process.
  const { saveCalls } = await import("./call-recorder.mjs");
  afterAll(() => saveCalls(folder));
}
