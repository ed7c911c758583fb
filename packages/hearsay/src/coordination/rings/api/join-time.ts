/**
 * Tracks when this node joined its cluster, or rejoined it after other members had declared it
 * dead.
 *
 *     joined ──▶ present ──long pause──▶ away ──processes pending packets──▶ rejoined
 *                   └── refutes its death ──────────────────────────────────────▲
 *
 * @module
 */
import { later } from "../../../core/kernel/index.ts";
import type { Instant, NodeEvent } from "../../../core/kernel/index.ts";
import type { MemberEvent, MembershipConfig } from "../../../gossip/swim/index.ts";
import type { RingContext } from "./ring-context.ts";

export class JoinTime {
  readonly #rings: RingContext;
  /** The shortest suspicion timeout: no node is declared dead sooner. */
  readonly #minDeathMs: number;
  #joinedAt = -Infinity as Instant;

  constructor(rings: RingContext, { suspicionMult, probeIntervalMs }: MembershipConfig) {
    this.#rings = rings;
    this.#minDeathMs = suspicionMult * probeIntervalMs;
  }

  /**
   * Whether the process was paused for so long that other members may own its keys, and has not
   * processed their packets yet. The application's timers can run before those packets are
   * processed.
   */
  get isAway(): boolean {
    const { host, clock } = this.#rings;
    const machine = host.running?.machine;
    return machine !== undefined && clock.now() > later(machine.deadline, this.#minDeathMs);
  }

  /** The time at which the node last joined or rejoined its cluster. */
  get cameAt(): Instant {
    const wokenAt =
      this.#rings.host.running?.driver.troubles.wokenAt(this.#minDeathMs) ?? this.#joinedAt;
    return wokenAt > this.#joinedAt ? wokenAt : this.#joinedAt;
  }

  /** Records that the node has joined now. */
  markJoined(): void {
    this.#joinedAt = this.#rings.clock.now();
  }

  /** Counts a refutation of the node's own death as a join. */
  handleEvent(event: NodeEvent): void {
    if (event.type !== "alive") return;
    const { isSelf, reason } = event as MemberEvent;
    if (isSelf === true && reason.type === "refuting" && reason.claim === "dead") this.markJoined();
  }
}
