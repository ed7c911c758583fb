/**
 * Warns when a Vitest test file gets the default node of an earlier file, which happens with
 * `isolate: false`.
 *
 * Unlike under Jest, the node cannot be stopped or replaced between files, because Vitest also
 * keeps the application's modules, which refer to the node.
 * @see docs/guides/development.md
 * @module
 */
import type { HearsayNode } from "../node.ts";

/**
 * The test file during which each default node was created. The entry is removed once the node has
 * caused a warning.
 */
const files = new WeakMap<HearsayNode, string>();

export function noteTestFile(node: HearsayNode): void {
  const file = currentFile();
  if (file !== undefined) files.set(node, file);
}

export function warnOfEarlierTestFile(node: HearsayNode | undefined): void {
  if (node === undefined) return;
  const [earlier, current] = [files.get(node), currentFile()];
  if (earlier === undefined || current === undefined || earlier === current) return;
  files.delete(node);
  const message = `the test file ${earlier} has left the default node open, and Vitest runs without isolation, so ${current} gets the same node with its data and jobs. Enable Vitest's option isolate, or call await sharedNode().close() in afterAll`;
  process.emitWarning(message, { type: "HearsayWarning", code: "ERR_STATE" });
}

/**
 * `VITEST_WORKER_ID` cannot identify the file, because a single worker runs all files under one id.
 */
function currentFile(): string | undefined {
  return (Reflect.get(globalThis, "__vitest_worker__") as { filepath?: string } | undefined)
    ?.filepath;
}
