/**
 * Options of the protocols that carry a node's topics.
 * @module
 */
import { resolveMailConfig } from "../../../gossip/direct-mail/index.ts";
import { resolvePlumtreeConfig } from "../../../gossip/plumtree/index.ts";
import { resolveRepairConfig } from "../../../gossip/repair/index.ts";
import { resolveRumorConfig } from "../../../gossip/rumor-mongering/index.ts";
import type { MailConfig } from "../../../gossip/direct-mail/index.ts";
import type { PlumtreeConfig } from "../../../gossip/plumtree/index.ts";
import type { RepairOptions } from "../../../gossip/repair/index.ts";
import type { RumorConfig } from "../../../gossip/rumor-mongering/index.ts";
import {
  MINUTE_MS,
  option,
  optionError,
  optionTable,
  ROUND_TRIP_MS,
} from "../../../core/kernel/index.ts";
import type { OptionRow, OptionTable } from "../../../core/kernel/index.ts";
import { HYPARVIEW, resolveNodeHyParView } from "../../../gossip/hyparview/index.ts";
import { RANDOM_LINKS, resolveRandomLinksConfig } from "../../../gossip/random-links/index.ts";
import type { HyParViewConfig } from "../../../gossip/hyparview/index.ts";
import type { RandomLinksConfig } from "../../../gossip/random-links/index.ts";
import type { PubSubConfig } from "../protocol/index.ts";

/** Options that apply to all topics of a node. */
export interface TopicsOptions {
  /**
   * The overlay network that carries topics with `delivery: "flood"`. `randomLinks` connects to a
   * few random members, and `hyparview` uses partial views that scale to thousands of nodes. No
   * link opens until a node opens such a topic. Use the same overlay on every node.
   * @default "randomLinks"
   */
  readonly overlay?: "randomLinks" | "hyparview";
  /** Options of the `randomLinks` overlay. */
  readonly randomLinks?: Partial<RandomLinksConfig>;
  /** Options of the `hyparview` overlay. */
  readonly hyparview?: Partial<HyParViewConfig>;
  /** Options of `delivery: "tree"`. Only `announceEveryMs` and `graftAfterMs` have an effect. */
  readonly plumtree?: Partial<PlumtreeConfig>;
  /**
   * Limits of the log from which missed messages are retransmitted. Only `maxCount` and `maxBytes`
   * have an effect, and `maxCount` defaults to 16,384.
   */
  readonly repair?: Omit<RepairOptions, "sampler" | "overlay">;
  /** Options of `delivery: "rumor"`. */
  readonly rumor?: Partial<RumorConfig>;
  /** Options of `delivery: "mail"`. */
  readonly mail?: Partial<MailConfig>;
}

/**
 * Declares an option that holds the options of one protocol. The protocol's own table validates the
 * contents later, when the packet size is known.
 */
function nested(): OptionRow<undefined> {
  return option.unchecked("an object", undefined);
}

export const TOPICS_OPTIONS: OptionTable<TopicsOptions> = optionTable<TopicsOptions>(
  {
    overlay: option.oneOf([RANDOM_LINKS, HYPARVIEW], RANDOM_LINKS),
    randomLinks: nested(),
    hyparview: nested(),
    plumtree: nested(),
    repair: nested(),
    rumor: nested(),
    mail: nested(),
  },
  { group: "topics", isQualified: true },
);

/**
 * Plumtree's settings for links with a latency of milliseconds: announcements are batched, and a
 * missing message is requested (grafted) quickly.
 */
export const PLUMTREE_ON_SOCKETS: Partial<PlumtreeConfig> = {
  announceEveryMs: 50,
  graftAfterMs: ROUND_TRIP_MS,
};

/**
 * Enables HyParView's swaps, because without them a cluster can stay split into two overlays whose
 * views are full. One swap per minute is cheap.
 */
export const SWAPPING: Partial<HyParViewConfig> = { swapMs: MINUTE_MS };

/** The validated options of each protocol. */
export type DeliveryConfigs = Required<Omit<TopicsOptions, "plumtree" | "repair">> & {
  readonly pubSub: PubSubConfig;
};

/**
 * The default number of messages in the log that all streams share. This is four seconds of traffic
 * at 4,000 messages per second.
 */
const LOGGED_MESSAGES = 16_384;

/** @throws HearsayError `ERR_OPTION` */
export function deliveryConfigs(options: TopicsOptions, packetBytes: number): DeliveryConfigs {
  const { overlay = RANDOM_LINKS } = options;
  const isHyParView = overlay === HYPARVIEW;
  const plumtree = resolvePlumtreeConfig({ ...PLUMTREE_ON_SOCKETS, ...options.plumtree });
  const repair = resolveRepairConfig({ packetBytes, ...options.repair });
  const { announceEveryMs, graftAfterMs } = plumtree;
  const maxCount = options.repair?.maxCount ?? LOGGED_MESSAGES;
  return {
    pubSub: { announceEveryMs, graftAfterMs, maxCount, maxBytes: repair.maxBytes },
    overlay,
    hyparview: isHyParView ? resolveNodeHyParView({ ...SWAPPING, ...options.hyparview }) : {},
    randomLinks: isHyParView ? {} : resolveRandomLinksConfig(options.randomLinks ?? {}),
    rumor: resolveRumorConfig({ packetBytes, ...options.rumor }),
    mail: resolveMailConfig({ packetBytes, ...options.mail }),
  };
}

/**
 * Validates the parts of the `topics` option that can be validated before a node is created.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkTopics(topics: TopicsOptions | false): TopicsOptions | undefined {
  if (topics === false) return undefined;
  if (typeof topics !== "object" || topics === null) {
    throw optionError("topics", "an object, or false for none", topics);
  }
  TOPICS_OPTIONS.resolve(topics);
  return topics;
}
