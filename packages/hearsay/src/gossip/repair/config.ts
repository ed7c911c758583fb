/**
 * The options of repair, with their defaults and limits.
 * @module
 */
import { DAY_MS, option, optionTable } from "../../core/kernel/index.ts";
import type { OptionTable, PeerSampler } from "../../core/kernel/index.ts";

/** Options of `Repaired`. */
export interface RepairOptions {
  /** Chooses the peers to compare with. */
  readonly sampler: PeerSampler;
  /**
   * The name of an overlay. The node immediately compares its log with each new neighbour in that
   * overlay.
   * @default none
   */
  readonly overlay?: string;
  /** The interval between the comparisons that a node starts, in milliseconds. @default 2000 */
  readonly intervalMs?: number;
  /**
   * The maximum number of messages in the log. In a node's `topics.repair`, the default is 16,384.
   * @default 4096
   */
  readonly maxCount?: number;
  /** The maximum total size of the messages in the log, in bytes. @default 16 MiB */
  readonly maxBytes?: number;
  /** The number of publishers that the node remembers. @default 4096 */
  readonly maxOrigins?: number;
  /** The maximum size of a packet, in bytes. @default 1200 */
  readonly packetBytes?: number;
}

export type RepairConfig = Required<Omit<RepairOptions, "sampler" | "overlay">>;

export const REPAIR_OPTIONS: OptionTable<RepairConfig> = optionTable<RepairConfig>({
  // A shorter interval repairs sooner, but sends more digests in an idle cluster.
  intervalMs: option.integer(1, DAY_MS, 2000),
  maxCount: option.integer(1, 1 << 20, 4096),
  maxBytes: option.integer(1024, 1 << 30, 16 << 20),
  maxOrigins: option.integer(1, 1 << 20, 4096),
  packetBytes: option.integer(128, 65_000, 1200),
});

/** @throws HearsayError `ERR_OPTION` */
export function resolveRepairConfig(partial: Partial<RepairConfig>): RepairConfig {
  return REPAIR_OPTIONS.resolve(partial);
}
