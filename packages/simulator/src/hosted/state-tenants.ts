/**
 * The state machine behind `node.state` in a simulated cluster. It is the same one that a real node
 * runs.
 * @module
 */
import type { Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import { Speakers } from "../../../hearsay/src/gossip/overlay/index.ts";
import {
  STATE_CHANNEL,
  ThreeWayExchange,
} from "../../../hearsay/src/gossip/scuttlebutt/protocol/index.ts";
import type { StateConfig } from "../../../hearsay/src/gossip/scuttlebutt/protocol/index.ts";
import type { Scuttlebutt } from "../checkers/scuttlebutt.ts";
import type { NodeContext } from "../world/node-spec.ts";

/**
 * These times are shorter than those of a real node, so that tombstones are removed within a
 * scenario.
 */
const CONFIG: Partial<StateConfig> = { intervalMs: 500, eagerMs: 100, graceMs: 20_000 };

/** Creates the state machine as `stateTenant` does, and registers it with a checker. */
export function watchedState(
  node: string,
  context: NodeContext,
  membership: Membership,
  checker: Scuttlebutt,
): Tenant {
  const machine = stateTenant(context, membership);
  checker.made(node, context.name, machine, context.now);
  return machine;
}

export function stateTenant(
  { name, peers, epoch: startedAt }: NodeContext,
  { sampler }: Membership,
): ThreeWayExchange {
  const epoch = Math.max(0, startedAt);
  return new ThreeWayExchange({
    name,
    epoch,
    peers,
    sampler: new Speakers(STATE_CHANNEL, peers, sampler),
    config: CONFIG,
  });
}
