/**
 * The membership options, and presets for common situations.
 *
 * `ClusterOptions` must be the same on every node, because a node with shorter timeouts falsely
 * suspects the other nodes. `MembershipNodeOptions` are limits that each node sets for itself.
 *
 * The presets `lan`, `wan` and `local` are those of memberlist, so that a node behaves like its Go
 * peers. The exception is that `local` retransmits updates as often as the other presets
 * (docs/protocols/swim.md). `tiny` lowers every limit, so that tests reach rare cases.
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
} from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";
import { MAX_PUSH_PULL_NODES, MAX_USER_STATE_BYTES } from "./wire.ts";

/** Membership options that must be the same on every node. */
export interface ClusterOptions {
  /**
   * The interval between probes in milliseconds, which is also the unit of the suspicion timeout.
   * It must exceed `probeTimeoutMs`. Typical values are 200 to 10,000.
   * @default 1000
   */
  readonly probeIntervalMs: number;
  /**
   * How long to wait for a direct ack before other members are asked to ping, in milliseconds. Set
   * it somewhat above the network's 99th percentile round-trip time. Typical values are 50 to
   * 5,000.
   * @default 500
   */
  readonly probeTimeoutMs: number;
  /**
   * The number of members that are asked to ping on this node's behalf; 0 disables indirect probes.
   * Typical values are 0 to 5.
   * @default 3
   */
  readonly indirectChecks: number;
  /**
   * Each node sends a gossip update `retransmitMult * ceil(log10(n + 1))` times. Typical values are
   * 2 to 6.
   * @default 4
   */
  readonly retransmitMult: number;
  /**
   * A suspected member has `suspicionMult * max(1, log10(n)) * probeIntervalMs` milliseconds to
   * refute the suspicion before it is declared dead. Typical values are 3 to 8.
   * @default 4
   */
  readonly suspicionMult: number;
  /**
   * The number of members that receive gossip in each `gossipIntervalMs`. Typical values are 2 to
   * 5.
   * @default 3
   */
  readonly gossipNodes: number;
  /**
   * The interval between gossip rounds, in milliseconds. Typical values are 50 to 1,000.
   * @default 200
   */
  readonly gossipIntervalMs: number;
  /**
   * How long a dead member still receives gossip, in milliseconds, so that it can refute its death
   * if it is alive. After that time, the member is forgotten. The value should exceed the suspicion
   * timeout.
   * @default 30000
   */
  readonly gossipToTheDeadMs: number;
  /**
   * The interval between full state exchanges in a cluster of up to 32 members, in milliseconds.
   * The interval is longer in larger clusters.
   * @default 30000
   */
  readonly pushPullIntervalMs: number;
  /**
   * The time in milliseconds after which a node with a different address may take the name of a
   * dead member; 0 means never.
   * @default 0
   */
  readonly deadNodeReclaimMs: number;
}

/** Limits on memory, work and time, which may differ between nodes. */
export interface MembershipNodeOptions {
  /**
   * The maximum number of members, including this node. Further members are rejected
   * (`tooManyMembers`).
   * @default 65536
   */
  readonly maxMembers: number;
  /**
   * The maximum size of a member name, in bytes of UTF-8. Members with longer names are rejected
   * (`badName`).
   * @default 128
   */
  readonly maxNameBytes: number;
  /**
   * The maximum number of concurrent indirect probes on behalf of other members. Further probes are
   * rejected (`tooManyRelays`).
   * @default 1024
   */
  readonly maxRelays: number;
  /**
   * The maximum number of concurrent incoming state exchanges. Further exchanges are closed
   * (`tooManyExchanges`), and joining nodes retry.
   * @default 127
   */
  readonly maxInboundExchanges: number;
  /**
   * The maximum number of bytes that all incoming state exchanges buffer together. It must be at
   * least `maxStateBytes`. An exchange that exceeds the limit is closed (`tooManyInboundBytes`).
   * @default 83886080
   */
  readonly maxInboundBytes: number;
  /** The number of addresses that one `join` contacts concurrently. @default 8 */
  readonly joinConcurrency: number;
  /**
   * The maximum number of addresses in one `join`. A longer list is rejected with `ERR_OPTION`.
   * @default 256
   */
  readonly maxJoinAddresses: number;
  /**
   * The maximum number of members in a received state, as in memberlist. A larger state is rejected
   * (`tooMany`).
   * @default 1048576
   */
  readonly maxStateRows: number;
  /**
   * The maximum size of the user state in a received state, in bytes, as in memberlist. A larger
   * state is rejected (`tooLarge`).
   * @default 20971520
   */
  readonly maxUserStateBytes: number;
  /**
   * The maximum size of a received state after decompression, in bytes, as in memberlist. A larger
   * state is rejected (`tooLarge`).
   * @default 41943040
   */
  readonly maxStateBytes: number;
  /**
   * The number of members that are encoded at a time when this node sends its state.
   * @default 128
   */
  readonly stateRowsPerWrite: number;
  /** The milliseconds without progress after which a membership stream fails. @default 10000 */
  readonly streamTimeoutMs: number;
  /**
   * How long to wait until a leave has been gossiped often enough, in milliseconds.
   * @default 5000
   */
  readonly leaveTimeoutMs: number;
  /**
   * How long to wait until a change of tags has been gossiped often enough, in milliseconds.
   * @default 5000
   */
  readonly updateTimeoutMs: number;
  /**
   * Whether the node emits `probed` for each direct answer to a probe, with its round-trip time and
   * payload. @default false
   */
  readonly probeEvents: boolean;
  /**
   * Whether the node keeps a silent connection to two members, and lets two members keep one to it,
   * so that all members know of a crashed process within a second. Watches need `suspicion`,
   * `lastCall` and `tcpPing`.
   * @default true for `createNode` and the agent, false for a `Membership` of the toolkit
   */
  readonly watches: boolean | undefined;
}

