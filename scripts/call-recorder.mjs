/**
 * Records which functions of the TypeScript sources this process calls, for
 * `checks/rules/uncalled.mjs`.
 *
 * Vitest's own coverage needs its module runner, which would require a second, slower run of all
 * simulations. This recorder measures the regular test run instead.
 * @module
 */
import { appendFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { join } from "node:path";

/**
 * A function, identified by its offset in the compiled module.
 * @typedef {[url: string, offset: number, name: string, isCalled: boolean]} CallRecord
 */

const session = new Session();
session.connect();
await session.post("Profiler.enable");
await session.post("Profiler.startPreciseCoverage", { callCount: false, detailed: false });

/**
 * For each function that has already been written to the file, whether it was recorded as called.
 * @type {Map<string, boolean>}
 */
const saved = new Map();

/**
 * Appends the new records to this process's file in `folder`, one line of JSON each.
 * @param {string} folder
 * @returns {Promise<void>}
 */
export async function saveCalls(folder) {
  const { result } = await session.post("Profiler.takePreciseCoverage");
  let lines = "";
  for (const { url, functions } of result) {
    if (!url.startsWith("file:") || !url.endsWith(".ts")) continue;
    for (const { functionName, ranges } of functions) {
      const [whole] = ranges;
      if (whole === undefined) continue;
      const key = `${url} ${whole.startOffset} ${functionName}`;
      const isCalled = whole.count > 0;
      if (saved.get(key) === true || saved.get(key) === isCalled) continue;
      saved.set(key, isCalled);
      lines += `${JSON.stringify([url, whole.startOffset, functionName, isCalled])}\n`;
    }
  }
  appendFileSync(join(folder, `${process.pid}.jsonl`), lines);
}
