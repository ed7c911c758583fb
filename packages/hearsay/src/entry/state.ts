/**
 * `hearsay/state`: keys that each member owns, read by all.
 * @module
 */

/** @tier stable */
export type { DeltaOrder, StateLoss } from "../state/index.ts";

/** @tier building-block */
export { resolveStateConfig, STATE_DEFAULTS, ThreeWayExchange } from "../state/index.ts";
export type {
  StateChanged,
  StateCommand,
  StateConfig,
  StateDefended,
  StateRow,
  ThreeWayExchangeOptions,
} from "../state/index.ts";

/** @tier internal */
export { GossipTargets, LEAST_PACKET_BYTES, STATE_CHANNEL } from "../state/index.ts";
export type {
  DeltaEntry,
  OwnerDelta,
  StateAck,
  StateAck2,
  StateDigest,
  StateMessage,
  StateSyn,
  TargetPorts,
} from "../state/index.ts";

// Names that another module gives another meaning.
export type {
  /** @deprecated Use `StateAck`. */
  StateAck as Ack,
  /** @deprecated Use `StateAck2`. */
  StateAck2 as Ack2,
  /** @deprecated Use `StateDigest`. */
  StateDigest as Digest,
  /** @deprecated Use `StateSyn`. */
  StateSyn as Syn,
} from "../state/index.ts";
