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
   * Ms until a message or a request is repeated: more than a round trip. @default
   * 200
   */
  readonly retryMs: number;
  /**
   * Attempts to send or request a message. Then it is given up (`gaveUp`). @default
   * 10
   */
  readonly maxTries: number;
  /**
   * Copies without an ack, gaps, and last numbers in progress. Others are sent or requested once
   * (`tooManyChores`). @default 4096
   */
  readonly maxChores: number;
  /**
   * Publications kept for requests. Beyond it, the oldest is removed. @default
   * 1024
   */
  readonly maxKept: number;
  /** Bytes of the publications kept for requests. @default 16 MiB */
  readonly maxKeptBytes: number;
  /** Bytes of one packet, and so of one publication. @default 1200 */
  readonly packetBytes: number;
  /**
   * Senders that are remembered. Others are ignored (`tooManyOrigins`).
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
