/**
 * SWIM's suspicion and dissemination rules. A _claim_ is an alive, suspect or dead message about a
 * member. This file decides which claims are accepted, how they change a member's state, and how
 * they spread.
 *
 *     claim    cause                                       result
 *     alive    the name is unknown                         the member joins
 *              the incarnation is higher                   a refutation, new tags, or a return
 *              a known name has another address            a move or a conflict: `takeovers.ts`
 *     suspect  a probe fails, or another node accuses      suspect; confirmations shorten the timer
 *              a state exchange says suspect or dead       suspect
 *              a recently unreachable member says dead     suspect
 *     dead     the suspicion expires                       dead
 *              another member declares the member dead     dead, unless it answers the last calls
 *              witnesses agree that it has crashed         dead, unless it answers the last calls
 *              the member's process has exited             dead
 *              the member or an operator sent the claim    left
 *     any      the claim is about this node, and wrong     refuted with a higher incarnation
 *
 * A claim with a lower incarnation than the known incarnation is ignored. That is not counted as a
 * drop, because most gossip arrives more than once.
 *
 * With `piggyback`, every accepted claim waits in a queue and is added to outgoing packets. Without
 * `piggyback`, the node that has made the claim sends it once to every member. A member also gets
 * the claims about itself directly if it may have missed them, so that it can refute them.
 * @see SWIM §3, §4.1 and §4.2; docs/protocols/swim.md
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import {
  addressPort,
  formatAddress,
  HearsayError,
  later,
  LazyMap,
  NO_PEER,
  retransmitLimit,
  Throttle,
  shortenedValue,
} from "../../../core/kernel/index.ts";
import type {
  Address,
  Incarnation,
  Instant,
  InternalSignal,
  NodeSignal,
  PathQueries,
  PeerId,
  Peers,
} from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { CurrentCall } from "../current-call.ts";
import type { Declarations } from "../degradation/declarations.ts";
import type { Symptoms } from "../degradation/symptoms.ts";
import type { MemberEvent, MembershipEvent } from "../events.ts";
import { pushPullScale, suspicionTimeout } from "../formulas.ts";
import { candidateOf } from "../hooks.ts";
import type { MembershipHooks } from "../hooks.ts";
import { Forgotten } from "../members/forgotten.ts";
import { GoneMembers } from "../members/gone-members.ts";
import { History } from "../members/history.ts";
import type { LocalMember } from "../members/local-member.ts";
import { LostMembers } from "../members/lost-members.ts";
import { isGone, isSilentChange, NO_META, viewOf } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import type { MemberTable } from "../members/member-table.ts";
import type { LocalHealth } from "../probing/local-health.ts";
import type { Pinger } from "../probing/pinger.ts";
import type { ProbeRound } from "../probing/prober.ts";
import type { ClaimSource, Informant, Reason } from "../reasons.ts";
import {
  capabilitiesIn,
  channelsIn,
  movedChannelsIn,
  clusterIn,
  haveDifferentProcesses,
} from "../tags.ts";
import { areValidVersions, equalBytes, knowsChecksums } from "../versions.ts";
import type { Alive, Dead, PushNodeState, Suspect } from "../wire.ts";
import { CALLERS, isConfirmation, Suspicions } from "./suspicion.ts";
import type { Suspicion, SuspicionEffects, Verdict } from "./suspicion.ts";
import { Takeovers } from "./takeovers.ts";
import type { Takeover } from "./takeovers.ts";

/**
 * The number of name conflicts that are reported in one `conflictIntervalMs`. Further conflicts are
 * only counted (`nameConflict`). The limit bounds memory and the number of events.
 */
const MAX_CONFLICTS = 256;

/**
 * The number of members that are notified in one `probeIntervalMs` that the cluster considers them
 * dead. Further members are notified later. The limit bounds the packets that stale or forged
 * claims can cause.
 */
const MAX_NOTICES = 16;

/**
 * The number of alive claims that are sent directly, ahead of gossip, in one `probeIntervalMs`.
 * Further joins spread only by gossip. The limit bounds the packets when many nodes start at once.
 */
const MAX_INTRODUCTIONS = 32;

/**
 * A partition is considered to be healing when at least 8 members, and at least a sixteenth of all
 * members, have returned. The fraction keeps the cost of the resulting state exchanges per returned
 * member independent of the cluster size.
 */
const MANY_RETURNED = { members: 8, oneIn: 16 } as const;

/**
 * The author of a dead claim that rests on evidence of an exit. No member has an empty name, and
 * memberlist forwards the author unchanged.
 */
const BY_EVIDENCE = "";

/** A second node that uses a member's name. */
export interface Conflict {
  readonly name: string;
  readonly claimed: Address;
  /** The time of the latest report of this conflict. */
  readonly at: Instant;
}

type DownReason = Extract<NodeSignal, { type: "peerDown" }>["reason"];

/** The options of `Membership` that decide which nodes may be members. */
interface Admission extends MembershipHooks {
  readonly allows?: ((address: Address) => boolean) | undefined;
  readonly cluster?: string | undefined;
}

interface ClaimsInit extends Admission {
  readonly peers: Peers;
  /** Whether only a sample of a large cluster sends last calls. */
  readonly knowsCrashes?: boolean | undefined;
  /**
   * Called after a member has joined, has made a new alive claim, or has gone.
   * `isRestart` means that the claim of a new process has replaced that of a live member.
   */
  readonly changed?: (member: Member, isRestart?: boolean) => void;
  readonly suspected?: (member: Member) => void;
}

/** memberlist retransmits a claim 12 times among 100 to 999 members: four rounds of three. */
const EXIT_ROUNDS = 4;

