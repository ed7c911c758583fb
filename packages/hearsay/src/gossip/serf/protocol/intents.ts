/**
 * Remembers the intents of members, which are their announcements that they are joining or leaving.
 *
 *     a leave intent, and then the member dies     the member has left
 *     the member dies without a leave intent       the member has failed
 *
 * Intents have Lamport times. The latest intent about a member wins, regardless of the order in
 * which the intents arrive.
 * @module
 */
import { LazyMap, MINUTE_MS } from "../../../core/kernel/index.ts";
import type { Instant, NodeSignal, Peers } from "../../../core/kernel/index.ts";
import type { JoinIntent, LeaveIntent } from "./wire.ts";

/** How long the intent of an unknown node is kept: Serf's `RecentIntentTimeout`. */
const RECENT_INTENT_MS = 5 * MINUTE_MS;

/**
 * The number of members whose latest join or leave intent is remembered. Beyond the limit, the
 * oldest intent is removed. The limit equals the default of `maxMembers`.
 */
const MAX_INTENTS = 65_536;

/** What this layer needs to know about members. */
export interface SerfMembers {
  /**
   * Returns the state of the member with this name, or `undefined` if it is not in the member
   * table.
   */
  stateOf(name: string): "alive" | "suspect" | "dead" | "left" | undefined;
  /** The live members, including this node. */
  live(): readonly SerfMember[];
  /** This node, with its current tags. */
  self(): SerfMember;
  /** Describes a member for the response to a name conflict query. */
  describe(name: string): MemberDescription | undefined;
}

/** A live member. */
export interface SerfMember {
  readonly name: string;
  readonly tags: ReadonlyMap<string, string>;
}

/** The full description of a member, which is sent in response to a name conflict query. */
export interface MemberDescription extends SerfMember {
  /** The IP address, which has 4 or 16 bytes. */
  readonly addr: Uint8Array;
  readonly port: number;
  readonly state: "alive" | "suspect" | "dead" | "left";
  /** The six version bytes of memberlist. */
  readonly versions: Uint8Array;
}

/** The latest intent of a member. */
export interface Intent {
  readonly name: string;
  readonly ltime: number;
  readonly isLeaving: boolean;
  readonly at: Instant;
}

/** The effect of an intent. */
export type IntentOutcome = "ignored" | "taken" | "departed" | "refute";

export class Intents {
  readonly #self: string;
  readonly #members: SerfMembers;
  /** The latest intent of each member, ordered from the oldest to the newest. */
  private readonly byName = new LazyMap<string, Intent>();
  private sweepAt = 0;

  constructor(self: string, members: SerfMembers) {
    this.#self = self;
    this.#members = members;
  }

  get size(): number {
    return this.byName.size;
  }

  /** Whether a member has announced that it is leaving. */
  isLeaving(name: string): boolean {
    return this.byName.get(name)?.isLeaving === true;
  }

  handleLeave({ node, ltime }: LeaveIntent, isSelfLeaving: boolean, now: Instant): IntentOutcome {
    const last = this.#ltimeOf(node);
    // If a leave and a join have the same time, each member keeps the intent that it receives
    // first. This node therefore also refutes a leave with the time of its own last join.
    if (node === this.#self && !isSelfLeaving) return ltime < last ? "ignored" : "refute";
    if (ltime <= last) return "ignored";
    this.#remember(node, ltime, true, now);
    const state = this.#members.stateOf(node);
    // An unknown name counts as departed too, because membership can still ask about dead members
    // that are no longer in its table.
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

  /** Handles a member's join or death. Returns whether the death counts as a graceful leave. */
  handleSignal(signal: NodeSignal, peers: Peers): boolean {
    if (signal.type !== "peerUp" && signal.type !== "peerDown") return false;
    const intent = this.byName.get(peers.nameOf(signal.peer));
    if (intent === undefined) return false;
    if (signal.type === "peerDown") return signal.reason === "failed" && intent.isLeaving;
    // A join cancels every earlier leave intent, which may concern an earlier process. A member that
    // is really leaving still sends its own dead claim.
    this.byName.set(intent.name, { ...intent, isLeaving: false });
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
    this.byName.set(name, { name, ltime, isLeaving, at });
    if (this.byName.size <= MAX_INTENTS) return;
    const [longest] = this.byName.keys();
    if (longest !== undefined) this.byName.delete(longest);
  }
}
