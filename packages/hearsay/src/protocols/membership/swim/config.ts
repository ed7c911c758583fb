/**
 * Options of membership, and presets for common situations.
 *
 * `ClusterOptions` must be the same on every node, because a node with shorter timeouts accuses the
 * others. `MembershipNodeOptions` are limits that each node sets for itself.
 *
 * The presets are memberlist's own for a local network, the internet and one machine, so that a
 * node behaves like Go peers; only `local` sends news as often as the others (docs/decisions/0008).
 * `tiny` lowers every limit, so that tests reach rare cases.
 * @module
 */
import {
  DAY_MS,
  HOUR_MS,
  MAX_NAME_BYTES,
  option,
  optionError,
  optionTable,
  withDefaults,
} from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";
import { MAX_PUSH_PULL_NODES, MAX_USER_STATE_BYTES } from "./wire.ts";

/** Values that must agree across the cluster. */
export interface ClusterOptions {
  /**
   * Ms between the starts of two probes; also the unit of the suspicion timeout. Must exceed
   * `probeTimeoutMs`. Sensible: 200..10,000. @default 1000
   */
  readonly probeIntervalMs: number;
  /**
   * Ms to wait for a direct ack before other members are asked to ping: the network's p99 round
   * trip with some room. Sensible: 50..5,000. @default 500
   */
  readonly probeTimeoutMs: number;
  /**
   * Members asked to ping for this node; 0 turns indirect probes off. Sensible: 0..5. @default 3
   */
  readonly indirectChecks: number;
  /**
   * Each node sends news `retransmitMult * ceil(log10(n + 1))` times. Sensible: 2..6. @default 4
   */
  readonly retransmitMult: number;
  /**
   * A suspect has `suspicionMult * max(1, log10(n)) * probeIntervalMs` to refute before it is
   * declared dead. Sensible: 3..8. @default 4
   */
  readonly suspicionMult: number;
  /** Members that get news in each `gossipIntervalMs`. Sensible: 2..5. @default 3 */
  readonly gossipNodes: number;
  /** Ms between two rounds of gossip. Sensible: 50..1,000. @default 200 */
  readonly gossipIntervalMs: number;
  /**
   * Ms for which dead members still get the news of their death, so that a living one can refute
   * it. Then they are forgotten. Should exceed the suspicion timeout. @default 30000
   */
  readonly gossipToTheDeadMs: number;
  /**
   * Ms between two exchanges of the whole state with up to 32 members; longer with more. @default
   * 30000
   */
  readonly pushPullIntervalMs: number;
  /**
   * Ms after which a node at another address may take the name of a dead member; 0 is never.
   * @default 0
   */
  readonly deadNodeReclaimMs: number;
}

/** Limits on memory, work and time that each node may choose for itself. */
export interface MembershipNodeOptions {
  /**
   * Members in the list, this node included. More are refused (`tooManyMembers`).
   * @default 65536
   */
  readonly maxMembers: number;
  /**
   * Bytes of a member's name in UTF-8. Members with longer names are refused (`badName`).
   * @default 128
   */
  readonly maxNameBytes: number;
  /** Running indirect probes for others. More are refused (`tooManyRelays`). @default 1024 */
  readonly maxRelays: number;
  /**
   * State exchanges opened by others at the same time. More are closed (`tooManyExchanges`), and
   * joining nodes try again. @default 127
   */
  readonly maxInboundExchanges: number;
  /**
   * Bytes of all states being received. With more, the exchange ends (`tooManyInboundBytes`).
   * @default 83886080
   */
  readonly maxInboundBytes: number;
  /** Addresses of one `join` that are contacted at the same time. Others wait. @default 8 */
  readonly joinConcurrency: number;
  /** Addresses of one `join`. More are refused with `ERR_OPTION`. @default 256 */
  readonly maxJoinAddresses: number;
  /**
   * Members in one received state; memberlist's own limit. A state with more is refused
   * (`tooMany`). @default 1048576
   */
  readonly maxStateRows: number;
  /**
   * Bytes of user state in one received state; memberlist's own limit. A state with more is refused
   * (`tooLarge`). @default 20971520
   */
  readonly maxUserStateBytes: number;
  /**
   * Bytes of one received state; memberlist's limit after decompression. A larger state is refused
   * (`tooLarge`). @default 41943040
   */
  readonly maxStateBytes: number;
  /** Members of the own state that are encoded at a time. @default 128 */
  readonly stateRowsPerWrite: number;
  /** Ms for one stream of membership, from its opening to its end. @default 10000 */
  readonly streamTimeoutMs: number;
  /** Ms to wait until the news of a leave was sent often enough. @default 5000 */
  readonly leaveTimeoutMs: number;
  /** Ms to wait until the news of changed tags was sent often enough. @default 5000 */
  readonly updateTimeoutMs: number;
  /**
   * Whether the node emits `probed` for each direct answer to a probe, with its round-trip time and
   * payload. @default false
   */
  readonly probeEvents: boolean;
}

