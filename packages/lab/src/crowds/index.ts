/**
 * Crowds: scenarios of one protocol among many nodes, for the command line and for the playground.
 * @module
 */
export type { CrowdLink, CrowdMessage, CrowdView, NodeState } from "./crowd-protocol.ts";
export { CrowdStory, isCrowdScenario, runCrowdScenario } from "./crowd-story.ts";
export type { CrowdMoment, CrowdProtocolName } from "./crowd-story.ts";
export { treeLayout } from "../figures/tree-layout.ts";
export type { TreePlace } from "../figures/tree-layout.ts";
