/**
 * Claims that a member is alive: its name and its address.
 *
 *     an unknown name             joins
 *     a higher incarnation        is news of the member: it refutes, has other tags, or comes back
 *     a known name elsewhere      has moved, or is a second node of this name: see `takeovers.ts`
 *     its own name                is refuted, unless this node has sent it
 *
 * Every accepted claim is gossiped on. A claim that changes nothing is not counted as a drop,
 * because most gossip arrives more than once. `death-claims.ts` has the claims against members, and
 * `transitions.ts` the changes of state.
 * @see SWIM §4.2; docs/protocols/swim.md, states
 * @module
 */
import { utf8Size } from "../../codec/index.ts";
import { addressPort, formatAddress, isNamed, Throttle } from "../../kernel/index.ts";
import type { Address, Incarnation, Instant, Peers, Rng } from "../../kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import { candidateOf } from "../hooks.ts";
import type { MembershipHooks } from "../hooks.ts";
import type { Forgotten } from "../members/forgotten.ts";
import type { LocalMember } from "../members/local-member.ts";
import { equalBytes } from "../equal-bytes.ts";
import type { Member } from "../members/member.ts";
import type { MemberTable } from "../members/member-table.ts";
import { clusterIn } from "../tags.ts";
import { areValidVersions } from "../versions.ts";
import type { Alive, Suspect } from "../wire.ts";
import type { Takeover, Takeovers, TakeoversEffects } from "./takeovers.ts";
import type { ClaimSource, Transitions, TransitionsEffects } from "./transitions.ts";

export type AliveClaimsConfig = Pick<
  MembershipConfig,
  "deadNodeReclaimMs" | "maxNameBytes" | "probeIntervalMs" | "conflictIntervalMs"
>;

/**
 * Name conflicts reported in one `conflictIntervalMs`. `nameConflict` counts all. It bounds memory
 * and events.
 */
const MAX_CONFLICTS = 256;
/**
 * Members informed in one `probeIntervalMs` that others consider them dead. The others are informed
 * later. It limits the packets that stale or forged claims can cause.
 */
const MAX_NOTICES = 16;

export interface AliveClaimsNeeds {
  readonly table: MemberTable;
  readonly peers: Peers;
  readonly local: LocalMember;
  readonly transitions: Transitions;
  readonly forgotten: Forgotten;
  readonly takeovers: Pick<Takeovers, "verify">;
  /** Decides whether a node may be a member. @default yes */
  readonly admit?: MembershipHooks["admit"];
  readonly admitMerge?: MembershipHooks["admitMerge"];
  readonly allows?: ((address: Address) => boolean) | undefined;
  /** The name of this node's cluster: members of others are refused. */
  readonly cluster?: string | undefined;
}

export interface AliveClaimsEffects extends TransitionsEffects, Pick<TakeoversEffects, "pingAt"> {
  /** Sends the node at this address the claims about it. */
  sendToAccused(address: Address, claim: Suspect): void;
}

/** A second node that uses a member's name. */
export interface Conflict {
  readonly name: string;
  readonly claimed: Address;
  /** Time of the latest report. */
  readonly at: Instant;
}

/** Which notices were sent, and when. */
export interface SavedAliveClaims {
  readonly notices: ReadonlyMap<string, Instant>;
  readonly conflicts: ReadonlyMap<string, Instant>;
}

export class AliveClaims {
  readonly #config: AliveClaimsConfig;
  readonly #table: MemberTable;
  readonly #peers: Peers;
  readonly #local: LocalMember;
  readonly #transitions: Transitions;
  readonly #forgotten: Forgotten;
  readonly #admit: MembershipHooks["admit"];
  readonly #admitMerge: MembershipHooks["admitMerge"];
  readonly #cluster: string | undefined;
  readonly #takeovers: Pick<Takeovers, "verify">;
  readonly #notices: Throttle;
  readonly #conflicts: Throttle;
  readonly #allows: ((address: Address) => boolean) | undefined;

  constructor(config: AliveClaimsConfig, needs: AliveClaimsNeeds) {
    this.#config = config;
    this.#table = needs.table;
    this.#peers = needs.peers;
    this.#local = needs.local;
    this.#transitions = needs.transitions;
    this.#forgotten = needs.forgotten;
    this.#admit = needs.admit;
    this.#admitMerge = needs.admitMerge;
    this.#cluster = needs.cluster;
    this.#takeovers = needs.takeovers;
    this.#conflicts = new Throttle(config.conflictIntervalMs, MAX_CONFLICTS);
    this.#notices = new Throttle(config.probeIntervalMs, MAX_NOTICES);
    this.#allows = needs.allows;
  }

