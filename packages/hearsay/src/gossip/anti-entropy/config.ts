/**
 * Options of anti-entropy.
 * @module
 */
import { DAY_MS, option, optionError, optionTable, SECOND_MS } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";

export interface AntiEntropyConfig {
  /**
   * Milliseconds between anti-entropy rounds. In each round, a node compares its stores with one
   * peer.
   * @default 1000
   */
  readonly intervalMs: number;
  /**
   * The number of peers to which a change is pushed immediately, if the protocol runs without a
   * directory of replicas. `Infinity` pushes to all peers. With 0, changes spread only through
   * anti-entropy rounds.
   * @default 3
   */
  readonly newsFanout: number;
  /**
   * The number of hops over which peers forward a pushed change that is new to them. With 0, only
   * the origin sends the change.
   * @default 8
   */
  readonly newsHops: number;
  /**
   * The maximum number of stores on a node. Opening another store fails with `ERR_QUEUE_FULL`.
   * `createNode` sets it to 16,384.
   * @default 1024
   */
  readonly maxStores: number;
  /**
   * The number of stores compared in one round. If there are more stores, the rounds rotate through
   * them. Stores with named `replicas` are compared in every round.
   * @default 64
   */
  readonly storesPerRound: number;
  /**
   * The maximum size of a message in bytes, including messages on streams. A larger message is not
   * sent, and receiving a larger message closes the stream (`tooLarge`).
   * @default 262144
   */
  readonly maxWordsBytes: number;
  /**
   * The maximum number of rows that this node sends in one message of a comparison. A lower value
   * blocks the event loop for less time. Late in the first copy of a large map, a message has four
   * times as many rows, up to 1,024.
   * @default 256
   */
  readonly maxWordsRows: number;
  /**
   * The maximum size of a packet in bytes. Larger messages use a connection.
   * @default 1200
   */
  readonly packetBytes: number;
  /**
   * The maximum number of bytes that a node sends in one round. The remaining data is sent in the
   * next round (`overBudget`).
   * @default 32 MiB
   */
  readonly maxRoundBytes: number;
  /**
   * The maximum number of datagrams and summaries answered in one round. Further messages are
   * ignored (`tooManyAnswers`). Comparisons on connections are limited by `maxRoundBytes`.
   * `createNode` sets it to 16,384.
   * @default 1024
   */
  readonly maxAnswers: number;
  /**
   * The maximum length of a chain of messages and answers in one comparison. Further messages are
   * ignored (`talkTooLong`).
   * @default 32768
   */
  readonly maxSteps: number;
  /**
   * The maximum number of concurrent outgoing streams, and separately of incoming streams. Further
   * streams are not opened (`tooManyTalks`).
   * @default 16
   */
  readonly maxStreams: number;
}

/**
 * The options of anti-entropy, with their defaults. A node compares with one peer per round (Demers
 * et al. 1987), so the interval bounds the idle traffic. The default fanout is that of memberlist,
 * and eight hops reach thousands of nodes. A message holds four of the largest values, and a packet
 * fits in IPv6's minimum MTU of 1,280 bytes. A node merges 256 rows in a few milliseconds, and one
 * comparison can copy at least four million rows. The other limits bound the work that one peer can
 * cause.
 */
export const ANTI_ENTROPY_OPTIONS: OptionTable<AntiEntropyConfig> = optionTable<AntiEntropyConfig>(
  {
    intervalMs: option.integer(1, DAY_MS, SECOND_MS),
    newsFanout: option.rule(`a whole number in 0..${1 << 20}, or Infinity`, isFanout, 3),
    newsHops: option.integer(0, 64, 8),
    maxStores: option.integer(1, 1 << 20, 1024),
    storesPerRound: option.integer(1, 65_536, 64),
    maxWordsBytes: option.integer(1024, 16 << 20, 256 << 10),
    maxWordsRows: option.integer(64, 16 << 20, 256),
    packetBytes: option.integer(128, 65_000, 1200),
    maxRoundBytes: option.integer(1024, Number.MAX_SAFE_INTEGER, 32 << 20),
    maxAnswers: option.integer(1, 1 << 20, 1024),
    maxSteps: option.integer(2, 65_535, 32_768),
    maxStreams: option.integer(1, 4096, 16),
  },
  {
    check({ packetBytes, maxWordsBytes }) {
      if (packetBytes <= maxWordsBytes) return;
      throw optionError("packetBytes", "no more than maxWordsBytes", packetBytes);
    },
  },
);

/** The defaults of `AntiEntropyConfig`. */
export const ANTI_ENTROPY_DEFAULTS: AntiEntropyConfig = ANTI_ENTROPY_OPTIONS.defaults;

/** @throws HearsayError `ERR_OPTION` */
export function resolveAntiEntropyConfig(partial?: Partial<AntiEntropyConfig>): AntiEntropyConfig {
  return ANTI_ENTROPY_OPTIONS.resolve(partial);
}

function isFanout(value: unknown): boolean {
  if (typeof value !== "number") return false;
  return value === Infinity || (Number.isInteger(value) && value >= 0 && value <= 1 << 20);
}
