/**
 * `hearsay/state`: per-member key-value state, which only its owner writes and every member can
 * read.
 * @module
 */

/** @tier stable */
export type { DeltaOrder, StateLoss } from "../gossip/scuttlebutt/protocol/index.ts";

/** @tier building-block */
export {
  resolveStateConfig,
  STATE_DEFAULTS,
  ThreeWayExchange,
} from "../gossip/scuttlebutt/protocol/index.ts";
export type {
  StateChanged,
  StateCommand,
  StateConfig,
  StateDefended,
  StateRow,
  ThreeWayExchangeOptions,
} from "../gossip/scuttlebutt/protocol/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  GossipTargets,
  /** @deprecated Internal. */
  LEAST_PACKET_BYTES,
  /** @deprecated Internal. */
  STATE_CHANNEL,
} from "../gossip/scuttlebutt/protocol/index.ts";
export type {
  /** @deprecated Internal. */
  DeltaEntry,
  /** @deprecated Internal. */
  OwnerDelta,
  /** @deprecated Internal. */
  StateAck,
  /** @deprecated Internal. */
  StateAck2,
  /** @deprecated Internal. */
  StateDigest,
  /** @deprecated Internal. */
  StateMessage,
  /** @deprecated Internal. */
  StateSyn,
  /** @deprecated Internal. */
  TargetPorts,
} from "../gossip/scuttlebutt/protocol/index.ts";

// These aliases are deprecated because other modules use the same names for other types.
export type {
  /** @deprecated Use `StateAck`. */
  StateAck as Ack,
  /** @deprecated Use `StateAck2`. */
  StateAck2 as Ack2,
  /** @deprecated Use `StateDigest`. */
  StateDigest as Digest,
  /** @deprecated Use `StateSyn`. */
  StateSyn as Syn,
} from "../gossip/scuttlebutt/protocol/index.ts";
