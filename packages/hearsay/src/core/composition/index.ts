/**
 * A node as a composition of tenants.
 * @module
 */
export * from "./config.ts";
export { ForwardedPeers } from "./forwarded-peers.ts";
export { admitGuests } from "./guests.ts";
export * from "./host.ts";
export { PeerTable } from "./peer-table.ts";
export type { SavedPeers } from "./peer-table.ts";
export * from "./node-machine.ts";
export type { NodeObserver, ObservedInput } from "./observer.ts";
export { Outgoing, Packet } from "./packet.ts";
export * from "./recording.ts";
export type { BrokenLink, LinkBrokenEvent } from "./sessions/routes.ts";
export type { NodeStats, QueueStats } from "./stats.ts";
export { borrowedLetter } from "./tenant-conflicts.ts";
export { EXCHANGE_OPENER, LINK_OPENER } from "./streams.ts";
export type { OwnMessageDropped } from "./inbox.ts";
