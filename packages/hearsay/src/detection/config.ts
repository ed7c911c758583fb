/**
 * Options of detection by gossiped heartbeats.
 * @module
 */
import { checkInteger, checkNames, optionError } from "../kernel/index.ts";
import { resolvePhiConfig } from "./phi-config.ts";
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
   * same on all nodes. Range 10..3,600,000. @default 1000
   */
  readonly intervalMs: number;
  /** Peers that get the table in a round. Range 1..16. @default 1 */
  readonly fanout: number;
  /**
   * `heartbeat`, `gems`: ms of silence after which a member has failed, or is suspected (T_fail).
   * With one peer a round, a living member exceeds 15 rounds about once in three million. Range
   * 10..86,400,000. @default 15,000; of `gems`, where all must agree, 10,000
   */
  readonly failMs: number;
  /**
   * `gems`: whether more than half of all members that have not failed must agree. Without it, a
   * node that is cut off considers all others dead. @default true
   */
  readonly majority: boolean;
  /** `phi`: how silences are judged. */
  readonly phi: PhiConfig;
  /** Bytes of a message, which must fit into a datagram. Range 256..65,000. @default 1200 */
  readonly packetBytes: number;
  /**
   * Packets of heartbeats, and as many of suspicions, to a peer in a round. Other parts follow in
   * later rounds. Range 1..64. @default 8
   */
  readonly maxPackets: number;
}

/** Options of the detector that runs beside SWIM. */
export type DetectionOptions = Partial<Omit<DetectionConfig, "phi">> & {
  readonly phi?: Partial<PhiConfig>;
};

const DETECTORS: ReadonlySet<unknown> = new Set<DetectorName>(["heartbeat", "phi", "gems"]);
const OPTIONS: Readonly<Record<keyof DetectionConfig, true>> = {
  detector: true,
  intervalMs: true,
  fanout: true,
  failMs: true,
  majority: true,
  phi: true,
  packetBytes: true,
  maxPackets: true,
};
// Our choice, from simulation (docs/protocols/heartbeat.md): a living member is silent for 15
// rounds about once in three million. GEMS can use less, because all members must agree.
const FAIL_MS = 15_000;
const GEMS_FAIL_MS = 10_000;

/** @throws HearsayError `ERR_OPTION` */
export function resolveDetectionConfig(options: DetectionOptions = {}): DetectionConfig {
  checkNames(options, OPTIONS);
  const { detector = "phi", intervalMs = 1000 } = options;
  if (!DETECTORS.has(detector)) throw optionError("detector", "heartbeat, phi or gems", detector);
  // One peer a round is the protocol of van Renesse et al. A round as long as SWIM's probe
  // interval, and packets that fit IPv6's smallest MTU. More packets spread large tables sooner.
  const config: DetectionConfig = {
    detector,
    intervalMs,
    fanout: options.fanout ?? 1,
    failMs: options.failMs ?? (detector === "gems" ? GEMS_FAIL_MS : FAIL_MS),
    majority: options.majority ?? true,
    // News of a member comes about once a round.
    phi: resolvePhiConfig({ initialIntervalMs: intervalMs, ...options.phi }),
    packetBytes: options.packetBytes ?? 1200,
    maxPackets: options.maxPackets ?? 8,
  };
  if (typeof config.majority !== "boolean") {
    throw optionError("majority", "true or false", config.majority);
  }
  checkInteger("intervalMs", intervalMs, 10, 3_600_000);
  checkInteger("fanout", config.fanout, 1, 16);
  checkInteger("failMs", config.failMs, 10, 86_400_000);
  checkInteger("packetBytes", config.packetBytes, 256, 65_000);
  checkInteger("maxPackets", config.maxPackets, 1, 64);
  return config;
}
