/**
 * Agreement as a protocol of a node: for each ring, a view that a quorum of the view before has decided, leases, and grants.
 *
 * This file carries inputs to the rings and their messages to the sessions. The algorithm is in the files of the roles.
 * @see docs/protocols/agreement.md
 * @module
 */
import { Deadlines, NEVER, NO_PEER } from "../kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers, Rng, Saved } from "../kernel/index.ts";
import type { SessionEffects, SessionInput, Tenant, TenantInput } from "../kernel/index.ts";
import type { TenantWire } from "../kernel/index.ts";
import { askAgain, reconsider } from "./candidate.ts";
import { Dismissals } from "./dismissals.ts";
import type { SavedDismissals } from "./dismissals.ts";
import type { AgreementCommand, AgreementEvent, OpenRingCommand } from "./events.ts";
import { expireLease } from "./follower.ts";
import { viewsOf } from "./ledger.ts";
import { copyOfPlain } from "./plain-copy.ts";
import { advance, deadlineOf, hear, memberCame, memberLost, obeyCommand } from "./ring-inputs.ts";
import { newRingState } from "./ring-state.ts";
import type { RingState, RingStep } from "./ring-state.ts";
import { ClusterRoster } from "./roster.ts";
import type { SavedRoster } from "./roster.ts";
import { haltOf, mayAct } from "./standing.ts";
import type { Halt } from "./standing.ts";
import { closedStatus } from "./statements.ts";
import { timingOf } from "./timing.ts";
import type { AgreementTiming } from "./timing.ts";
import { restoreVoter, saveVoter } from "./voter-state.ts";
import { AGREEMENT_MESSAGES } from "./wire.ts";
import type { AgreementMessage, RingMessage } from "./wire.ts";

export interface AgreementParts {
  readonly name: string;
  readonly peers: Peers;
  readonly probeIntervalMs: number;
}

interface Turn {
  readonly now: Instant;
  readonly rng: Rng;
  readonly effects: SessionEffects<AgreementMessage>;
}

interface SavedAgreement {
  readonly rings: ReadonlyMap<string, RingState>;
  readonly deadlines: readonly (readonly [string, Instant])[];
  readonly roster: SavedRoster;
  readonly dismissals: SavedDismissals;
}

/** Bytes for one member that are not acknowledged, before the session counts as full. */
const FULL_BYTES: number = 64 << 20;

export class AgreementProtocol implements Tenant<AgreementMessage, AgreementCommand> {
  readonly name = "hearsay.agreement";
  readonly wire: TenantWire<AgreementMessage> = {
    messages: AGREEMENT_MESSAGES,
    sessions: { fullBytes: FULL_BYTES, isReadByOldPeers: false },
  };
  readonly roster: ClusterRoster;
  readonly #self: string;
  readonly #peers: Peers;
  readonly #timing: AgreementTiming;
  readonly #rings = new Map<string, RingState>();
  readonly #deadlines = new Deadlines<string>();
  readonly #dismissals: Dismissals;

  constructor({ name, peers, probeIntervalMs }: AgreementParts) {
    this.#self = name;
    this.#peers = peers;
    this.#timing = timingOf(probeIntervalMs);
    this.roster = new ClusterRoster(peers);
    this.#dismissals = new Dismissals(this.roster);
  }

  get deadline(): Instant {
    return this.#deadlines.next;
  }

  /** To read only. */
  ring(name: string): Readonly<RingState> | undefined {
    return this.#rings.get(name);
  }

  /** Whether this node may act in a ring now. */
  mayAct(name: string, now: Instant): boolean {
    const ring = this.#rings.get(name);
    return ring !== undefined && mayAct(ring, now);
  }

