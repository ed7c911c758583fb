/**
 * `hearsay` as Node imports it: the same exports, but the protocols are loaded when the first node starts.
 * @see docs/decisions/0020-bundled-entry-points.md
 * @module
 */
import { makeProcessNode, sharedProcessNode } from "../../node/process-nodes.ts";
import type { Construct } from "../../node/process-nodes.ts";
import { checkNodeOptions, HearsayNode } from "../../runtime/index.ts";
import type { Engine, NodeOptions } from "../../runtime/index.ts";

// Not from ../index.ts: Node would load that as a further file. deferred.test.ts keeps the two lists equal.
export { quantileOf } from "../../aggregation/index.ts";
export { diagnose, FINDING_CODES } from "../../diagnosis/index.ts";
export { HearsayError } from "../../kernel/index.ts";
export { explainInWords } from "../../membership/index.ts";
export {
  Aggregate,
  bytesEncoding,
  defineMap,
  defineRequest,
  defineTopic,
  HearsayNode,
  NodeSerf,
  NodeState,
  jsonEncoding,
  Presence,
  ReliableChannel,
  ReplicatedCounter,
  ReplicatedMap,
  ReplicatedSet,
  Ring,
  RequestError,
  SerfAnswer,
  SingleJob,
  SerfKeys,
  SerfQuery,
  textEncoding,
  Topic,
} from "../../runtime/index.ts";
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
