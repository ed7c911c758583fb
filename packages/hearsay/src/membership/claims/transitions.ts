/**
 * The changes of a member's state, once a claim is accepted.
 *
 * Each transition first updates the row, the peer and the timers, and reports last: to other
 * members by gossip, to other tenants by a signal, to the application by an event. `alive-claims.ts`
 * and `death-claims.ts` have the rules for accepting claims.
 * @see docs/protocols/swim.md, states
 * @module
 */
import type {
  Address,
  Incarnation,
  Instant,
  Peers,
  Rng,
  TenantEffects,
} from "../../kernel/index.ts";
import type { MemberEvent, MembershipEvent } from "../events.ts";
import type { GoneMembers } from "../members/gone-members.ts";
import type { History } from "../members/history.ts";
import type { LocalMember } from "../members/local-member.ts";
import type { LostMembers } from "../members/lost-members.ts";
import { equalBytes } from "../equal-bytes.ts";
import { hasOnlyFormed, NO_META, viewOf } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import type { MemberTable } from "../members/member-table.ts";
import type { Informant, Reason } from "../reasons.ts";
import { channelsIn } from "../tags.ts";
import { knowsChecksums } from "../versions.ts";
import type { Alive, Dead, Suspect } from "../wire.ts";
import type { Suspicions } from "./suspicion.ts";

export interface TransitionsNeeds {
  readonly table: MemberTable;
  readonly suspicions: Suspicions;
  readonly local: LocalMember;
  readonly peers: Peers;
  readonly lost: LostMembers;
  readonly gone: GoneMembers;
  readonly history: History;
}

export interface TransitionsEffects extends Pick<TenantEffects, "notify" | "signal" | "drop"> {
  /** Sends news to all members, in place of earlier news about the same member. */
  spread(claim: Alive | Suspect | Dead): void;
  /** This node had to refute a claim. For Lifeguard, that is a sign that it is slow itself. */
  refuted(): void;
}

/** The way and the address by which a claim arrived. */
export type ClaimSource = Pick<Informant, "via" | "address">;

type Refuting = Extract<Reason, { readonly type: "refuting" }>;

export class Transitions {
  readonly #table: MemberTable;
  readonly #suspicions: Suspicions;
  readonly #local: LocalMember;
  readonly #peers: Peers;
  readonly #lost: LostMembers;
  readonly #gone: GoneMembers;
  readonly #history: History;
  #lastInformant: Informant | undefined;
  #lastAliveReason: Extract<Reason, { readonly type: "heardAlive" }> | undefined;

  constructor({ table, suspicions, local, peers, lost, gone, history }: TransitionsNeeds) {
    this.#table = table;
    this.#suspicions = suspicions;
    this.#local = local;
    this.#peers = peers;
    this.#lost = lost;
    this.#gone = gone;
    this.#history = history;
  }

  /** Adds an unknown member. */
  join(
    claim: Alive,
    address: Address,
    source: ClaimSource,
    now: Instant,
    rng: Rng,
    effects: TransitionsEffects,
  ): void {
    const reason = this.aliveReason(source);
    const member = this.#table.add(claim, address, reason, now, rng);
    this.#learnFeatures(member);
    this.#lost.remove(member.name);
    this.#gone.remove(member.name);
    effects.spread(member.aliveClaim);
    effects.signal({ type: "peerUp", peer: member.peer });
    this.#emit("join", member, reason, now, effects);
  }

  /** The member has restarted or returned at another address. */
  move(
    member: Member,
    claim: Alive,
    address: Address,
    source: ClaimSource,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    const previous = member.address;
    // The informant is looked up first: the claim may have come from the address that is now given up.
    const reason = { type: "moved", previous, from: this.informant(source) } as const;
    const peer = this.#table.move(member, address);
    effects.signal({ type: "peerDown", peer, reason: "moved" });
    this.#peers.release(peer);
    this.renew(member, claim, source, reason, now, effects);
  }

  /** Accepts the claim of an alive member about itself; `cause` is the reason. */
  renew(
    member: Member,
    claim: Alive,
    source: ClaimSource,
    cause: Reason,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    const { state: previous, incarnation: was } = member;
    const from = this.informant(source);
    const aliveClaim = this.#table.internClaim(claim, member.peer);
    const meta = aliveClaim.meta ?? NO_META;
    const hasNewTags = !equalBytes(meta, member.meta) && !hasOnlyFormed(member.meta, meta);
    const hasNewChannels = hasNewTags && channelsIn(meta) !== channelsIn(member.meta);
    this.#suspicions.cancel(member);
    member.setClaim(aliveClaim);
    this.#learnFeatures(member);
    const refuted = { type: "refuted", was, from } as const;
    const hasMoved = cause.type === "moved";
    const reason = previous === "suspect" && !hasMoved ? refuted : cause;
    if (previous !== "alive") this.#table.setState(member, "alive", reason, now);
    this.#lost.remove(member.name);
    this.#gone.remove(member.name);
    effects.spread(aliveClaim);
    if (previous === "dead" || previous === "left") {
      effects.signal({ type: "peerUp", peer: member.peer });
      return this.#emit("join", member, reason, now, effects);
    }
    if (hasMoved) effects.signal({ type: "peerUp", peer: member.peer });
    else if (hasNewChannels) effects.signal({ type: "channelsLearnt", peer: member.peer });
    if (previous === "suspect") this.#emit("alive", member, reason, now, effects);
    if (hasMoved && previous === "alive") this.#emit("update", member, reason, now, effects);
    else if (hasNewTags) this.#emit("update", member, { type: "tagsChanged", from }, now, effects);
  }

