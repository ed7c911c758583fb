/**
 * The options of a topic. They are set per topic, so that a library that is given a node can choose
 * its own options.
 * @module
 */
import { MAX_TOPIC_BYTES } from "../../broadcast/index.ts";
import { utf8Size } from "../../../core/codec/index.ts";
import {
  checkNames,
  HearsayError,
  option,
  optionError,
  callOptionTable,
  checkOptions,
} from "../../../core/kernel/index.ts";
import { isSameEncoding } from "../../../runtime/schemas/schema-encoding.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";
import { jsonEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import type { TopicEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import type { Pace } from "../protocol/pace.ts";

/** Options of `node.topic`. */
export interface TopicOptions<T> {
  /**
   * How the messages that this node publishes are delivered; subscribers need no setting. `tree`
   * sends only to the subscribers, and retransmits lost messages. `flood` sends a copy over every
   * link to all connected nodes. `rumor` gossips over UDP to nearly all nodes. `mail` sends one UDP
   * packet to each member.
   * @default "tree"
   */
  readonly delivery?: Delivery;
  /**
   * Functions that convert a value to bytes and back. Use the same encoding on every node.
   * @default JSON
   */
  readonly encoding?: TopicEncoding<T>;
  /**
   * Whether subscribers also receive messages that were published before this node opened the
   * topic, as far as live publishers or subscribers still have them. With `false`, a restarted node
   * does not deliver old messages again.
   * @default true
   */
  readonly history?: boolean;
  /**
   * Milliseconds that other nodes wait for an announced message from this node before they request
   * it. A lower value recovers lost messages sooner, but sends more duplicates.
   * @default the node's option `topics.plumtree.graftAfterMs`, which is 250
   */
  readonly askAfterMs?: number;
  /**
   * The subscriber whose speed this node's `publish()` follows. With `slowest`, no responsive reader
   * misses a message. With `fastest`, a slow subscriber delays nobody, and is told what it missed.
   * `fastest` needs the delivery `tree`.
   * @default "slowest"
   */
  readonly pace?: Pace;
}

export interface ResolvedTopicOptions<T> {
  readonly delivery: Delivery;
  readonly encoding: TopicEncoding<T>;
  readonly history: boolean;
  readonly askAfterMs: number | undefined;
  readonly pace: Pace;
}

function isEncoding(value: unknown): boolean {
  const { encode, decode } = (value ?? {}) as Partial<TopicEncoding<unknown>>;
  return typeof encode === "function" && typeof decode === "function";
}

export const TOPIC_OPTIONS: OptionTable<ResolvedTopicOptions<unknown>> = callOptionTable<
  ResolvedTopicOptions<unknown>
>(
  {
    delivery: option.oneOf(["tree", "flood", "rumor", "mail"], "tree"),
    encoding: option.rule("an object with functions encode and decode", isEncoding, jsonEncoding()),
    history: option.boolean(true),
    askAfterMs: option.integer(1, 600_000, undefined),
    pace: option.oneOf(["slowest", "fastest"], "slowest"),
  },
  { group: "topic" },
);

/** @throws HearsayError `ERR_OPTION` */
export function resolveTopicOptions<T>(options: TopicOptions<T>): ResolvedTopicOptions<T> {
  const resolved = TOPIC_OPTIONS.resolve({ ...checkOptions(options) }) as ResolvedTopicOptions<T>;
  const { pace, delivery } = resolved;
  if (pace === "fastest" && delivery !== "tree") {
    throw optionError("pace", `"slowest" if the delivery is "${delivery}"`, pace);
  }
  return resolved;
}

/**
 * Checks the options with which an already open topic is opened again. Each option must be omitted,
 * or equal to the topic's current option.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkSameOptions<T>(
  topic: string,
  open: ResolvedTopicOptions<T>,
  asked: TopicOptions<T>,
): void {
  checkNames(asked, TOPIC_OPTIONS.rows, "topic");
  for (const name of Object.keys(TOPIC_OPTIONS.rows) as (keyof TopicOptions<T>)[]) {
    if (asked[name] === undefined || asked[name] === open[name]) continue;
    if (name === "encoding" && isSameEncoding(asked.encoding, open.encoding)) continue;
    const shown = (value: unknown): string => (typeof value === "object" ? "another" : `${value}`);
    const message =
      `topic ${topic} is already open with a different ${name}: ` +
      `use the same options, or another topic name`;
    throw new HearsayError("ERR_OPTION", message, {
      option: name,
      expected: shown(open[name]),
      received: shown(asked[name]),
    });
  }
}

/** @throws HearsayError `ERR_OPTION` */
export function checkTopicName(name: unknown): void {
  const expected = `a string of 1 to ${MAX_TOPIC_BYTES} bytes`;
  if (typeof name !== "string" || name === "") throw optionError("topic", expected, name);
  if (!name.isWellFormed()) throw optionError("topic", "a string without lone surrogates", name);
  if (utf8Size(name) > MAX_TOPIC_BYTES) throw optionError("topic", expected, name);
}

/**
 * The protocol that delivers a topic's messages, which determines the guarantees; see
 * docs/topics.md.
 */
export type Delivery = "tree" | "flood" | "rumor" | "mail";