  handleAlive(
    claim: Alive,
    source: ClaimSource,
    now: Instant,
    rng: Rng,
    effects: AliveClaimsEffects,
  ): void {
    const { member: self, isLeaving } = this.#local;
    if (claim.node === self.name && isLeaving) return;
    if (!areValidVersions(claim.versions)) return effects.drop("badVersions");
    // In a simulator that passes messages as objects, most repeated claims are the same object.
    const member = this.#table.get(claim.node);
    if (member?.aliveClaim === claim && member !== self && !isGone(member)) return;
    const address = this.#addressIn(claim, member);
    if (address === undefined) return effects.drop("badAddress");
    // Claims about this node must reach it, so that it can refute them.
    const isAllowed = this.#allows?.(address) ?? true;
    if (!isAllowed && claim.node !== self.name) return effects.drop("notAllowed");
    if (member === undefined) return this.#addMember(claim, address, source, now, rng, effects);
    if (member.address !== address) {
      return this.#handleOtherAddress(member, claim, address, source, now, effects);
    }
    if (member === self) return this.#handleOwnName(claim, source, now, effects);
    if (claim.incarnation <= member.incarnation) {
      if (isGone(member)) this.#answerStaleClaim(claim, address, member.incarnation, now, effects);
      return;
    }
    const refusal = this.#refusalOf(claim, address);
    if (refusal !== undefined) return effects.drop(refusal);
    const reason = this.#transitions.aliveReason(source);
    this.#transitions.renew(member, claim, source, reason, now, effects);
  }

  /**
   * Handles this node's own row in the first state that it receives, which is about an earlier run.
   * If that run's incarnation is not lower (a restart within a second, or a clock that was set
   * back), this node refutes it.
   */
  handleEarlierRun(
    incarnation: Incarnation,
    source: ClaimSource,
    now: Instant,
    effects: AliveClaimsEffects,
  ): void {
    const { member: self, isLeaving } = this.#local;
    if (isLeaving || incarnation < self.incarnation) return;
    this.#transitions.refute("alive", incarnation, undefined, source, now, effects);
  }

