/**
 * Sessions with peers of 9fb040c and earlier, whose hello names no sessions.
 *
 * They read each message as a frame of its own on the link, without a number, and acknowledge nothing. For requests, that is the whole
 * wire of 9fb040c. So such a session lives as long as one link, and the link is never closed while something is expected on it.
 * @module
 */
import type { Links } from "../links.ts";
import { frame } from "../frames.ts";
import type { Turn } from "../turn.ts";
import type { LinkPool } from "./link-pool.ts";
import type { Session } from "./session.ts";
import type { Shares } from "./shares.ts";

export interface OldPeersParts {
  readonly links: Links;
  readonly pool: LinkPool;
  readonly shares: Shares;
  readonly turn: Turn;
}

/** Writes whole messages to the link while `hasRoom` returns true. */
export function sendToOldPeer(
  session: Session,
  { links, pool, shares, turn }: OldPeersParts,
  hasRoom: () => boolean,
): void {
  const { peer, queue } = session;
  for (const tenant of session.shares.keys()) {
    if (!shares.useOf(tenant).isReadByOldPeers) shares.close(session, tenant, "incapable");
  }
  pool.keep(peer);
  while (queue.isReady && hasRoom()) {
    const piece = queue.takeWhole();
    if (piece.bytes.length > 0) links.writer.sendFramed(peer, frame(piece.bytes), true, turn);
    shares.settle(session, piece);
  }
}
