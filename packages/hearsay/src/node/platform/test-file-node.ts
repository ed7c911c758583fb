/**
 * Warns when a test file of Vitest gets the default node of an earlier file, which happens with `isolate: false`.
 *
 * The node cannot be stopped or replaced between files as under Jest: Vitest also keeps the application's modules, which hold the node.
 * @see docs/guides/development.md
 * @module
 */
import type { HearsayNode } from "../node.ts";

/** The test file during which each default node was created, until the node has caused a warning. */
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

/** `VITEST_WORKER_ID` would not do: a single worker gets all files under one id. */
function currentFile(): string | undefined {
  return (Reflect.get(globalThis, "__vitest_worker__") as { filepath?: string } | undefined)
    ?.filepath;
}
