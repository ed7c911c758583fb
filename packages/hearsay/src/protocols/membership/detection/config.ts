/**
 * Options of detection by gossiped heartbeats.
 * @module
 */
import { DAY_MS, HOUR_MS, option, optionTable } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";
import { PHI_OPTIONS } from "./phi-config.ts";
import type { PhiConfig } from "./phi-config.ts";

/**
 * The detector that decides when a member is dead:
 *
 * - `heartbeat`: no newer heartbeat of it for `failMs` (van Renesse et al. 1998).
 * - `phi`: a silence that is too unlikely after the known intervals (phi accrual).
 * - `gems`: all members that this node does not suspect find it silent for `failMs`, and so does
 *   this node.
 */
export type DetectorName = "heartbeat" | "phi" | "gems";

/** Options of failure detection by heartbeats, the same on every node. */
export interface DetectionConfig {
  /** Which detector decides. @default "phi" */
  readonly detector: DetectorName;
  /**
   * Ms of a round: a node raises its heartbeat, sends its table, and checks for silent members. The
   * same on all nodes. @default 1000
   */
  readonly intervalMs: number;
  /** Peers that get the table in a round. @default 1 */
  readonly fanout: number;
  /**
   * `heartbeat`, `gems`: ms of silence after which a member has failed, or is suspected (T_fail).
   * With one peer a round, a living member exceeds 15 rounds about once in three million.
   * @default 15,000; of `gems`, where all must agree, 10,000
   */
  readonly failMs: number;
  /**
   * `gems`: whether more than half of all members that have not failed must agree. Without it, a
   * node that is cut off considers all others dead. @default true
   */
  readonly majority: boolean;
  /** `phi`: how silences are judged. */
  readonly phi: PhiConfig;
  /** Bytes of a message, which must fit into a datagram. @default 1200 */
  readonly packetBytes: number;
  /**
   * Packets of heartbeats, and as many of suspicions, to a peer in a round. Other parts follow in
   * later rounds. @default 8
   */
  readonly maxPackets: number;
}

/** Options of the detector that runs beside SWIM. */
export type DetectionOptions = Partial<Omit<DetectionConfig, "phi">> & {
  readonly phi?: Partial<PhiConfig>;
};

export const DETECTION_OPTIONS: OptionTable<DetectionConfig> = optionTable<DetectionConfig>({
  detector: option.oneOf(["heartbeat", "phi", "gems"], "phi"),
  // As long as SWIM's probe interval.
  intervalMs: option.integer(10, HOUR_MS, 1000),
  // One peer a round is the protocol of van Renesse et al.
  fanout: option.integer(1, 16, 1),
  // From simulation: see docs/protocols/heartbeat.md.
  failMs: option.integer(10, DAY_MS, 15_000),
  majority: option.boolean(true),
  phi: option.table(PHI_OPTIONS),
  // It fits IPv6's smallest MTU.
  packetBytes: option.integer(256, 65_000, 1200),
  maxPackets: option.integer(1, 64, 8),
});

/** GEMS can wait less than the other detectors, because all members must agree. */
const GEMS_FAIL_MS = 10_000;

/** @throws HearsayError `ERR_OPTION` */
export function resolveDetectionConfig(options: DetectionOptions = {}): DetectionConfig {
  // News of a member comes about once a round.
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
