/**
 * Reliable broadcast: the log, repair and hand-over of a gossip node.
 * @module
 */
export { ReliableBroadcast } from "./reliable-broadcast.ts";
export type { ReliableBroadcastOptions, ReliableCommand } from "./reliable-broadcast.ts";
export type { MessagesMissed } from "./losses.ts";
export type { InquiryWanted } from "./peers-of-0.5.ts";
export { RUN_EPOCH } from "./publisher-record.ts";