/**
 * Switches that turn the individual parts of Lifeguard and SWIM on or off, so that you can compare
 * their effects. Without the Lifeguard parts, the protocol is plain SWIM in memberlist's wire
 * format. Nodes with different switches work together, but the node with the shortest timeouts
 * decides when a member is dead.
 * @see docs/protocols/lifeguard.md, switches
 */
export interface LifeguardOptions {
  /**
   * The maximum factor by which a node slows its probes when it seems to be slow itself (local
   * health). A value of 1 disables this, and 8 is typical.
   * @default 8
   */
  readonly awarenessMaxMultiplier: number;
  /**
   * Whether local health also scales the probe timeout, as in the paper. With `false`, it scales
   * only the probe interval, as in memberlist.
   * @default true
   */
  readonly awarenessScalesTimeout: boolean;
  /**
   * Whether a relay sends a nack when the probed member does not answer. A missing nack indicates
   * that the probing node is slow.
   * @default true
   */
  readonly nacks: boolean;
  /**
   * Whether a suspicion starts at `suspicionMaxTimeoutMult` times the minimum timeout, and shortens
   * as other members confirm it. With `false`, every suspicion has the minimum timeout.
   * @default true
   */
  readonly confirmations: boolean;
  /**
   * The maximum timeout of a suspicion, as a multiple of the minimum timeout. A typical value is 6.
   * @default 6
   */
  readonly suspicionMaxTimeoutMult: number;
  /**
   * Whether a ping to a suspected member includes the suspicion (Lifeguard's buddy system).
   * @default true
   */
  readonly buddy: boolean;
  /**
   * Whether a suspicion is resent to the suspected member several times during the last
   * `probeIntervalMs` before it expires, and whether nodes answer outdated suspicions immediately.
   * With this option, a node calls a member in the same way before it accepts another member's
   * report of its death. If `nacks` is also enabled, a node pings all members after many members
   * have failed at once. This extension is specific to hearsay.
   * @default true
   */
  readonly lastCall: boolean;
  /** Whether a member that has not answered is also pinged over TCP. @default true */
  readonly tcpPing: boolean;
  /**
   * Whether a node that was itself delayed gives other members more time to answer.
   * @default true
   */
  readonly selfDistrust: boolean;
  /**
   * How late a timer may fire before the node considers itself delayed, in milliseconds. Choose a
   * value above the normal event-loop delay and below the probe timeout. A typical value is half of
   * `probeTimeoutMs`, up to 500.
   * @default 250
   */
  readonly lateWakeUpMs: number;
  /**
   * Enables SWIM's suspicion mechanism (§4.2). Without it, a member that does not answer is
   * declared dead immediately.
   * @default true
   */
  readonly suspicion: boolean;
  /**
   * Enables SWIM's infection-style dissemination (§4.1). Without it, a node sends each update once
   * to every member.
   * @default true
   */
  readonly piggyback: boolean;
}

/**
 * How long a node remembers members that are gone, and how often it tries to reconnect. The options
 * may differ between nodes, and the slowest node determines the time that a partition takes to
 * heal.
 * @see docs/protocols/healing.md
 */