  /** Why it may not, or has no coordinator. */
  haltOf(ring: Readonly<RingState>): Halt {
    return haltOf(ring, this.roster, this.#self);
  }

  handle(
    input: TenantInput<AgreementMessage, AgreementCommand>,
    now: Instant,
    rng: Rng,
    effects: Turn["effects"],
  ): void {
    const turn = { now, rng, effects };
    switch (input.type) {
      case "message":
        if (input.isPosted !== true) return effects.drop("notLinked");
        return this.#onMessage(input.peer, input.message, turn);
      case "timeout":
        return this.#onTimeout(turn);
      case "command":
        return this.#onCommand(input.command, turn);
      case "signal":
        return this.#onSignal(input.signal, turn);
      case "start":
        this.roster.startedAt = now;
        return;
      default:
    }
  }

  handleSession(input: SessionInput, now: Instant, rng: Rng, effects: Turn["effects"]): void {
    if (input.type !== "sessionDown") return;
    const { peer, reason } = input;
    const name = this.#nameOf(peer);
    if (name === undefined) return;
    if (reason === "refused") this.roster.refused(name);
    if (reason === "incapable") this.roster.of9fb040c.add([name]);
    this.#dismissals.lose(name, effects);
    this.#eachRing({ now, rng, effects }, (step) => {
      const wasAsked = step.ring.election?.pending.has(name) === true;
      memberLost(step, name);
      if (reason !== "replaced") return;
      // A new process has not read the question. Its silence must not count as an answer.
      if (wasAsked) askAgain(step, name);
      memberCame(step, name);
    });
  }

  save(): SavedAgreement {
    return {
      rings: copyOfPlain(this.#rings),
      deadlines: this.#deadlines.entries(),
      roster: this.roster.save(),
      dismissals: this.#dismissals.save(),
    };
  }

  restore(given: Saved): void {
    const saved = given as SavedAgreement;
    for (const [name, ring] of copyOfPlain(saved.rings)) this.#rings.set(name, ring);
    for (const [name, at] of saved.deadlines) this.#deadlines.set(name, at);
    this.roster.restore(saved.roster);
    this.#dismissals.restore(saved.dismissals);
  }

  #onMessage(peer: PeerId, message: AgreementMessage, turn: Turn): void {
    const { now, effects } = turn;
    const from = this.#peers.nameOf(peer);
    if (from === this.#self) return effects.drop("stranger");
    this.roster.hear(from, peer);
    if (message.type === "dismissed")
      return this.#dismissals.hear(from, message.id, message.isKnown, effects);
    if (message.type === "dismiss") {
      const isKnown = this.#dismiss(message.name, turn);
      return effects.post(peer, { type: "dismissed", id: message.id, isKnown });
    }
    this.#noteHint(from, message);
    const ring = this.#rings.get(message.ring);
    if (ring !== undefined && !ring.hasLeft)
      return this.#step(ring, turn, (step) => hear(step, from, message));
    if (message.type === "canvass" || (message.type === "announce" && !message.isOver)) {
      effects.notify<AgreementEvent>({ type: "ringAsked", ring: message.ring, rule: message.rule });
    }
    if (message.type !== "canvass" && message.type !== "beat" && message.type !== "publish") return;
    const attempt = message.type === "canvass" ? message.attempt : 0;
    effects.post(peer, closedStatus(message.ring, attempt, this.roster, this.#timing, now));
  }

  #noteHint(coordinator: string, message: RingMessage): void {
    if (message.type !== "announce") return;
    const { ring, rule, witnesses, isOver } = message;
    this.roster.setHint(ring, isOver ? undefined : { coordinator, rule, witnesses });
  }

  #onCommand(command: AgreementCommand, turn: Turn): void {
    if (command.type === "dismiss") {
      const { id, name } = command;
      return this.#dismissals.spread(id, name, this.#dismiss(name, turn), turn.effects);
    }
    const known = this.#rings.get(command.ring);
    if (command.type === "open" && (known?.rule !== command.rule || known.hasLeft)) {
      return this.#open(command, turn);
    }
    if (known !== undefined) this.#step(known, turn, (step) => obeyCommand(step, command));
  }

  #open(command: OpenRingCommand, turn: Turn): void {
    const ring = newRingState(command, turn.now, turn.rng);
    this.#rings.set(ring.name, ring);
    this.#step(ring, turn, (step) => {
      if (command.saved !== undefined) restoreVoter(step, command.saved);
      const isInUse = this.roster.hintOf(ring.name) !== undefined || ring.ledger !== undefined;
      if (isInUse) obeyCommand(step, { ...command, isDormant: false });
    });
  }

  #onSignal(signal: NodeSignal, turn: Turn): void {
    if (signal.type !== "peerUp" && signal.type !== "peerDown" && signal.type !== "channelsLearnt")
      return;
    const name = this.#nameOf(signal.peer);
    if (name === undefined || name === this.#self || !this.roster.handle(signal, name, turn.now))
      return;
    if (signal.type === "peerDown") this.#dismissals.lose(name, turn.effects);
    this.#eachRing(turn, (step) => {
      if (signal.type !== "peerDown") return memberCame(step, name);
      memberLost(step, name);
      reconsider(step);
    });
  }

  #onTimeout(turn: Turn): void {
    const due: string[] = [];
    for (let name; (name = this.#deadlines.takeDue(turn.now)) !== undefined;) due.push(name);
    for (const name of due) this.#step(this.#rings.get(name) as RingState, turn, () => {});
  }

  /** Returns whether a view that this node knows has the name. */
  #dismiss(name: string, turn: Turn): boolean {
    if (name === this.#self) return false;
    const isInView = [...this.#rings.values()].some(({ ledger, awaited }) => {
      const members = ledger === undefined ? [] : viewsOf(ledger).flat();
      return members.some((member) => member.name === name) || awaited?.includes(name) === true;
    });
    this.roster.dismiss(name, turn.now);
    this.#eachRing(turn, (step) => {
      const awaited = step.ring.awaited?.filter((other) => other !== name);
      step.ring.awaited = awaited?.length === 0 ? undefined : awaited;
      reconsider(step);
    });
    return isInView || this.roster.isWitness(name);
  }

  #nameOf(peer: PeerId): string | undefined {
    return this.#peers.has(peer) ? this.#peers.nameOf(peer) : this.roster.nameOf(peer);
  }

  #eachRing(turn: Turn, act: (step: RingStep) => void): void {
    for (const ring of this.#rings.values()) this.#step(ring, turn, act);
  }

  /** Applies an input to a ring, and then the messages that the ring sends to itself. */
  #step(ring: RingState, { now, rng, effects }: Turn, act: (step: RingStep) => void): void {
    const relinked = new Set<string>();
    let isChanged = false;
    const notify = (event: AgreementEvent): void => effects.notify(event);
    const step: RingStep = {
      self: this.#self,
      ring,
      roster: this.roster,
      timing: this.#timing,
      now,
      rng,
      tell: (event) => {
        if (event.type === "ringChanged") isChanged = true;
        else notify({ ...event, ring: ring.name });
      },
      relink: (name) => void relinked.add(name),
    };
    expireLease(step);
    act(step);
    do advance(step);
    while (this.#flush(step, effects));
    saveVoter(step);
    if (ring.hasLeft && ring.disk.saved === ring.disk.count) {
      this.#rings.delete(ring.name);
      notify({ type: "ringLeft", ring: ring.name, wasAwake: !ring.isDormant });
    } else if (isChanged) notify({ type: "ringChanged", ring: ring.name });
    const deadline = ring.hasLeft ? NEVER : deadlineOf(ring);
    if (deadline === NEVER) this.#deadlines.delete(ring.name);
    else this.#deadlines.set(ring.name, deadline);
    for (const name of relinked) this.#relink(name, effects);
  }

  /** Sends what the disk no longer holds back. Returns whether this node has heard itself. */
  #flush(step: RingStep, effects: Turn["effects"]): boolean {
    const { outbox, disk } = step.ring;
    const held = outbox.findIndex(({ count }) => count > disk.saved);
    let hasHeard = false;
    for (const { to, message } of outbox.splice(0, held === -1 ? outbox.length : held)) {
      if (to === this.#self) {
        hear(step, to, message);
        hasHeard = true;
      } else {
        const peer = this.roster.peerOf(to);
        if (peer !== NO_PEER) effects.post(peer, message);
      }
    }
    return hasHeard;
  }

  /** A coordinator and its followers keep their link, so that each notices at once when the other's process ends. */
  #relink(name: string, effects: Turn["effects"]): void {
    const peer = this.roster.peerOf(name);
    if (peer === NO_PEER) return;
    const rings = [...this.#rings.values()];
    const isNeeded = rings.some(
      ({ coordinator, lead }) => coordinator === name || lead?.followers.has(name),
    );
    effects.expect(peer, isNeeded);
  }
}
