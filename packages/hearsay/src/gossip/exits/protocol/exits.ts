/**
 * Collects and spreads evidence that a process has exited.
 *
 *     a link or a watch ends,              the kernel, the provider ──┐
 *     a member is suspect,        ─ ask ─▶ other members ─────────────┤
 *     a tenant misses a process            the next owner of its port ┼─▶ processExited
 *                                          the process itself ────────┘
 *
 * The signals on the left are not evidence; they only start an inquiry. Evidence refers to a
 * process id, because names and addresses are reused. Nodes exchange their ids whenever a link
 * or a watch opens between them.
 * @see Falcon (Leners et al., SOSP 2011); docs/protocols/exits.md
 * @module
 */
import {
  assertNever,
  Deadlines,
  earlier,
  later,
  LazyMap,
  NEVER,
  NO_PEER,
  RESPONSE_MS,
  restoreState,
  saveState,
  wiring,
} from "../../../core/kernel/index.ts";
import type {
  Address,
  Instant,
  InternalSignal,
  PeerId,
  Peers,
  ProcessIdentity,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../core/kernel/index.ts";
import { Inquiries } from "./inquiries.ts";
import { areRivals } from "./process-id.ts";
import { EXITS_MESSAGES } from "./wire.ts";
import type { ExitNotice, ExitsMessage, Introduction } from "./wire.ts";

export type ExitsCommand =
  /** Sets the id of this node's process, once. */
  | { readonly type: "name"; readonly process: string }
  /** The kernel or the discovery provider has confirmed an exit. */
  | { readonly type: "confirm"; readonly process: string }
  /** Announces this node's exit. The host must give the node no input after this one. */
  | { readonly type: "announce" };

/**
 * Asks the host for evidence that a process has exited. The host answers with `confirm`, or not at
 * all.
 */
export interface ProcessWanted {
  readonly type: "processWanted";
  readonly process: string;
}

/** The membership data that this machine reads. */
export interface ExitsMembers {
  readonly local: { readonly peer: PeerId; readonly incarnation: number; readonly state: string };
  member(name: string): MemberRow | undefined;
}

interface MemberRow {
  readonly peer: PeerId;
  readonly incarnation: number;
  readonly state: string;
  readonly reason?: { readonly type: string };
}

/** A peer that supports the messages of this protocol. */
interface Contact {
  /**
   * The id of the process that last introduced itself as this peer, or an empty string if no
   * process has.
   */
  process: string;
  /** Membership claims up to this incarnation are from `process` or from its predecessors. */
  incarnation: number;
  /**
   * Whether `process` has introduced itself on the latest link. If it has not, the link may belong
   * to a successor process.
   */
  isCurrent: boolean;
  isLinked: boolean;
}

type Received = Extract<TenantInput<ExitsMessage>, { readonly type: "message" }>;
type LinkUp = Extract<TenantInput, { readonly type: "linkUp" }>;
type Effects = TenantEffects<ExitsMessage>;

/**
 * The maximum number of exited processes that a node remembers. Beyond the limit, the oldest
 * process is forgotten, and its exit must then be confirmed again.
 */
const MAX_EXITED = 1024;
/**
 * The number of members that a node forwards new evidence to, and asks for evidence. The value is
 * memberlist's `GossipNodes`.
 */
const FAN_OUT = 3;
/**
 * Evidence can overtake the last messages on the link of an exited process, so the exit is reported
 * only when the link has closed, or after this time.
 */
const DRAIN_MS = 100;

/**
 * How long the search for evidence lasts if the suspect is declared crashed. The platform's report
 * often comes later than that verdict.
 */
const CRASH_SEARCH_MS = 30 * RESPONSE_MS;

export const EXITS_TENANT = "hearsay.exits";

const WIRE: TenantWire<ExitsMessage> = /* @__PURE__ */ wiring({
  messages: EXITS_MESSAGES,
  watchesProcesses: true,
});

export class Exits implements Tenant<ExitsMessage, ExitsCommand> {
  readonly name: string = EXITS_TENANT;
  readonly wire: TenantWire<ExitsMessage> = WIRE;
  readonly #peers: Peers;
  readonly #members: ExitsMembers;
  readonly #hasDiscovery: boolean;
  /** The id of this node's process. It is empty until the `name` command sets it. */
  private own = "";
  private readonly contacts = new LazyMap<PeerId, Contact>();
  /**
   * The processes that are known to have exited, in the order in which their exits became known.
   */
  private readonly exited = new LazyMap<string, ExitNotice>();
  private readonly inquiries = new Inquiries();
  /** Exited processes whose link is still open. */
  private readonly draining = new Deadlines<string>();
  /** The members for whose exit this node seeks evidence, and the time of each suspicion. */
  private readonly suspects = new LazyMap<PeerId, Instant>();
  private suspectsAt: Instant = NEVER;

  /** @param hasDiscovery whether the hosts of the nodes have sources of evidence */
  constructor(peers: Peers, members: ExitsMembers, hasDiscovery: boolean) {
    this.#hasDiscovery = hasDiscovery;
    this.#peers = peers;
    this.#members = members;
  }

  get identity(): ProcessIdentity {
    return { process: this.own, incarnation: this.#members.local.incarnation };
  }

  get deadline(): Instant {
    const { inquiries, draining, suspectsAt } = this;
    return earlier(earlier(inquiries.deadline, draining.next), suspectsAt);
  }

  handle(
    input: TenantInput<ExitsMessage, ExitsCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const call = { now, rng, effects };
    switch (input.type) {
      case "command":
        return this.#onCommand(input.command, call);
      case "message":
        return this.#onMessage(input, call);
      case "signal":
        return this.#onSignal(input.signal, call);
      case "linkUp":
        return this.#onLinkUp(input, call);
      case "linkDown":
        return this.#onLinkDown(input.peer, call);
      case "timeout":
        return this.#onTimeout(call);
      default:
    }
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #onCommand(command: ExitsCommand, call: Call): void {
    switch (command.type) {
      case "name":
        this.own = command.process;
        this.#introduceToAll(call);
        return call.effects.signal({
          type: "processNamed",
          peer: this.#members.local.peer,
          process: this.own,
        });
      case "confirm":
        return this.#learn(noticeOf(command.process), NO_PEER, call);
      case "announce":
        return this.#announce(call);
      default:
        assertNever(command);
    }
  }

  #onMessage({ message, peer, from, carrier }: Received, call: Call): void {
    if (message.process === "") return call.effects.drop("malformed");
    switch (message.type) {
      case "introduction":
        return this.#onIntroduction(message, peer, carrier === "link", call);
      case "exitNotice":
        return this.#learn(message, peer, call);
      case "exitQuestion":
        return this.#onQuestion(message.process, peer, from, call);
      default:
        assertNever(message);
    }
  }

  #onSignal(signal: InternalSignal, call: Call): void {
    const { peer } = signal;
    switch (signal.type) {
      case "processMissing":
        if (!this.exited.has(signal.process)) this.#search(signal.process, call);
        else if (this.draining.get(signal.process) === NEVER) this.#report(signal.process, call);
        return;
      case "incarnationRaised":
        // Without discovery, a node's exit is reported only by its own notice, which already
        // carries the incarnation.
        return this.#hasDiscovery ? this.#introduceToAll(call) : undefined;
      case "peerSuspected":
        // Without discovery, other members have no source of evidence that this node lacks.
        if (!this.#hasDiscovery || !this.contacts.has(peer)) return;
        this.suspects.set(peer, call.now);
        this.suspectsAt = earlier(this.suspectsAt, later(call.now, RESPONSE_MS));
        return this.#search((this.contacts.get(peer) as Contact).process, call);
      case "peerUp":
        if (!this.#hasDiscovery) return;
        // The peer has missed the changes of this node's incarnation while this node considered the
        // peer dead.
        if (this.own !== "" && this.contacts.get(peer)?.isLinked === false) {
          call.effects.send(peer, this.#introduction());
        }
        return;
      case "watchIntroduced":
        return this.#onWatchIntroduced(signal, peer, call);
      case "watchEnded":
        return this.#inquire(this.contacts.get(peer)?.process ?? "", true, call);
      case "peerDown":
        if (signal.reason === "moved" || signal.reason === "forgotten") this.#forgetUnlinked(peer);
        return;
      default:
    }
  }

  #onTimeout(call: Call): void {
    const { now, effects } = call;
    if (this.suspectsAt <= now) this.#searchSuspects(call);
    for (let id = this.draining.takeDue(now); id !== undefined; id = this.draining.takeDue(now)) {
      this.#report(id, call);
    }
    for (let id = this.inquiries.takeDue(now); id !== undefined; id = this.inquiries.takeDue(now)) {
      effects.notify<ProcessWanted>({ type: "processWanted", process: id });
    }
  }

  // Tracking which process runs as each peer.

  #contactOf(peer: PeerId): Contact {
    const known = this.contacts.get(peer);
    if (known !== undefined) return known;
    const contact = { process: "", incarnation: 0, isCurrent: false, isLinked: false };
    this.#peers.retain(peer);
    this.contacts.set(peer, contact);
    return contact;
  }

  /** An open link takes precedence, because the watch may belong to another process. */
  #onWatchIntroduced(identity: ProcessIdentity, peer: PeerId, call: Call): void {
    this.#onIntroduction(identity, peer, !this.#contactOf(peer).isLinked, call);
  }

  #onLinkUp({ peer, identities }: LinkUp, call: Call): void {
    if (identities === undefined) return this.#forget(peer);
    const contact = this.#contactOf(peer);
    contact.isLinked = true;
    contact.isCurrent = false;
    const { sent, received } = identities;
    const { process, incarnation } = this.identity;
    const isOutdated = sent.process !== process || sent.incarnation !== incarnation;
    if (process !== "" && isOutdated) call.effects.sendLinked(peer, this.#introduction());
    if (received.process !== "") this.#onIntroduction(received, peer, true, call);
  }

  /** Handles a link that has closed or a dial that has failed. */
  #onLinkDown(peer: PeerId, call: Call): void {
    const contact = this.contacts.get(peer);
    if (contact === undefined) return;
    const { process, isLinked: wasLinked } = contact;
    contact.isLinked = false;
    if (this.draining.delete(process)) this.#report(process, call);
    else this.#inquire(process, wasLinked, call);
    if (this.#rowOf(peer) === undefined) this.#forget(peer);
  }

  #onIntroduction(
    { process, incarnation }: ProcessIdentity,
    peer: PeerId,
    isConnected: boolean,
    call: Call,
  ): void {
    const contact = this.contacts.get(peer);
    if (contact === undefined || this.exited.has(process)) return;
    if (contact.process === process) {
      contact.incarnation = Math.max(contact.incarnation, incarnation);
    }
    // Only a connection can introduce a new process, because a datagram may be late and its source
    // address does not prove the sender's name.
    if (!isConnected) return;
    if (contact.process !== process) {
      // Only the process that currently owns the socket can confirm that an earlier owner has
      // exited, so ask it.
      for (const { process: other } of this.contacts.values()) {
        if (!areRivals(process, other) || this.exited.has(other)) continue;
        call.effects.send(peer, { type: "exitQuestion", process: other });
      }
      contact.process = process;
      contact.incarnation = incarnation;
    }
    contact.isCurrent = true;
  }

  #introduceToAll({ effects }: Call): void {
    if (this.own === "") return;
    const introduction = this.#introduction();
    for (const [peer, { isLinked }] of this.contacts) {
      if (isLinked) effects.sendLinked(peer, introduction);
      else if (this.#isLive(peer)) effects.send(peer, introduction);
    }
  }

  #introduction(): Introduction {
    return { type: "introduction", ...this.identity };
  }

  #forgetUnlinked(peer: PeerId): void {
    if (this.contacts.get(peer)?.isLinked === false) this.#forget(peer);
  }

  #forget(peer: PeerId): void {
    this.suspects.delete(peer);
    if (this.contacts.delete(peer)) this.#peers.release(peer);
  }

  #rowOf(peer: PeerId): MemberRow | undefined {
    const row = this.#members.member(this.#peers.nameOf(peer));
    return row?.peer === peer ? row : undefined;
  }

  #isLive(peer: PeerId): boolean {
    const state = this.#rowOf(peer)?.state;
    return state === "alive" || state === "suspect";
  }

  #peerOf(process: string): PeerId {
    for (const [peer, contact] of this.contacts) if (contact.process === process) return peer;
    return NO_PEER;
  }

  // Asking for evidence.

  /** Starts an inquiry that uses this node's own sources of evidence. */
  #inquire(process: string, isUrgent: boolean, call: Call): void {
    if (process === "" || process === this.own || this.exited.has(process)) return;
    if (areRivals(this.own, process)) return this.#learn(noticeOf(process), NO_PEER, call);
    // Without discovery, the host consults neither the kernel nor a provider.
    if (!this.#hasDiscovery) return;
    if (!this.inquiries.start(process, call.now, isUrgent)) call.effects.drop("tooManyInquiries");
  }

  /**
   * Starts an inquiry and also asks other members, which may have sources of evidence that this
   * node lacks.
   */
  #search(process: string, call: Call): void {
    this.#inquire(process, false, call);
    if (process === "" || process === this.own || this.exited.has(process)) return;
    const asked = new Set(this.#sample(process, NO_PEER, call.rng));
    for (const [peer, contact] of this.contacts) {
      if (areRivals(contact.process, process) && this.#isLive(peer)) asked.add(peer);
    }
    for (const peer of asked) call.effects.send(peer, { type: "exitQuestion", process });
  }

  #searchSuspects(call: Call): void {
    for (const [peer, since] of this.suspects) {
      const row = this.#rowOf(peer);
      const isRecentCrash = row?.reason?.type === "crashed" && call.now - since < CRASH_SEARCH_MS;
      if (row?.state !== "suspect" && !isRecentCrash) this.suspects.delete(peer);
      else this.#search((this.contacts.get(peer) as Contact).process, call);
    }
    this.suspectsAt = this.suspects.size === 0 ? NEVER : later(call.now, RESPONSE_MS);
  }

  #onQuestion(process: string, peer: PeerId, from: Address, call: Call): void {
    if (peer !== NO_PEER) this.#inquire(process, false, call);
    const notice = this.exited.get(process);
    if (notice === undefined) return;
    if (peer === NO_PEER) call.effects.sendTo(from, notice, "alone");
    else call.effects.send(peer, notice);
  }

  /** Returns up to `FAN_OUT` random live contacts, other than `process` and `except`. */
  #sample(process: string, except: PeerId, rng: Rng): PeerId[] {
    const others = [...this.contacts]
      .filter(([peer, contact]) => peer !== except && contact.process !== process)
      .map(([peer]) => peer);
    const chosen: PeerId[] = [];
    while (chosen.length < FAN_OUT && others.length > 0) {
      const [peer] = others.splice(rng.below(others.length), 1) as [PeerId];
      if (this.#isLive(peer)) chosen.push(peer);
    }
    return chosen;
  }

  // Processing evidence.

  #learn(notice: ExitNotice, informant: PeerId, call: Call): void {
    const { process } = notice;
    if (process === this.own || this.exited.has(process)) return;
    const [oldest = ""] = this.exited.keys();
    if (this.exited.size >= MAX_EXITED) this.exited.delete(oldest);
    this.exited.set(process, notice);
    this.inquiries.end(process);
    // The notice of a graceful leave is not forwarded, because the membership protocol spreads the
    // leave, and a node that needs evidence of the exit asks for it.
    const recipients = notice.hasLeft ? [] : this.#sample(process, informant, call.rng);
    for (const peer of recipients) call.effects.send(peer, notice);
    const contact = this.contacts.get(this.#peerOf(process));
    if (contact?.isLinked === true && contact.isCurrent) {
      this.draining.set(process, later(call.now, DRAIN_MS));
    } else this.#report(process, call);
  }

  /**
   * Signals `processExited`. The signal names the peer only if no successor with the same name and
   * address may have replaced the process.
   */
  #report(process: string, { effects }: Call): void {
    const { incarnation: last, hasLeft } = this.exited.get(process) ?? noticeOf(process);
    const peer = this.#peerOf(process);
    const contact = this.contacts.get(peer);
    const incarnation = Math.max(last, contact?.incarnation ?? 0);
    const isPeer =
      contact !== undefined &&
      (contact.isCurrent || !contact.isLinked) &&
      (this.#rowOf(peer)?.incarnation ?? 0) <= incarnation;
    if (isPeer) effects.signal({ type: "processExited", peer, process, incarnation, hasLeft });
    else effects.signal({ type: "processExited", peer: NO_PEER, process });
  }

  /**
   * Sends the exit notice both as a datagram and on the link. A datagram waits in the socket of a
   * blocked peer, and a link works where datagrams do not get through.
   */
  #announce({ effects }: Call): void {
    if (this.own === "") return;
    const { incarnation, state } = this.#members.local;
    const notice = { ...noticeOf(this.own), incarnation, hasLeft: state === "left" };
    for (const [peer, { process, isLinked }] of this.contacts) {
      if (this.exited.has(process)) continue;
      if (isLinked) effects.sendLinked(peer, notice);
      effects.send(peer, notice);
    }
  }
}

/** The arguments of the current call to `handle`. */
interface Call {
  readonly now: Instant;
  readonly rng: Rng;
  readonly effects: Effects;
}

function noticeOf(process: string): ExitNotice {
  return { type: "exitNotice", process, incarnation: 0, hasLeft: false };
}