  suspect(
    member: Member,
    claim: Suspect,
    reason: Reason,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    member.setIncarnation(claim.incarnation);
    this.#table.setState(member, "suspect", reason, now);
    this.#suspicions.start(member, claim.from, this.#table.living, now);
    effects.spread(claim);
    this.#emit("suspect", member, reason, now, effects);
  }

  fail(
    member: Member,
    claim: Dead,
    reason: Reason,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    this.#markGone(member, "dead", claim, reason, now);
    if (this.#lost.add(member, now)) effects.drop("lostGivenUp");
    effects.spread(claim);
    effects.signal({ type: "peerDown", peer: member.peer, reason: "failed" });
    this.#emit("fail", member, reason, now, effects);
  }

  depart(
    member: Member,
    claim: Dead,
    reason: Reason,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    const wasDead = member.state === "dead";
    this.#markGone(member, "left", claim, reason, now);
    this.#lost.remove(member.name);
    effects.spread(claim);
    if (!wasDead) effects.signal({ type: "peerDown", peer: member.peer, reason: "left" });
    this.#emit("leave", member, reason, now, effects);
  }

  /** A wrong claim about this node: it refutes with a higher incarnation. */
  refute(
    claim: Refuting["claim"],
    was: Incarnation,
    by: string | undefined,
    source: ClaimSource,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    const self = this.#local.member;
    const isOfEarlierRun = claim === "alive" || was > self.incarnation;
    if (!this.#local.raiseAbove(was)) return effects.drop("incarnationsExhausted");
    effects.spread(self.aliveClaim);
    if (isOfEarlierRun) {
      effects.signal({ type: "outdated", peer: self.peer, epoch: self.incarnation });
    }
    effects.refuted();
    const reason = { type: "refuting", claim, was, by, from: this.informant(source) } as const;
    this.#emit("alive", self, reason, now, effects);
  }

  /** Reports a name conflict, and records it in the history. No state changes. */
  conflict(
    member: Member,
    claimed: Address,
    source: ClaimSource,
    at: Instant,
    effects: TransitionsEffects,
  ): void {
    const reason = { type: "nameTaken", from: this.informant(source) } as const;
    const { address } = member;
    this.#remember("conflict", member, reason, at, effects);
    const fields = { member: viewOf(member), ...this.#selfMark(member), reason, at };
    effects.notify({ type: "conflict", address, claimed, ...fields });
  }

  /** Announces this node to all members. */
  announceSelf(now: Instant, effects: TransitionsEffects): void {
    const self = this.#local.member;
    this.#learnFeatures(self);
    effects.spread(self.aliveClaim);
    this.#emit("join", self, self.reason, now, effects);
  }

  /** Sets this node's metadata. Returns false if the incarnations are exhausted. */
  updateSelf(meta: Uint8Array, now: Instant, effects: TransitionsEffects): boolean {
    const self = this.#local.member;
    if (!this.#local.raiseAbove(0)) return false;
    const isNews = !hasOnlyFormed(self.meta, meta);
    this.#local.setMeta(meta);
    this.#learnFeatures(self);
    effects.spread(self.aliveClaim);
    if (isNews) this.#emit("update", self, { type: "tagsSet" }, now, effects);
    return true;
  }

  /** Announces that this node leaves. */
  leave(now: Instant, effects: TransitionsEffects): void {
    const self = this.#local.member;
    const { incarnation, name } = self;
    this.#local.isLeaving = true;
    this.#table.setState(self, "left", { type: "leaving" }, now);
    effects.spread({ type: "dead", incarnation, node: name, from: name });
    this.#emit("leave", self, self.reason, now, effects);
  }

  /** The node that sent a claim, as far as known. */
  informant({ via, address }: ClaimSource): Informant {
    const name = this.#table.at(address)?.name;
    const last = this.#lastInformant;
    // A packet or a state has many claims, which share one object for their sender.
    if (last?.address === address && last.via === via && last.name === name) return last;
    this.#lastInformant = { via, address, name };
    return this.#lastInformant;
  }

  /** The reason `heardAlive`. All claims of a packet or state share one object. */
  aliveReason(source: ClaimSource): Reason {
    const from = this.informant(source);
    if (this.#lastAliveReason?.from !== from) this.#lastAliveReason = { type: "heardAlive", from };
    return this.#lastAliveReason;
  }

  #markGone(
    member: Member,
    state: "dead" | "left",
    claim: Dead,
    reason: Reason,
    now: Instant,
  ): void {
    this.#suspicions.cancel(member);
    member.setIncarnation(claim.incarnation);
    this.#table.setState(member, state, reason, now);
    this.#suspicions.handleFewer(this.#table.living, now);
  }

  /** Copies the member's channels and checksum support into the peer table. */
  #learnFeatures({ peer, meta, versions }: Member): void {
    this.#peers.setChannels(peer, channelsIn(meta));
    this.#peers.setChecksums(peer, knowsChecksums(versions));
  }

  #emit(
    type: MemberEvent["type"],
    member: Member,
    reason: Reason,
    at: Instant,
    effects: TransitionsEffects,
  ): void {
    this.#remember(type, member, reason, at, effects);
    const fields = { member: viewOf(member), ...this.#selfMark(member), reason, at };
    effects.notify({ type, ...fields } as MemberEvent);
  }

  #selfMark(member: Member): Pick<MemberEvent, "isSelf"> {
    return member === this.#local.member ? { isSelf: true } : {};
  }

  #remember(
    type: MembershipEvent["type"],
    member: Member,
    reason: Reason,
    at: Instant,
    effects: Pick<TransitionsEffects, "drop">,
  ): void {
    const { name, state, incarnation, address } = member;
    const entry = { type, at, state, incarnation, address, reason };
    for (let left = this.#history.record(name, entry); left > 0; left--) {
      effects.drop("historyGivenUp");
    }
  }
}
