/**
 * The node that an adapter uses: the program's own, or one that the adapter makes from options and ends with itself.
 * @module
 */
import { createNode, HearsayNode } from "hearsay";
import type { NodeOptions } from "hearsay";
import { PROCESS } from "./platform.ts";
import type { Platform } from "./platform.ts";

/** A node of the program, started by it; or options, from which the adapter makes and starts one. */
export type NodeOrOptions = HearsayNode | NodeOptions;

export interface ProgramNode {
  readonly node: HearsayNode;
  readonly platform: Platform;
  /** Rejects if the adapter's own node does not start. */
  readonly started: Promise<void>;
  /** The adapter is done: ends the node if it is the adapter's own. Some frameworks end an adapter twice. */
  release(): Promise<void>;
}

/** A node that does not start rejects unhandled, which ends the process as any server does that cannot start. */
export function programNode(given: NodeOrOptions): ProgramNode {
  if (isNode(given)) {
    return {
      node: given,
      platform: PROCESS,
      started: Promise.resolve(),
      release: async () => {},
    };
  }
  const node = createNode(given);
  const started = node.start();
  const end = async (): Promise<void> => {
    await started;
    await node.leave();
    await node.stop();
  };
  let ended: Promise<void> | undefined;
  return { node, platform: PROCESS, started, release: () => (ended ??= end()) };
}

/** Not by class alone: a program may load the library once by `import` and once by `require`. */
export function isNode(given: object): given is HearsayNode {
  return given instanceof HearsayNode || ("requestTo" in given && "members" in given);
}
