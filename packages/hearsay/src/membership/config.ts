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
import { MAX_NAME_BYTES, optionError, withDefaults } from "../kernel/index.ts";
import { HEALING, HEALING_RANGES } from "./healing-options.ts";
import type { HealingOptions } from "./healing-options.ts";
import { LIFEGUARD } from "./lifeguard-options.ts";
import type { LifeguardOptions } from "./lifeguard-options.ts";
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
   * Members in the list, this node included. More are refused (`tooManyMembers`). 1..1,048,576.
   * @default 65536
   */
  readonly maxMembers: number;
  /**
   * Bytes of a member's name in UTF-8. Members with longer names are refused (`badName`). 1..128.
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

// From `probeIntervalMs` to `deadNodeReclaimMs`: memberlist's `DefaultLANConfig`. `streamTimeoutMs`
// is its `TCPTimeout`, `maxStateBytes` its `maxDecompressedBytes`, and `maxInboundExchanges` what
// its `maxPushPullRequests` (128) admits. `leaveTimeoutMs` and `updateTimeoutMs` are Serf's
// `BroadcastTimeout`. `maxInboundBytes` holds two of the largest states. The other limits are our
// choice: higher ones allow more at once, and take more memory.
const LAN: MembershipConfig = {
  ...LIFEGUARD,
  ...HEALING,
  probeIntervalMs: 1000,
  probeTimeoutMs: 500,
  indirectChecks: 3,
  retransmitMult: 4,
  suspicionMult: 4,
  gossipNodes: 3,
  gossipIntervalMs: 200,
  gossipToTheDeadMs: 30_000,
  pushPullIntervalMs: 30_000,
  deadNodeReclaimMs: 0,
  maxMembers: 65_536,
  maxNameBytes: MAX_NAME_BYTES,
  maxRelays: 1024,
  maxInboundExchanges: 127,
  maxInboundBytes: 80 * 1024 * 1024,
  joinConcurrency: 8,
  maxJoinAddresses: 256,
  maxStateRows: MAX_PUSH_PULL_NODES,
  maxUserStateBytes: MAX_USER_STATE_BYTES,
  maxStateBytes: 40 * 1024 * 1024,
  stateRowsPerWrite: 128,
  streamTimeoutMs: 10_000,
  leaveTimeoutMs: 5000,
  updateTimeoutMs: 5000,
  probeEvents: false,
};

// memberlist's `DefaultWANConfig`. `reconnectIntervalMs` is Serf's `ReconnectInterval`.
// `lateWakeUpMs` is our choice: see its documentation.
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

type Switch = {
  [Name in keyof MembershipConfig]: MembershipConfig[Name] extends boolean ? Name : never;
}[keyof MembershipConfig];
type NumericOption = Exclude<keyof MembershipConfig, Switch>;

/** On or off. */
const SWITCHES: Readonly<Record<Switch, true>> = {
  awarenessScalesTimeout: true,
  nacks: true,
  confirmations: true,
  buddy: true,
  lastCall: true,
  tcpPing: true,
  selfDistrust: true,
  suspicion: true,
  piggyback: true,
  probeEvents: true,
};

/**
 * Minimum and maximum of each integer option. Wide, to catch only wrong units and typos. Our
 * choice, where no constant is named: wide, so that they only catch mistakes such as a wrong unit.
 */
const RANGES: Readonly<Record<NumericOption, readonly [min: number, max: number]>> = {
  probeIntervalMs: [1, 3_600_000],
  probeTimeoutMs: [1, 3_600_000],
  indirectChecks: [0, 64],
  retransmitMult: [1, 64],
  suspicionMult: [1, 64],
  suspicionMaxTimeoutMult: [1, 64],
  awarenessMaxMultiplier: [1, 64],
  lateWakeUpMs: [1, 3_600_000],
  gossipNodes: [0, 64],
  gossipIntervalMs: [1, 3_600_000],
  gossipToTheDeadMs: [0, 86_400_000],
  pushPullIntervalMs: [1, 86_400_000],
  deadNodeReclaimMs: [0, 31_536_000_000],
  maxMembers: [1, 1_048_576],
  maxNameBytes: [1, MAX_NAME_BYTES],
  maxRelays: [0, 1_048_576],
  maxInboundExchanges: [0, 65_536],
  maxInboundBytes: [256, 1_073_741_824],
  joinConcurrency: [1, 1024],
  maxJoinAddresses: [1, 65_536],
  maxStateRows: [1, MAX_PUSH_PULL_NODES],
  maxUserStateBytes: [0, MAX_USER_STATE_BYTES],
  maxStateBytes: [256, 1_073_741_824],
  stateRowsPerWrite: [1, 65_536],
  streamTimeoutMs: [1, 3_600_000],
  leaveTimeoutMs: [0, 3_600_000],
  updateTimeoutMs: [0, 3_600_000],
  ...HEALING_RANGES,
};

/**
 * Fills missing options from the preset and checks every rule, also those between options.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveMembershipConfig(options: MembershipOptions = {}): MembershipConfig {
  if (RESOLVED.has(options)) return options as MembershipConfig;
  const { preset = "lan", ...given } = options;
  if (!Object.hasOwn(MEMBERSHIP_PRESETS, preset)) {
    throw optionError("preset", "one of lan, wan, local, tiny", preset);
  }
  const names = Object.keys(RANGES) as NumericOption[];
  const config = withDefaults(MEMBERSHIP_PRESETS[preset], given);
  for (const name of names) {
    const value = config[name];
    const [min, max] = RANGES[name];
    if (!Number.isInteger(value) || value < min || value > max) {
      throw optionError(name, `a whole number in ${min}..${max}`, value);
    }
  }
  for (const name of Object.keys(SWITCHES) as Switch[]) {
    if (typeof config[name] !== "boolean") throw optionError(name, "true or false", config[name]);
  }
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
  RESOLVED.add(config);
  return Object.freeze(config);
}

/** Resolved configurations are reused, so the nodes of a simulation share one object. */
const RESOLVED = /* @__PURE__ */ new WeakSet<MembershipOptions>();
