/**
 * An aggregate in a simulated cluster: the same machine as on sockets. Each node has a number of
 * its own.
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

/** An epoch of four seconds, so that scenarios stay short. */
const SCENARIO_AVERAGING: Partial<AveragingConfig> = {
  intervalMs: 200,
  cycles: 20,
  replyMs: 100,
};

export class SharedAggregates {
  /** The machine of each node's latest run. */
  readonly #machines = new Map<string, Averaging>();
  readonly #values = new Map<string, number>();
  #world: World | undefined;

  /** Sets the world of the nodes, before the first one starts. */
  began(world: World): void {
    this.#world = world;
  }

  tenant(node: string, { peers }: NodeContext, { sampler }: Membership): Tenant {
    const speakers = new Speakers(AVERAGING_CHANNEL, peers, sampler);
    const machine = new Averaging({ sampler: speakers, config: SCENARIO_AVERAGING });
    this.#machines.set(node, machine);
    return machine;
  }

  /** A run of a node begins, and contributes its number from now on. */
  started(node: string): void {
    const value = this.valueOf(node);
    this.#values.set(node, value);
    const world = this.#need();
    const command: Contribution = { type: "contribute", aggregate: AGGREGATE, value };
    world.after(0, () => {
      if (world.isAlive(node)) world.command(node, "averaging", command);
    });
  }

  /** A node that has left no longer contributes, although its process runs, as on sockets. */
  left(node: string): void {
    const world = this.#need();
    if (!world.isAlive(node)) return;
    world.command(node, "averaging", { type: "withdraw", aggregate: AGGREGATE } as Withdrawal);
  }

  /** The number that a node contributes: how many nodes were added before it. */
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
