/**
 * Options of the failure detectors that use gossiped heartbeats.
 * @module
 */
import { DAY_MS, HOUR_MS, option, optionTable } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";
import { PHI_OPTIONS } from "./phi-config.ts";
import type { PhiConfig } from "./phi-config.ts";

/**
 * The detector that decides when a member is dead:
 *
 * - `heartbeat`: no new heartbeat has arrived from the member for `failMs` (van Renesse et al.
 *   1998).
 * - `phi`: the member's silence is too unlikely, given its earlier heartbeat intervals (phi
 *   accrual).
 * - `gems`: this node, and all members that it does not suspect, have received no heartbeat from
 *   the member for `failMs`.
 */
export type DetectorName = "heartbeat" | "phi" | "gems";

/** Options of heartbeat-based failure detection. Use the same options on every node. */
export interface DetectionConfig {
  /** The failure detector to use. @default "phi" */
  readonly detector: DetectorName;
  /**
   * Milliseconds between rounds. In each round, a node increments its heartbeat, gossips its
   * heartbeat table, and checks for silent members. Use the same value on every node.
   * @default 1000
   */
  readonly intervalMs: number;
  /** The number of peers that receive the heartbeat table in each round. @default 1 */
  readonly fanout: number;
  /**
   * Milliseconds of silence after which `heartbeat` declares a member failed, or `gems` suspects it
   * (T_fail). With a `fanout` of 1, a live member stays silent for 15 rounds about once in three
   * million times.
   * @default 15,000; 10,000 with `gems`, where all members must agree
   */
  readonly failMs: number;
  /**
   * With `gems`, whether more than half of the members that have not failed must agree on a
   * failure. Without this option, an isolated node considers all other members dead.
   * @default true
   */
  readonly majority: boolean;
  /** Options of the `phi` detector. */
  readonly phi: PhiConfig;
  /** The maximum size of a message in bytes. A message must fit into a datagram. @default 1200 */
  readonly packetBytes: number;
  /**
   * The maximum number of heartbeat packets, and separately of suspicion packets, sent to a peer in
   * one round. The rest follows in later rounds.
   * @default 8
   */
  readonly maxPackets: number;
}

/** Options of the second failure detector, which runs in addition to SWIM. */
export type DetectionOptions = Partial<Omit<DetectionConfig, "phi">> & {
  readonly phi?: Partial<PhiConfig>;
};

export const DETECTION_OPTIONS: OptionTable<DetectionConfig> = optionTable<DetectionConfig>({
  detector: option.oneOf(["heartbeat", "phi", "gems"], "phi"),
  // The default equals SWIM's probe interval.
  intervalMs: option.integer(10, HOUR_MS, 1000),
  // The protocol of van Renesse et al. gossips to one peer per round.
  fanout: option.integer(1, 16, 1),
  // The default comes from simulations; see docs/protocols/heartbeat.md.
  failMs: option.integer(10, DAY_MS, 15_000),
  majority: option.boolean(true),
  phi: option.table(PHI_OPTIONS),
  // The default fits in the minimum MTU of IPv6.
  packetBytes: option.integer(256, 65_000, 1200),
  maxPackets: option.integer(1, 64, 8),
});

/** GEMS can wait less than the other detectors, because all members must agree. */
const GEMS_FAIL_MS = 10_000;

/** @throws HearsayError `ERR_OPTION` */
export function resolveDetectionConfig(options: DetectionOptions = {}): DetectionConfig {
  // A new heartbeat of a member arrives about once per round.
  const phi = { initialIntervalMs: options.intervalMs, ...options.phi };
  return DETECTION_OPTIONS.resolve({
    ...options,
    phi,
    // For these options, `null` also means the default.
    failMs: options.failMs ?? (options.detector === "gems" ? GEMS_FAIL_MS : undefined),
    fanout: options.fanout ?? undefined,
    majority: options.majority ?? undefined,
    packetBytes: options.packetBytes ?? undefined,
    maxPackets: options.maxPackets ?? undefined,
  });
}
