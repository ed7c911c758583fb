/**
 * Linearizable updates of maps (`add`, `update` and `latest`), implemented as one pure state
 * machine on top of agreement and replication.
 *
 *     updates, map-state    the protocol of a node, and its state for each map
 *     leader                decides calls, commits their rows as records, and answers
 *     compare-and-swap      decides one call
 *     update-turns          orders the calls on a key
 *     committed-records     copies records into each replica's store, and keeps checkpoints
 *     inheritance           collects the updates that the replicated state lacks after a
 *                           bootstrap, a recovery or a change of policy
 *
 * @module
 */
export { updatedBytes } from "./compare-and-swap.ts";
export type { AskedUpdate, CompareAndSwap, SwapResult } from "./compare-and-swap.ts";
export { GROUP_PREFIX, UPDATES } from "./events.ts";
export type { HostTime, UpdatesCommand, UpdatesEvent, UpdateSettled } from "./events.ts";
export { UpdatesProtocol } from "./updates.ts";
