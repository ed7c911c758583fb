/**
 * Cluster bootstrap: forms one cluster from the instances that a discovery provider lists.
 * @module
 */
export { Bootstrap, ANSWER_MS, ASK_MS, JOINS, MARGIN_MS, STARTING_MS } from "./bootstrap.ts";
export type { BootstrapEffects, BootstrapInput } from "./bootstrap.ts";
export type { KnownMember } from "./candidates.ts";
export type { AwaitedSuccessors } from "./successor-search.ts";