/**
 * Switches for Lifeguard and for the parts of plain SWIM, because papers and users compare them.
 * With all switches off, it is plain SWIM on memberlist's wire. Nodes with different switches work
 * together, but the node with the shortest timeouts decides when a member is dead.
 * @see docs/protocols/lifeguard.md, switches
 */
export interface LifeguardOptions {
  /**
   * Local health: a node that seems to be slow itself probes up to this many times more slowly. 1
   * turns it off. Sensible: 8. @default 8
   */
  readonly awarenessMaxMultiplier: number;
  /**
   * Whether local health scales the probe timeout too, as in the paper, or the interval only, as in
   * memberlist. @default true
   */
  readonly awarenessScalesTimeout: boolean;
  /**
   * Whether relays report a member that does not answer them. A missing report is a sign that this
   * node is slow. @default true
   */
  readonly nacks: boolean;
  /**
   * Whether a suspicion starts with `suspicionMaxTimeoutMult` times its shortest timeout, and
   * shrinks as other members confirm it. Without, it has the shortest timeout. @default true
   */
  readonly confirmations: boolean;
  /** Longest timeout of a suspicion, as a multiple of the shortest. Sensible: 6. @default 6 */
  readonly suspicionMaxTimeoutMult: number;
  /** Whether a ping to a suspect contains the suspicion. @default true */
  readonly buddy: boolean;
  /**
   * Whether a suspect gets the suspicion several times in its last `probeIntervalMs`, and nodes
   * answer old accusations at once. An addition of hearsay. @default true
   */
  readonly lastCall: boolean;
  /** Whether a member that has not answered is also pinged over TCP. @default true */
  readonly tcpPing: boolean;
  /** Whether a node that was itself late gives other members more time. @default true */
  readonly selfDistrust: boolean;
  /**
   * Ms by which a timer may be late before the node counts itself as late: more than a busy process
   * needs, less than the probe timeout. Sensible: half of `probeTimeoutMs`, up to 500. @default 250
   */
  readonly lateWakeUpMs: number;
  /**
   * SWIM's suspicion (§4.2). Without it, a member that does not answer is dead at once. @default
   * true
   */
  readonly suspicion: boolean;
  /**
   * SWIM's dissemination by infection (§4.1). Without it, a node sends its news once to every
   * member. @default true
   */
  readonly piggyback: boolean;
}

/**
 * What is remembered of members that are gone, and how often they are contacted. Each node may
 * choose for itself; the bounds on the time in which a cluster heals hold for the slowest.
 * @see docs/protocols/healing.md
 */
export interface HealingOptions {
  /**
   * Forgotten members whose last incarnation is remembered, so that old news cannot revive them.
   * Beyond it, the oldest is removed (`forgottenGivenUp`). @default 16384
   */
  readonly maxForgotten: number;
  /** Ms for which these are remembered: longer than any process sleeps. @default 86400000 */
  readonly forgottenMs: number;
  /**
   * Ms for which members that died or left are listed by `members({ gone: true })`. @default
   * 86400000
   */
  readonly goneMs: number;
  /**
   * Listed members that died or left. Beyond it, the oldest is removed (`goneGivenUp`). @default
   * 4096
   */
  readonly maxGone: number;
  /**
   * Dead members that the node still tries to reach. Beyond it, the oldest is given up
   * (`lostGivenUp`). @default 1024
   */
  readonly maxLost: number;
  /**
   * Ms for which the node tries to reach a dead member. It never gives up the last few. @default
   * 86400000
   */
  readonly reconnectTimeoutMs: number;
  /**
   * Ms between two rounds of these attempts, if half of the members are lost; longer if fewer are.
   * Sensible: 5,000..60,000. @default 10000
   */
  readonly reconnectIntervalMs: number;
  /**
   * Lost members, and seeds, contacted in one round; 0 turns healing off. Sensible: 1..5. @default
   * 3
   */
  readonly reconnectNodes: number;
  /**
   * Changes of each member that are remembered with their reasons; 0 for none. Beyond it, the
   * oldest is removed. @default 16
   */
  readonly historyEntries: number;
  /**
   * Estimated bytes of all these changes. Beyond it, the history of the member without changes for
   * longest is removed (`historyGivenUp`). @default 1048576
   */
  readonly maxHistoryBytes: number;
  /** Attempts to join an address that closes the stream. @default 4 */
  readonly joinTries: number;
  /** Longest wait in ms before the second attempt; it doubles for each further one. @default 250 */
  readonly joinRetryMs: number;
  /** Ms in which the same name conflict is reported once. @default 60000 */
  readonly conflictIntervalMs: number;
}

