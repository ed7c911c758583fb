/**
 * Detects members that are reachable over TCP, but not by datagrams.
 *
 *     passing ──a probe is answered only over TCP──▶ blocked   `udpBlocked`, `packetsLost`
 *     blocked ──a test datagram is answered────────▶ passing   `udpRestored`, `packetsPass`
 *
 * While a member is blocked, each probe of it also sends a test ping as a datagram.
 *
 * A blocked member stays alive, but an operator should check the firewall. A hearsay node gets all
 * packets on a link until datagrams work again, whereas a memberlist node gets updates only by
 * state exchanges. The application gets at most one `udpBlocked` event per member every ten
 * minutes.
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
 * The minimum time between two `udpBlocked` events about the same member, so that the reminders do
 * not flood the log.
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
  /**
   * The earliest time at which each member may be reported again. Each report removes the entries
   * that have expired.
   */
  private readonly reportAgainAt = new LazyMap<Member, Instant>();
  /** The blocked members. The map is usually `undefined`, which is fast to check on each probe. */
  private blocked: Map<PeerId, Blocked> | undefined;
  /** The latest test datagram. Only one is kept, because only one probe runs at a time. */
  private trial: Trial | undefined;

  isBlocked({ peer }: Member): boolean {
    return this.blocked?.has(peer) === true;
  }

  /** Marks `member` as blocked, after a probe was answered only over TCP. */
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

  /**
   * Records a test datagram to a blocked member. Returns the sequence number of the test that it
   * replaces.
   */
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

  /** Forgets the state of a member's path when the member has gone or changed its address. */
  handleDown(peer: PeerId): void {
    this.blocked?.delete(peer);
  }
}
