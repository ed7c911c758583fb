import { NO_PEER } from "../../../core/kernel/index.ts";
import type { Address, Incarnation, Instant, ProbeSeq } from "../../../core/kernel/index.ts";
import { aliveClaimAt, Member, StoredClaim } from "../members/member.ts";
import type { ProbeRound } from "../probing/prober.ts";

/** A row for parts that look at little more than the name. */
export function memberNamed(name: string, incarnation = 5): Member {
  const address = "10.0.0.1:7946" as Address;
  const aliveClaim = aliveClaimAt(name, address, incarnation as Incarnation);
  return new Member(
    new StoredClaim(aliveClaim),
    NO_PEER,
    address,
    { type: "started" },
    0 as Instant,
  );
}

export function speakVersions(member: Member, versions: Uint8Array): void {
  const { name, address, incarnation } = member;
  member.setClaim(new StoredClaim(aliveClaimAt(name, address, incarnation, versions)));
}

/** A round of a healthy prober that got no answer. */
export function failedRound(details: Partial<ProbeRound> = {}): ProbeRound {
  return {
    incarnation: 1 as Incarnation,
    seq: 1 as ProbeSeq,
    startedAt: 0 as Instant,
    timeoutMs: 500,
    intervalMs: 1000,
    localHealth: 0,
    relays: [],
    nacksExpected: 0,
    nacksReceived: 0,
    tcp: "notTried",
    excusedMs: 0,
    ...details,
  };
}
