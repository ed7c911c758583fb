/**
 * Options of direct mail, and of the baseline `Coordinated`.
 * @module
 */
import type { OptionTable } from "../../core/kernel/index.ts";
import { option, optionTable } from "../../core/kernel/index.ts";
import { countOrInfinity } from "../broadcast/publication.ts";
import type { PacingLimits } from "./paced-sender.ts";

export interface MailConfig extends PacingLimits {
  /** The number of packets sent in one burst. `Infinity` sends all packets at once. @default 256 */
  readonly burst: number;
  /** Milliseconds between bursts. @default 10 */
  readonly burstMs: number;
  /**
   * The maximum size of a packet in bytes, which also limits the size of a message.
   * @default 1200
   */
  readonly packetBytes: number;
  /**
   * The maximum number of tracked publishers. Messages from further publishers are ignored
   * (`tooManyOrigins`).
   * @default 4096
   */
  readonly maxOrigins: number;
}

export const MAIL_OPTIONS: OptionTable<MailConfig> = optionTable<MailConfig>(
  {
    // With the default, clusters of up to 256 members receive a message in one burst, and larger
    // clusters do not overflow the socket.
    burst: countOrInfinity(256),
    burstMs: option.integer(1, 60_000, 10),
    // The default is memberlist's 1400 bytes, minus space for the label, encryption and piggybacked
    // gossip.
    packetBytes: option.integer(128, 65_000, 1200),
    maxOrigins: option.integer(1, 1 << 20, 4096),
  },
  { isShared: true },
);

/** The defaults of `MailConfig`. */
export const MAIL_DEFAULTS: MailConfig = MAIL_OPTIONS.defaults;

/** @throws HearsayError `ERR_OPTION` */
export function resolveMailConfig(partial?: Partial<MailConfig>): MailConfig {
  return MAIL_OPTIONS.resolve(partial);
}
