/**
 * Cluster bootstrap: forms one cluster from the seeds, or from the instances that a provider lists.
 * @module
 */
export { Bootstrap } from "./bootstrap.ts";
export type { BootstrapEffects, BootstrapInput } from "./bootstrap.ts";
export type { KnownMember } from "./candidates.ts";
export { ANSWER_MS, ASK_MS, JOINS, MARGIN_MS, STARTING_MS } from "./provider-search.ts";
export type { JoinResult } from "./seed-join.ts";
export { FIRST_JOIN_MS, seedDelayMs } from "./seed-search.ts";
export type { JoinRounds, SeedOptions } from "./seed-search.ts";
export type { AwaitedSuccessors } from "./successor-search.ts";
export type { Coverage, ReadyBy } from "./verdict.ts";
