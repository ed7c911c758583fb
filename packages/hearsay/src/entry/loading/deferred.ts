/**
 * `hearsay` as Node imports it: the same exports, but the protocols are loaded when the first node starts.
 * @see docs/decisions/0020-bundled-entry-points.md
 * @module
 */
import { makeProcessNode, sharedProcessNode } from "../../node/process-nodes.ts";
import type { Construct } from "../../node/process-nodes.ts";
import { checkNodeOptions, HearsayNode } from "../../runtime/index.ts";
import type { Engine, NodeOptions } from "../../runtime/index.ts";

export * from "../index.ts";
export { createDeferredNode as createNode, sharedDeferredNode as sharedNode };

async function engine(): Promise<Engine> {
  return (await import("./engine.ts")).ENGINE;
}

const construct: Construct = (options, ports) => {
  return new HearsayNode({ ...checkNodeOptions(options), engine }, ports);
};

function createDeferredNode<Metadata = unknown>(
  options: Partial<NodeOptions<Metadata>> = {},
): HearsayNode<Metadata> {
  return makeProcessNode(options, construct);
}

function sharedDeferredNode(): HearsayNode {
  return sharedProcessNode(construct);
}
