/**
 * Back-pressure in sessions: counts each tenant's unacknowledged bytes, and sends it `sessionFull`,
 * `sessionFree`, `flushed` and `sessionDown`.
 * @module
 */
import { invariant } from "../../kernel/index.ts";
import type { SessionEnd, SessionUse, Tenant } from "../../kernel/index.ts";
import type { Turn } from "../turn.ts";
import { BOOKKEEPING_BYTES } from "./send-queue.ts";
import type { SentPiece } from "./send-queue.ts";
import type { Session, TenantShare } from "./session.ts";

/**
 * Bytes that a protocol may post to one peer beyond twice its own limit. More end the session
 * (`overLimit`). Our choice: two messages of the largest size, 64 MiB.
 */
const MAX_OVERDRAFT_BYTES: number = 128 << 20;

export class Shares {
  readonly #tenants: readonly Tenant[];
  readonly #turn: Turn;

  constructor(tenants: readonly Tenant[], turn: Turn) {
    this.#tenants = tenants;
    this.#turn = turn;
  }

  useOf(tenant: number): SessionUse {
    const use = this.#tenants[tenant]?.wire.sessions;
    invariant(use !== undefined, "a tenant that uses sessions says so in `wire.sessions`");
    return use;
  }

  of({ shares }: Session, tenant: number): TenantShare {
    let share = shares.get(tenant);
    if (share === undefined) {
      share = { bytes: 0, isFull: false, isExpecting: false };
      shares.set(tenant, share);
    }
    return share;
  }

  /** Counts a message. Returns false if the tenant is far beyond its limit. */
  add(session: Session, tenant: number, bytes: number): boolean {
    const share = this.of(session, tenant);
    const { fullBytes } = this.useOf(tenant);
    share.bytes += BOOKKEEPING_BYTES + bytes;
    if (share.bytes < fullBytes) return true;
    if (!share.isFull) this.#turn.inform(tenant, { type: "sessionFull", peer: session.peer });
    share.isFull = true;
    return share.bytes <= 2 * fullBytes + MAX_OVERDRAFT_BYTES;
  }

  /** Stops counting a message or a piece. */
  remove(session: Session, tenant: number, bytes: number, isLast: boolean): void {
    const share = this.of(session, tenant);
    share.bytes -= isLast ? BOOKKEEPING_BYTES + bytes : bytes;
    if (!share.isFull || share.bytes > this.useOf(tenant).fullBytes / 2) return;
    share.isFull = false;
    this.#turn.inform(tenant, { type: "sessionFree", peer: session.peer });
  }

  /**
   * The peer has acknowledged this piece. For a peer of 9fb040c, it was only written to the link.
   */
  settle(session: Session, { tenant, ticket, bytes, isLast }: SentPiece): void {
    if (bytes.length > 0) return this.remove(session, tenant, bytes.length, isLast);
    const { peer, isOld } = session;
    this.#turn.inform(tenant, { type: "flushed", peer, ticket, isAcknowledged: !isOld });
  }

  /** The session is over for this tenant. */
  close(session: Session, tenant: number, reason: SessionEnd): void {
    session.shares.delete(tenant);
    const unsent = session.queue.abandon(tenant);
    this.#turn.inform(tenant, { type: "sessionDown", peer: session.peer, reason, unsent });
  }
}
