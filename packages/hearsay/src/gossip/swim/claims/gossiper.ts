/**
 * The gossip timer: in each interval, it sends a packet of gossip to some random members.
 *
 *     start ─▶ tick ─▶ tick ─▶ tick ┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄▶ tick ─▶
 *                          ▲ queue is empty     ▲ a new update goes with the next tick
 *
 * The timer stops while no gossip is queued, because wake-ups are the largest cost of an idle node.
 * When it resumes, it keeps its previous phase.
 *
 * Suspect and recently dead members are targets, too. They get the claims against them, so that a
 * member that is still running can refute them. If no target of a tick is alive, an alive member is
 * added, because the survivors of a mass failure would otherwise rarely reach each other.
 * @see docs/protocols/swim.md, dissemination
 * @module
 */
import { later, NEVER } from "../../../core/kernel/index.ts";
import type { Instant, Rng } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { Member } from "../members/member.ts";

export type GossiperConfig = Pick<MembershipConfig, "gossipIntervalMs" | "gossipNodes">;

export interface GossiperNeeds {
  /** Returns up to `count` distinct members that may receive gossip. */
  gossipTargets(count: number, now: Instant, rng: Rng): readonly Member[];
  randomAlive(rng: Rng): Member | undefined;
}

export interface GossiperEffects {
  gossip(target: Member): void;
}

export class Gossiper {
  readonly #config: GossiperConfig;
  readonly #needs: GossiperNeeds;
  private next: Instant = NEVER;
  private hasQueuedUpdates = true;

  constructor(config: GossiperConfig, needs: GossiperNeeds) {
    this.#config = config;
    this.#needs = needs;
  }

  /** The time at which `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.hasQueuedUpdates ? this.next : NEVER;
  }

  /** Starts the timer at a random offset within the interval. */
  start(now: Instant, rng: Rng): void {
    this.next = later(now, rng.below(this.#config.gossipIntervalMs));
  }

  /** Stops or resumes the timer. `waiting` says whether the gossip queue has updates to send. */
  handleQueueChanged(waiting: boolean, now: Instant): void {
    this.hasQueuedUpdates = waiting;
    if (!waiting || now < this.next) return;
    const { gossipIntervalMs } = this.#config;
    const missed = Math.floor((now - this.next) / gossipIntervalMs) + 1;
    this.next = later(this.next, missed * gossipIntervalMs);
  }

  handleTimeout(now: Instant, rng: Rng, effects: GossiperEffects): void {
    if (now < this.deadline) return;
    this.next = later(now, this.#config.gossipIntervalMs);
    const targets = this.#needs.gossipTargets(this.#config.gossipNodes, now, rng);
    for (const target of targets) effects.gossip(target);
    if (targets.length === 0 || targets.some(({ state }) => state === "alive")) return;
    const alive = this.#needs.randomAlive(rng);
    if (alive !== undefined) effects.gossip(alive);
  }
}
