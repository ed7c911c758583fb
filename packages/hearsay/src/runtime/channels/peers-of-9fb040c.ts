/**
 * Flushing to a member of 9fb040c, which has no sessions and acknowledges nothing.
 * @module
 */
import type { NodeRequests } from "../requests/node-requests.ts";
import { noop } from "../noop.ts";

/** The member refuses this request. The refusal proves that it has read all earlier messages. */
export function flushByRequest(
  requests: NodeRequests | undefined,
  member: string,
): Promise<unknown> | undefined {
  return requests?.requestTo(member, "hearsay.flush", undefined, {}).catch(noop);
}
