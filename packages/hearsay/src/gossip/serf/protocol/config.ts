/**
 * The options of the Serf layer.
 * @module
 */
import { option, optionTable } from "../../../core/kernel/index.ts";
import type { Address, OptionTable, Peers, PeerSampler } from "../../../core/kernel/index.ts";
import type { PatternMatcher } from "./filters.ts";
import type { SerfMembers } from "./intents.ts";

/** Options of `SerfLayer`. */
export interface SerfLayerOptions {
  /** The name of this node. */
  readonly name: string;
  /** The address at which other members reach this node. */
  readonly address: Address;
  readonly peers: Peers;
  /** Samples the live members, excluding this node. */
  readonly sampler: PeerSampler;
  readonly members: SerfMembers;
  /** Matches regular expressions in filters; see `filters.ts`. */
  readonly matchPattern?: PatternMatcher | undefined;
  readonly config?: Partial<SerfConfig>;
}

/** The limits and timings of the Serf layer. */
export interface SerfConfig {
  /**
   * The maximum size of an encoded event, in bytes. It can be at most 9216, as in Serf. Events
   * larger than 1,300 bytes do not reach any member by gossip.
   * @default 512
   */
  readonly maxEventBytes: number;
  /** The maximum size of an encoded query or response, in bytes. @default 1024 */
  readonly maxQueryBytes: number;
  /** The size of the largest message that fits into a datagram, in bytes. @default 1384 */
  readonly datagramBytes: number;
  /**
   * Each node sends a message `retransmitMult * ceil(log10(n + 1))` times. A value below 4 is
   * treated as 4.
   * @default 4
   */
  readonly retransmitMult: number;
  /**
   * The gossip interval in milliseconds. By default, a query waits for 16 intervals, and longer in
   * large clusters.
   * @default 200
   */
  readonly gossipIntervalMs: number;
  /** How long a leave waits for its announcement to spread, in milliseconds. @default 5000 */
  readonly announceTimeoutMs: number;
  /**
   * Whether acks carry network coordinates. This requires the membership option `probeEvents`.
   * @default false
   */
  readonly coordinates: boolean;
}

// The defaults come from Serf's `UserEventSizeLimit`, `QuerySizeLimit` and `BroadcastTimeout`, and
// from memberlist's `RetransmitMult`, `GossipInterval` and `UDPBufferSize` (minus a margin of 16
// bytes).
export const SERF_LAYER_OPTIONS: OptionTable<SerfConfig> = optionTable<SerfConfig>(
  {
    maxEventBytes: option.number(0, Infinity, 512),
    maxQueryBytes: option.number(0, Infinity, 1024),
    datagramBytes: option.number(0, Infinity, 1384),
    retransmitMult: option.number(0, Infinity, 4),
    gossipIntervalMs: option.number(0, Infinity, 200),
    announceTimeoutMs: option.number(0, Infinity, 5000),
    coordinates: option.unchecked("true or false", false),
  },
  { group: "config", isQualified: true },
);

/** The defaults of `SerfConfig`. */
export const SERF_DEFAULTS: SerfConfig = SERF_LAYER_OPTIONS.defaults;
