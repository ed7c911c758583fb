/**
 * Options of the repair, with their defaults and limits.
 * @module
 */
import { checkInteger, withDefaults } from "../../kernel/index.ts";
import type { PeerSampler } from "../../kernel/index.ts";

/** Options of `Repaired`. */
export interface RepairOptions {
  /** Chooses the peers to compare with. */
  readonly sampler: PeerSampler;
  /** Name of an overlay. The node compares at once with each new neighbour in it. @default none */
  readonly overlay?: string;
  /** Ms between two comparisons that a node begins. Range 1..86,400,000. @default 2000 */
  readonly intervalMs?: number;
  /** Publications in the log. Range 1..1,048,576. @default 4096 */
  readonly maxCount?: number;
  /** Bytes of the publications in the log. Range 1024..1,073,741,824. @default 16 MiB */
  readonly maxBytes?: number;
  /** Senders in the log. Range 1..1,048,576. @default 4096 */
  readonly maxOrigins?: number;
  /** Bytes of one packet. Range 128..65,000. @default 1200 */
  readonly packetBytes?: number;
}

type RepairConfig = Required<Omit<RepairOptions, "sampler" | "overlay">>;

const DEFAULTS: RepairConfig = {
  // A shorter interval repairs sooner, and costs more digests at rest.
  intervalMs: 2000,
  // Bounds on memory, and the packets of mail.
  maxCount: 4096,
  maxBytes: 16 << 20,
  maxOrigins: 4096,
  packetBytes: 1200,
};

/**
 * @throws HearsayError `ERR_OPTION`
 * @internal
 */
export function resolveRepairConfig(partial: Partial<RepairConfig>): RepairConfig {
  const config = withDefaults(DEFAULTS, partial);
  checkInteger("intervalMs", config.intervalMs, 1, 86_400_000);
  checkInteger("maxCount", config.maxCount, 1, 1 << 20);
  checkInteger("maxBytes", config.maxBytes, 1024, 1 << 30);
  checkInteger("maxOrigins", config.maxOrigins, 1, 1 << 20);
  checkInteger("packetBytes", config.packetBytes, 128, 65_000);
  return config;
}
