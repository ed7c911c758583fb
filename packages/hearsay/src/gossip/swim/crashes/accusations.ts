/**
 * An _accusation_ collects the testimony about a member whose watch has ended.
 *
 *     any witness: answered, or listening                 the member is running: no verdict
 *     the watcher and two others: refused                 a verdict
 *       or silent, if the watch has ended with a FIN      a verdict: the container is gone
 *
 * One member's view never decides while other members are alive or suspect, because a member
 * behind a rejecting firewall would otherwise declare all others dead. Each round repeats the
 * unanswered requests and asks further members, because witnesses may have crashed too.
 *
 * If too few members can testify, members of release 9 and memberlist nodes are asked for an
 * indirect ping. Their nack counts as agreement.
 * @see docs/protocols/crashes.md#witnesses; Ceph's tracker issue 78385
 * @module
 */
import { Deadlines, later, LazyMap } from "../../../core/kernel/index.ts";
import type { Incarnation, Instant, PeerId, ProbeSeq } from "../../../core/kernel/index.ts";
import { isGone } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import { knowsNacks } from "../versions.ts";
import type { Closings } from "./closings.ts";
import type { CrashContext } from "./context.ts";
import type { BrokenWatch } from "./watches.ts";
import { FINDINGS, WITNESSES_NEEDED } from "./wire.ts";
import type { CrashVerdict, Testimony } from "./wire.ts";
import { Witness } from "./witness.ts";

/** The number of members that are asked for the first time in one round. */
const ASKED_PER_ROUND = 4;
const MAX_ASKED = 3 * ASKED_PER_ROUND;
/** Rounds take two fifths of a probe interval or more, so the last inquiries have time to end. */
const ROUNDS = 8;
const MAX_RTT_MS = 0xffff;

interface Accusation extends Omit<BrokenWatch, "process"> {
  /** The member's peer id, which changes when the member moves. */
  readonly peer: PeerId;
  /** The number of the indirect pings. */
  readonly seq: ProbeSeq;
  /** The highest incarnation that a witness knows. */
  incarnation: number;
  roundsLeft: number;
  /** The members that were asked, including this node. */
  readonly asked: Member[];
  readonly agreed: Member[];
}

export class Accusations {
  readonly witness: Witness;
  readonly #context: CrashContext;
  readonly #closings: Closings;
  readonly #convict: (verdict: CrashVerdict) => void;
  private readonly open = new LazyMap<string, Accusation>();
  private readonly rounds = new Deadlines<string>();

  constructor(context: CrashContext, closings: Closings, convict: (verdict: CrashVerdict) => void) {
    this.#closings = closings;
    this.#context = context;
    this.#convict = convict;
    this.witness = new Witness(context, (testimony) => {
      this.handleTestimony(testimony, context.self);
    });
  }

  /** The time at which `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.rounds.next;
  }

  start({ member, isFin, process, rttMs }: BrokenWatch): void {
    const { pinger, self } = this.#context;
    if (isFin) this.#closings.begin(member, process, rttMs);
    this.#end(member.name);
    const accusation: Accusation = {
      member,
      isFin,
      rttMs: Math.min(Math.ceil(rttMs), MAX_RTT_MS),
      peer: member.peer,
      seq: pinger.numbers.next("accusations"),
      incarnation: 0,
      roundsLeft: ROUNDS,
      asked: [self],
      agreed: [],
    };
    this.open.set(member.name, accusation);
    this.#ask(accusation);
  }

  handleTimeout(now: Instant): void {
    for (;;) {
      const name = this.rounds.takeDue(now);
      if (name === undefined) return;
      const accusation = this.open.get(name) as Accusation;
      if (accusation.roundsLeft > 0 && this.#isCurrent(accusation)) this.#ask(accusation);
      else this.#end(name);
    }
  }

  handleTestimony({ node, incarnation, finding: number }: Testimony, witness: Member): void {
    const accusation = this.open.get(node);
    if (accusation?.asked.includes(witness) !== true) return;
    const finding = FINDINGS[number];
    if (finding === "answered" || finding === "listening") return this.#acquit(node);
    if (finding !== "refused" && !(finding === "silent" && accusation.isFin)) return;
    accusation.incarnation = Math.max(accusation.incarnation, incarnation);
    this.#agree(accusation, witness);
  }

  /** Handles the ack of an indirect ping. */
  handleAck(seq: ProbeSeq): void {
    for (const [name, accusation] of this.open) if (accusation.seq === seq) this.#acquit(name);
  }

  handleNack(seq: ProbeSeq, relay: Member): void {
    for (const accusation of this.open.values()) {
      if (accusation.seq === seq && accusation.asked.includes(relay))
        this.#agree(accusation, relay);
    }
  }

  #ask(accusation: Accusation): void {
    const context = this.#context;
    const { table, call, pinger, self } = context;
    const { member, rttMs, seq, asked, agreed } = accusation;
    accusation.roundsLeft--;
    this.rounds.set(member.name, later(call.now, 2 * context.patienceMs(rttMs)));
    asked.push(...this.#moreWitnesses(accusation));
    for (const witness of asked) {
      if (agreed.includes(witness) || table.get(witness.name) !== witness) continue;
      if (witness === self) this.witness.examine(member, self, rttMs);
      else if (!context.isReader(witness)) pinger.pingRequest(witness, member, seq, true);
      else call.effects.send(witness.peer, { type: "witnessRequest", node: member.name, rttMs });
    }
  }

  #moreWitnesses({ member, asked }: Accusation): Member[] {
    const context = this.#context;
    const { table, call, pinger } = context;
    if (asked.length > MAX_ASKED) return [];
    const isNew = (other: Member): boolean => other !== member && !asked.includes(other);
    const readers = table.choose(ASKED_PER_ROUND, call.rng, (other) => {
      return isNew(other) && context.isReader(other);
    });
    const others = [...asked, ...readers].filter((one) => one !== context.self);
    if (others.filter((one) => context.isReader(one)).length >= WITNESSES_NEEDED) return readers;
    const relays = table.choose(ASKED_PER_ROUND - readers.length, call.rng, (other) => {
      const canRelay = knowsNacks(other.versions) && pinger.getsPackets(other);
      return isNew(other) && !context.isReader(other) && canRelay;
    });
    return [...readers, ...relays];
  }

  #agree(accusation: Accusation, witness: Member): void {
    const { table, self } = this.#context;
    const { member, rttMs, agreed } = accusation;
    if (!agreed.includes(witness)) agreed.push(witness);
    const others = agreed.filter((one) => one !== self).slice(0, WITNESSES_NEEDED);
    // The live members include this node and the accused member.
    const needed = Math.min(WITNESSES_NEEDED, table.liveCount - 2);
    if (!agreed.includes(self) || others.length < needed) return;
    this.#end(member.name);
    if (!this.#isCurrent(accusation)) return;
    const incarnation = Math.max(accusation.incarnation, member.incarnation) as Incarnation;
    const witnesses = [self, ...others].map(({ name }) => name);
    const process = this.#closings.processOf(member.name);
    this.#convict({ type: "verdict", node: member.name, incarnation, witnesses, rttMs, process });
  }

  #acquit(name: string): void {
    this.#closings.retract(name);
    this.#end(name);
  }

  #isCurrent({ member, peer }: Accusation): boolean {
    return member.peer === peer && !isGone(member) && !isGone(this.#context.self);
  }

  #end(name: string): void {
    const accusation = this.open.get(name);
    if (accusation === undefined) return;
    this.open.delete(name);
    this.rounds.delete(name);
    this.#context.pinger.numbers.release(accusation.seq);
  }
}
