/**
 * Crowd scenarios, in which many nodes run one protocol. The command line and the playground use
 * them.
 * @module
 */
export type { CrowdLink, CrowdMessage, CrowdView, NodeState } from "./crowd-protocol.ts";
export { CrowdScenario, isCrowdScenario, runCrowdScenario } from "./crowd-scenario.ts";
export type { CrowdMoment, CrowdProtocolName } from "./crowd-scenario.ts";
export { treeLayout } from "../figures/tree-layout.ts";
export type { TreePlace } from "../figures/tree-layout.ts";
