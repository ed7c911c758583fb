/**
 * Scuttlebutt: per-member state, reconciled by three-way exchanges.
 * @module
 */
export { MIN_PACKET_BYTES, resolveStateConfig, STATE_DEFAULTS } from "./config.ts";
export type { DeltaOrder, StateConfig } from "./config.ts";
export type { StateChanged, StateCommand, StateDefended, StateLoss } from "./events.ts";
export { GossipTargets } from "./gossip-targets.ts";
export { ThreeWayExchange } from "./three-way-exchange.ts";
export type { StateRow, ThreeWayExchangeOptions } from "./three-way-exchange.ts";
export { STATE_CHANNEL } from "./wire.ts";
export type { StateDigest, StateMessage } from "./wire.ts";
export { entryBytes } from "./owner-state.ts";
