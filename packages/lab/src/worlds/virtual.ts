/**
 * Runs the scenario in the simulator.
 * @module
 */
import type { MembershipEvent } from "hearsay";
import { Messaging } from "hearsay/messaging";
import { Cluster } from "hearsay/sim";
import { Meter } from "../experiments/meter.ts";
import { DetectionTimes } from "./scenario.ts";
import type { Scenario, RunCounts } from "./scenario.ts";

/** The estimated latency between two sockets of one machine. */
const LOOPBACK_MS = [0.05, 0.5] as const;

export function runSimulated(scenario: Scenario, seed: number): RunCounts {
  const meter = new Meter();
  const detections = new DetectionTimes();
  const cluster = new Cluster({
    seed,
    network: { latencyMs: LOOPBACK_MS },
    peers: "each",
    keepEvents: false,
    envelopes: (node) => meter.envelopes(node),
    // Add the other protocols that a node from `createNode` runs, because each `alive` message
    // lists their channel ids.
    tenants: ({ name, epoch, peers }) => [new Messaging({ name, epoch, peers })],
    onEvent: ({ at, node, event }) => {
      if (!("member" in event)) return;
      const { type, member } = event as MembershipEvent;
      detections.record(node, type, member.name, at);
    },
  });
  const { world } = cluster;
  for (const step of scenario.steps) {
    world.run(Math.max(0, step.atMs - world.now));
    const { act, node } = step;
    detections.begin(step, world.now);
    if (act === "start" || act === "join") cluster.add(node);
    if (act === "join") cluster.join(node, ["n0"]);
    if (act === "crash") world.crash(node);
    if (act === "leave") cluster.leave(node);
  }
  world.run(Math.max(0, scenario.seconds * 1000 - world.now));
  const { packets, packetBytes, streamBytes, messages } = meter;
  const counts = { messages: Object.fromEntries(messages), packets, packetBytes, streamBytes };
  return { ...counts, ...detections.times };
}
