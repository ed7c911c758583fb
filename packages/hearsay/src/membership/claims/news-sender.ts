/**
 * Disseminates each accepted claim to all members.
 *
 *     piggyback        the claim waits in a queue and is added to packets: gossip
 *     no piggyback     the node that has made the claim sends it to every member, once
 *
 * A member also gets the claims about itself directly if it may have missed them, so that it can
 * refute.
 * @see SWIM §3 and §4.1; docs/protocols/swim.md, dissemination
 * @module
 */
import { retransmitLimit } from "../../kernel/index.ts";
import type { Address, NodeEvent, NodeSignal, ProbeSeq } from "../../kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { CurrentCall } from "../current-call.ts";
import type { LocalMember } from "../members/local-member.ts";
import type { Member } from "../members/member.ts";
import type { MemberTable } from "../members/member-table.ts";
import type { LocalHealth } from "../probing/local-health.ts";
import type { PingSender } from "../probing/ping-sender.ts";
import type { UdpWatch } from "../probing/udp-watch.ts";
import type { Reachability } from "../probing/reachability.ts";
import type { Alive, Dead, Suspect } from "../wire.ts";
import type { AliveClaims, AliveClaimsEffects } from "./alive-claims.ts";
import type { DeathClaims } from "./death-claims.ts";
import type { GossiperEffects } from "./gossiper.ts";
import type { Suspicion, SuspicionEffects } from "./suspicion.ts";
import type { Takeover, TakeoversEffects } from "./takeovers.ts";

export type NewsSenderConfig = Pick<
  MembershipConfig,
  "retransmitMult" | "lastCall" | "piggyback" | "gossipNodes"
>;

export interface NewsSenderNeeds {
  readonly call: CurrentCall;
  readonly table: MemberTable;
  readonly local: LocalMember;
  readonly health: LocalHealth;
  readonly reachability: Reachability;
  readonly udpWatch: UdpWatch;
  readonly pingSender: Pick<PingSender, "lastCall" | "pingAt">;
  readonly aliveClaims: AliveClaims;
  readonly deathClaims: DeathClaims;
  /** Exchanges states soon with a member that gossip does not reach. */
  hastenExchange(address: Address): void;
}

export class NewsSender
  implements AliveClaimsEffects, SuspicionEffects, TakeoversEffects, GossiperEffects
{
  readonly #config: NewsSenderConfig;
  readonly #needs: NewsSenderNeeds;
  readonly #call: CurrentCall;

  constructor(config: NewsSenderConfig, needs: NewsSenderNeeds) {
    this.#config = config;
    this.#needs = needs;
    this.#call = needs.call;
  }

  spread(claim: Alive | Suspect | Dead): void {
    if (!this.#config.piggyback) return this.#multicast(claim);
    const transmits = retransmitLimit(this.#config.retransmitMult, this.#needs.table.living);
    this.#call.effects.offer(claim, transmits, claim.node);
  }

  /**
   * A member that packets do not reach gets a state exchange instead. The gossip still counts as
   * sent, or it would stay queued for ever. A suspect or dead member gets only the claim against
   * it, because another node may have its address.
   */
  gossip(target: Member): void {
    if (target.state !== "alive") {
      const { local } = this.#needs;
      return this.#call.effects.send(
        target.peer,
        local.suspicionOf(target.name, target.incarnation),
      );
    }
    if (!this.#needs.reachability.getsPackets(target)) this.#needs.hastenExchange(target.address);
    this.#call.effects.gossip(target.peer);
  }

  /**
   * Without piggybacking: announces this node to all members after a state exchange, because no
   * other node does.
   */
  announceToAll(): void {
    const { member } = this.#needs.local;
    if (!this.#config.piggyback && member.state === "alive") this.#multicast(member.aliveClaim);
  }

  /**
   * Announces this node directly to some members, after it has joined `other`. Otherwise packets to
   * `other` could use up the announcement, and a crash of `other` would isolate this node.
   */
  announceToSome(other: Address): void {
    const { table, local } = this.#needs;
    if (!this.#config.piggyback || local.member.state !== "alive") return;
    const { now, rng, effects } = this.#call;
    const targets = table.gossipTargets(this.#config.gossipNodes + 1, now, rng);
    const others = targets.filter(({ address, state }) => address !== other && state === "alive");
    for (const { peer } of others.slice(0, this.#config.gossipNodes)) {
      effects.send(peer, local.member.aliveClaim);
    }
  }

  /**
   * Sends the refutation again to a member that repeats a refuted accusation. Non-members get no
   * answer, because source addresses can be forged.
   */
  resendRefutation(from: Address): void {
    const accuser = this.#needs.table.at(from);
    if (!this.#config.lastCall || accuser === undefined) return;
    this.#call.effects.send(accuser.peer, this.#needs.local.member.aliveClaim);
  }

  sendToAccused(address: Address, claim: Suspect): void {
    this.#call.effects.sendTo(address, claim);
  }

  lastCall(member: Member): void {
    this.#needs.pingSender.lastCall(member);
  }

  pingAt(address: Address, name: string, seq: ProbeSeq): void {
    this.#needs.pingSender.pingAt(address, name, seq);
  }

  expired(member: Member, suspicion: Suspicion): void {
    this.#needs.deathClaims.handleExpired(member, suspicion, this.#call.now, this);
  }

  verified(takeover: Takeover, answered: boolean): void {
    this.#needs.aliveClaims.handleVerified(takeover, answered, this.#call.now, this);
  }

  /** A refutation is a sign that this node is slow, so its local health score rises. */
  refuted(): void {
    this.#needs.health.change(1);
  }

  notify<E extends NodeEvent>(event: E): void {
    this.#call.effects.notify(event);
  }

  signal(signal: NodeSignal): void {
    if (signal.type === "peerDown") this.#needs.udpWatch.handleDown(signal.peer);
    this.#call.effects.signal(signal);
  }

  drop(reason: string): void {
    this.#call.effects.drop(reason);
  }

  /**
   * SWIM without infection (§3): the node that creates a piece of news sends it to every member
   * once. Others do not pass it on, and lost news stays lost.
   */
  #multicast(claim: Alive | Suspect | Dead): void {
    const { name: self } = this.#needs.local.member;
    const isOurs = claim.node === self || (claim.type !== "alive" && claim.from === self);
    if (!isOurs) return;
    for (const member of this.#needs.table.all()) {
      const hears = member.state === "alive" || member.state === "suspect";
      // The accused member gets the claim even if it counts as dead, and may refute it.
      if (member.name !== self && (hears || member.name === claim.node)) {
        this.#call.effects.send(member.peer, claim);
      }
    }
    if (claim.node === self) this.#call.hasSentOwnClaim = true;
  }
}
