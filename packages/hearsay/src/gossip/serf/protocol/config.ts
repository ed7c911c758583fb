/**
 * Options of Serf's layer.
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
  /** The address of this node, as others see it. */
  readonly address: Address;
  readonly peers: Peers;
  /** The live members, excluding this node. */
  readonly sampler: PeerSampler;
  readonly members: SerfMembers;
  /** Matches regular expressions in filters; see `filters.ts`. */
  readonly matchPattern?: PatternMatcher | undefined;
  readonly config?: Partial<SerfConfig>;
}

/** Options of Serf's layer. */
export interface SerfConfig {
  /** Largest event, encoded. At most 9216, as in Serf; events above 1,300 reach no member by gossip. @default 512 */
  readonly maxEventBytes: number;
  /** Largest query and answer, encoded. @default 1024 */
  readonly maxQueryBytes: number;
  /** Largest message that fits into a datagram. @default 1384 */
  readonly datagramBytes: number;
  /**
   * Each node sends a message `retransmitMult * ceil(log10(n + 1))` times; at least 4. @default 4
   */
  readonly retransmitMult: number;
  /** Queries wait 16 times as long, and longer in large clusters. @default 200 */
  readonly gossipIntervalMs: number;
  /** Ms that a leave waits for its announcement to spread. @default 5000 */
  readonly announceTimeoutMs: number;
  /** Whether acks carry network coordinates; membership must have `probeEvents`. @default false */
  readonly coordinates: boolean;
}

// Serf's `UserEventSizeLimit`, `QuerySizeLimit` and `BroadcastTimeout`; memberlist's
// `RetransmitMult`, `GossipInterval`, and `UDPBufferSize` less 16 bytes of margin.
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
  { group: "config", isQualified: true, ignoresUnknown: true },
);

/** The defaults of `SerfConfig`. */
export const SERF_DEFAULTS: SerfConfig = SERF_LAYER_OPTIONS.defaults;
