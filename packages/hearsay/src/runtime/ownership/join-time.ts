/**
 * When this node joined its cluster, or rejoined it after others had declared it dead.
 *
 *     joined ──▶ here ──paused for long──▶ away ──has read what has happened──▶ here again
 *                  └── refutes its death ─────────────────────────────────────────▲
 *
 * @module
 */
import type { RecentTroubles } from "../../diagnosis/index.ts";
import { later } from "../../kernel/index.ts";
import type { Instant, NodeEvent } from "../../kernel/index.ts";
import type { MemberEvent, MembershipConfig } from "../../membership/index.ts";

export interface NodeTimers {
  /** When its earliest timer is due. */
  readonly deadline: Instant;
  /** Records the pauses of its process. */
  readonly troubles: RecentTroubles;
}

export interface JoinTimePorts {
  now(): Instant;
  /** `undefined` while it does not run. */
  node(): NodeTimers | undefined;
  readonly membership: Pick<MembershipConfig, "suspicionMult" | "probeIntervalMs">;
}

export class JoinTime {
  readonly #ports: JoinTimePorts;
  /** The shortest suspicion timeout: no node is declared dead sooner. */
  readonly #minDeathMs: number;
  #joinedAt = -Infinity as Instant;

  constructor(ports: JoinTimePorts) {
    this.#ports = ports;
    this.#minDeathMs = ports.membership.suspicionMult * ports.membership.probeIntervalMs;
  }

  /**
   * Whether the process was paused for so long that others may own its keys, and has not read their
   * packets yet. Timers of the application can run before that.
   */
  get isAway(): boolean {
    const node = this.#ports.node();
    return node !== undefined && this.#ports.now() > later(node.deadline, this.#minDeathMs);
  }

  /** When it joined or rejoined. */
  get cameAt(): Instant {
    const wokenAt = this.#ports.node()?.troubles.wokenAt(this.#minDeathMs) ?? this.#joinedAt;
    return wokenAt > this.#joinedAt ? wokenAt : this.#joinedAt;
  }

  /** Records that the node has joined now. */
  markJoined(): void {
    this.#joinedAt = this.#ports.now();
  }

  /** Counts a refutation of its own death as a join. Returns whether the event is one. */
  handleEvent(event: NodeEvent): boolean {
    if (event.type !== "alive") return false;
    const { isSelf, reason } = event as MemberEvent;
    const wasDead = isSelf === true && reason.type === "refuting" && reason.claim === "dead";
    if (wasDead) this.markJoined();
    return wasDead;
  }
}
