/**
 * Options of HyParView.
 * @module
 */
import type { OptionTable } from "../../core/kernel/index.ts";
import {
  optionError,
  checkInteger,
  DAY_MS,
  HOUR_MS,
  option,
  optionTable,
  RESPONSE_MS,
} from "../../core/kernel/index.ts";

export interface HyParViewConfig {
  /**
   * The size of the active view, which is the number of links that a node keeps. Nodes refuse less
   * than 5, because such an overlay can split; only the class `HyParView` accepts it. Above 10,000
   * nodes, use log10(n) + 1 for n nodes.
   * @default 5
   */
  readonly activeSize: number;
  /**
   * The size of the passive view, which holds known peers without a link. Use six times
   * `activeSize`.
   * @default 30
   */
  readonly passiveSize: number;
  /** The number of hops in the random walk of a join (ARWL). @default 6 */
  readonly activeWalk: number;
  /**
   * The number of remaining hops at which a node adds the joining node to its passive view (PRWL).
   * @default 3
   */
  readonly passiveWalk: number;
  /** The number of peers from the active view that a shuffle includes (ka). @default 3 */
  readonly shuffleActive: number;
  /** The number of peers from the passive view that a shuffle includes (kp). @default 4 */
  readonly shufflePassive: number;
  /**
   * Milliseconds between shuffles; 0 disables shuffles. A gossip node with stable views waits four
   * times as long.
   * @default 10000
   */
  readonly shuffleIntervalMs: number;
  /**
   * Milliseconds to wait for a new neighbour to answer before another peer is asked.
   * @default 2000
   */
  readonly neighbourTimeoutMs: number;
  /**
   * The period of failure detection, in milliseconds. Neighbours exchange heartbeats in every
   * second period, and four periods of silence remove a neighbour. With 0, only a closed link
   * reveals a failure.
   * @default 0
   */
  readonly keepAliveMs: number;
  /**
   * Milliseconds between replacements of a neighbour with a peer from the passive view, which
   * connects overlays that formed separately. With 0, neighbours are never replaced this way, as in
   * the paper.
   * @default 0
   */
  readonly swapMs: number;
}

export const HYPARVIEW_OPTIONS: OptionTable<HyParViewConfig> = optionTable<HyParViewConfig>(
  {
    // The first six defaults are the paper's values for 10,000 nodes (Leitão et al. 2007, section
    // 5.1).
    activeSize: option.integer(1, 64, 5),
    passiveSize: option.integer(1, 1024, 30),
    activeWalk: option.integer(1, 32, 6),
    passiveWalk: option.integer(0, 32, 3),
    shuffleActive: option.integer(0, 64, 3),
    shufflePassive: option.integer(0, 64, 4),
    // The paper measures in cycles and gives no durations.
    shuffleIntervalMs: option.integer(0, HOUR_MS, 10_000),
    neighbourTimeoutMs: option.integer(10, 60_000, 2 * RESPONSE_MS),
    keepAliveMs: option.integer(0, HOUR_MS, 0),
    swapMs: option.integer(0, DAY_MS, 0),
  },
  {
    isShared: true,
    check: ({ passiveWalk, activeWalk }) => checkInteger("passiveWalk", passiveWalk, 0, activeWalk),
  },
);

/** The defaults of `HyParViewConfig`. */
export const HYPARVIEW_DEFAULTS: HyParViewConfig = HYPARVIEW_OPTIONS.defaults;

/** @throws HearsayError `ERR_OPTION` */
export function resolveHyParViewConfig(partial?: Partial<HyParViewConfig>): HyParViewConfig {
  return HYPARVIEW_OPTIONS.resolve(partial);
}

/**
 * With views of size k, k + 1 nodes can fill their views with each other. That happens most often
 * among 2k + 2 nodes: in one of 550 random overlays for k = 3, one of 500,000 for 4, and one of six
 * billion for 5.
 */
const MIN_NODE_ACTIVE_SIZE = 5;

/** Like `resolveHyParViewConfig`, but refuses views that can split. @throws HearsayError `ERR_OPTION` */
export function resolveNodeHyParView(partial: Partial<HyParViewConfig>): HyParViewConfig {
  const config = resolveHyParViewConfig(partial);
  if (config.activeSize >= MIN_NODE_ACTIVE_SIZE) return config;
  const expected = `at least ${MIN_NODE_ACTIVE_SIZE}, because an overlay with fewer links can split`;
  throw optionError("hyparview.activeSize", expected, config.activeSize);
}

/** The name of the tenant, which is also the name of the overlay in signals. */
export const HYPARVIEW = "hyparview";

/**
 * The options that `createGossip` uses, because a gossip node has no membership protocol to detect
 * failures.
 */
export const GOSSIP_HYPARVIEW: Partial<HyParViewConfig> = { keepAliveMs: 2000, swapMs: 600_000 };