/** Every option, filled and checked: made by `resolveMembershipConfig` alone. */
export interface MembershipConfig
  extends ClusterOptions, MembershipNodeOptions, HealingOptions, LifeguardOptions {}

/** A situation with known good values. */
export type MembershipPreset = "lan" | "wan" | "local" | "tiny";

/** Options as an application gives them. The preset supplies the rest. */
export interface MembershipOptions extends Partial<MembershipConfig> {
  /** The preset to which the other options are changes. @default "lan" */
  readonly preset?: MembershipPreset;
}

const YEAR_MS = 365 * DAY_MS;

/** The options of membership, with the defaults of the preset `lan`. */
export const MEMBERSHIP_OPTIONS: OptionTable<MembershipConfig> = optionTable<MembershipConfig>(
  {
    // 8 and 6 are memberlist's `AwarenessMaxMultiplier` and `SuspicionMaxTimeoutMult`.
    awarenessMaxMultiplier: option.integer(1, 64, 8),
    awarenessScalesTimeout: option.boolean(true),
    nacks: option.boolean(true),
    confirmations: option.boolean(true),
    suspicionMaxTimeoutMult: option.integer(1, 64, 6),
    buddy: option.boolean(true),
    lastCall: option.boolean(true),
    tcpPing: option.boolean(true),
    selfDistrust: option.boolean(true),
    lateWakeUpMs: option.integer(1, HOUR_MS, 250),
    suspicion: option.boolean(true),
    piggyback: option.boolean(true),

    // `goneMs` is Serf's `TombstoneTimeout`, and `reconnectTimeoutMs` its `ReconnectTimeout`.
    maxForgotten: option.integer(0, 1_048_576, 16_384),
    forgottenMs: option.integer(0, YEAR_MS, DAY_MS),
    goneMs: option.integer(0, YEAR_MS, DAY_MS),
    maxGone: option.integer(0, 1_048_576, 4096),
    maxLost: option.integer(0, 1_048_576, 1024),
    reconnectTimeoutMs: option.integer(0, YEAR_MS, DAY_MS),
    reconnectIntervalMs: option.integer(10, DAY_MS, 10_000),
    reconnectNodes: option.integer(0, 64, 3),
    historyEntries: option.integer(0, 65_536, 16),
    maxHistoryBytes: option.integer(0, 1_073_741_824, 1 << 20),
    joinTries: option.integer(1, 16, 4),
    joinRetryMs: option.integer(1, HOUR_MS, 250),
    conflictIntervalMs: option.integer(0, DAY_MS, 60_000),

    // memberlist's `DefaultLANConfig`.
    probeIntervalMs: option.integer(1, HOUR_MS, 1000),
    probeTimeoutMs: option.integer(1, HOUR_MS, 500),
    indirectChecks: option.integer(0, 64, 3),
    retransmitMult: option.integer(1, 64, 4),
    suspicionMult: option.integer(1, 64, 4),
    gossipNodes: option.integer(0, 64, 3),
    gossipIntervalMs: option.integer(1, HOUR_MS, 200),
    gossipToTheDeadMs: option.integer(0, DAY_MS, 30_000),
    pushPullIntervalMs: option.integer(1, DAY_MS, 30_000),
    deadNodeReclaimMs: option.integer(0, YEAR_MS, 0),

    // `streamTimeoutMs` is memberlist's `TCPTimeout`, `maxStateBytes` its `maxDecompressedBytes`,
    // and `maxInboundExchanges` what its `maxPushPullRequests` (128) admits. `maxInboundBytes` holds
    // two of the largest states. `leaveTimeoutMs` and `updateTimeoutMs` are Serf's `BroadcastTimeout`.
    maxMembers: option.integer(1, 1_048_576, 65_536),
    maxNameBytes: option.integer(1, MAX_NAME_BYTES, MAX_NAME_BYTES),
    maxRelays: option.integer(0, 1_048_576, 1024),
    maxInboundExchanges: option.integer(0, 65_536, 127),
    maxInboundBytes: option.integer(256, 1_073_741_824, 80 * 1024 * 1024),
    joinConcurrency: option.integer(1, 1024, 8),
    maxJoinAddresses: option.integer(1, 65_536, 256),
    maxStateRows: option.integer(1, MAX_PUSH_PULL_NODES, MAX_PUSH_PULL_NODES),
    maxUserStateBytes: option.integer(0, MAX_USER_STATE_BYTES, MAX_USER_STATE_BYTES),
    maxStateBytes: option.integer(256, 1_073_741_824, 40 * 1024 * 1024),
    stateRowsPerWrite: option.integer(1, 65_536, 128),
    streamTimeoutMs: option.integer(1, HOUR_MS, 10_000),
    leaveTimeoutMs: option.integer(0, HOUR_MS, 5000),
    updateTimeoutMs: option.integer(0, HOUR_MS, 5000),
    probeEvents: option.boolean(false),
  },
  {
    isShared: true,
    check(config) {
      if (config.probeTimeoutMs >= config.probeIntervalMs) {
        const rule = `less than probeIntervalMs (${config.probeIntervalMs}), so that there is time for indirect probes`;
        throw optionError("probeTimeoutMs", rule, config.probeTimeoutMs);
      }
      if (config.maxInboundBytes < config.maxStateBytes) {
        const rule = `at least maxStateBytes (${config.maxStateBytes}), or no state of that size could come in`;
        throw optionError("maxInboundBytes", rule, config.maxInboundBytes);
      }
      if (config.maxMembers > config.maxStateRows) {
        const rule = `at least maxMembers (${config.maxMembers}), or the states of hearsay nodes would be refused`;
        throw optionError("maxStateRows", rule, config.maxStateRows);
      }
    },
  },
);

