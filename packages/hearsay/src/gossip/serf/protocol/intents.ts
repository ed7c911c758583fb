/**
 * Remembers which members have announced that they join or leave.
 *
 *     leave intent, then its death     it has left
 *     death alone                      it has failed
 *
 * Intents have Lamport times. The latest one about a member wins, in whatever order they arrive.
 * @module
 */
import { LazyMap, MINUTE_MS } from "../../../core/kernel/index.ts";
import type { Instant, NodeSignal, Peers } from "../../../core/kernel/index.ts";
import type { JoinIntent, LeaveIntent } from "./wire.ts";

/** Ms for which an intent of an unknown node is kept: Serf's `RecentIntentTimeout`. */
const RECENT_INTENT_MS = 5 * MINUTE_MS;

/**
 * Members whose latest join or leave intent is remembered. Beyond the limit, the oldest is removed.
 * The limit equals the default `maxMembers`.
 */
const MAX_INTENTS = 65_536;

/** What this layer needs to know about members. */
export interface SerfMembers {
  /** The membership state of a name, if it is in the table. */
  stateOf(name: string): "alive" | "suspect" | "dead" | "left" | undefined;
  /** The live members, including this node. */
  live(): readonly SerfMember[];
  /** This node, with its current tags. */
  self(): SerfMember;
  /** The answer to the query about a name. */
  describe(name: string): MemberDescription | undefined;
}

/** A live member. */
export interface SerfMember {
  readonly name: string;
  readonly tags: ReadonlyMap<string, string>;
}

/** All facts about a member, for the query about two nodes with one name. */
export interface MemberDescription extends SerfMember {
  /** 4 or 16 bytes. */
  readonly addr: Uint8Array;
  readonly port: number;
  readonly state: "alive" | "suspect" | "dead" | "left";
  /** memberlist's six versions. */
  readonly versions: Uint8Array;
}

/** The latest intent of a name. */
export interface Intent {
  readonly name: string;
  readonly ltime: number;
  readonly isLeaving: boolean;
  readonly at: Instant;
  /** Whether it arrived before the member itself. It then applies when the member arrives. */
  readonly isEarly: boolean;
}

/** The effect of an intent. */
export type IntentOutcome = "ignored" | "taken" | "departed" | "refute";

export class Intents {
  readonly #self: string;
  readonly #members: SerfMembers;
  /** The oldest one first. */
  private readonly byName = new LazyMap<string, Intent>();
  private sweepAt = 0;

  constructor(self: string, members: SerfMembers) {
    this.#self = self;
    this.#members = members;
  }

  get size(): number {
    return this.byName.size;
  }

  /** Whether a member has announced that it leaves. */
  isLeaving(name: string): boolean {
    return this.byName.get(name)?.isLeaving === true;
  }

  handleLeave({ node, ltime }: LeaveIntent, isSelfLeaving: boolean, now: Instant): IntentOutcome {
    const last = this.#ltimeOf(node);
    // If a leave and a join have the same time, each member keeps the one that it receives first.
    // So this node also refutes a leave with the time of its own last join.
    if (node === this.#self && !isSelfLeaving) return ltime < last ? "ignored" : "refute";
    if (ltime <= last) return "ignored";
    this.#remember(node, ltime, true, now);
    const state = this.#members.stateOf(node);
    // Membership can still ask about dead members that are no longer in its table.
    return state === "dead" || state === undefined ? "departed" : "taken";
  }

  /**
   * `isFromMember` means that the member itself sent the join. The join then wins against a leave
   * with the same time, because the member will not refute that leave again.
   */
  handleJoin({ node, ltime }: JoinIntent, now: Instant, isFromMember = false): IntentOutcome {
    const last = this.#ltimeOf(node);
    const isRefuted = isFromMember && ltime === last && this.isLeaving(node);
    if (ltime <= last && !isRefuted) return "ignored";
    this.#remember(node, ltime, false, now);
    return "taken";
  }

  /** A member has joined or died. Returns whether its death is a leave. */
  handleSignal(signal: NodeSignal, peers: Peers): boolean {
    if (signal.type !== "peerUp" && signal.type !== "peerDown") return false;
    const intent = this.byName.get(peers.nameOf(signal.peer));
    if (intent === undefined) return false;
    if (signal.type === "peerDown") return signal.reason === "failed" && intent.isLeaving;
    const isLeaving = intent.isLeaving && intent.isEarly;
    this.byName.set(intent.name, { ...intent, isLeaving, isEarly: false });
    return false;
  }

  /** The intents of all members in the table. */
  known(): Intent[] {
    return [...this.byName.values()].filter(({ name }) => {
      return this.#members.stateOf(name) !== undefined;
    });
  }

  /** Forgets the intents of nodes that stopped being members long ago. */
  sweep(now: Instant): void {
    if (now < this.sweepAt) return;
    this.sweepAt = now + RECENT_INTENT_MS / 5;
    for (const [name, { at }] of this.byName) {
      const isOld = now - at > RECENT_INTENT_MS;
      if (isOld && this.#members.stateOf(name) === undefined) this.byName.delete(name);
    }
  }

  #ltimeOf(name: string): number {
    return this.byName.get(name)?.ltime ?? 0;
  }

  #remember(name: string, ltime: number, isLeaving: boolean, at: Instant): void {
    this.byName.delete(name);
    const isEarly = this.#members.stateOf(name) === undefined;
    this.byName.set(name, { name, ltime, isLeaving, at, isEarly });
    if (this.byName.size <= MAX_INTENTS) return;
    const [longest] = this.byName.keys();
    if (longest !== undefined) this.byName.delete(longest);
  }
}
