/**
 * Determines which other nodes may be running, for a gossip node that has no member list.
 * @see docs/protocols/peer-finder.md
 * @module
 */
export type { FinderCommand, FinderEvent, SeedFailure, SeedPage } from "./context.ts";
export type { InquireCommand, Inquired } from "./wire.ts";
export { KnownPeers } from "./known-peers.ts";
export { MemberNodes } from "./member-nodes.ts";
export { PeerFinder } from "./peer-finder.ts";
export { ATTEMPT_MS, ENOUGH_INSTANCES, RARE_LOOKUP_MS } from "./seed-search.ts";
export { MAX_GOSSIP_SEEDS } from "./seed-table.ts";
export { PHASE } from "./wire.ts";
