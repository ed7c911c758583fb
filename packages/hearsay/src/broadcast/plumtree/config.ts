/**
 * Options of Plumtree.
 * @module
 */
import { checkInteger, optionError, withDefaults } from "../../kernel/index.ts";

export interface PlumtreeConfig {
  /**
   * `one`: one tree for all publishers, as in the paper. `each`: a tree for each publisher, so that
   * many can publish at the same moment. @default "one"
   */
  readonly trees: "one" | "each";
  /**
   * Ms to wait for an announced message before the node requests it: longer than a message takes
   * through the tree. Range 1..600,000. @default 1000
   */
  readonly graftAfterMs: number;
  /**
   * Ms to wait before the node requests it from the next announcer. Range 1..600,000. @default 250
   */
  readonly graftAgainMs: number;
  /**
   * Ms in which further announcements to a peer are collected; 0 sends each at once. Range
   * 0..60,000. @default 0
   */
  readonly announceEveryMs: number;
  /**
   * Hops that an announcement must be nearer to replace the parent; 0 is never. Range 0..1000.
   * @default 7
   */
  readonly optimizeHops: number;
  /**
   * Whether a node that loses its parent makes all links of the tree eager at once. Otherwise it
   * waits for announcements, as in the paper. @default false
   */
  readonly replaceParent: boolean;
  /** Payloads kept for requests. Range 1..1,048,576. @default 1024 */
  readonly maxKept: number;
  /** Bytes of the payloads kept for requests. Range 1024..1,073,741,824. @default 16 MiB */
  readonly maxKeptBytes: number;
  /**
   * Announced messages that have not arrived. One neighbour may announce a quarter of them. Range
   * 1..1,048,576. @default 4096
   */
  readonly maxMissing: number;
  /**
   * Senders that are remembered. Others are ignored (`tooManyOrigins`). Range 1..1,048,576.
   * @default 4096
   */
  readonly maxOrigins: number;
}

/** The defaults of `PlumtreeConfig`. */
export const PLUMTREE_DEFAULTS: PlumtreeConfig = {
  trees: "one",
  // The paper gives no values: the first timeout must exceed the way through the tree, and the
  // second a round trip.
  graftAfterMs: 1000,
  graftAgainMs: 250,
  announceEveryMs: 0,
  // The paper's threshold for several senders (Leitão et al. 2007, section 4).
  optimizeHops: 7,
  replaceParent: false,
  // `maxKept` is as large as `SEEN_WINDOW`.
  maxKept: 1024,
  maxKeptBytes: 16 << 20,
  maxMissing: 4096,
  maxOrigins: 4096,
};

/** Configurations that are checked already. The nodes of an experiment share one. */
const RESOLVED = new WeakSet<object>([PLUMTREE_DEFAULTS]);

/** @throws HearsayError `ERR_OPTION` */
export function resolvePlumtreeConfig(
  partial: Partial<PlumtreeConfig> = PLUMTREE_DEFAULTS,
): PlumtreeConfig {
  if (RESOLVED.has(partial)) return partial as PlumtreeConfig;
  const config = withDefaults(PLUMTREE_DEFAULTS, partial);
  checkInteger("graftAfterMs", config.graftAfterMs, 1, 600_000);
  checkInteger("graftAgainMs", config.graftAgainMs, 1, 600_000);
  checkInteger("announceEveryMs", config.announceEveryMs, 0, 60_000);
  checkInteger("optimizeHops", config.optimizeHops, 0, 1000);
  if (config.trees !== "one" && config.trees !== "each") {
    throw optionError("trees", "one or each", config.trees);
  }
  if (typeof config.replaceParent !== "boolean") {
    throw optionError("replaceParent", "true or false", config.replaceParent);
  }
  checkInteger("maxKept", config.maxKept, 1, 1 << 20);
  checkInteger("maxKeptBytes", config.maxKeptBytes, 1024, 1 << 30);
  checkInteger("maxMissing", config.maxMissing, 1, 1 << 20);
  checkInteger("maxOrigins", config.maxOrigins, 1, 1 << 20);
  if (config.announceEveryMs >= config.graftAfterMs) {
    const rule = "less than graftAfterMs: announcements that wait longer come too late";
    throw optionError("announceEveryMs", rule, config.announceEveryMs);
  }
  RESOLVED.add(config);
  return config;
}