export class Claims implements SuspicionEffects {
  readonly suspicions: Suspicions;
  readonly takeovers: Takeovers;
  readonly forgotten: Forgotten;
  readonly gone: GoneMembers;
  readonly lost: LostMembers;
  readonly history: History;
  /**
   * Whether this node has sent a claim about itself directly to every member while handling the
   * current input.
   */
  hasSentOwnClaim = false;
  /**
   * Whether a lost member has returned during the current input, and so many members have returned
   * recently that a partition is healing.
   */
  isHealing = false;
  /**
   * For each member that has returned, the time until which its dead claims count only as
   * suspicions. The entries are roughly ordered by that time.
   */
  private readonly returned = new LazyMap<string, Instant>();
  private readonly notices: Throttle;
  /** The time at which this node last joined another node. */
  private joinedAt = -Infinity;
  private readonly introductions: Throttle;
  private readonly reportedConflicts: Throttle;
  readonly #config: MembershipConfig;
  readonly #admission: Admission;
  readonly #peers: Peers;
  readonly #call: CurrentCall;
  readonly #table: MemberTable;
  readonly #local: LocalMember;
  readonly #health: Pick<LocalHealth, "change">;
  readonly #pinger: Pinger;
  readonly #declarations: Declarations | undefined;
  readonly #symptoms: Symptoms | undefined;
  readonly #sharesCalls: boolean;
  readonly #changed: ClaimsInit["changed"];
  readonly #suspected: ClaimsInit["suspected"];
  #lastInformant: Informant | undefined;
  #lastAliveReason: Extract<Reason, { readonly type: "heardAlive" }> | undefined;
  /** How often the metadata of a known member, or of this node, has changed. */
  metaChanges = 0;

  constructor(
    config: MembershipConfig,
    { peers, admit, admitMerge, allows, cluster, knowsCrashes, changed, suspected }: ClaimsInit,
    call: CurrentCall,
    table: MemberTable,
    local: LocalMember,
    health: Pick<LocalHealth, "change">,
    pinger: Pinger,
    declarations?: Declarations,
    symptoms?: Symptoms,
  ) {
    this.#config = config;
    this.#admission = { admit, admitMerge, allows, cluster };
    this.#peers = peers;
    this.#call = call;
    this.#table = table;
    this.#local = local;
    this.#health = health;
    this.#pinger = pinger;
    this.#declarations = declarations;
    this.#symptoms = symptoms;
    this.suspicions = new Suspicions(config);
    this.#sharesCalls = knowsCrashes === true;
    this.#changed = changed;
    this.#suspected = suspected;
    this.takeovers = new Takeovers(config, pinger.inquiries, (takeover, isAnswered) => {
      this.#handleVerified(takeover, isAnswered);
    });
    this.forgotten = new Forgotten(config);
    this.gone = new GoneMembers(config);
    this.lost = new LostMembers(config);
    this.history = new History(config);
    this.notices = new Throttle(config.probeIntervalMs, MAX_NOTICES);
    this.introductions = new Throttle(config.probeIntervalMs, MAX_INTRODUCTIONS);
    this.reportedConflicts = new Throttle(config.conflictIntervalMs, MAX_CONFLICTS);
  }

