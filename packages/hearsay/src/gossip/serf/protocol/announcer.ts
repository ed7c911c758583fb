/**
 * Announces this node to Serf agents, and finds out whether a member that is gone has left or
 * failed.
 *
 * Serf considers a member failed if it dies without an announcement. So this node announces its
 * leave, and waits until the announcement has spread, because its death must not arrive first.
 * @module
 */
import { later, NEVER, NO_CHANNELS } from "../../../core/kernel/index.ts";
import type { Instant, NodeSignal, TenantEffects } from "../../../core/kernel/index.ts";
import type { SerfLayerOptions } from "./config.ts";
import { Intents } from "./intents.ts";
import { LamportClock } from "./lamport-clock.ts";
import { done } from "./outcomes.ts";
import type { SharedState } from "./shared-state.ts";
import type { Spreader } from "./spreader.ts";
import type { JoinIntent, LeaveIntent, SerfMessage } from "./wire.ts";

/** The gossip key of this node's leave intent. */
const LEAVE_KEY = "leave";

/**
 * The Lamport times of this node's joins are multiples of this, and at least so far ahead.
 * Otherwise a Serf agent that missed the join could give its `force-leave` the same time. Others
 * ignore such a leave, so it is never refuted, and that agent lists this node as leaving for ever.
 * More than the intents that an agent is likely to miss.
 */
const JOIN_STEP = 16;

type Effects = TenantEffects<SerfMessage>;

export class IntentAnnouncer {
  readonly clock: LamportClock = new LamportClock();
  readonly #options: SerfLayerOptions;
  readonly #announceTimeoutMs: number;
  readonly #spreader: Spreader;
  private readonly intents: Intents;
  /** Whether this node has met a member that is no hearsay node: most likely a Serf agent. */
  private hasPlainMembers = false;
  private hasAnnounced = false;
  private isSelfLeaving = false;
  /** Commands that wait until the leave is announced. */
  private leaves: number[] = [];
  private leaveBy: Instant = NEVER;

  constructor(options: SerfLayerOptions, announceTimeoutMs: number, spreader: Spreader) {
    this.#options = options;
    this.#announceTimeoutMs = announceTimeoutMs;
    this.#spreader = spreader;
    this.intents = new Intents(options.name, options.members);
  }

  get deadline(): Instant {
    return this.leaveBy;
  }

  /** Whether a member has announced that it is leaving, but has not left yet. */
  isLeaving(name: string): boolean {
    return this.intents.isLeaving(name);
  }

  /**
   * The latest intents, for a state exchange. Members that are still leaving are omitted: the
   * receiver would take their time for that of a join, and then ignore the leave.
   */
  share(): Pick<SharedState, "statusTimes" | "left"> {
    const hasLeft = (name: string): boolean => this.#options.members.stateOf(name) === "left";
    const intents = this.intents
      .known()
      .filter(({ isLeaving, name }) => !isLeaving || hasLeft(name));
    return {
      statusTimes: new Map(intents.map(({ name, ltime }) => [name, ltime])),
      left: intents.filter(({ isLeaving }) => isLeaving).map(({ name }) => name),
    };
  }

  /**
   * Handles the intents of another member's state, as if each had arrived alone. They are not
   * forwarded, because that member sends them to others, too.
   */
  merge({ statusTimes, left }: SharedState, now: Instant, effects: Effects): void {
    const gone = new Set(left);
    for (const [node, ltime] of statusTimes) {
      if (!gone.has(node)) {
        const outcome = this.intents.handleJoin({ type: "joinIntent", ltime, node }, now);
        // The time can also be that of a leave intent that has not arrived here yet. After this state
        // it would be ignored, so it is refuted now.
        const isOwn = node === this.#options.name && !this.isSelfLeaving;
        if (isOwn && outcome === "taken") this.#announce(now, effects);
        continue;
      }
      if (this.intents.isLeaving(node)) continue;
      // If a leave and a join have the same time, the leave is the later one.
      const leave = { type: "leaveIntent", ltime: ltime + 1, node, prune: false } as const;
      const outcome = this.intents.handleLeave(leave, this.isSelfLeaving, now);
      if (outcome === "refute") this.#announce(now, effects);
      if (outcome === "departed") this.#depart(node, effects);
    }
  }

