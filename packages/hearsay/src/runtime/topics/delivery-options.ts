/**
 * Options of the protocols that carry a node's topics.
 * @module
 */
import {
  resolveMailConfig,
  resolveOrderOptions,
  resolvePlumtreeConfig,
  resolveRepairConfig,
  resolveRumorConfig,
} from "../../broadcast/index.ts";
import type {
  MailConfig,
  OrderOptions,
  PlumtreeConfig,
  RepairOptions,
  RumorConfig,
} from "../../broadcast/index.ts";
import { optionError } from "../../kernel/index.ts";
import {
  HYPARVIEW,
  RANDOM_LINKS,
  resolveHyParViewConfig,
  resolveRandomLinksConfig,
} from "../../overlay/index.ts";
import type { HyParViewConfig, RandomLinksConfig } from "../../overlay/index.ts";
import type { PubSubConfig } from "../../pubsub/index.ts";

/** How a topic's publications travel, which decides the guarantees: see docs/topics.md. */
export type Delivery = "tree" | "flood" | "rumor" | "mail";

/** Options of all topics of a node. */
export interface TopicsOptions {
  /**
   * Which links carry floods, and all messages beside nodes of 9fb040c; the same on every node. `randomLinks`: a few links to random members,
   * none while no node uses a topic. `hyparview`: partial views, for thousands of nodes. @default
   * "randomLinks"
   */
  readonly overlay?: "randomLinks" | "hyparview";
  /** Options of the overlay `randomLinks`. */
  readonly randomLinks?: Partial<RandomLinksConfig>;
  /** Options of the overlay `hyparview`. */
  readonly hyparview?: Partial<HyParViewConfig>;
  /** Options of the delivery `tree`. Without nodes of 9fb040c, only `announceEveryMs` and `graftAfterMs` count. */
  readonly plumtree?: Partial<PlumtreeConfig>;
  /**
   * Default of the option `order` of topics, which matters beside nodes of 9fb040c. With `sender`, messages of one node arrive in the
   * order in which it published them. A missing message delays later ones for at most ten seconds;
   * then the event `skipped` reports it. @default "none"
   */
  readonly order?: "none" | "sender";
  /** Options of `order: "sender"`. */
  readonly ordered?: Omit<OrderOptions, "topics">;
  /**
   * How messages that the tree has missed are found and repaired. Without nodes of 9fb040c, only `maxCount` and `maxBytes` count,
   * and the default of `maxCount` is 16,384.
   */
  readonly repair?: Omit<RepairOptions, "sampler" | "overlay">;
  /** Options of the delivery `rumor`. */
  readonly rumor?: Partial<RumorConfig>;
  /** Options of the delivery `mail`. */
  readonly mail?: Partial<MailConfig>;
}

/**
 * A node's overrides of Plumtree's defaults. Our choices, for links with a delay of milliseconds:
 * announcements are batched, and a graft follows quickly.
 */
export const PLUMTREE_ON_SOCKETS: Partial<PlumtreeConfig> = {
  trees: "each",
  announceEveryMs: 50,
  graftAfterMs: 250,
  graftAgainMs: 200,
  replaceParent: true,
  maxKept: 4096,
};

/**
 * Without swaps, a cluster can stay split into two overlays with full views. Once a minute costs
 * little.
 */
export const SWAPPING: Partial<HyParViewConfig> = { swapMs: 60_000 };

/** The checked options of each protocol. */
export type DeliveryConfigs = Required<Omit<TopicsOptions, "order">> & {
  readonly pubSub: PubSubConfig;
};

/**
 * Messages in the log of streams. Four seconds at 4,000 a second. Beside nodes of 9fb040c it has
 * the 4,096 of their logs.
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
    hyparview: isHyParView ? resolveHyParViewConfig({ ...SWAPPING, ...options.hyparview }) : {},
    randomLinks: isHyParView ? {} : resolveRandomLinksConfig(options.randomLinks ?? {}),
    plumtree,
    repair,
    ordered: resolveOrderOptions({ ...options.ordered }),
    rumor: resolveRumorConfig({ packetBytes, ...options.rumor }),
    mail: resolveMailConfig({ packetBytes, ...options.mail }),
  };
}

const OVERLAYS: ReadonlySet<unknown> = new Set([undefined, RANDOM_LINKS, HYPARVIEW]);

/**
 * Checks what can be checked before a node is made.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkTopics(topics: TopicsOptions | false): TopicsOptions | undefined {
  if (topics === false) return undefined;
  if (typeof topics !== "object" || topics === null) {
    throw optionError("topics", "an object, or false for none", topics);
  }
  if (!OVERLAYS.has(topics.overlay)) {
    throw optionError("topics.overlay", `${RANDOM_LINKS} or ${HYPARVIEW}`, topics.overlay);
  }
  if (topics.order !== undefined && topics.order !== "none" && topics.order !== "sender") {
    throw optionError("topics.order", "none or sender", topics.order);
  }
  return topics;
}

const DELIVERIES: ReadonlySet<unknown> = new Set<Delivery>(["tree", "flood", "rumor", "mail"]);

/** @throws HearsayError `ERR_OPTION` */
export function checkDelivery(delivery: unknown): Delivery {
  if (DELIVERIES.has(delivery)) return delivery as Delivery;
  throw optionError("delivery", "tree, flood, rumor or mail", delivery);
}
