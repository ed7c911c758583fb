/**
 * Options of the spanning tree.
 * @module
 */
import type { OptionTable } from "../../../../hearsay/src/core/kernel/index.ts";
import { option, optionTable } from "../../../../hearsay/src/core/kernel/index.ts";

export interface TreeConfig {
  /** How lost messages are repaired. @default "ack" */
  readonly repair: "ack" | "nak" | "none";
  /**
   * The milliseconds until a message or request is resent. It should exceed a round trip.
   * @default 200
   */
  readonly retryMs: number;
  /**
   * The maximum number of attempts to send or request a message, after which the node gives up
   * (`gaveUp`).
   * @default 10
   */
  readonly maxTries: number;
  /**
   * The maximum number of pending retries: unacknowledged copies, gaps, and announcements of the
   * last sequence number. Further items are sent or requested only once (`tooManyChores`).
   * @default 4096
   */
  readonly maxChores: number;
  /**
   * The maximum number of messages kept for retransmission. Beyond it, the oldest message is
   * removed.
   * @default 1024
   */
  readonly maxKept: number;
  /** The maximum total bytes of the messages kept for retransmission. @default 16 MiB */
  readonly maxKeptBytes: number;
  /**
   * The maximum size of a packet in bytes, which also limits the size of a message.
   * @default 1200
   */
  readonly packetBytes: number;
  /**
   * The maximum number of senders that are tracked. Further senders are ignored (`tooManyOrigins`).
   * @default 4096
   */
  readonly maxOrigins: number;
}

export const TREE_OPTIONS: OptionTable<TreeConfig> = optionTable<TreeConfig>(
  {
    repair: option.oneOf(["ack", "nak", "none"], "ack"),
    retryMs: option.integer(1, 600_000, 200),
    maxTries: option.integer(1, 1000, 10),
    maxChores: option.integer(1, 1 << 20, 4096),
    maxKept: option.integer(1, 1 << 20, 1024),
    maxKeptBytes: option.integer(1024, 1 << 30, 16 << 20),
    packetBytes: option.integer(128, 65_000, 1200),
    maxOrigins: option.integer(1, 1 << 20, 4096),
  },
  { isShared: true },
);

/** The defaults of `TreeConfig`. */
export const TREE_DEFAULTS: TreeConfig = TREE_OPTIONS.defaults;

/** @throws HearsayError `ERR_OPTION` */
export function resolveTreeConfig(partial?: Partial<TreeConfig>): TreeConfig {
  return TREE_OPTIONS.resolve(partial);
}
