/**
 * Options of the spanning tree.
 * @module
 */
import { checkInteger, optionError, withDefaults } from "../../kernel/index.ts";

export interface TreeConfig {
  /** How lost messages are repaired. @default "ack" */
  readonly repair: "ack" | "nak" | "none";
  /**
   * Ms until a message or a request is repeated: more than a round trip. Range 1..600,000. @default
   * 200
   */
  readonly retryMs: number;
  /**
   * Attempts to send or request a message. Then it is given up (`gaveUp`). Range 1..1000. @default
   * 10
   */
  readonly maxTries: number;
  /**
   * Copies without an ack, gaps, and last numbers in progress. Others are sent or requested once
   * (`tooManyChores`). Range 1..1,048,576. @default 4096
   */
  readonly maxChores: number;
  /**
   * Publications kept for requests. Beyond it, the oldest is removed. Range 1..1,048,576. @default
   * 1024
   */
  readonly maxKept: number;
  /** Bytes of the publications kept for requests. Range 1024..1,073,741,824. @default 16 MiB */
  readonly maxKeptBytes: number;
  /** Bytes of one packet, and so of one publication. Range 128..65,000. @default 1200 */
  readonly packetBytes: number;
  /**
   * Senders that are remembered. Others are ignored (`tooManyOrigins`). Range 1..1,048,576.
   * @default 4096
   */
  readonly maxOrigins: number;
}

/** The defaults of `TreeConfig`. */
export const TREE_DEFAULTS: TreeConfig = {
  repair: "ack",
  // Retries for two seconds, Plumtree's bounds on memory, and the packets of mail.
  retryMs: 200,
  maxTries: 10,
  maxChores: 4096,
  maxKept: 1024,
  maxKeptBytes: 16 << 20,
  packetBytes: 1200,
  maxOrigins: 4096,
};

/** Configurations that are checked already. The nodes of an experiment share one. */
const RESOLVED = new WeakSet<object>([TREE_DEFAULTS]);

/** @throws HearsayError `ERR_OPTION` */
export function resolveTreeConfig(partial: Partial<TreeConfig> = TREE_DEFAULTS): TreeConfig {
  if (RESOLVED.has(partial)) return partial as TreeConfig;
  const config = withDefaults(TREE_DEFAULTS, partial);
  if (!["ack", "nak", "none"].includes(config.repair)) {
    throw optionError("repair", "ack, nak or none", config.repair);
  }
  checkInteger("retryMs", config.retryMs, 1, 600_000);
  checkInteger("maxTries", config.maxTries, 1, 1000);
  checkInteger("maxChores", config.maxChores, 1, 1 << 20);
  checkInteger("maxKept", config.maxKept, 1, 1 << 20);
  checkInteger("maxKeptBytes", config.maxKeptBytes, 1024, 1 << 30);
  checkInteger("packetBytes", config.packetBytes, 128, 65_000);
  checkInteger("maxOrigins", config.maxOrigins, 1, 1 << 20);
  RESOLVED.add(config);
  return config;
}
