/**
 * Sessions with peers of 9fb040c and earlier, whose hello names no sessions.
 *
 * They read each message as a frame of its own on the link, without a number, and acknowledge nothing. For requests, that is the whole
 * wire of 9fb040c. So such a session lives as long as one link, and the link is never closed while something is expected on it.
 * @module
 */
import type { Links } from "../links.ts";
import { frame } from "../frames.ts";
import type { NodeCall } from "../node-call.ts";
import type { LinkPool } from "./link-pool.ts";
import type { Session } from "./session.ts";
import type { Quotas } from "./quotas.ts";

export interface LegacyPeerParts {
  readonly links: Links;
  readonly pool: LinkPool;
  readonly quotas: Quotas;
  readonly call: NodeCall;
}

/** Writes whole messages to the link while `hasRoom` returns true. */
export function sendToLegacyPeer(
  session: Session,
  { links, pool, quotas, call }: LegacyPeerParts,
  hasRoom: () => boolean,
): void {
  const { peer, queue } = session;
  for (const tenant of session.quotas.keys()) {
    if (!quotas.useOf(tenant).isReadByOldPeers) quotas.close(session, tenant, "incapable");
  }
  pool.keep(peer);
  while (queue.isReady && hasRoom()) {
    const piece = queue.takeWhole();
    if (piece.bytes.length > 0) links.writer.sendFramed(peer, frame(piece.bytes), true, call);
    quotas.settle(session, piece);
  }
}
