/**
 * Linearizable updates of maps (`add`, `update` and `latest`), as one pure machine on top of agreement and replication.
 *
 *     updates, map-state                  the protocol of a node, and what it keeps for each map
 *     leader                              decides calls, commits their rows as records, and answers
 *     compare-and-swap, update-turns      the decision on one call, and the order of calls
 *     committed-records                   each replica copies records into its store, and keeps checkpoints
 *     inheritance                         the updates that the replicated state lacks, after a bootstrap, a recovery or a change of policy
 *
 * @module
 */
export { updatedBytes } from "./compare-and-swap.ts";
export type { AskedUpdate, CompareAndSwap, SwapResult } from "./compare-and-swap.ts";
export { GROUP_PREFIX, UPDATES } from "./events.ts";
export type { HostTime, UpdatesCommand, UpdatesEvent } from "./events.ts";
export { UpdatesProtocol } from "./updates.ts";
