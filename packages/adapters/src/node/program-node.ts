/**
 * The node that an adapter uses: the default node, the program's node, or a node that the adapter
 * creates and closes.
 * @module
 */
import { createNode, HearsayNode, sharedNode } from "hearsay";
import type { NodeOptions } from "hearsay";
import { platformOf } from "./platform.ts";
import type { Platform } from "./platform.ts";

/**
 * A node that you start, or options for a node that the adapter starts. `undefined` selects
 * `sharedNode()`.
 */
export type NodeOrOptions = HearsayNode | Partial<NodeOptions> | undefined;

export interface ProgramNode {
  readonly node: HearsayNode;
  readonly platform: Platform;
  /** Whether the adapter created the node. */
  readonly isOwn: boolean;
  /**
   * Resolves when the node has started. Rejects if a node that the adapter created fails to start.
   */
  readonly started: Promise<void>;
}

/**
 * Returns the node for an adapter. If a node that is created here fails to start, the unhandled
 * rejection ends the process, as it would for any server that cannot start.
 */
export function programNode(given: NodeOrOptions): ProgramNode {
  if (given === undefined) return defaultProgramNode(sharedNode());
  const isOwn = !isNode(given);
  const node = isOwn ? createNode(given) : given;
  const started = isOwn ? node.start() : Promise.resolve();
  return { node, platform: platformOf(node), isOwn, started };
}

function defaultProgramNode(node: HearsayNode): ProgramNode {
  const started = new Promise<void>((resolve) => {
    // A node emits a `join` event for itself when it starts.
    if (node.members().length > 0) resolve();
    else node.once("join", () => resolve());
  });
  return { node, platform: platformOf(node), isOwn: false, started };
}

/**
 * Returns the time that the node's maps use to expire values, in milliseconds since 1970. Unlike
 * the wall clock, this time is the same on all instances.
 */
export function expiryNowMs({ node, platform }: ProgramNode, isDurable: boolean): number {
  return node.expiryTime(platform.wallMs(), isDurable);
}

/** The state of an adapter that the node's automatic shutdown needs to know. */
type AdapterState = Parameters<HearsayNode["addLibraryHook"]>[2];

/**
 * Runs `end` once: when the node closes, or when the returned function is called. That function
 * also closes the node if the adapter created it. It is idempotent, because some frameworks call it
 * twice.
 * @internal
 */
export function endWithNode(
  { node, isOwn, started }: ProgramNode,
  name: string,
  end: () => void | Promise<void>,
  state: AdapterState = {},
): () => Promise<void> {
  let ended: Promise<void> | undefined;
  // Remove the hook only after `end` has finished, so that a closing node waits for an `end` that
  // is in progress.
  const endOnce = (): Promise<void> => (ended ??= (async () => end())().finally(forget));
  const forget = node.addLibraryHook(name, endOnce, { isAdapter: true, ...state });
  return isOwn ? () => started.then(() => node.close()) : endOnce;
}

/**
 * `instanceof` alone is not enough, because a program may load the library once by `import` and
 * once by `require`.
 */
export function isNode(given: object): given is HearsayNode {
  return given instanceof HearsayNode || ("requestTo" in given && "members" in given);
}
