/**
 * The second failure detector of each node in a simulated cluster. It is the same state machine
 * that a real node runs.
 * @module
 */
import {
  HEARTBEAT_CHANNEL,
  HeartbeatDetection,
} from "../../../hearsay/src/gossip/detection/index.ts";
import type { DetectorName, Judgement } from "../../../hearsay/src/gossip/detection/index.ts";
import type { Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import { Speakers } from "../../../hearsay/src/gossip/overlay/index.ts";
import type { NodeContext } from "../world/node-spec.ts";

export const DETECTORS: ReadonlySet<string> = new Set<DetectorName>(["heartbeat", "phi", "gems"]);

export class Detectors {
  readonly detector: DetectorName;
  /** The detector of each node's latest process. */
  readonly #machines = new Map<string, HeartbeatDetection>();

  constructor(detector: DetectorName) {
    this.detector = detector;
  }

  tenant(node: string, context: NodeContext, membership: Membership): Tenant {
    const { name, peers, epoch } = context;
    const sampler = new Speakers(HEARTBEAT_CHANNEL, peers, membership.sampler);
    const config = { detector: this.detector };
    const machine = new HeartbeatDetection({ name, epoch, peers, sampler, config });
    this.#machines.set(node, machine);
    return machine;
  }

  /**
   * Returns how the latest process of a node judges the other nodes. Ignore the durations of
   * silence in the result, because they are measured by that node's own clock.
   */
  judgementsOf(node: string): readonly Judgement[] {
    const machine = this.#machines.get(node);
    return machine?.judgements(machine.deadline) ?? [];
  }
}
