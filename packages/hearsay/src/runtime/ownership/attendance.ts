/**
 * When this node came to its cluster, or came back to it after others took it for dead.
 *
 *     joined ──▶ here ──paused for long──▶ away ──has read what has happened──▶ here again
 *                  └── contradicts its death ─────────────────────────────────────▲
 *
 * @module
 */
import type { RecentTroubles } from "../../diagnosis/index.ts";
import { later } from "../../kernel/index.ts";
import type { Instant, NodeEvent } from "../../kernel/index.ts";
import type { MemberEvent, MembershipConfig } from "../../membership/index.ts";

export interface PresentNode {
  /** When its earliest timer is due. */
  readonly deadline: Instant;
  /** When its process stood still. */
  readonly troubles: RecentTroubles;
}

export interface AttendancePorts {
  now(): Instant;
  /** `undefined` while it does not run. */
  node(): PresentNode | undefined;
  readonly membership: Pick<MembershipConfig, "suspicionMult" | "probeIntervalMs">;
}

export class Attendance {
  readonly #ports: AttendancePorts;
  /** No node is declared dead in less. */
  readonly #leastMs: number;
  #cameAt = -Infinity as Instant;

  constructor(ports: AttendancePorts) {
    this.#ports = ports;
    this.#leastMs = ports.membership.suspicionMult * ports.membership.probeIntervalMs;
  }

  /**
   * Whether the process has stood still for so long that others may own its keys, and has not read their packets yet. Timers of the
   * application can run before that.
   */
  get isAway(): boolean {
    const node = this.#ports.node();
    return node !== undefined && this.#ports.now() > later(node.deadline, this.#leastMs);
  }

  /** When it came, or came back. */
  get cameAt(): Instant {
    const wokenAt = this.#ports.node()?.troubles.wokenAt(this.#leastMs) ?? this.#cameAt;
    return wokenAt > this.#cameAt ? wokenAt : this.#cameAt;
  }

  /** Until now others did not know this node. */
  came(): void {
    this.#cameAt = this.#ports.now();
  }

  /** Takes note if the node has contradicted its own death; returns whether it has. */
  hear(event: NodeEvent): boolean {
    if (event.type !== "alive") return false;
    const { isSelf, reason } = event as MemberEvent;
    const wasDead = isSelf === true && reason.type === "refuting" && reason.claim === "dead";
    if (wasDead) this.came();
    return wasDead;
  }
}