  /** The conflicts of about the last `conflictIntervalMs`. */
  conflicts(): readonly Conflict[] {
    return [...this.#conflicts.save()].map(([key, at]) => {
      const split = key.lastIndexOf(" ");
      return { name: key.slice(0, split), claimed: key.slice(split + 1) as Address, at };
    });
  }

  save(): SavedAliveClaims {
    return { notices: this.#notices.save(), conflicts: this.#conflicts.save() };
  }

  restore({ notices, conflicts }: SavedAliveClaims): void {
    this.#notices.restore(notices);
    this.#conflicts.restore(conflicts);
  }

  /** The claim's address. Usually it is the member's known one, so no string is built. */
  #addressIn({ addr, port }: Alive, member: Member | undefined): Address | undefined {
    if (member !== undefined && isNamed(this.#peers.partsOf(member.peer), addr, port)) {
      return member.address;
    }
    return formatAddress(addr, port === 0 ? addressPort(this.#local.member.address) : port);
  }

  /**
   * A takeover was verified. `answered`: a node with this name has answered at the pinged address.
   */
  handleVerified(
    takeover: Takeover,
    answered: boolean,
    now: Instant,
    effects: AliveClaimsEffects,
  ): void {
    const { claim, claimed, asked, source } = takeover;
    const member = this.#table.get(claim.node);
    if (member === undefined) return;
    if (answered) return this.#reportConflict(member, claimed, source, now, effects);
    if (member === this.#local.member) {
      // The claim is about an earlier run of this node, from before its clock was set back.
      if (claim.incarnation >= member.incarnation && !this.#local.isLeaving) {
        const was = claim.incarnation;
        this.#transitions.refute("alive", was, undefined, source, now, effects);
      }
      return;
    }
    if (member.address !== asked || claim.incarnation <= member.incarnation) return;
    this.#transitions.move(member, claim, claimed, source, now, effects);
  }

  #addMember(
    claim: Alive,
    address: Address,
    source: ClaimSource,
    now: Instant,
    rng: Rng,
    effects: AliveClaimsEffects,
  ): void {
    // memberlist keeps a dead record of a node that claims incarnation 0. That has no use, so
    // hearsay keeps none.
    if (claim.incarnation === 0) return effects.drop("zeroIncarnation");
    const { node: name } = claim;
    if (name === "" || utf8Size(name) > this.#config.maxNameBytes) return effects.drop("badName");
    const last = this.#forgotten.incarnationOf(name, now);
    if (last !== undefined && claim.incarnation <= last) {
      effects.drop("forgotten");
      return this.#answerStaleClaim(claim, address, last, now, effects);
    }
    if (this.#table.isFull) return effects.drop("tooManyMembers");
    const refusal = this.#refusalOf(claim, address);
    if (refusal !== undefined) return effects.drop(refusal);
    if (!this.#admitsFrom(claim, address, source)) return effects.drop("mergeVetoed");
    this.#forgotten.remove(name);
    this.#transitions.join(claim, address, source, now, rng, effects);
  }

  /**
   * The claim is about a gone member, and its incarnation is too low. It may be from a restarted
   * node: memberlist's start at 1. That node gets a suspicion, so that it refutes with a higher
   * incarnation.
   */
  #answerStaleClaim(
    { node }: Alive,
    address: Address,
    last: Incarnation,
    now: Instant,
    effects: AliveClaimsEffects,
  ): void {
    if (!this.#notices.passes(node, now)) return;
    effects.sendToAccused(address, this.#local.suspicionOf(node, last));
  }

  /** The drop reason, if this node may not be a member. */
  #refusalOf(claim: Alive, address: Address): "otherCluster" | "vetoed" | undefined {
    const ours = this.#cluster;
    if (ours !== undefined && (clusterIn(claim.meta) ?? ours) !== ours) return "otherCluster";
    if (this.#admit === undefined) return undefined;
    return this.#admit(candidateOf({ ...claim, name: claim.node }, address)) ? undefined : "vetoed";
  }

  /**
   * Applies `admitMerge` when a non-member gossips about an unknown member: clusters can merge that
   * way, too.
   */
  #admitsFrom(claim: Alive, address: Address, { via, address: from }: ClaimSource): boolean {
    if (this.#admitMerge === undefined || via === "pushPull") return true;
    if (this.#table.at(from) !== undefined) return true;
    return this.#admitMerge([candidateOf({ ...claim, name: claim.node }, address)], from);
  }

  /**
   * Whether another address may take the name without a ping. It needs a higher incarnation,
   * because stale gossip must not revive a member.
   */
  #mayMove(member: Member, { incarnation }: Alive, now: Instant): boolean {
    const { deadNodeReclaimMs } = this.#config;
    if (incarnation <= member.incarnation) return false;
    if (member.state === "left") return true;
    if (member.state !== "dead" || deadNodeReclaimMs === 0) return false;
    return now - member.stateChangedAt > deadNodeReclaimMs;
  }

  /**
   * A claim with an old incarnation proves nothing: gossip has a moved member's old address for a
   * while. A higher incarnation means a restart elsewhere or a name conflict, and is verified.
   */
  #handleOtherAddress(
    member: Member,
    claim: Alive,
    claimed: Address,
    source: ClaimSource,
    now: Instant,
    effects: AliveClaimsEffects,
  ): void {
    if (member === this.#local.member) {
      return this.#takeovers.verify({ claim, claimed, asked: claimed, source }, now, effects);
    }
    const isNews = claim.incarnation > member.incarnation;
    const refusal = isNews ? this.#refusalOf(claim, claimed) : undefined;
    if (refusal !== undefined) return effects.drop(refusal);
    if (this.#mayMove(member, claim, now)) {
      return this.#transitions.move(member, claim, claimed, source, now, effects);
    }
    if (claim.incarnation > member.incarnation) {
      const asked = member.address;
      return this.#takeovers.verify({ claim, claimed, asked, source }, now, effects);
    }
    if (isGone(member)) {
      return this.#answerStaleClaim(claim, claimed, member.incarnation, now, effects);
    }
    effects.drop("nameConflict");
    if (claim.incarnation === member.incarnation) {
      this.#reportConflict(member, claimed, source, now, effects);
    }
  }

  /** Reports a name conflict, once an interval. Both nodes keep running. */
  #reportConflict(
    member: Member,
    claimed: Address,
    source: ClaimSource,
    now: Instant,
    effects: AliveClaimsEffects,
  ): void {
    if (!this.#conflicts.passes(`${member.name} ${claimed}`, now)) return;
    this.#transitions.conflict(member, claimed, source, now, effects);
  }

  #handleOwnName(
    claim: Alive,
    source: ClaimSource,
    now: Instant,
    effects: AliveClaimsEffects,
  ): void {
    const self = this.#local.member;
    if (claim.incarnation < self.incarnation) return;
    const isOurs =
      claim.incarnation === self.incarnation &&
      equalBytes(claim.meta, self.meta) &&
      equalBytes(claim.versions, self.versions);
    if (isOurs) return;
    this.#transitions.refute("alive", claim.incarnation, undefined, source, now, effects);
  }
}

function isGone({ state }: Member): boolean {
  return state === "dead" || state === "left";
}
