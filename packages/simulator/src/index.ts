/**
 * The simulator: production nodes in virtual time.
 * @module
 */
export * from "./campaign/index.ts";
export * from "./checkers/index.ts";
export * from "./cluster/cluster.ts";
export * from "./crowd/index.ts";
export * from "./deployments/index.ts";
export type { NetworkCounts } from "./network/network-counts.ts";
export type { NetworkOptions } from "./network/network-options.ts";
export { Network } from "./network/network.ts";
export type { NodeCounts } from "./world/node-counts.ts";
export * from "./programs/index.ts";
export { around, between, EVERYWHERE, way } from "./network/place.ts";
export type { Place, Protocol, Rejection } from "./network/place.ts";
export type {
  HostCounts,
  Memory,
  NodeContext,
  NodeEnvelopes,
  NodeSpec,
} from "./world/node-spec.ts";
export type { Latency } from "./network/distributions.ts";
export { Roster } from "./world/roster.ts";
export { runScenario, runScenarioWith } from "./scenario/scenario.ts";
export type { Names, Share, Time } from "./scenario/scenario-arguments.ts";
export * from "./scenario/scenario-builder.ts";
export * from "./scenario/scenario-command.ts";
export { parseCommand } from "./scenario/scenario-parser.ts";
export { ScenarioRunner } from "./scenario/scenario-runner.ts";
export type { LineRunner, ScenarioOptions, StoryWire } from "./scenario/scenario-runner.ts";
export { ScenarioError } from "./scenario/scenario-text.ts";
export type { ScenarioLine } from "./scenario/scenario-text.ts";
export { sentence } from "./cluster/transcript.ts";
export { hearPassage } from "./time/passage.ts";
export type { Passage } from "./time/passage.ts";
export * from "./topology/index.ts";
export type { TraceOptions } from "./world/trace.ts";
export type { PauseOptions } from "./world/pause-options.ts";
export type { WireMode } from "./network/udp.ts";
export * from "./world/world.ts";
export type { WorldEvent, WorldOptions, WorldSend } from "./world/world-options.ts";
export type { ClusterTimeline, TimelineOptions } from "./timeline/cluster-timeline.ts";
export type { TimelineEntry } from "./timeline/entry.ts";
export type { TimelineFilter } from "./timeline/timeline-filter.ts";
