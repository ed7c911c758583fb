/**
 * The graceful leave of an agent, whether a signal, the HTTP API or Serf's RPC asks for it.
 * @module
 */
import type { HearsayNode } from "hearsay";

/** Time for the whole shutdown of an agent's node. Below the 10 s after which `docker stop` kills. */
export const LEAVE_TIMEOUT_MS = 8_000;

/** Closes the node, because `leave` alone gives the hand-over of maps only a second. Returns whether a member has confirmed the leave. */
export async function closeAndLeave(node: Pick<HearsayNode, "close" | "leave">): Promise<boolean> {
  const [, isKnown] = await Promise.all([
    node.close({ timeoutMs: LEAVE_TIMEOUT_MS }),
    node.leave(),
  ]);
  return isKnown;
}
