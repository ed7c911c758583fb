/**
 * Back-pressure in sessions: counts each tenant's unacknowledged bytes, and sends it `sessionFull`,
 * `sessionFree`, `flushed` and `sessionDown`.
 * @module
 */
import { invariant } from "../../kernel/index.ts";
import type { SessionEnd, SessionUse, Tenant } from "../../kernel/index.ts";
import type { NodeCall } from "../node-call.ts";
import { BOOKKEEPING_BYTES } from "./send-queue.ts";
import type { SentPiece } from "./send-queue.ts";
import type { Session, TenantQuota } from "./session.ts";

/**
 * Bytes that a protocol may post to one peer beyond twice its own limit. More end the session
 * (`overLimit`). Two messages of the largest size, 64 MiB.
 */
const MAX_EXCESS_BYTES: number = 128 << 20;

export class Quotas {
  readonly #tenants: readonly Tenant[];
  readonly #call: NodeCall;

  constructor(tenants: readonly Tenant[], call: NodeCall) {
    this.#tenants = tenants;
    this.#call = call;
  }

  useOf(tenant: number): SessionUse {
    const use = this.#tenants[tenant]?.wire.sessions;
    invariant(use !== undefined, "a tenant that uses sessions says so in `wire.sessions`");
    return use;
  }

  of({ quotas }: Session, tenant: number): TenantQuota {
    let quota = quotas.get(tenant);
    if (quota === undefined) {
      quota = { bytes: 0, isFull: false, isExpecting: false };
      quotas.set(tenant, quota);
    }
    return quota;
  }

  /** Counts a message. Returns false if the tenant is far beyond its limit. */
  add(session: Session, tenant: number, bytes: number): boolean {
    const quota = this.of(session, tenant);
    const { fullBytes } = this.useOf(tenant);
    quota.bytes += BOOKKEEPING_BYTES + bytes;
    if (quota.bytes < fullBytes) return true;
    if (!quota.isFull)
      this.#call.deliverSession(tenant, { type: "sessionFull", peer: session.peer });
    quota.isFull = true;
    return quota.bytes <= 2 * fullBytes + MAX_EXCESS_BYTES;
  }

  /** Stops counting a message or a piece. */
  remove(session: Session, tenant: number, bytes: number, isLast: boolean): void {
    const quota = this.of(session, tenant);
    quota.bytes -= isLast ? BOOKKEEPING_BYTES + bytes : bytes;
    if (!quota.isFull || quota.bytes > this.useOf(tenant).fullBytes / 2) return;
    quota.isFull = false;
    this.#call.deliverSession(tenant, { type: "sessionFree", peer: session.peer });
  }

  /**
   * The peer has acknowledged this piece. For a peer of 9fb040c, it was only written to the link.
   */
  settle(session: Session, { tenant, ticket, bytes, isLast }: SentPiece): void {
    if (bytes.length > 0) return this.remove(session, tenant, bytes.length, isLast);
    const { peer, isLegacy } = session;
    this.#call.deliverSession(tenant, { type: "flushed", peer, ticket, isAcknowledged: !isLegacy });
  }

  /** The session is over for this tenant. */
  close(session: Session, tenant: number, reason: SessionEnd): void {
    session.quotas.delete(tenant);
    const unsent = session.queue.abandon(tenant);
    this.#call.deliverSession(tenant, { type: "sessionDown", peer: session.peer, reason, unsent });
  }
}