  handleJoin(message: JoinIntent, now: Instant, effects: Effects): void {
    this.clock.witness(message.ltime);
    const outcome = this.intents.handleJoin(message, now, true);
    if (outcome === "taken") this.#spreader.gossip(message, effects);
  }

  handleLeave(message: LeaveIntent, now: Instant, effects: Effects): void {
    this.clock.witness(message.ltime);
    const outcome = this.intents.handleLeave(message, this.isSelfLeaving, now);
    if (outcome === "refute") return this.#announce(now, effects);
    const hasLeft = this.#options.members.stateOf(message.node) === "left";
    const isPruned = message.prune && outcome === "taken" && hasLeft;
    if (outcome === "departed" || isPruned) this.#depart(message.node, effects, message.prune);
    if (outcome !== "ignored") this.#spreader.gossip(message, effects);
  }

  /** Announces that another member counts as left. */
  announceGone(node: string, prune: boolean, now: Instant, effects: Effects): void {
    const ltime = this.clock.tick();
    this.handleLeave({ type: "leaveIntent", ltime, node, prune }, now, effects);
  }

  /** A state exchange has taken place. */
  handleExchange(isJoining: boolean, now: Instant, effects: Effects): void {
    this.intents.sweep(now);
    const isDue = isJoining || !this.hasAnnounced;
    if (this.hasPlainMembers && isDue && !this.isSelfLeaving) this.#announce(now, effects);
  }

  handleSignal(signal: Exclude<NodeSignal, { type: "stateMerged" }>, effects: Effects): void {
    const { peers } = this.#options;
    if (signal.type === "peerUp" && peers.channelsOf(signal.peer) === NO_CHANNELS) {
      this.hasPlainMembers = true;
    }
    if (this.intents.size === 0) return;
    const hasDeparted = this.intents.handleSignal(signal, peers);
    if (hasDeparted) this.#depart(peers.nameOf(signal.peer), effects);
  }

  /**
   * Announces that this node leaves. The command finishes when the announcement has had time to
   * spread.
   */
  leave(id: number, now: Instant, effects: Effects): void {
    if (this.leaves.length > 0) return void this.leaves.push(id);
    const isAlone = this.#options.sampler.size === 0;
    const isKnown = this.isSelfLeaving;
    this.isSelfLeaving = true;
    if (isKnown || isAlone || !this.hasPlainMembers) return done(id, effects);
    this.leaves.push(id);
    this.leaveBy = later(now, this.#announceTimeoutMs);
    const node = this.#options.name;
    const message = { type: "leaveIntent", ltime: this.clock.tick(), node, prune: false } as const;
    this.intents.handleLeave(message, true, now);
    this.#spreader.gossip(message, effects, LEAVE_KEY);
  }

  /** Called after the last retransmission of a message. The members that have it forward it. */
  handleSpent(key: string, now: Instant): void {
    if (key === LEAVE_KEY) this.leaveBy = later(now, this.#spreader.spreadingMs);
  }

  handleTimeout(now: Instant, effects: Effects): void {
    if (this.leaveBy > now) return;
    this.leaveBy = NEVER;
    for (const id of this.leaves.splice(0)) done(id, effects);
  }

  /** Announces that this node is a member, which cancels an earlier leave. */
  #announce(now: Instant, effects: Effects): void {
    this.hasAnnounced = true;
    const ltime = (Math.ceil(this.clock.time / JOIN_STEP) + 1) * JOIN_STEP;
    this.clock.witness(ltime);
    const message = { type: "joinIntent", ltime, node: this.#options.name } as const;
    this.intents.handleJoin(message, now);
    this.#spreader.gossip(message, effects);
  }

  #depart(name: string, effects: Effects, prune = false): void {
    const peer = this.#options.peers.firstNamed(name);
    effects.signal({ type: "departed", peer, name, ...(prune && { prune }) });
  }
}
