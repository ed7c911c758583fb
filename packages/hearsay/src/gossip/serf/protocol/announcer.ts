/**
 * Announces this node's joins and leaves to Serf agents, and determines whether a member that is
 * gone has left or failed.
 *
 * Serf considers a member failed if it dies without a leave intent. This node therefore announces
 * its leave and waits until the announcement has spread, so that the message about its death does
 * not arrive first.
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
 * The Lamport time of each of this node's joins is a multiple of this step, and at least one step
 * ahead of its clock. Otherwise, a Serf agent that missed the join could give its `force-leave` the
 * same time. Other members ignore such a leave, so it is never refuted, and that agent lists this
 * node as leaving forever. The step exceeds the number of intents that an agent is likely to miss.
 */
const JOIN_STEP = 16;

type Effects = TenantEffects<SerfMessage>;

export class IntentAnnouncer {
  readonly clock: LamportClock = new LamportClock();
  readonly #options: SerfLayerOptions;
  readonly #announceTimeoutMs: number;
  readonly #spreader: Spreader;
  private readonly intents: Intents;
  /**
   * Whether this node has seen a member that is not a hearsay node, and is thus probably a Serf
   * agent.
   */
  private hasPlainMembers = false;
  private hasAnnounced = false;
  private isSelfLeaving = false;
  /** The ids of the commands that wait until the leave has been announced. */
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
   * Returns the latest intents for a state exchange. Members that are still leaving are omitted,
   * because the receiver would mistake their Lamport time for that of a join, and then ignore the
   * leave.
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
   * Handles the intents in another member's state as if each had arrived as a separate message.
   * They are not forwarded, because that member also sends them to other members.
   */
  merge({ statusTimes, left }: SharedState, now: Instant, effects: Effects): void {
    const gone = new Set(left);
    for (const [node, ltime] of statusTimes) {
      if (!gone.has(node)) {
        const outcome = this.intents.handleJoin({ type: "joinIntent", ltime, node }, now);
        // The time may belong to a leave intent for this node that has not arrived yet. After this
        // merge, the intent would be ignored, so refute it now.
        const isOwn = node === this.#options.name && !this.isSelfLeaving;
        if (isOwn && outcome === "taken") this.#announce(now, effects);
        continue;
      }
      if (this.intents.isLeaving(node)) continue;
      // The sender may have missed that the member has returned, and the member would never learn
      // of this intent to refute it. If the leave is current, the member list reports it too.
      const state = node === this.#options.name ? undefined : this.#options.members.stateOf(node);
      if (state === "alive" || state === "suspect") continue;
      // Add 1, because a leave is considered later than a join with the same time.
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

  /** Announces on behalf of another member that it has left. */
  announceGone(node: string, prune: boolean, now: Instant, effects: Effects): void {
    const ltime = this.clock.tick();
    this.handleLeave({ type: "leaveIntent", ltime, node, prune }, now, effects);
  }

  /** Called after a state exchange. Announces this node to Serf agents if that is due. */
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
   * Announces that this node is leaving. The command finishes when the announcement has had time to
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

  /**
   * Called after the last retransmission of a message. A leave then waits while the members that
   * have received it forward it.
   */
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
