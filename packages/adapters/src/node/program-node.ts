/**
 * The node that an adapter uses: the default node, the program's node, or a node that the adapter creates and closes.
 * @module
 */
import { createNode, HearsayNode, sharedNode } from "hearsay";
import type { NodeOptions } from "hearsay";
import { platformOf } from "./platform.ts";
import type { Platform } from "./platform.ts";

/** A node that you start, or options for a node that the adapter starts. `undefined` selects `sharedNode()`. */
export type NodeOrOptions = HearsayNode | Partial<NodeOptions> | undefined;

export interface ProgramNode {
  readonly node: HearsayNode;
  readonly platform: Platform;
  /** Whether the adapter has made the node. */
  readonly isOwn: boolean;
  /** Rejects if the adapter's own node does not start. */
  readonly started: Promise<void>;
}

/** A node that does not start rejects unhandled, which ends the process as any server does that cannot start. */
export function programNode(given: NodeOrOptions): ProgramNode {
  if (given === undefined) return defaultProgramNode(sharedNode());
  const isOwn = !isNode(given);
  const node = isOwn ? createNode(given) : given;
  const started = isOwn ? node.start() : Promise.resolve();
  return { node, platform: platformOf(node), isOwn, started };
}

function defaultProgramNode(node: HearsayNode): ProgramNode {
  const started = new Promise<void>((resolve) => {
    // A node that starts reports its own join.
    if (node.members().length > 0) resolve();
    else node.once("join", () => resolve());
  });
  return { node, platform: platformOf(node), isOwn: false, started };
}

/** The time by which the node's maps expire values, in ms since 1970. Unlike the wall clock, it is the same on all instances. */
export function expiryNowMs({ node, platform }: ProgramNode, isDurable: boolean): number {
  return node.expiryTime(platform.wallMs(), isDurable);
}

/** What the node's automatic shutdown must know of an adapter. */
type AdapterState = Parameters<HearsayNode["addLibraryHook"]>[2];

/**
 * Runs `end` once: when the node closes, or when the returned function is called. That function also closes the adapter's own node.
 * Some frameworks call it twice.
 */
export function endWithNode(
  { node, isOwn, started }: ProgramNode,
  name: string,
  end: () => void | Promise<void>,
  state: AdapterState = {},
): () => Promise<void> {
  let ended: Promise<void> | undefined;
  // The node waits for an end that is under way, so it forgets the adapter only afterwards.
  const endOnce = (): Promise<void> => (ended ??= (async () => end())().finally(forget));
  const forget = node.addLibraryHook(name, endOnce, { isAdapter: true, ...state });
  return isOwn ? () => started.then(() => node.close()) : endOnce;
}

/** Not by class alone: a program may load the library once by `import` and once by `require`. */
export function isNode(given: object): given is HearsayNode {
  return given instanceof HearsayNode || ("requestTo" in given && "members" in given);
}
