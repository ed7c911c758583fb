/**
 * Reliable broadcast: the log, repair and hand-over of a gossip node.
 * @module
 */
export { ReliableBroadcast } from "./reliable-broadcast.ts";
export type { ReliableBroadcastOptions, ReliableCommand } from "./reliable-broadcast.ts";
export type { MessagesMissed } from "./losses.ts";
export { PROCESS_EPOCH as RUN_EPOCH } from "./publisher-record.ts";
