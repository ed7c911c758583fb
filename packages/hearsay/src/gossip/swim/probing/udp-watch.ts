/**
 * Finds members that datagrams do not reach, although streams do.
 *
 *     passes ──a probe that a stream alone has answered──▶ blocked ──a trial is answered──▶ passes
 *              event udpBlocked                              │  ▲    event udpRestored
 *              packetsLost: packets go on a link             └──┘ at each probe a trial: a ping as a datagram
 *
 * Such a member is alive and stays so, but an operator should check a firewall. A hearsay node gets
 * all packets on a link until datagrams work again; memberlist's nodes get updates by state
 * exchanges only. An application gets one event for a member every ten minutes at most.
 * @see docs/discovery.md#networks-without-udp
 * @module
 */
import { later, LazyMap, MINUTE_MS } from "../../../core/kernel/index.ts";
import type {
  Instant,
  NodeEvent,
  PeerId,
  ProbeSeq,
  TenantEffects,
} from "../../../core/kernel/index.ts";
import { viewOf } from "../members/member.ts";
import type { Member, MemberView } from "../members/member.ts";

/** A member has answered a ping over TCP, but no UDP packet of the same probe got through. */
export interface UdpBlockedEvent extends NodeEvent {
  readonly type: "udpBlocked";
  readonly member: MemberView;
  /** The time of the event, on the host's monotonic clock. */
  readonly at: Instant;
}

/** A member that was reported as `udpBlocked` is reachable over UDP again. */
export interface UdpRestoredEvent extends NodeEvent {
  readonly type: "udpRestored";
  readonly member: MemberView;
  /** The time of the event, on the host's monotonic clock. */
  readonly at: Instant;
}

/**
 * Shortest time between two events `udpBlocked` about one member. A reminder that does not flood a
 * log.
 */
export const UDP_BLOCKED_EVERY_MS: number = 10 * MINUTE_MS;

export interface UdpWatchEffects extends Pick<TenantEffects, "signal" | "drop"> {
  notify(event: UdpBlockedEvent | UdpRestoredEvent): void;
}

interface Blocked {
  readonly member: Member;
  /** Whether `udpBlocked` was emitted, so that `udpRestored` must follow. */
  isReported: boolean;
}

interface Trial {
  readonly seq: ProbeSeq;
  readonly peer: PeerId;
}

export class UdpWatch {
  /** When to report a member again. Each report removes the entries that have expired. */
  private readonly reportAgainAt = new LazyMap<Member, Instant>();
  /** Usually `undefined`, which is fast to check at each probe. */
  private blocked: Map<PeerId, Blocked> | undefined;
  /** Only the latest is kept, because one probe runs at a time. */
  private trial: Trial | undefined;

  isBlocked({ peer }: Member): boolean {
    return this.blocked?.has(peer) === true;
  }

  /** A probe of `member` has succeeded over a stream alone. */
  handleTcpOnlyAck(member: Member, now: Instant, effects: UdpWatchEffects): void {
    effects.drop("udpBlocked");
    const { peer } = member;
    const known = this.blocked?.get(peer) ?? { member, isReported: false };
    (this.blocked ??= new Map()).set(peer, known);
    effects.signal({ type: "packetsLost", peer });
    if (now < (this.reportAgainAt.get(member) ?? now)) return;
    for (const [other, at] of this.reportAgainAt) if (at <= now) this.reportAgainAt.delete(other);
    this.reportAgainAt.set(member, later(now, UDP_BLOCKED_EVERY_MS));
    known.isReported = true;
    effects.notify({ type: "udpBlocked", member: viewOf(member), at: now });
  }

  /** Records a test datagram to a blocked member. Returns the ping that it replaces. */
  handleTrial({ peer }: Member, seq: ProbeSeq): ProbeSeq | undefined {
    const replaced = this.trial?.seq;
    this.trial = { seq, peer };
    return replaced;
  }

  handleAck(seq: ProbeSeq, now: Instant, effects: UdpWatchEffects): void {
    if (this.trial?.seq !== seq) return;
    const { peer } = this.trial;
    this.trial = undefined;
    const blocked = this.blocked?.get(peer);
    if (blocked === undefined) return;
    this.blocked?.delete(peer);
    effects.signal({ type: "packetsPass", peer });
    const { member, isReported } = blocked;
    if (isReported) effects.notify({ type: "udpRestored", member: viewOf(member), at: now });
  }

  /** The member is gone or has moved, so its path is unknown again. */
  handleDown(peer: PeerId): void {
    this.blocked?.delete(peer);
  }
}
