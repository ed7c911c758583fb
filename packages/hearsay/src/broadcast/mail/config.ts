/**
 * Options of direct mail, and of the baseline `Coordinated`.
 * @module
 */
import { checkInteger, withDefaults } from "../../kernel/index.ts";
import type { PacingLimits } from "./paced-sender.ts";

export interface MailConfig extends PacingLimits {
  /** Packets sent at once; `Infinity` sends all. Range 1..1,000,000 or Infinity. @default 256 */
  readonly burst: number;
  /** Ms between two bursts. Range 1..60,000. @default 10 */
  readonly burstMs: number;
  /** Bytes of one packet, and so of one publication. Range 128..65,000. @default 1200 */
  readonly packetBytes: number;
  /**
   * Senders that are remembered. Others are ignored (`tooManyOrigins`). Range 1..1,048,576.
   * @default 4096
   */
  readonly maxOrigins: number;
}

/** The defaults of `MailConfig`. */
export const MAIL_DEFAULTS: MailConfig = {
  // Clusters of up to 256 members get a message at once, and larger ones do not overflow the
  // socket.
  burst: 256,
  burstMs: 10,
  // Memberlist's 1400 bytes, less room for label, encryption and gossip.
  packetBytes: 1200,
  // A bound on memory, above the size of most clusters.
  maxOrigins: 4096,
};

/** Configurations that are checked already. The nodes of an experiment share one. */
const RESOLVED = new WeakSet<object>([MAIL_DEFAULTS]);

/** @throws HearsayError `ERR_OPTION` */
export function resolveMailConfig(partial: Partial<MailConfig> = MAIL_DEFAULTS): MailConfig {
  if (RESOLVED.has(partial)) return partial as MailConfig;
  const config = withDefaults(MAIL_DEFAULTS, partial);
  if (config.burst !== Infinity) checkInteger("burst", config.burst, 1, 1_000_000);
  checkInteger("burstMs", config.burstMs, 1, 60_000);
  checkInteger("packetBytes", config.packetBytes, 128, 65_000);
  checkInteger("maxOrigins", config.maxOrigins, 1, 1 << 20);
  RESOLVED.add(config);
  return config;
}
