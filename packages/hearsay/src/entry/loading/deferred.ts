/**
 * `hearsay` as Node imports it: the same exports, but the protocols are loaded when the first node starts.
 * @see docs/decisions/0020-bundled-entry-points.md
 * @module
 */
import { makeProcessNode, sharedProcessNode } from "../../platform/process-nodes.ts";
import type { Construct } from "../../platform/process-nodes.ts";
import { checkNodeOptions, HearsayNode } from "../../api/index.ts";
import type { Engine, NodeOptions } from "../../api/index.ts";

// Not from ../index.ts: Node would load that as a further file. deferred.test.ts keeps the two lists equal.
export { quantileOf } from "../../protocols/state/aggregation/index.ts";
export { diagnose, FINDING_CODES } from "../../protocols/membership/diagnosis/index.ts";
export { HearsayError } from "../../core/kernel/index.ts";
export { explainInWords } from "../../protocols/membership/swim/index.ts";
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
} from "../../api/index.ts";
export { createDeferredNode as createNode, sharedDeferredNode as sharedNode };

async function engine(): Promise<Engine> {
  return (await import("./engine.ts")).ENGINE;
}

const construct: Construct = (options, ports) => {
  return new HearsayNode({ engine, ...checkNodeOptions(options) }, ports);
};

function createDeferredNode<Metadata = unknown>(
  options: Partial<NodeOptions<Metadata>> = {},
): HearsayNode<Metadata> {
  return makeProcessNode(options, construct);
}

function sharedDeferredNode(options?: Partial<NodeOptions>): HearsayNode {
  return sharedProcessNode(options, construct);
}
