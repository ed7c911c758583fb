/**
 * The graceful leave of an agent, whether a signal, the HTTP API or Serf's RPC asks for it.
 * @module
 */
import type { HearsayNode } from "hearsay";

/**
 * The timeout for the whole shutdown of an agent's node. It is below the 10 s after which
 * `docker stop` kills the process.
 */
export const LEAVE_TIMEOUT_MS = 8_000;

/**
 * Closes the node as well as leaving, because `leave` alone allows only one second for transferring
 * maps. Returns whether a member confirmed the leave.
 */
export async function closeAndLeave(node: Pick<HearsayNode, "close" | "leave">): Promise<boolean> {
  const [, isKnown] = await Promise.all([
    node.close({ timeoutMs: LEAVE_TIMEOUT_MS }),
    node.leave(),
  ]);
  return isKnown;
}
