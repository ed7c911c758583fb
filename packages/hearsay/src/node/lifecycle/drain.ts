/**
 * Draining: a node that will exit soon hands over its responsibilities in the cluster, while it
 * keeps serving its own program.
 *
 * Invariant: the node gives up keys, votes and its entry in discovery only after it has announced
 * the drain, and only if another member stays. Otherwise, `close` deals with them.
 *
 * - First, the node's jobs stop, and it announces that it is draining.
 * - Then its keys, leadership and votes move, and it withdraws from discovery.
 * - The program keeps producing writes and messages, so each review flushes them again.
 *
 * `unfinished` reflects only what this node knows. A node without live peers reports no messages
 * and no keys, although it may only be partitioned.
 * @see docs/internals/lifecycle.md
 * @module
 */
import { later, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import { isLiveMember } from "../../cluster/ownership/index.ts";
import type { Clock } from "../../runtime/host/clock.ts";
import { noop } from "../../runtime/noop.ts";
import type { Subsystems } from "../subsystems/subsystems.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

interface DrainingNode extends NodeSubsystemHost {
  readonly subsystems: Subsystems;
}

export class Drain {
  readonly #node: DrainingNode;
  readonly #clock: Clock;
  #isAnnounced = false;
  #withdrawal: Promise<unknown> | undefined;
  #isWithdrawn = false;
  /** The value of `#sentMessages` when the last finished flush began. */
  #flushedMessages = 0;
  #isFlushing = false;
  #cancelReview: () => void = noop;

  constructor(node: DrainingNode, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
  }

  start(): void {
    const node = this.#node;
    node.subsystems.need("singles").endAll();
    const announced = (): void => {
      this.#isAnnounced = true;
      // This is set only after the announcement, so that two members that drain at the same time do
      // not rely on each other.
      node.subsystems.need("groups").isDraining = true;
      this.review();
    };
    // The command fails if the node has left or stopped, and then it has nothing to hand over.
    node.request("membership", (id) => ({ type: "drain", id })).then(announced, noop);
    this.review();
  }

  /** Hands over whatever has accumulated since the last review, and schedules the next review. */
  review(): void {
    const { running, subsystems } = this.#node;
    this.#cancelReview();
    if (running === undefined) return;
    const next = later(this.#clock.now(), ROUND_TRIP_MS);
    this.#cancelReview = this.#clock.wake(next, () => this.review());
    subsystems.need("groups").reviewDrain();
    subsystems.maps?.drain();
    void this.#flushMessages();
    // The last instance stays listed in discovery, so that its successor can find it.
    if (this.#isAnnounced && this.#withdrawal === undefined && this.#hasStayingMember()) {
      this.#withdrawal = running.seeds.discovery?.withdraw().then(() => (this.#isWithdrawn = true));
    }
  }

  stop(): void {
    this.#cancelReview();
  }

  /**
   * A description of some work that an exit at this moment would lose or interrupt, or `undefined`
   * if there is none.
   */
  get unfinished(): string | undefined {
    const { running, subsystems, calls } = this.#node;
    const { maps, requests } = subsystems;
    const handlers = requests?.handlers;
    if (calls.pending > 0) return "its pending calls";
    if (subsystems.need("singles").stats.running > 0) return "its jobs";
    if (subsystems.need("locks").isHeld) return "its locks";
    if (handlers !== undefined && handlers.running().length > 0) return "its request handlers";
    if (maps?.snapshots !== undefined) return "saving its snapshots";
    if (maps?.lacksSuccessor === true) return "handing over its maps";
    if (subsystems.need("groups").isNeeded(this.#hasNoLivePeer)) return "handing over its votes";
    if (running?.durable !== undefined && !this.#isWithdrawn) return "withdrawing from discovery";
    if (this.#hasNoLivePeer && subsystems.readiness.by !== undefined) return undefined;
    if (this.#flushedMessages < this.#sentMessages) return "sending its messages";
    return handlers?.hasServedKeys === true && !this.#hasGivenUpKeys()
      ? "handing over its keys"
      : undefined;
  }

  get #hasNoLivePeer(): boolean {
    return this.#node.running?.membership.livingPeers().length === 0;
  }

  get #sentMessages(): number {
    const { subsystems } = this.#node;
    return (subsystems.topics?.publications.count ?? 0) + subsystems.need("channels").stats.sent;
  }

  async #flushMessages(): Promise<void> {
    const { subsystems } = this.#node;
    const sent = this.#sentMessages;
    if (this.#isFlushing || sent === this.#flushedMessages) return;
    this.#isFlushing = true;
    await Promise.all([subsystems.topics?.flush(), subsystems.need("channels").flushChannels()]);
    this.#isFlushing = false;
    this.#flushedMessages = sent;
  }

  #hasStayingMember(): boolean {
    const { running, subsystems } = this.#node;
    const { draining } = subsystems.need("groups");
    const members = subsystems.readiness.by === undefined ? [] : running?.membership.members();
    return members?.some((one) => isLiveMember(one) && !draining.has(one.name)) === true;
  }

  #hasGivenUpKeys(): boolean {
    const { running, subsystems } = this.#node;
    const members = running?.membership.members() ?? [];
    const doKeysMove = subsystems.need("groups").draining.withoutKeys(members).size > 0;
    return this.#isAnnounced && doKeysMove && this.#hasStayingMember();
  }
}