export interface HealingOptions {
  /**
   * The maximum number of tombstones, which record the last incarnation of forgotten members so
   * that stale gossip cannot revive them. Beyond it, the oldest tombstone is removed
   * (`forgottenGivenUp`).
   * @default 16384
   */
  readonly maxForgotten: number;
  /**
   * How long the tombstone of a forgotten member is kept, in milliseconds. It should exceed the
   * longest pause of any process.
   * @default 86400000
   */
  readonly forgottenMs: number;
  /**
   * How long `members({ gone: true })` lists members that have died or left, in milliseconds.
   * @default 86400000
   */
  readonly goneMs: number;
  /**
   * The maximum number of listed members that have died or left. Beyond it, the oldest entry is
   * removed (`goneGivenUp`).
   * @default 4096
   */
  readonly maxGone: number;
  /**
   * The maximum number of dead members that the node still tries to reach. Beyond it, the node
   * gives up on the oldest entry (`lostGivenUp`).
   * @default 1024
   */
  readonly maxLost: number;
  /**
   * How long the node tries to reach a dead member, in milliseconds. The node never gives up on the
   * last few dead members.
   * @default 86400000
   */
  readonly reconnectTimeoutMs: number;
  /**
   * The interval between reconnection rounds when half of the members are unreachable, in
   * milliseconds. The interval is longer when fewer members are unreachable. Typical values are
   * 5,000 to 60,000.
   * @default 10000
   */
  readonly reconnectIntervalMs: number;
  /**
   * The number of dead members and seeds contacted in each reconnection round; 0 disables
   * reconnection. Typical values are 1 to 5.
   * @default 3
   */
  readonly reconnectNodes: number;
  /**
   * The number of changes remembered for each member, with their reasons; 0 disables the history.
   * Beyond it, the oldest change is removed.
   * @default 16
   */
  readonly historyEntries: number;
  /**
   * The estimated size limit of all member histories, in bytes. Beyond it, the history that has
   * been unchanged for the longest time is removed (`historyGivenUp`).
   * @default 1048576
   */
  readonly maxHistoryBytes: number;
  /** The number of attempts to join an address that closes the connection. @default 4 */
  readonly joinTries: number;
  /**
   * The maximum delay before the second attempt to join, in milliseconds. It doubles for each
   * further attempt.
   * @default 250
   */
  readonly joinRetryMs: number;
  /**
   * The minimum interval between reports of the same name conflict, in milliseconds.
   * @default 60000
   */
  readonly conflictIntervalMs: number;
}

/**
 * All membership options, validated and with defaults. Only `resolveMembershipConfig` creates this
 * type.
 */
export interface MembershipConfig
  extends ClusterOptions, MembershipNodeOptions, HealingOptions, LifeguardOptions {}

/** A named set of membership timings for a kind of network. */
export type MembershipPreset = "lan" | "wan" | "local" | "tiny";

/** The membership options that an application passes. The preset supplies the omitted options. */
export interface MembershipOptions extends Partial<MembershipConfig> {
  /**
   * The preset that the other options override.
   * @default "lan"
   */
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

    // The default of `goneMs` is Serf's `TombstoneTimeout`, and the default of `reconnectTimeoutMs`
    // is Serf's `ReconnectTimeout`.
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

    // These defaults come from memberlist's `DefaultLANConfig`.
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

    // The default of `streamTimeoutMs` is memberlist's `TCPTimeout`, and that of `maxStateBytes` is
    // its `maxDecompressedBytes`. `maxInboundExchanges` is the number of exchanges that
    // memberlist's `maxPushPullRequests` (128) admits. `maxInboundBytes` holds two states of the
    // largest size. `leaveTimeoutMs` and `updateTimeoutMs` are Serf's `BroadcastTimeout`.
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
    watches: option.boolean<boolean | undefined>(undefined),
  },
  {
    isShared: true,
    check(config) {
      if (config.probeTimeoutMs >= config.probeIntervalMs) {
        const rule = `less than probeIntervalMs (${config.probeIntervalMs}), so that there is time for indirect probes`;
        throw optionError("probeTimeoutMs", rule, config.probeTimeoutMs);
      }
      if (config.maxInboundBytes < config.maxStateBytes) {
        const rule = `at least maxStateBytes (${config.maxStateBytes}), or no state of that size could be received`;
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

// memberlist's `DefaultLocalConfig`, without its `RetransmitMult` of 2
// (docs/protocols/swim.md#timers). `lateWakeUpMs` is half the probe timeout, and
// `reconnectIntervalMs` half that of `lan`.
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

// The limits of this preset are so small that tests reach all of them.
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

/** The complete configuration of each preset. */
export const MEMBERSHIP_PRESETS: Readonly<Record<MembershipPreset, MembershipConfig>> = {
  lan: LAN,
  wan: WAN,
  local: LOCAL,
  tiny: TINY,
};

/**
 * Fills in missing options from the preset and validates them, including the constraints between
 * options.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveMembershipConfig(options: MembershipOptions = {}): MembershipConfig {
  // A resolved configuration has no preset and is returned without copying, so that simulated nodes
  // can share it.
  if (!Object.hasOwn(options, "preset")) return Object.freeze(MEMBERSHIP_OPTIONS.resolve(options));
  const { preset = "lan", ...given } = options;
  if (!Object.hasOwn(MEMBERSHIP_PRESETS, preset)) {
    throw optionError("preset", "one of lan, wan, local, tiny", preset);
  }
  return Object.freeze(MEMBERSHIP_OPTIONS.resolve(withDefaults(MEMBERSHIP_PRESETS[preset], given)));
}
