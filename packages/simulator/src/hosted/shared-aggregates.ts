/**
 * An aggregate in a simulated cluster. It uses the same state machine as a real node, and each node
 * contributes a different number.
 * @module
 */
import {
  Averaging,
  AVERAGING_CHANNEL,
} from "../../../hearsay/src/gossip/aggregation/protocol/index.ts";
import type {
  AggregateResult,
  AveragingConfig,
  Contribution,
  Withdrawal,
} from "../../../hearsay/src/gossip/aggregation/protocol/index.ts";
import type { Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import { Speakers } from "../../../hearsay/src/gossip/overlay/index.ts";
import type { NodeContext } from "../world/node-spec.ts";
import type { World } from "../world/world.ts";

const AGGREGATE = "x";

/** An epoch lasts four seconds, so that scenarios stay short. */
const SCENARIO_AVERAGING: Partial<AveragingConfig> = {
  intervalMs: 200,
  cycles: 20,
  replyMs: 100,
};

export class SharedAggregates {
  /** The state machine of each node's latest process. */
  readonly #machines = new Map<string, Averaging>();
  readonly #values = new Map<string, number>();
  #world: World | undefined;

  /** Sets the world in which the nodes run. It is called before the first node starts. */
  began(world: World): void {
    this.#world = world;
  }

  tenant(node: string, { peers }: NodeContext, { sampler }: Membership): Tenant {
    const speakers = new Speakers(AVERAGING_CHANNEL, peers, sampler);
    const machine = new Averaging({ sampler: speakers, config: SCENARIO_AVERAGING });
    this.#machines.set(node, machine);
    return machine;
  }

  /** Called when a process of a node starts. The node contributes its number from then on. */
  started(node: string): void {
    const value = this.valueOf(node);
    this.#values.set(node, value);
    const world = this.#need();
    const command: Contribution = { type: "contribute", aggregate: AGGREGATE, value };
    world.after(0, () => {
      if (world.isAlive(node)) world.command(node, "averaging", command);
    });
  }

  /**
   * Withdraws the contribution of a node that has left. As with a real node, this happens even
   * though the process keeps running.
   */
  left(node: string): void {
    const world = this.#need();
    if (!world.isAlive(node)) return;
    world.command(node, "averaging", { type: "withdraw", aggregate: AGGREGATE } as Withdrawal);
  }

  /**
   * Returns the number that a node contributes, which is the count of nodes that were added before
   * it.
   */
  valueOf(node: string): number {
    return this.#values.get(node) ?? this.#values.size;
  }

  /** The result of a node's last epoch. */
  resultOf(node: string): AggregateResult | undefined {
    const world = this.#need();
    const result = this.#machines.get(node)?.result(AGGREGATE, world.now);
    return result?.settled === true ? result : undefined;
  }

  #need(): World {
    if (this.#world === undefined) throw new Error("BUG: no world yet");
    return this.#world;
  }
}
