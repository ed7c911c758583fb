/**
 * Drops the messages that a hand-composed `Plumtree` sends to a node of `createNode`.
 *
 * `Plumtree` sends its messages to every member that advertises Plumtree's channel letter, which
 * topics also use. A message that no tenant reads would close its link, and the link may carry
 * membership messages and votes. The tenant's name and the drop reason are public, because they
 * appear in `stats()` and in the metrics.
 * @module
 */
import { NEVER, restoreState, saveState } from "../../core/kernel/index.ts";
import type { Instant, Rng, Saved, Tenant } from "../../core/kernel/index.ts";
import type { TenantEffects, TenantInput, TenantWire } from "../../core/kernel/index.ts";
import { repairWire } from "../repair/wire.ts";
import type { RepairMessage } from "../repair/wire.ts";
import { PLUMTREE_CHANNEL, PLUMTREE_MESSAGES } from "./wire.ts";
import type { PlumtreeMessage } from "./wire.ts";

type Message = PlumtreeMessage | RepairMessage;

const REPAIR = repairWire(PLUMTREE_CHANNEL);

/**
 * The sink does not advertise the capability `plumtreeRuns`, so peers send it neither batches nor
 * ranges.
 */
const WIRE: TenantWire<Message> = {
  channel: PLUMTREE_CHANNEL,
  messages: [...PLUMTREE_MESSAGES, REPAIR.digest, REPAIR.delta],
};

export class PlumtreeSink implements Tenant<Message> {
  readonly name = "plumtree";
  readonly deadline: Instant = NEVER;

  get wire(): TenantWire<Message> {
    return WIRE;
  }

  handle(
    input: TenantInput<Message>,
    _now: Instant,
    _rng: Rng,
    effects: TenantEffects<Message>,
  ): void {
    if (input.type === "message") effects.drop("oldVersion");
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }
}
