/**
 * Options of the repair, with their defaults and limits.
 * @module
 */
import { DAY_MS, option, optionTable } from "../../../../core/kernel/index.ts";
import type { OptionTable, PeerSampler } from "../../../../core/kernel/index.ts";

/** Options of `Repaired`. */
export interface RepairOptions {
  /** Chooses the peers to compare with. */
  readonly sampler: PeerSampler;
  /** Name of an overlay. The node compares at once with each new neighbour in it. @default none */
  readonly overlay?: string;
  /** Ms between two comparisons that a node begins. @default 2000 */
  readonly intervalMs?: number;
  /** Publications in the log. @default 4096 */
  readonly maxCount?: number;
  /** Bytes of the publications in the log. @default 16 MiB */
  readonly maxBytes?: number;
  /** Senders in the log. @default 4096 */
  readonly maxOrigins?: number;
  /** Bytes of one packet. @default 1200 */
  readonly packetBytes?: number;
}

type RepairConfig = Required<Omit<RepairOptions, "sampler" | "overlay">>;

export const REPAIR_OPTIONS: OptionTable<RepairConfig> = optionTable<RepairConfig>({
  // A shorter interval repairs sooner, and costs more digests at rest.
  intervalMs: option.integer(1, DAY_MS, 2000),
  maxCount: option.integer(1, 1 << 20, 4096),
  maxBytes: option.integer(1024, 1 << 30, 16 << 20),
  maxOrigins: option.integer(1, 1 << 20, 4096),
  packetBytes: option.integer(128, 65_000, 1200),
});

/**
 * @throws HearsayError `ERR_OPTION`
 * @internal
 */
export function resolveRepairConfig(partial: Partial<RepairConfig>): RepairConfig {
  return REPAIR_OPTIONS.resolve(partial);
}
