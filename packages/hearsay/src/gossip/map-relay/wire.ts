/**
 * The messages of `MapRelay`. They are sent only on links.
 *
 *     08 6e 01 to 05, 0c, 0d                              as in anti-entropy/wire.ts
 *     08 6e 20 []                                         join    the sender has become a neighbour
 *     08 6e 21 []                                         leave   the sender is not a neighbour
 *     08 6e 22 [[ReplicaStatus, …], Clocks, Route, Flow]  status  changed replicas (heartbeat: none)
 *
 * @module
 */
import {
  bool,
  bytes,
  channelMessage,
  int,
  list,
  optional,
  record,
  text,
  uint32,
  uint8,
} from "../../core/codec/index.ts";
import { registeredChannel } from "../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../core/kernel/index.ts";
import {
  ANTI_ENTROPY_DEFAULTS,
  ANTI_ENTROPY_MESSAGES,
  LAST_WALL_MS,
  MAX_STORE_NAME,
} from "../anti-entropy/index.ts";
import type { AntiEntropyMessage, ClockReading, RelayedClock } from "../anti-entropy/index.ts";
import type { Route } from "../spanning-tree/index.ts";

/**
 * The relay does not use anti-entropy's own channel letter, because a program can run `AntiEntropy`
 * as one of its tenants.
 */
export const RELAY_CHANNEL: Channel = registeredChannel("addressed");

/** The state of the sender's replica of one map. */
export interface ReplicaStatus {
  readonly store: string;
  /** `READY`, `REMOVED`, or a lower bound of the hops to the nearest ready replica. */
  readonly distance: number;
  /** Whether the sender's replica is ready and has rows, or the sender knows of such a replica. */
  readonly hasSource: boolean;
  /** Whether the replica has become ready without a complete copy. */
  readonly isPartial: boolean;
  /** Whether the map is large enough that waiting for a source in the same zone pays off. */
  readonly isLarge?: boolean | undefined;
  /** Whether the replica is ready, and all its rows are tombstones. */
  readonly isSpent?: boolean | undefined;
}

export const READY = 0;
export const REMOVED = 0xff;

/** Returns the status of a map of which the sender has no replica. */
export function absent(store: string, distance: number): ReplicaStatus {
  return { store, distance, hasSource: false, isPartial: false };
}

/**
 * The maximum number of entries in one status message, and of maps tracked for one neighbour. A
 * node holds at most half as many maps.
 */
export const STATUS_ENTRIES: number = 2 * ANTI_ENTROPY_DEFAULTS.maxStores;

/**
 * Wall clocks that gossip nodes relay. In a larger cluster, a sample of this size votes on the
 * cluster time.
 */
export const MAX_RELAYED_CLOCKS = 64;

export const CLOCK_ID_BYTES = 4;

/** Relayed clocks in columns (packed-clocks.ts). */
export interface PackedClocks {
  readonly ids: Uint8Array | undefined;
  readonly agoMs: readonly number[];
  /** How far each clock is now behind the sender's cluster time. */
  readonly behindMs: readonly number[];
}

export interface Clocks {
  readonly own: ClockReading;
  readonly others: readonly RelayedClock[];
  /** Replaces `others` from release 0.10 on. */
  readonly packed?: PackedClocks | undefined;
}

/** The sender's end of the link (paced-link.ts). */
export interface Flow {
  /** The number of the sender's latest mark. The receiver acknowledges a new number at once. */
  readonly mark: number;
  /** The number of the receiver's latest mark that has arrived. */
  readonly acknowledged: number;
  /** Whether at least a part of the window is unacknowledged, or is about to be sent. */
  readonly isLoading: boolean;
  /** Whether the sender's messages are waiting for a slow line. */
  readonly isSlow: boolean;
  /** Whether the sender has paused the link. */
  readonly isPaused: boolean;
}

interface Status {
  readonly type: "status";
  readonly replicas: readonly ReplicaStatus[];
  readonly clocks?: Clocks | undefined;
  readonly route?: Route | undefined;
  readonly flow?: Flow | undefined;
}

export type RelayMessage =
  | { readonly type: "join" }
  | { readonly type: "leave" }
  | Status
  | AntiEntropyMessage;

/** The anti-entropy messages that the relay carries, which are those that need no directory. */
const CARRIED = new Set<AntiEntropyMessage["type"]>([
  "comparison",
  "news",
  "offer",
  "confirmed",
  "declined",
  "handOver",
  "handOverAnswer",
]);

const REPLICA_STATUS = record<ReplicaStatus>(
  {
    store: text(MAX_STORE_NAME),
    distance: uint8(),
    hasSource: bool(),
    isPartial: bool(),
    isLarge: optional(bool()),
    isSpent: optional(bool()),
  },
  1,
);

const ROUTE = record<Route>({
  root: uint32(),
  hops: uint8(),
  crossings: uint8(),
  isParent: bool(),
});

const FLOW = record<Flow>({
  mark: uint32(),
  acknowledged: uint32(),
  isLoading: bool(),
  isSlow: bool(),
  isPaused: bool(),
});

const TIME = int(0, LAST_WALL_MS);
const PACKED_CLOCKS = record<PackedClocks>({
  ids: bytes(MAX_RELAYED_CLOCKS * CLOCK_ID_BYTES),
  agoMs: list(TIME, MAX_RELAYED_CLOCKS),
  behindMs: list(int(-2 * LAST_WALL_MS, LAST_WALL_MS), MAX_RELAYED_CLOCKS),
});
const CLOCKS = record<Clocks>(
  {
    own: record<ClockReading>({ wallMs: TIME, ageMs: optional(TIME), ownMs: optional(TIME) }, 1),
    others: list(
      record<RelayedClock>({ id: uint32(), wallMs: TIME, agoMs: TIME }),
      MAX_RELAYED_CLOCKS,
    ),
    packed: optional(PACKED_CLOCKS),
  },
  1,
);

export const RELAY_MESSAGES: readonly MessageType<RelayMessage>[] = [
  ...ANTI_ENTROPY_MESSAGES.filter(({ type }) => CARRIED.has(type)).map(onRelayChannel),
  channelMessage<{ type: "join" }>(RELAY_CHANNEL, 0x20, "join", {}),
  channelMessage<{ type: "leave" }>(RELAY_CHANNEL, 0x21, "leave", {}),
  channelMessage<Status>(
    RELAY_CHANNEL,
    0x22,
    "status",
    {
      replicas: list(REPLICA_STATUS, STATUS_ENTRIES),
      clocks: optional(CLOCKS),
      route: optional(ROUTE),
      flow: optional(FLOW),
    },
    undefined,
    3,
  ),
];

function onRelayChannel(codec: MessageType<AntiEntropyMessage>): MessageType<AntiEntropyMessage> {
  const letter = RELAY_CHANNEL.charCodeAt(0);
  return {
    type: codec.type,
    prefix: codec.prefix.with(1, letter),
    sizeOf: (message) => codec.sizeOf(message),
    encodeInto(message, target, offset) {
      const end = codec.encodeInto(message, target, offset);
      target[offset + 1] = letter;
      return end;
    },
    decode: (source, start, end) => codec.decode(source, start, end),
  };
}
