/**
 * Options of Plumtree.
 * @module
 */
import type { OptionTable } from "../../core/kernel/index.ts";
import {
  option,
  optionError,
  optionTable,
  RESPONSE_MS,
  ROUND_TRIP_MS,
} from "../../core/kernel/index.ts";

export interface PlumtreeConfig {
  /**
   * With `one`, all publishers share one tree, as in the paper. With `each`, every publisher has
   * its own tree, which suits many concurrent publishers.
   * @default "one"
   */
  readonly trees: "one" | "each";
  /**
   * Milliseconds to wait for an announced message before the node requests it. It should exceed the
   * time that a message takes through the tree.
   * @default 1000
   */
  readonly graftAfterMs: number;
  /**
   * Milliseconds to wait before the node requests the message from the next peer that announced it.
   * @default 250
   */
  readonly graftAgainMs: number;
  /**
   * Milliseconds for which further announcements to a peer are batched; 0 sends each announcement
   * immediately.
   * @default 0
   */
  readonly announceEveryMs: number;
  /**
   * How many hops shorter an announcement's path must be for its sender to replace the parent; 0
   * means never.
   * @default 7
   */
  readonly optimizeHops: number;
  /**
   * Whether a node that loses its parent immediately makes all of its links in the tree eager.
   * Otherwise, the node waits for announcements, as in the paper.
   * @default false
   */
  readonly replaceParent: boolean;
  /** The maximum number of payloads kept for retransmission. @default 1024 */
  readonly maxKept: number;
  /** The maximum total bytes of payloads kept for retransmission. @default 16 MiB */
  readonly maxKeptBytes: number;
  /**
   * The maximum number of announced messages that have not arrived yet. One neighbour may account
   * for a quarter of them.
   * @default 4096
   */
  readonly maxMissing: number;
  /**
   * The maximum number of tracked publishers. Messages from further publishers are ignored
   * (`tooManyOrigins`). In a gossip node, it limits only the number of trees.
   * @default 4096
   */
  readonly maxOrigins: number;
}

export const PLUMTREE_OPTIONS: OptionTable<PlumtreeConfig> = optionTable<PlumtreeConfig>(
  {
    trees: option.oneOf(["one", "each"], "one"),
    // The paper gives no values. The first timeout must exceed the time that a message takes
    // through the tree, and the second must exceed a round trip.
    graftAfterMs: option.integer(1, 600_000, RESPONSE_MS),
    graftAgainMs: option.integer(1, 600_000, ROUND_TRIP_MS),
    announceEveryMs: option.integer(0, 60_000, 0),
    // The paper's threshold for several senders (Leitão et al. 2007, section 4).
    optimizeHops: option.integer(0, 1000, 7),
    replaceParent: option.boolean(false),
    // The default equals `SEEN_WINDOW`.
    maxKept: option.integer(1, 1 << 20, 1024),
    maxKeptBytes: option.integer(1024, 1 << 30, 16 << 20),
    maxMissing: option.integer(1, 1 << 20, 4096),
    maxOrigins: option.integer(1, 1 << 20, 4096),
  },
  {
    isShared: true,
    check: ({ announceEveryMs, graftAfterMs }) => {
      if (announceEveryMs < graftAfterMs) return;
      const rule = "less than graftAfterMs, or announcements would arrive too late";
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

/** The options that `createGossip` uses, which are tuned for concurrent publishers. */
export const GOSSIP_PLUMTREE: Partial<PlumtreeConfig> = {
  trees: "each",
  graftAfterMs: 500,
  announceEveryMs: 100,
  // The optimization is disabled, because it needs prompt announcements, and a path with fewer hops
  // may cross more zones.
  optimizeHops: 0,
  replaceParent: true,
};
