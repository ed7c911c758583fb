/**
 * Sessions with peers of 9fb040c and c5a98ea, whose hello announces no sessions.
 *
 * They read each message as a frame of its own on the link, without a number, and acknowledge
 * nothing. So such a session (`Session.isLegacy`) ends with its link, and the link is never closed
 * while something is expected on it.
 * @module
 */
import type { PeerId, SessionEnd } from "../../kernel/index.ts";
import { frame } from "../frames.ts";
import type { Links } from "../links.ts";
import type { NodeCall } from "../node-call.ts";
import type { LinkPool } from "./link-pool.ts";
import type { Quotas } from "./quotas.ts";
import type { Session } from "./session.ts";

export interface LegacySessionsParts {
  readonly links: Links;
  readonly pool: LinkPool;
  readonly quotas: Quotas;
  readonly routes: { forget(session: Session): void };
  readonly call: NodeCall;
  end(session: Session, reason: SessionEnd): void;
  /** Whether the peer's link takes more. If not, the session is advanced when it has drained. */
  hasRoom(session: Session): boolean;
}

/** Whether the link to this peer is up, and its other end has no sessions. */
export function isLegacyLink(links: Links, peer: PeerId): boolean {
  return links.isUp(peer) && !links.hasSessions(peer);
}

export class LegacySessions {
  readonly #parts: LegacySessionsParts;

  constructor(parts: LegacySessionsParts) {
    this.#parts = parts;
  }

  /** Writes whole messages to the link while it has room. */
  advance(session: Session): void {
    const { links, pool, quotas, routes, call, end, hasRoom } = this.#parts;
    const { peer, queue } = session;
    // The session began with a process that had sessions, so this is another one.
    if (session.otherId !== 0) return end(session, "replaced");
    session.isLegacy = true;
    routes.forget(session);
    for (const tenant of session.quotas.keys()) {
      if (!quotas.useOf(tenant).isReadByOldPeers) quotas.close(session, tenant, "incapable");
    }
    pool.keep(peer);
    while (queue.isReady && hasRoom(session)) {
      const piece = queue.takeWhole();
      if (piece.bytes.length > 0) links.writer.sendFramed(peer, frame(piece.bytes), true, call);
      quotas.settle(session, piece);
    }
  }

  /** These peers cannot read the frame `reset`. Closing the link has the same effect. */
  reset(peer: PeerId): void {
    this.#parts.links.close(peer, this.#parts.call);
  }
}
