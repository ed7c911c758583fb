/**
 * The options of a topic. They belong to the topic, not to the node: a library that is given a node can ask for what it needs.
 * @module
 */
import { MAX_TOPIC_BYTES } from "../../broadcast/index.ts";
import { utf8Size } from "../../codec/index.ts";
import { checkInteger, checkNames, HearsayError, optionError } from "../../kernel/index.ts";
import { checkDelivery } from "./delivery-options.ts";
import type { Delivery } from "./delivery-options.ts";
import { jsonEncoding } from "./topic-encoding.ts";
import type { TopicEncoding } from "./topic-encoding.ts";

export interface TopicOptions<T> {
  /**
   * How messages of this node travel; subscribers need no setting. `tree`: to the subscribers, with
   * repair. `flood`: to all connected nodes, with a copy on each link. `rumor`: to nearly all, in
   * datagrams. `mail`: one datagram to each member. @default "tree"
   */
  readonly delivery?: Delivery;
  /** Two functions between a value and its bytes; the same on every node. @default JSON */
  readonly encoding?: TopicEncoding<T>;
  /**
   * `sender`: messages that a node published by the tree arrive here in the order in which it
   * published them, also beside nodes of 9fb040c. Without those they always do. @default the node's option `topics.order`, which is "none"
   */
  readonly order?: "none" | "sender";
  /**
   * Whether subscribers also get messages that were published before the topic was opened here, if
   * living publishers or subscribers still have them. With `false`, a restarted node does not deliver old messages again.
   * @default true
   */
  readonly history?: boolean;
  /**
   * Ms for which other nodes wait for an announced message of this node before they request it.
   * With less, lost messages arrive earlier, and more messages are sent twice. Range 1..600,000.
   * @default the node's option `topics.plumtree.graftAfterMs`, which is 250
   */
  readonly askAfterMs?: number;
}

export interface ResolvedTopicOptions<T> {
  readonly delivery: Delivery;
  readonly encoding: TopicEncoding<T>;
  readonly order: "none" | "sender";
  readonly history: boolean;
  readonly askAfterMs: number | undefined;
}

const NAMES: Readonly<Record<keyof TopicOptions<unknown>, true>> = {
  delivery: true,
  encoding: true,
  order: true,
  history: true,
  askAfterMs: true,
};

/** @throws HearsayError `ERR_OPTION` */
export function resolveTopicOptions<T>(
  options: TopicOptions<T>,
  nodeOrder: "none" | "sender",
): ResolvedTopicOptions<T> {
  checkNames(options, NAMES, "topic");
  const { delivery = "tree", encoding = jsonEncoding<T>(), order = nodeOrder } = options;
  const { history = true, askAfterMs } = options;
  if (typeof encoding?.encode !== "function" || typeof encoding.decode !== "function") {
    throw optionError("encoding", "an object with functions encode and decode", encoding);
  }
  if (order !== "none" && order !== "sender") throw optionError("order", "none or sender", order);
  if (typeof history !== "boolean") throw optionError("history", "true or false", history);
  if (askAfterMs !== undefined) checkInteger("askAfterMs", askAfterMs, 1, 600_000);
  return { delivery: checkDelivery(delivery), encoding, order, history, askAfterMs };
}

/**
 * An open topic already has its options. Open it again without them, or with the same ones.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkSameOptions<T>(
  topic: string,
  open: ResolvedTopicOptions<T>,
  asked: TopicOptions<T>,
): void {
  checkNames(asked, NAMES, "topic");
  for (const option of Object.keys(NAMES) as (keyof TopicOptions<T>)[]) {
    if (asked[option] === undefined || asked[option] === open[option]) continue;
    const shown = (value: unknown): string => (typeof value === "object" ? "another" : `${value}`);
    const message =
      `topic ${topic} is open already with another ${option}: ` +
      `use the same, or a topic with another name`;
    throw new HearsayError("ERR_OPTION", message, {
      option,
      expected: shown(open[option]),
      received: shown(asked[option]),
    });
  }
}

/** @throws HearsayError `ERR_OPTION` */
export function checkTopicName(name: unknown): void {
  const expected = `text of 1 to ${MAX_TOPIC_BYTES} bytes`;
  if (typeof name !== "string" || name === "") throw optionError("topic", expected, name);
  if (utf8Size(name) > MAX_TOPIC_BYTES) throw optionError("topic", expected, name);
}
