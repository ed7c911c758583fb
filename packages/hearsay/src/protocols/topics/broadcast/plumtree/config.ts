/**
 * Options of Plumtree.
 * @module
 */
import type { OptionTable } from "../../../../core/kernel/index.ts";
import {
  option,
  optionError,
  optionTable,
  RESPONSE_MS,
  ROUND_TRIP_MS,
} from "../../../../core/kernel/index.ts";

export interface PlumtreeConfig {
  /**
   * `one`: one tree for all publishers, as in the paper. `each`: a tree for each publisher, so that
   * many can publish at the same moment. @default "one"
   */
  readonly trees: "one" | "each";
  /**
   * Ms to wait for an announced message before the node requests it: longer than a message takes
   * through the tree. @default 1000
   */
  readonly graftAfterMs: number;
  /** Ms to wait before the node requests it from the next announcer. @default 250 */
  readonly graftAgainMs: number;
  /**
   * Ms in which further announcements to a peer are collected; 0 sends each at once. @default 0
   */
  readonly announceEveryMs: number;
  /**
   * Hops that an announcement must be nearer to replace the parent; 0 is never.
   * @default 7
   */
  readonly optimizeHops: number;
  /**
   * Whether a node that loses its parent makes all links of the tree eager at once. Otherwise it
   * waits for announcements, as in the paper. @default false
   */
  readonly replaceParent: boolean;
  /** Payloads kept for requests. @default 1024 */
  readonly maxKept: number;
  /** Bytes of the payloads kept for requests. @default 16 MiB */
  readonly maxKeptBytes: number;
  /**
   * Announced messages that have not arrived. One neighbour may announce a quarter of them. @default 4096
   */
  readonly maxMissing: number;
  /**
   * Senders that are remembered. Others are ignored (`tooManyOrigins`).
   * @default 4096
   */
  readonly maxOrigins: number;
}

export const PLUMTREE_OPTIONS: OptionTable<PlumtreeConfig> = optionTable<PlumtreeConfig>(
  {
    trees: option.oneOf(["one", "each"], "one"),
    // The paper gives no values: the first timeout must exceed the way through the tree, and the
    // second a round trip.
    graftAfterMs: option.integer(1, 600_000, RESPONSE_MS),
    graftAgainMs: option.integer(1, 600_000, ROUND_TRIP_MS),
    announceEveryMs: option.integer(0, 60_000, 0),
    // The paper's threshold for several senders (Leitão et al. 2007, section 4).
    optimizeHops: option.integer(0, 1000, 7),
    replaceParent: option.boolean(false),
    // As large as `SEEN_WINDOW`.
    maxKept: option.integer(1, 1 << 20, 1024),
    maxKeptBytes: option.integer(1024, 1 << 30, 16 << 20),
    maxMissing: option.integer(1, 1 << 20, 4096),
    maxOrigins: option.integer(1, 1 << 20, 4096),
  },
  {
    isShared: true,
    check: ({ announceEveryMs, graftAfterMs }) => {
      if (announceEveryMs < graftAfterMs) return;
      const rule = "less than graftAfterMs: announcements that wait longer come too late";
      throw optionError("announceEveryMs", rule, announceEveryMs);
    },
  },
);

/** The defaults of `PlumtreeConfig`. */
export const PLUMTREE_DEFAULTS: PlumtreeConfig = PLUMTREE_OPTIONS.defaults;

/** @throws HearsayError `ERR_OPTION` */
export function resolvePlumtreeConfig(partial?: Partial<PlumtreeConfig>): PlumtreeConfig {
  return PLUMTREE_OPTIONS.resolve(partial);
}