  /** Whether a claim certainly changes nothing and needs no answer, like most gossip. */
  isRepeated(claim: Alive | Suspect | Dead): boolean {
    const member = this.#table.get(claim.node);
    if (member === undefined || member === this.#local.member) return false;
    if (claim.incarnation > member.incarnation) return false;
    if (claim.type === "alive") {
      const isAtHome = member.aliveClaim.isAt(claim.addr, claim.port);
      return isAtHome && !isGone(member) && areValidVersions(claim.versions);
    }
    if (claim.type === "dead") {
      return member.state === "dead" && claim.from !== claim.node && claim.from !== BY_EVIDENCE;
    }
    if (member.reason.type === "exited") return false;
    if (claim.incarnation < member.incarnation || isGone(member)) return true;
    const suspicion = this.suspicions.of(member);
    return suspicion !== undefined && !isConfirmation(suspicion, claim.from);
  }

  // Handling of alive claims.

  handleAlive(claim: Alive, source: ClaimSource): void {
    const { member: self, isLeaving } = this.#local;
    if (claim.node === self.name && isLeaving) return;
    if (!areValidVersions(claim.versions)) return this.drop("badVersions");
    // In a simulator that passes messages as objects, most repeated claims are the same object.
    const member = this.#table.get(claim.node);
    if (member?.aliveClaim === claim && member !== self && !isGone(member)) return;
    const address = this.#addressIn(claim, member);
    if (address === undefined) return this.drop("badAddress");
    // Claims about this node bypass `allows`, so that this node can refute them.
    const isAllowed = this.#admission.allows?.(address) ?? true;
    if (!isAllowed && claim.node !== self.name) return this.drop("notAllowed");
    if (member === undefined) return this.#addMember(claim, address, source);
    if (member.address !== address) {
      return this.#handleOtherAddress(member, claim, address, source);
    }
    if (member === self) return this.#handleOwnName(claim, source);
    if (claim.incarnation <= member.incarnation) {
      if (isGone(member)) this.#answerStaleClaim(claim, address, member.incarnation);
      return;
    }
    const refusal = this.#refusalOf(claim, address);
    if (refusal !== undefined) return this.drop(refusal);
    const reason = this.#aliveReason(source);
    this.#renew(member, claim, source, reason);
  }

  /**
   * Handles the first state that this node receives in a join. A row with this node's name
   * describes an earlier process. If the incarnation of that process is not lower (after a restart
   * within a second, or after the clock was set back), this node refutes the row.
   */
  handleFirstState(rows: readonly PushNodeState[], from: Address): void {
    const local = this.#local;
    if (local.hasFirstState) return;
    local.hasFirstState = true;
    const own = rows.find(({ name }) => name === local.member.name);
    if (own === undefined || local.isLeaving || own.incarnation < local.member.incarnation) return;
    this.#refute("alive", own.incarnation, undefined, { via: "pushPull", address: from });
  }

  /**
   * Returns the address in a claim. It usually equals the member's known address, which is reused
   * to avoid building a string.
   */
  #addressIn({ addr, port }: Alive, member: Member | undefined): Address | undefined {
    if (member?.aliveClaim.isAt(addr, port) === true) return member.address;
    return formatAddress(addr, port === 0 ? addressPort(this.#local.member.address) : port);
  }

  #addMember(claim: Alive, address: Address, source: ClaimSource): void {
    // memberlist keeps a dead record of a node that claims incarnation 0. Such a record has no use,
    // so hearsay drops the claim.
    if (claim.incarnation === 0) return this.drop("zeroIncarnation");
    const { node: name } = claim;
    if (name === "" || utf8Size(name) > this.#config.maxNameBytes) return this.drop("badName");
    const last = this.forgotten.incarnationOf(name, this.#call.now);
    if (last !== undefined && claim.incarnation <= last) {
      this.drop("forgotten");
      return this.#answerStaleClaim(claim, address, last);
    }
    if (this.#table.isFull) return this.drop("tooManyMembers");
    const refusal = this.#refusalOf(claim, address);
    if (refusal !== undefined) return this.drop(refusal);
    if (!this.#admitsFrom(claim, address, source)) return this.drop("mergeVetoed");
    this.forgotten.remove(name);
    this.#join(claim, address, source);
  }

  /**
   * Answers a claim about a dead or departed member whose incarnation is too low. The claim may
   * come from a restarted node, because memberlist's incarnations start at 1. That node is sent a
   * suspicion, so that it refutes with a higher incarnation.
   */
  #answerStaleClaim({ node }: Alive, address: Address, last: Incarnation): void {
    if (!this.notices.passes(node, this.#call.now)) return;
    this.#call.effects.sendTo(address, this.#local.suspicionOf(node, last));
  }

  /** Returns the drop reason if the node in the claim is not allowed to be a member. */
  #refusalOf(claim: Alive, address: Address): "otherCluster" | "vetoed" | undefined {
    const ours = this.#admission.cluster;
    if (ours !== undefined && (clusterIn(claim.meta) ?? ours) !== ours) {
      this.#signalNonMember(claim.node, address, "otherCluster");
      return "otherCluster";
    }
    if (this.#admission.admit === undefined) return undefined;
    return this.#admission.admit(candidateOf({ ...claim, name: claim.node }, address))
      ? undefined
      : "vetoed";
  }

  /**
   * Applies `admitMerge` when a non-member gossips about an unknown member, because gossip can
   * merge two clusters too.
   */
  #admitsFrom(claim: Alive, address: Address, { via, address: from }: ClaimSource): boolean {
    if (this.#admission.admitMerge === undefined || via === "pushPull") return true;
    if (this.#table.at(from) !== undefined) return true;
    return this.#admission.admitMerge([candidateOf({ ...claim, name: claim.node }, address)], from);
  }

  #handleOwnName(claim: Alive, source: ClaimSource): void {
    const self = this.#local.member;
    if (claim.incarnation < self.incarnation) return;
    const isOurs =
      claim.incarnation === self.incarnation &&
      equalBytes(claim.meta, self.meta) &&
      equalBytes(claim.versions, self.versions);
    if (isOurs) return;
    this.#refute("alive", claim.incarnation, undefined, source);
  }

  // Handling of a known name at another address.

  /**
   * Handles a claim that gives a member another address. A claim with an old incarnation proves
   * nothing, because gossip carries the old address of a moved member for a while. A higher
   * incarnation means a restart at another address or a name conflict, and is verified.
   */
  #handleOtherAddress(member: Member, claim: Alive, claimed: Address, source: ClaimSource): void {
    if (member === this.#local.member) {
      return this.#verify({ claim, claimed, asked: claimed, source });
    }
    const isUpdate = claim.incarnation > member.incarnation;
    const refusal = isUpdate ? this.#refusalOf(claim, claimed) : undefined;
    if (refusal !== undefined) return this.drop(refusal);
    if (this.#mayMove(member, claim)) {
      return this.#move(member, claim, claimed, source);
    }
    if (claim.incarnation > member.incarnation) {
      const asked = member.address;
      return this.#verify({ claim, claimed, asked, source });
    }
    if (isGone(member)) {
      return this.#answerStaleClaim(claim, claimed, member.incarnation);
    }
    this.drop("nameConflict");
    if (claim.incarnation === member.incarnation) {
      this.#reportConflict(member, claimed, source);
    }
  }

  /**
   * Whether another address may take over the name without a verifying ping. This requires a higher
   * incarnation, because stale gossip must not revive a member.
   */
  #mayMove(member: Member, { incarnation }: Alive): boolean {
    const { deadNodeReclaimMs } = this.#config;
    if (incarnation <= member.incarnation) return false;
    if (member.state === "left") return true;
    if (member.state !== "dead" || deadNodeReclaimMs === 0) return false;
    return this.#call.now - member.stateChangedAt > deadNodeReclaimMs;
  }

  #verify(takeover: Takeover): void {
    if (!this.takeovers.verify(takeover, this.#call.now)) this.drop("takeoverWaits");
  }

  /**
   * Handles the result of verifying a takeover. `answered` is true if a node with this name has
   * answered at the pinged address.
   */
  #handleVerified(takeover: Takeover, answered: boolean): void {
    const { claim, claimed, asked, source } = takeover;
    const member = this.#table.get(claim.node);
    if (member === undefined) return;
    if (answered) return this.#reportConflict(member, claimed, source);
    if (member === this.#local.member) {
      // The claim is about an earlier process of this node, from before its clock was set back.
      if (claim.incarnation >= member.incarnation && !this.#local.isLeaving) {
        const was = claim.incarnation;
        this.#refute("alive", was, undefined, source);
      }
      return;
    }
    if (member.address !== asked || claim.incarnation <= member.incarnation) return;
    this.#move(member, claim, claimed, source);
  }

  /**
   * Reports a name conflict at most once per `conflictIntervalMs`. No state changes, and both nodes
   * keep running.
   */
  #reportConflict(member: Member, claimed: Address, source: ClaimSource): void {
    if (!this.reportedConflicts.passes(`${member.name} ${claimed}`, this.#call.now)) return;
    const reason = { type: "nameTaken", from: this.#informant(source) } as const;
    const fields = this.#record("conflict", member, reason);
    this.#call.effects.notify({ type: "conflict", address: member.address, claimed, ...fields });
  }

  /** Returns the name conflicts that were reported in roughly the last `conflictIntervalMs`. */
  conflicts(): readonly Conflict[] {
    return [...this.reportedConflicts.save()].map(([key, at]) => {
      const split = key.lastIndexOf(" ");
      return { name: key.slice(0, split), claimed: key.slice(split + 1) as Address, at };
    });
  }

  // Handling of suspect and dead claims, including graceful leaves.

  /** Handles a failed probe of `target` by this node. */
  handleUnreachable(target: Member, round: ProbeRound): void {
    const claim = this.#local.suspicionOf(target.name, round.incarnation);
    if (this.#memberToSuspect(claim) !== target) return;
    const { incarnation: _, ...facts } = round;
    const relays = round.relays.map((relay) => relay.name);
    const reason = { type: "probeFailed", ...facts, relays } as const;
    this.#suspect(target, claim, reason);
  }

  /** Handles another node's suspicion of a member, which may be this node. */
  handleSuspect(claim: Suspect, source: ClaimSource): void {
    const { node, incarnation, from: by } = claim;
    const isUs = node === this.#local.member.name;
    if (isUs) return this.#refuteAccusation("suspect", incarnation, by, source);
    this.#repeatExit(claim, source);
    const member = this.#memberToSuspect(claim);
    if (member === undefined) return;
    const from = this.#informant(source);
    const reason = { type: "accused", by, from } as const;
    this.#suspect(member, claim, reason);
  }

  /**
   * Resends the dead claim to a node that suspects a member whose process is known to have exited.
   * That node has missed the gossip about the exit, and no other node would confirm its suspicion.
   * A death by timeout is not resent, because that member may be alive and needs time to refute.
   */
  #repeatExit({ node, incarnation }: Suspect, { address }: ClaimSource): void {
    const member = this.#table.get(node);
    if (member?.reason.type !== "exited" || incarnation > member.incarnation) return;
    this.#call.effects.sendTo(address, exitClaim(node, member.incarnation));
  }

  /**
   * Handles a state exchange that lists `claim.node` as suspect or dead. Both states count as a
   * suspicion by this node, so that a live member gets time to refute.
   */
  handleStateRow(
    claim: Pick<Suspect, "node" | "incarnation">,
    state: "suspect" | "dead",
    source: ClaimSource,
  ): void {
    const { node, incarnation } = claim;
    const isUs = node === this.#local.member.name;
    if (isUs) return this.#refuteAccusation(state, incarnation, undefined, source);
    const own = this.#local.suspicionOf(node, incarnation);
    const member = this.#memberToSuspect(own);
    if (member === undefined) return;
    const from = this.#informant(source);
    const reason = { type: "toldByState", state, from } as const;
    this.#suspect(member, own, reason);
  }

  /**
   * Suspects a member that has restarted with another cluster name. The member still answers pings,
   * which carry no cluster name, but it cannot refute the suspicion.
   */
  handleOtherCluster(address: Address): void {
    const member = this.#table.at(address);
    this.#signalNonMember(member?.name ?? "", address, "otherCluster");
    if (member === undefined) return;
    const claim = this.#local.suspicionOf(member.name, member.incarnation);
    if (this.#memberToSuspect(claim) !== member) return;
    this.#suspect(member, claim, { type: "otherCluster" });
  }

  /** A process that has moved to another cluster may still use a link, but is no longer a member. */
  receivedAt({ peer, reason }: Member): number {
    if (reason.type === "otherCluster") return -Infinity;
    return (this.#call.effects as PathQueries).receivedAt?.(peer) ?? -Infinity;
  }

  /** Declares a member dead because it has not refuted a suspicion in time. */
  expired(member: Member, suspicion: Suspicion, verdict: Verdict | undefined): void {
    const { startedAt, by, confirmedBy, confirmationsNeeded, timeoutMs, excusedMs } = suspicion;
    const facts = { startedAt, by, confirmedBy, confirmationsNeeded, timeoutMs, excusedMs };
    const { incarnation, name: node } = member;
    const from = verdict?.by ?? this.#local.member.name;
    const claim = { type: "dead", incarnation, node, from } as const;
    this.#fail(member, claim, verdict ?? { type: "suspicionExpired", ...facts });
  }

  /** Suspects a live member that witnesses could not reach, and gives it `callsMs` to refute. */
  handleCrash(member: Member, incarnation: Incarnation, verdict: Verdict, callsMs: number): void {
    const claim = { type: "suspect", incarnation, node: member.name, from: verdict.by } as const;
    if (member.state === "alive") this.#suspect(member, claim, verdict);
    else this.#raiseIncarnation(member, incarnation);
    this.suspicions.hasten(member, verdict, callsMs, this.#call.now);
  }

  /**
   * Handles a member whose process has certainly exited. The process has made no claim with an
   * incarnation above `last`.
   */
  handleExited(member: Member, last: Incarnation, hasLeft: boolean): void {
    if (member.state === "left") return;
    const { name: node, address } = member;
    const incarnation = Math.max(member.incarnation, last) as Incarnation;
    if (hasLeft) {
      const claim = { type: "dead", incarnation, node, from: node } as const;
      return this.handleDead(claim, { via: "gossip", address });
    }
    const claim = exitClaim(node, incarnation);
    if (this.#applyExit(member, claim) && !this.#config.piggyback) this.#sendToAll(claim);
  }

  /**
   * Applies evidence of an exit, and returns whether the evidence is new. For a member that is
   * already dead, it changes the reason, without a second event.
   */
  #applyExit(member: Member, claim: Dead): boolean {
    if (member.reason.type === "exited") return false;
    const reason = { type: "exited" } as const;
    if (member.state === "dead") {
      this.#raiseIncarnation(member, claim.incarnation);
      this.#table.setState(member, "dead", reason, member.stateChangedAt);
      this.#record("fail", member, reason);
      this.#spread(claim);
    } else this.#fail(member, claim, reason);
    return true;
  }

  /** Handles another node's claim that a member is dead, or a member's own graceful leave. */
  handleDead(claim: Dead, source: ClaimSource): void {
    const { node, incarnation, from: by } = claim;
    const isUs = node === this.#local.member.name;
    if (isUs) return this.#refuteAccusation("dead", incarnation, by || undefined, source);
    const member = this.#table.get(node);
    if (member === undefined) return this.#handleUnknownLeave(claim, source);
    if (incarnation < member.incarnation || member.state === "left") return;
    if (by === BY_EVIDENCE) return void this.#applyExit(member, claim);
    // Otherwise, a dead member accepts only a leave, whether the member or an operator sent it. The member
    // then counts as left, and this node no longer tries to reach it.
    if (member.state === "dead" && node !== by) return;
    const from = this.#informant(source);
    if (node === by) {
      return this.#depart(member, claim, { type: "left", from });
    }
    const verdict = { type: "declaredDead", by, from } as const;
    const verifies = this.#config.suspicion && this.#config.lastCall;
    if (!verifies) return this.#fail(member, claim, verdict);
    // Verify a dead claim with last calls, because its author may have been partitioned from a
    // member that is alive.
    const suspicion = { ...claim, type: "suspect" } as const;
    if (this.#wasUnreachable(by)) return this.handleSuspect(suspicion, source);
    if (this.suspicions.hasIgnoredCalls(member, this.receivedAt(member), this.#call.now))
      return this.#fail(member, claim, verdict);
    if (member.state === "alive") this.handleSuspect(suspicion, source);
    // The member must refute the accused incarnation, and not only the suspected incarnation.
    else this.#raiseIncarnation(member, incarnation);
    this.suspicions.verify(member, verdict, this.#call.now);
  }

  /** Reports a member that had left or failed before this node could meet it. */
  signalUnmet({ name, addr, port }: PushNodeState, why: "left" | "dead"): void {
    const address = formatAddress(addr, port);
    if (address !== undefined && this.#table.get(name) === undefined)
      this.#signalNonMember(name, address, why);
  }

  #signalNonMember(name: string, address: Address, why: "left" | "dead" | "otherCluster"): void {
    const effects: { signal(signal: InternalSignal): void } = this.#call.effects;
    effects.signal({ type: "nonMember", peer: NO_PEER, name, address, why });
  }

  /**
   * Whether this node has recently suspected or lost this member. Such a member's dead claims have
   * probably crossed a partition, so the accused member gets the whole timeout of a suspicion.
   */
  #wasUnreachable(name: string): boolean {
    const state = this.#table.get(name)?.state;
    if (state === "suspect" || state === "dead" || this.lost.get(name) !== undefined) return true;
    return this.#call.now < (this.returned.get(name) ?? -Infinity);
  }

  /**
   * Records that a suspect or lost member is alive again. Its old claims can circulate for as long
   * as a suspicion lasts.
   */
  #markReturned(name: string, wasLost: boolean): void {
    const { now } = this.#call;
    const { suspicionMult, suspicionMaxTimeoutMult, probeIntervalMs } = this.#config;
    const minMs = suspicionTimeout(suspicionMult, this.#table.liveCount, probeIntervalMs);
    this.returned.delete(name);
    for (const [other, until] of this.returned) {
      if (until > now) break;
      this.returned.delete(other);
    }
    this.returned.set(name, later(now, suspicionMaxTimeoutMult * minMs));
    const many = Math.max(MANY_RETURNED.members, this.#table.liveCount / MANY_RETURNED.oneIn);
    this.isHealing ||= wasLost && this.returned.size >= many && this.#config.reconnectNodes > 0;
  }

  /**
   * Returns the member that this claim makes suspect, if any. If the member is already suspect, the
   * claim is recorded as a confirmation instead.
   */
  #memberToSuspect(claim: Suspect): Member | undefined {
    const member = this.#table.get(claim.node);
    if (member === undefined || claim.incarnation < member.incarnation) return undefined;
    if (this.suspicions.has(member)) {
      if (this.suspicions.confirm(member, claim.from, this.#call.now)) this.#spread(claim);
      return undefined;
    }
    return member.state === "alive" ? member : undefined;
  }

  /** Refutes a claim that this node is suspect or dead, unless this node is leaving. */
  #refuteAccusation(
    claim: "suspect" | "dead",
    was: Incarnation,
    by: string | undefined,
    source: ClaimSource,
  ): void {
    if (this.#local.isLeaving || was < this.#local.member.incarnation) return;
    this.#refute(claim, was, by, source);
  }

  /**
   * Handles the leave of a node that is not in the member table. This node stops trying to reach
   * it, and keeps a tombstone, so that a delayed alive claim does not add it.
   */
  #handleUnknownLeave(claim: Dead, source: ClaimSource): void {
    const { node, from, incarnation } = claim;
    if (node !== from || utf8Size(node) > this.#config.maxNameBytes) return;
    const lost = this.lost.get(node);
    const last =
      lost === undefined ? this.forgotten.incarnationOf(node, this.#call.now) : undefined;
    if (incarnation < (lost?.incarnation ?? 0) || incarnation <= (last ?? -1)) return;
    this.lost.remove(node);
    const reason = { type: "left", from: this.#informant(source) } as const;
    this.gone.depart(node, incarnation, reason, this.#call.now);
    if (this.forgotten.remember(node, incarnation, this.#call.now)) this.drop("forgottenGivenUp");
    if (lost !== undefined) this.#spread(claim);
  }

  /**
   * Sends a leave on behalf of a member. memberlist nodes then list the member as left if they
   * consider it suspect or alive. hearsay nodes do so even if they consider it dead.
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`
   */
  declareLeft(name: string): void {
    const { now } = this.#call;
    const member = this.#table.get(name);
    const known = member ?? this.lost.get(name) ?? this.gone.get(name, now);
    if (known === undefined) {
      throw new HearsayError(
        "ERR_UNKNOWN_MEMBER",
        `forceLeave: no member is named ${shortenedValue(name)}`,
      );
    }
    const { incarnation } = known;
    const claim = { type: "dead", incarnation, node: name, from: name } as const;
    if (member === undefined) {
      this.lost.remove(name);
      this.gone.depart(name, incarnation, { type: "forcedOut" }, now);
      if (this.forgotten.remember(name, incarnation, now)) this.drop("forgottenGivenUp");
      this.#spread(claim);
    } else if (member.state !== "left") this.#depart(member, claim, { type: "forcedOut" });
  }

  /** Moves forgotten members to the gone list and the tombstones, and releases their peers. */
  releaseForgotten(): void {
    const { now } = this.#call;
    for (const member of this.#table.takeForgotten()) {
      const { name, incarnation, peer } = member;
      if (this.gone.add(member, now)) this.drop("goneGivenUp");
      if (this.forgotten.remember(name, incarnation, now)) this.drop("forgottenGivenUp");
      this.#declarations?.handleForgotten(name);
      this.#peerDown(peer, "forgotten");
      this.#peers.release(peer);
    }
  }

  // This node's claims about itself.

  /** Announces this node to all members. */
  announceSelf(): void {
    const self = this.#local.member;
    this.#learnFeatures(self);
    this.#spread(self.aliveClaim);
    this.#emit("join", self, self.reason);
  }

  /** Sets this node's metadata. Returns false if the incarnations are exhausted. */
  updateSelf(meta: Uint8Array): boolean {
    const self = this.#local.member;
    if (!this.#local.raiseAbove(0)) return false;
    const isUpdate = !isSilentChange(self.meta, meta);
    this.#local.setMeta(meta);
    this.metaChanges++;
    this.#declarations?.handleMember(self);
    this.#learnFeatures(self);
    this.#spread(self.aliveClaim);
    if (isUpdate) this.#emit("update", self, { type: "tagsSet" });
    return true;
  }

  /** Announces that this node is leaving. */
  leave(): void {
    const self = this.#local.member;
    const { incarnation, name } = self;
    this.#local.isLeaving = true;
    this.#table.setState(self, "left", { type: "leaving" }, this.#call.now);
    this.#declarations?.handleMember(self);
    this.#spread({ type: "dead", incarnation, node: name, from: name });
    this.#emit("leave", self, self.reason);
    this.#changed?.(self);
  }

  /**
   * Sends the leave to as many members as several rounds of gossip would reach. Those members
   * spread it further.
   */
  leaveAtExit(): void {
    if (!this.#local.isLeaving) this.leave();
    const { now, rng, effects } = this.#call;
    const count = EXIT_ROUNDS * this.#config.gossipNodes;
    for (const { peer } of this.#table.gossipTargets(count, now, rng)) {
      effects.send(peer, this.#local.leaveClaim as Dead);
    }
  }

  // State changes. Each method first updates the member's row, its peer and the timers. It then
  // reports the change to other members by gossip, to other tenants by a signal, and to the
  // application by an event.

  /** Adds an unknown member. */
  #join(claim: Alive, address: Address, source: ClaimSource): void {
    const reason = this.#aliveReason(source);
    const member = this.#table.add(claim, address, reason, this.#call.now, this.#call.rng);
    this.#declarations?.handleMember(member);
    this.#symptoms?.start(this.#call.now);
    this.#learnFeatures(member);
    if (this.lost.remove(member.name)) this.#markReturned(member.name, true);
    this.gone.remove(member.name);
    this.#spread(member.aliveClaim);
    this.#signal("peerUp", member);
    this.#emit("join", member, reason);
    this.#changed?.(member);
  }

  /** Handles a member that has restarted or returned at another address. */
  #move(member: Member, claim: Alive, address: Address, source: ClaimSource): void {
    const previous = member.address;
    // Look up the informant before the move, because the claim may have come from the old address.
    const reason = { type: "moved", previous, from: this.#informant(source) } as const;
    this.#countEvicted(this.history.beforeChange(member));
    const peer = this.#table.move(member, address);
    this.#peerDown(peer, "moved");
    this.#peers.release(peer);
    this.#renew(member, claim, source, reason);
  }

  /** Applies a member's alive claim. `cause` is the reason that the events report. */
  #renew(member: Member, claim: Alive, source: ClaimSource, cause: Reason): void {
    const { state: previous, incarnation: was } = member;
    const from = this.#informant(source);
    const aliveClaim = this.#table.internClaim(claim, member.peer);
    const meta = aliveClaim.meta ?? NO_META;
    const isChanged = !equalBytes(meta, member.meta);
    const hasNewTags = isChanged && !isSilentChange(member.meta, meta);
    const isRestart = isChanged && haveDifferentProcesses(member.meta, meta);
    const hasNewCapabilities =
      (hasNewTags && channelsIn(meta) !== channelsIn(member.meta)) ||
      (isChanged && movedChannelsIn(meta) !== movedChannelsIn(member.meta));
    const hasNewRelease =
      isChanged && capabilitiesIn(meta).release !== capabilitiesIn(member.meta).release;
    this.suspicions.cancel(member);
    this.#countEvicted(this.history.beforeChange(member));
    member.setClaim(aliveClaim);
    if (isChanged) this.metaChanges++;
    const refuted = { type: "refuted", was, from } as const;
    const hasMoved = cause.type === "moved";
    const reason = previous === "suspect" && !hasMoved ? refuted : cause;
    if (previous !== "alive") this.#table.setState(member, "alive", reason, this.#call.now);
    this.#learnFeatures(member);
    this.#declarations?.handleMember(member);
    const wasLost = this.lost.remove(member.name);
    if (wasLost || previous === "suspect") this.#markReturned(member.name, wasLost);
    this.gone.remove(member.name);
    this.#spread(aliveClaim);
    const wasGone = previous === "dead" || previous === "left";
    if (wasGone || hasMoved) this.#signal("peerUp", member);
    else if (hasNewCapabilities || hasNewRelease) this.#signal("channelsLearnt", member);
    if (previous === "suspect") this.#emit("alive", member, reason);
    if (wasGone) this.#emit("join", member, reason);
    else if (hasMoved && (previous === "alive" || isRestart)) this.#emit("update", member, reason);
    else {
      if (hasNewTags) this.#emit("update", member, { type: "tagsChanged", from });
      if (isRestart) this.#emit("update", member, { type: "restarted" });
    }
    this.#changed?.(member, isRestart && !wasGone);
  }

  #suspect(member: Member, claim: Suspect, reason: Reason): void {
    this.#raiseIncarnation(member, claim.incarnation);
    this.#table.setState(member, "suspect", reason, this.#call.now);
    const { liveCount } = this.#table;
    const { now, rng } = this.#call;
    const isSampled =
      this.#sharesCalls && liveCount > CALLERS && claim.from !== this.#local.member.name;
    const isCaller = !isSampled || rng.below(liveCount) < CALLERS;
    this.suspicions.start(member, claim.from, liveCount, now, isCaller);
    this.#spread(claim);
    this.#signal("peerSuspected", member);
    this.#suspected?.(member);
    this.#emit("suspect", member, reason);
  }

  #fail(member: Member, claim: Dead, reason: Reason): void {
    this.#markGone(member, "dead", claim, reason);
    if (this.lost.add(member, this.#call.now)) this.drop("lostGivenUp");
    this.#spread(claim);
    this.#peerDown(member.peer, "failed");
    this.#emit("fail", member, reason);
    this.#changed?.(member);
  }

  #depart(member: Member, claim: Dead, reason: Reason): void {
    const wasDead = member.state === "dead";
    this.#markGone(member, "left", claim, reason);
    this.lost.remove(member.name);
    this.#spread(claim);
    if (!wasDead) this.#peerDown(member.peer, "left");
    this.#emit("leave", member, reason);
    this.#changed?.(member);
  }

  /** Refutes a wrong claim about this node by announcing a higher incarnation. */
  #refute(
    claim: "suspect" | "dead" | "alive",
    was: Incarnation,
    by: string | undefined,
    source: ClaimSource,
  ): void {
    const self = this.#local.member;
    const isOfEarlierProcess = claim === "alive" || was > self.incarnation;
    if (!this.#local.raiseAbove(was)) return this.drop("incarnationsExhausted");
    this.#spread(self.aliveClaim);
    if (isOfEarlierProcess) {
      this.#call.effects.signal({ type: "outdated", peer: self.peer, epoch: self.incarnation });
    }
    // A refutation is a sign that this node is slow.
    this.#health.change(1);
    if (!isOfEarlierProcess) this.#symptoms?.handleRefutation(this.#call.now);
    const reason = { type: "refuting", claim, was, by, from: this.#informant(source) } as const;
    this.#emit("alive", self, reason);
  }

  #markGone(
    member: Member,
    state: "dead" | "left",
    claim: Pick<Dead, "incarnation">,
    reason: Reason,
  ): void {
    this.suspicions.cancel(member);
    this.#raiseIncarnation(member, claim.incarnation);
    this.#table.setState(member, state, reason, this.#call.now);
    this.#declarations?.handleMember(member);
    this.suspicions.handleFewer(this.#table.liveCount, this.#call.now);
  }

  #raiseIncarnation(member: Member, incarnation: Incarnation): void {
    this.#countEvicted(this.history.beforeChange(member));
    member.setIncarnation(incarnation);
  }

  /** Copies the member's channels, release and checksum support into the peer table. */
  #learnFeatures(member: Member): void {
    const { channels, release } = capabilitiesIn(member.meta);
    this.#peers.setChannels(member.peer, channels);
    this.#peers.setRelease(member.peer, release);
    this.#peers.setChecksums(member.peer, knowsChecksums(member.versions));
  }

  #signal(type: "peerUp" | "peerSuspected" | "channelsLearnt", { peer }: Member): void {
    this.#call.effects.signal({ type, peer });
  }

  #peerDown(peer: PeerId, reason: DownReason): void {
    this.#pinger.udpWatch.handleDown(peer);
    this.#call.effects.signal({ type: "peerDown", peer, reason });
  }

  #emit(type: MemberEvent["type"], member: Member, reason: Reason): void {
    this.#call.effects.notify({ type, ...this.#record(type, member, reason) });
  }

  /** Adds a change to the history, and returns the fields of its event. */
  #record(
    type: MembershipEvent["type"],
    member: Member,
    reason: Reason,
  ): Omit<MemberEvent, "type"> {
    const { name, state, incarnation, address } = member;
    const at = this.#call.now;
    const isSelf = member === this.#local.member;
    const isJoin = type === "join" && !isSelf;
    const { history } = this;
    this.#countEvicted(history.beforeChange(member));
    this.#countEvicted(
      isJoin
        ? history.recordJoin(member)
        : history.record(name, { type, at, state, incarnation, address, reason }),
    );
    const selfMark = isSelf && ({ isSelf: true } as const);
    return { member: viewOf(member), ...selfMark, reason, at };
  }

  #countEvicted(histories: number): void {
    for (let i = 0; i < histories; i++) this.drop("historyGivenUp");
  }

  /** Describes the node that sent a claim, as far as this node knows it. */
  #informant({ via, address }: ClaimSource): Informant {
    const name = this.#table.at(address)?.name;
    const last = this.#lastInformant;
    // A packet or a state has many claims, so reuse one object for their sender.
    if (last?.address === address && last.via === via && last.name === name) return last;
    this.#lastInformant = { via, address, name };
    return this.#lastInformant;
  }

  /** Returns the reason `heardAlive`. All claims of a packet or state share one reason object. */
  #aliveReason(source: ClaimSource): Reason {
    const from = this.#informant(source);
    if (this.#lastAliveReason?.from !== from) this.#lastAliveReason = { type: "heardAlive", from };
    return this.#lastAliveReason;
  }

  // Dissemination of claims.

  /** Gossips a claim to all members, replacing any queued claim about the same member. */
  #spread(claim: Alive | Suspect | Dead): void {
    if (!this.#config.piggyback) return this.#multicast(claim);
    const transmits = retransmitLimit(this.#config.retransmitMult, this.#table.liveCount);
    this.#call.effects.offer(claim, transmits, claim.node);
  }

  /**
   * Implements SWIM without infection-style dissemination (§3): the node that creates an update
   * sends it once to every member. Other members do not forward it, and a lost update stays lost.
   */
  #multicast(claim: Alive | Suspect | Dead): void {
    const { name: self } = this.#local.member;
    const isOurs = claim.node === self || (claim.type !== "alive" && claim.from === self);
    if (isOurs) this.#sendToAll(claim);
  }

  #sendToAll(claim: Alive | Suspect | Dead): void {
    const { name: self } = this.#local.member;
    for (const member of this.#table.all()) {
      const hears = member.state === "alive" || member.state === "suspect";
      // The accused member gets the claim even if it is considered dead, so that it can refute.
      if (member.name !== self && (hears || member.name === claim.node)) {
        this.#call.effects.send(member.peer, claim);
      }
    }
    if (claim.node === self) this.hasSentOwnClaim = true;
  }

  /**
   * If piggybacking is off, announces this node to all members after a state exchange, because no
   * other node does.
   */
  announceToAll(): void {
    const { member } = this.#local;
    if (!this.#config.piggyback && member.state === "alive") this.#multicast(member.aliveClaim);
  }

  /**
   * Announces this node directly to some members, after it has joined `other`. Otherwise, packets
   * to `other` could use up all retransmissions of the announcement, and a crash of `other` would
   * isolate this node.
   */
  announceToSome(other: Address): void {
    this.joinedAt = this.#call.now;
    if (!this.#config.piggyback || this.#local.member.state !== "alive") return;
    const { now, rng, effects } = this.#call;
    const targets = this.#table.gossipTargets(this.#config.gossipNodes + 1, now, rng);
    const others = targets.filter(({ address, state }) => address !== other && state === "alive");
    for (const { peer } of others.slice(0, this.#config.gossipNodes)) {
      effects.send(peer, this.#local.member.aliveClaim);
    }
  }

  /**
   * Sends the alive claim of a member directly to a peer that cannot wait for gossip.
   * @param isSilent Whether the peer has failed to respond, so the gossip may have missed it.
   */
  introduce(name: string, peer: PeerId, isSilent = false): void {
    const member = this.#table.get(name);
    // Also send a move that is still unverified, so that the peer verifies it concurrently with
    // this node.
    const isSelf = member === this.#local.member;
    const move = isSelf ? undefined : this.takeovers.claimOf(name);
    const { now, effects } = this.#call;
    // Only a recent join needs an introduction, because gossip has already spread an older join.
    // A peer that the gossip has missed learns of the join only from a state exchange. The second
    // interval allows for an exchange with another such peer.
    const { probeIntervalMs, pushPullIntervalMs } = this.#config;
    const recentMs = isSilent
      ? 2 * pushPullIntervalMs * pushPullScale(this.#table.liveCount)
      : probeIntervalMs;
    const since = Math.max(member?.stateChangedAt ?? -Infinity, isSelf ? this.joinedAt : -Infinity);
    const isNew = member?.state === "alive" && now - since < recentMs;
    const claim = move ?? (isNew ? member.aliveClaim : undefined);
    if (claim === undefined) return;
    const key = `${peer} ${claim.incarnation} ${name}`;
    if (this.introductions.passes(key, now)) effects.send(peer, claim);
  }

  /**
   * Returns whether this node has already refuted the accusation. If so, it resends the refutation,
   * but only if the accuser is a member, because source addresses can be forged.
   */
  answerRefuted({ node, incarnation }: Suspect | Dead, from: Address): boolean {
    const { member: self, isLeaving } = this.#local;
    if (node !== self.name || incarnation >= self.incarnation || isLeaving) return false;
    const accuser = this.#config.lastCall ? this.#table.at(from) : undefined;
    if (accuser !== undefined) this.#call.effects.send(accuser.peer, self.aliveClaim);
    return true;
  }

  /**
   * Resends the suspicion to the suspect, followed by a ping whose ack can carry the refutation.
   */
  lastCall({ name, incarnation, peer }: Member): void {
    const ping = this.#pinger.pingOf(name, this.#pinger.numbers.next());
    this.#call.effects.send(peer, this.#local.suspicionOf(name, incarnation), ping);
  }

  drop(reason: string): void {
    this.#call.effects.drop(reason);
  }
}

/** The dead claim that rests on evidence of an exit. */
export function exitClaim(node: string, incarnation: Incarnation): Dead {
  return { type: "dead", incarnation, node, from: BY_EVIDENCE };
}