const LAN = MEMBERSHIP_OPTIONS.defaults;

// memberlist's `DefaultWANConfig`. `reconnectIntervalMs` is Serf's `ReconnectInterval`.
const WAN: MembershipConfig = {
  ...LAN,
  probeIntervalMs: 5000,
  probeTimeoutMs: 3000,
  lateWakeUpMs: 500,
  suspicionMult: 6,
  gossipNodes: 4,
  gossipIntervalMs: 500,
  gossipToTheDeadMs: 60_000,
  pushPullIntervalMs: 60_000,
  reconnectIntervalMs: 30_000,
  streamTimeoutMs: 30_000,
};

// memberlist's `DefaultLocalConfig`, without its `RetransmitMult` of 2 (decision 0008).
// `lateWakeUpMs` is half the probe timeout, and `reconnectIntervalMs` half that of `lan`.
const LOCAL: MembershipConfig = {
  ...LAN,
  probeTimeoutMs: 200,
  lateWakeUpMs: 100,
  indirectChecks: 1,
  suspicionMult: 3,
  gossipIntervalMs: 100,
  gossipToTheDeadMs: 15_000,
  pushPullIntervalMs: 15_000,
  reconnectIntervalMs: 5000,
  streamTimeoutMs: 1000,
};

// So small that tests reach every limit.
const TINY: MembershipConfig = {
  ...LOCAL,
  probeIntervalMs: 100,
  probeTimeoutMs: 30,
  lateWakeUpMs: 15,
  retransmitMult: 2,
  gossipNodes: 1,
  gossipIntervalMs: 20,
  gossipToTheDeadMs: 1000,
  pushPullIntervalMs: 1000,
  deadNodeReclaimMs: 500,
  maxMembers: 8,
  maxForgotten: 8,
  forgottenMs: 60_000,
  goneMs: 60_000,
  maxGone: 8,
  maxLost: 8,
  reconnectIntervalMs: 500,
  reconnectNodes: 1,
  conflictIntervalMs: 1000,
  joinTries: 2,
  historyEntries: 2,
  maxHistoryBytes: 4096,
  joinRetryMs: 50,
  maxNameBytes: 16,
  maxRelays: 2,
  maxInboundExchanges: 2,
  maxInboundBytes: 6144,
  joinConcurrency: 1,
  maxJoinAddresses: 4,
  maxStateRows: 8,
  maxUserStateBytes: 64,
  maxStateBytes: 4096,
  stateRowsPerWrite: 2,
  streamTimeoutMs: 200,
  leaveTimeoutMs: 200,
  updateTimeoutMs: 200,
};

/** All values of each preset. */
export const MEMBERSHIP_PRESETS: Readonly<Record<MembershipPreset, MembershipConfig>> = {
  lan: LAN,
  wan: WAN,
  local: LOCAL,
  tiny: TINY,
};

/**
 * Fills missing options from the preset and checks every rule, also those between options.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveMembershipConfig(options: MembershipOptions = {}): MembershipConfig {
  // A resolved configuration has no preset, and is returned as it is: simulated nodes share it.
  if (!Object.hasOwn(options, "preset")) return Object.freeze(MEMBERSHIP_OPTIONS.resolve(options));
  const { preset = "lan", ...given } = options;
  if (!Object.hasOwn(MEMBERSHIP_PRESETS, preset)) {
    throw optionError("preset", "one of lan, wan, local, tiny", preset);
  }
  return Object.freeze(MEMBERSHIP_OPTIONS.resolve(withDefaults(MEMBERSHIP_PRESETS[preset], given)));
}
