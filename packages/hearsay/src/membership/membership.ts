/**
 * Membership: which nodes are in the cluster. SWIM on memberlist's wire, as one pure tenant.
 *
 *     input                   part                           folder
 *     timer, ack, nack        Prober ── unreachable ──┐      probing/     does a member answer?
 *     ping, indirect ping     Responder, Relay        │
 *     suspect, dead           DeathClaims ◀───────────┘      claims/      which claims about members are accepted
 *     alive                   AliveClaims ◀─┐
 *     push/pull               PushPull ─────┘                exchange/    whole states: repair, joins, healing
 *                                                            members/     the table that all of them read
 *
 * This class has the queries, the fast path of an idle node, and the one deadline.
 * `input-dispatch.ts` gives all other inputs to their parts, which have the rules.
 * @see SWIM (Das, Gupta, Motivala 2002); docs/protocols/swim.md
 * @module
 */
import { earlier, NEVER, STREAMS_ONLY } from "../kernel/index.ts";
import type {
  Address,
  Audience,
  Channel,
  ChannelSet,
  Incarnation,
  Instant,
  MessageType,
  Peers,
  PeerSampler,
  ProbeSeq,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../kernel/index.ts";
import { ADDRESSED, ADDRESSEE, nameHash } from "./addressee.ts";
import type { Addressee } from "./addressee.ts";
import type { Conflict } from "./claims/alive-claims.ts";
import type { CurrentCall } from "./current-call.ts";
import type { MembershipCommand } from "./events.ts";
import { explain } from "./explanation.ts";
import type { Explanation } from "./explanation.ts";
import { dispatchAck, dispatchInput } from "./input-dispatch.ts";
import { viewOf } from "./members/member.ts";
import type { MemberState, MemberView } from "./members/member.ts";
import type { MemberTable } from "./members/member-table.ts";
import type { MembershipInit } from "./membership-init.ts";
import { makeParts } from "./membership-parts.ts";
import type { MadeParts } from "./membership-parts.ts";
import { earliestOf } from "./part-timers.ts";
import type { PathTrials } from "./probing/path-trials.ts";
import type { PingSender } from "./probing/ping-sender.ts";
import type { Prober } from "./probing/prober.ts";
import type { Responder } from "./probing/responder.ts";
import type { SelfDistrust } from "./probing/self-distrust.ts";
import { restoreParts, saveParts } from "./saved-membership.ts";
import type { SavedParts } from "./saved-membership.ts";
import { MEMBERSHIP_MESSAGES, MEMBERSHIP_STREAMS } from "./wire.ts";
import type { MembershipMessage } from "./wire.ts";
import { channelsIn, FORMING } from "./tags.ts";

/** The first probe number is below this. Numbers below 128 take one byte in msgpack. */
const FIRST_SEQS = 32;
/**
 * Probe numbers wrap here. Larger ones take two more bytes, and so many probes never run at once.
 */
const LAST_SEQ = 0xffff;

interface SavedMembership extends SavedParts {
  readonly seq: number;
}

type ReceivedMessage = MembershipMessage | Addressee;
type Input = TenantInput<ReceivedMessage, MembershipCommand>;

const MESSAGES: readonly MessageType<ReceivedMessage>[] = [...MEMBERSHIP_MESSAGES, ADDRESSEE];
const CAPABILITIES: readonly Channel[] = [ADDRESSED];

export class Membership implements Tenant<ReceivedMessage, MembershipCommand> {
  readonly name = "membership";
  readonly wire: TenantWire<ReceivedMessage> = {
    messages: MESSAGES,
    capabilities: CAPABILITIES,
    streams: MEMBERSHIP_STREAMS,
    share: "guaranteed",
    newsFor: "present",
  };
  readonly #peers: Peers;
  readonly #ownName: string;
  readonly #ownNameHash: number;
  readonly #parts: MadeParts;
  // The fast path has its parts in fields, which saves a lookup.
  readonly #call: CurrentCall;
  readonly #table: MemberTable;
  readonly #prober: Prober;
  readonly #pingSender: PingSender;
  readonly #responder: Responder;
  readonly #pathTrials: PathTrials;
  readonly #selfDistrust: SelfDistrust;
  #seq = 0;
  /** When `timeout` must next be delivered: the earliest deadline of the parts. */
  deadline: Instant = NEVER;
  /** The earliest deadline of all parts except the prober. */
  #othersDeadline: Instant = NEVER;

  /** @throws HearsayError `ERR_OPTION`, `ERR_META_TOO_LARGE` */
  constructor(init: MembershipInit) {
    const sequence = { nextSeq: () => this.#nextSeq() };
    const parts = makeParts(init, sequence, (seq) => dispatchAck(this.#parts, seq, undefined));
    this.#peers = init.peers;
    this.#ownName = init.name;
    this.#ownNameHash = nameHash(init.name);
    this.#parts = parts;
    this.#call = parts.call;
    this.#table = parts.table;
    this.#prober = parts.prober;
    this.#pingSender = parts.pingSender;
    this.#responder = parts.responder;
    this.#pathTrials = parts.pathTrials;
    this.#selfDistrust = parts.selfDistrust;
  }

  /** Recent name conflicts. */
  conflicts(): readonly Conflict[] {
    return this.#parts.aliveClaims.conflicts();
  }

  /** Whether this node uses only streams, and no datagrams. */
  get streamsOnly(): boolean {
    return this.#peers.understands(this.#parts.local.member.peer, STREAMS_ONLY);
  }

  /** The alive members without this node, for protocols that need random peers. */
  get sampler(): PeerSampler {
    return this.#table;
  }

  get audience(): Audience {
    return this.#table;
  }

  /** This node, as the others see it. */
  get local(): MemberView {
    return viewOf(this.#parts.local.member);
  }

  /** This node's state, without a copy of its row. */
  get state(): MemberState {
    return this.#parts.local.member.state;
  }

  /** This node's incarnation. */
  get incarnation(): Incarnation {
    return this.#parts.local.member.incarnation;
  }

  /** Lifeguard's local health score: from 0 (healthy) to `awarenessMaxMultiplier - 1`. */
  get localHealth(): number {
    return this.#parts.health.score;
  }

  /** Whether the application has set what acks carry. */
  get hasAckPayload(): boolean {
    return this.#responder.ackPayload !== undefined;
  }

  /** Known members, with this node and the recently gone ones. */
  get memberCount(): number {
    return this.#table.known;
  }

  /** Alive members, with this node until it leaves. */
  get aliveCount(): number {
    return this.#table.size + (this.#parts.local.isLeaving ? 0 : 1);
  }

  /** Sizes of everything that can grow, and their limits: for callers that check them after every step. */
  eachStore(visit: (what: string, size: number, most: number) => void): void {
    const { suspicions, lost, forgotten, gone, history, relay, config } = this.#parts;
    visit("members", this.#table.known, config.maxMembers);
    visit("suspicions", suspicions.size, config.maxMembers);
    visit("gone members", gone.size, config.maxGone);
    visit("dead to be asked for", lost.size, config.maxLost);
    visit("forgotten names", forgotten.size, config.maxForgotten);
    visit("bytes of history", history.bytes, config.maxHistoryBytes);
    visit("probes for others", relay.size, config.maxRelays);
  }

  /** Copies of all rows, ordered by name (UTF-16 units, the same everywhere). */
  members(): MemberView[] {
    const { gone } = this.#parts;
    const members = this.#table.sorted();
    return members.filter(({ name }) => gone.size === 0 || !gone.isPruned(name)).map(viewOf);
  }

  /** The names of the alive ones of `members()`, without the cost of copying their rows. @internal */
  aliveNames(): string[] {
    const { gone } = this.#parts;
    return this.#table
      .all()
      .filter(({ name, state }) => state === "alive" && (gone.size === 0 || !gone.isPruned(name)))
      .map(({ name }) => name)
      .sort();
  }

  /** The other living members, for discovery. @internal */
  livingPeers(): { readonly address: Address; readonly isForming: boolean }[] {
    const self = this.#parts.local.member;
    return this.#table
      .all()
      .filter((one) => one !== self && (one.state === "alive" || one.state === "suspect"))
      .map(({ address, meta }) => ({ address, isForming: (channelsIn(meta) & FORMING) !== 0 }));
  }

  /** How many of `members()` are in each state. @internal */
  countByState(): Record<MemberState, number> {
    const { gone } = this.#parts;
    const counts = { alive: 0, suspect: 0, dead: 0, left: 0 };
    for (const { name, state } of this.#table.all()) {
      if (gone.size === 0 || !gone.isPruned(name)) counts[state]++;
    }
    return counts;
  }

  /**
   * Members that died or left in the last `goneMs`, also those that the table has forgotten:
   * copies, ordered by name. `now` is the host's time.
   */
  gone(now: Instant): MemberView[] {
    return this.#parts.gone.all(now).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** The state of the member with this name. */
  stateOf(name: string): MemberState | undefined {
    return this.#table.get(name)?.state;
  }

  /** A copy of the row with this name. */
  member(name: string): MemberView | undefined {
    const member = this.#table.get(name);
    return member === undefined ? undefined : viewOf(member);
  }

  /** The stored metadata of a member: the same object until it changes. @internal */
  metaOf(name: string): Uint8Array | undefined {
    return this.#table.get(name)?.meta;
  }

  /** Why a member has its state; `undefined` if nothing is known of it. */
  explain(name: string, now: Instant): Explanation | undefined {
    return explain(name, now, this.#parts);
  }

  isForAnother(message: ReceivedMessage): boolean {
    if (message.type === "ping") return message.node !== "" && message.node !== this.#ownName;
    return message.type === "addressee" && message.to !== this.#ownNameHash;
  }

  handle(input: Input, now: Instant, rng: Rng, effects: TenantEffects<MembershipMessage>): void {
    this.#call.begin(now, rng, effects);
    const wasLate = this.#selfDistrust.handleInput(this.deadline, now, effects);
    if (this.#pathTrials.size > 0) this.#listen(input);
    if (!wasLate && this.#handleFastPath(input, now, rng)) {
      this.deadline = earlier(this.#othersDeadline, this.#prober.deadline);
      return;
    }
    const { commands, healer, local } = this.#parts;
    if (input.type === "start") this.#start(input.channels, now, rng);
    else dispatchInput(this.#parts, input);
    if (this.#call.hasSentOwnClaim) commands.handleSpent(local.member.name);
    commands.settle(now);
    healer.reconsider(now, rng);
    this.#releaseForgotten(now);
    this.deadline = this.#earliest();
  }

  save(): SavedMembership {
    return { ...saveParts(this.#parts), seq: this.#seq };
  }

  restore(saved: Saved): void {
    const { seq, ...parts } = saved as SavedMembership;
    restoreParts(this.#parts, parts);
    this.#seq = seq;
    this.deadline = this.#earliest();
  }

  /**
   * Handles the inputs of an idle node: an ack to its probe, a ping, the next probe. Returns
   * whether nothing is left to do.
   */
  #handleFastPath(input: Input, now: Instant, rng: Rng): boolean {
    const isEarly = now < this.#othersDeadline;
    if (input.type === "timeout") {
      if (!isEarly || !this.#prober.isIdle) return false;
      this.#prober.handleTimeout(now, rng, this.#pingSender);
      return !this.#table.hasForgotten;
    }
    if (input.type !== "message") return false;
    const { message } = input;
    if (message.type === "ack") {
      return this.#prober.handleAck(message.seq, message.payload, now, this.#pingSender);
    }
    const isPing = message.type === "ping" && isEarly;
    if (isPing) this.#responder.handlePing(message, input.from, input.peer);
    return isPing;
  }

  /** Reports datagrams to the running path trials. */
  #listen(input: Input): void {
    if (input.type !== "message" || input.carrier !== "datagram") return;
    this.#pathTrials.handleDatagram(input.peer, this.#pingSender);
  }

  #start(channels: ChannelSet, now: Instant, rng: Rng): void {
    const { commands, gossiper, pushPull, healer, transitions, news } = this.#parts;
    commands.setChannels(channels);
    // Random, so that a late ack to an earlier run is unlikely to match a probe of this one.
    this.#seq = rng.below(FIRST_SEQS);
    this.#prober.start(now, rng);
    gossiper.start(now, rng);
    pushPull.start(now, rng);
    healer.start(now, rng);
    transitions.announceSelf(now, news);
  }

  #earliest(): Instant {
    this.#othersDeadline = earliestOf(this.#parts);
    return earlier(this.#othersDeadline, this.#prober.deadline);
  }

  /** Moves forgotten members to the gone list and the tombstones, and releases their peers. */
  #releaseForgotten(now: Instant): void {
    const { forgotten, gone, news } = this.#parts;
    for (const member of this.#table.takeForgotten()) {
      const { name, incarnation, peer } = member;
      if (gone.add(member, now)) news.drop("goneGivenUp");
      const isFull = forgotten.remember(name, incarnation, now);
      if (isFull) news.drop("forgottenGivenUp");
      news.signal({ type: "peerDown", peer, reason: "forgotten" });
      this.#peers.release(peer);
    }
  }

  /** Numbers of all probes come from one sequence, so that an ack can be meant for one only. */
  #nextSeq(): ProbeSeq {
    this.#seq = (this.#seq + 1) & LAST_SEQ;
    return this.#seq as ProbeSeq;
  }
}
