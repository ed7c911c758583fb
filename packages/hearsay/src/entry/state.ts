/**
 * `hearsay/state`: per-member key-value state, which only its owner writes and every member can
 * read.
 * @module
 */

export { ThreeWayExchange } from "../gossip/scuttlebutt/protocol/index.ts";
export type {
  StateCommand,
  StateConfig,
  StateRow,
  ThreeWayExchangeOptions,
} from "../gossip/scuttlebutt/protocol/index.ts";
