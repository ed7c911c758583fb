/**
 * `hearsay` as Node imports it: the same exports, but the protocols are loaded when the first node starts.
 * @see docs/decisions/0020-bundled-entry-points.md
 * @module
 */
import { nodePorts } from "../../node/index.ts";
import { checkNodeOptions, HearsayNode } from "../../runtime/index.ts";
import type { Engine, NodeOptions } from "../../runtime/index.ts";

export * from "../index.ts";
export { createDeferredNode as createNode };

async function engine(): Promise<Engine> {
  return (await import("./engine.ts")).ENGINE;
}

function createDeferredNode<Metadata = unknown>(
  options: NodeOptions<Metadata>,
): HearsayNode<Metadata> {
  return new HearsayNode<Metadata>({ ...checkNodeOptions(options), engine }, nodePorts());
}
