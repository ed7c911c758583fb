/**
 * Options of anti-entropy.
 * @module
 */
import { checkInteger, optionError, withDefaults } from "../kernel/index.ts";

export interface AntiEntropyConfig {
  /**
   * Ms between two rounds. In each, a node compares its stores with one peer. Range 1..86,400,000.
   * @default 1000
   */
  readonly intervalMs: number;
  /**
   * Peers that get a change at once, of those that do not say what they hold: members of 9fb040c and c5a98ea, or all in a machine
   * without a directory. `Infinity` for all. With 0, no replica gets it, and changes are left to comparisons.
   * @default 3
   */
  readonly newsFanout: number;
  /**
   * How often such peers pass on a change that is new to them. With 0, only the origin sends it. Range
   * 0..64. @default 8
   */
  readonly newsHops: number;
  /** Stores of a node. More are refused with `ERR_QUEUE_FULL`. Range 1..1,048,576. @default 1024 */
  readonly maxStores: number;
  /**
   * Stores compared in one round. If there are more, they take turns. Range 1..65,536. @default 64
   */
  readonly storesPerRound: number;
  /**
   * Bytes of one message, also on streams. More are not sent, or end the stream (`tooLarge`). Range
   * 1024..16,777,216. @default 262144
   */
  readonly maxWordsBytes: number;
  /**
   * Rows that this node sends in one message of a comparison. Fewer make turns of the event loop
   * shorter, and need more round trips. Range 64..16,777,216. @default 16777216
   */
  readonly maxWordsRows: number;
  /** Bytes of one packet. Larger messages use a connection. Range 128..65,000. @default 1200 */
  readonly packetBytes: number;
  /**
   * Bytes sent in one round. The rest follows in the next round (`overBudget`). Range 1024 or more.
   * @default 32 MiB
   */
  readonly maxRoundBytes: number;
  /**
   * Messages answered in one round. More are not answered (`tooManyAnswers`). Range 1..1,048,576.
   * @default 1024
   */
  readonly maxAnswers: number;
  /**
   * Messages of one comparison, both sides together. More are not answered (`talkTooLong`). Range
   * 2..65,535. @default 1024
   */
  readonly maxSteps: number;
  /**
   * Streams at the same time: own ones, and as many of others. More are not opened
   * (`tooManyTalks`). Range 1..4096. @default 16
   */
  readonly maxStreams: number;
}

/** The defaults of `AntiEntropyConfig`. */
export const ANTI_ENTROPY_DEFAULTS: AntiEntropyConfig = {
  // A node compares with one peer a round (Demers et al. 1987), so a second bounds the idle
  // traffic. The fanout is that of memberlist, and eight hops reach thousands. A message holds four
  // of the largest values, and a packet fits IPv6's least MTU of 1,280. The other limits bound what
  // one peer can make this node do.
  intervalMs: 1000,
  newsFanout: 3,
  newsHops: 8,
  maxStores: 1024,
  storesPerRound: 64,
  maxWordsBytes: 256 << 10,
  maxWordsRows: 16 << 20,
  packetBytes: 1200,
  maxRoundBytes: 32 << 20,
  maxAnswers: 1024,
  maxSteps: 1024,
  maxStreams: 16,
};

/** @throws HearsayError `ERR_OPTION` */
export function resolveAntiEntropyConfig(
  partial: Partial<AntiEntropyConfig> = {},
): AntiEntropyConfig {
  const config = withDefaults(ANTI_ENTROPY_DEFAULTS, partial);
  checkInteger("intervalMs", config.intervalMs, 1, 86_400_000);
  if (config.newsFanout !== Infinity) checkInteger("newsFanout", config.newsFanout, 0, 1 << 20);
  checkInteger("newsHops", config.newsHops, 0, 64);
  checkInteger("maxStores", config.maxStores, 1, 1 << 20);
  checkInteger("storesPerRound", config.storesPerRound, 1, 65_536);
  checkInteger("packetBytes", config.packetBytes, 128, 65_000);
  checkInteger("maxWordsBytes", config.maxWordsBytes, 1024, 16 << 20);
  checkInteger("maxWordsRows", config.maxWordsRows, 64, 16 << 20);
  checkInteger("maxRoundBytes", config.maxRoundBytes, 1024, Number.MAX_SAFE_INTEGER);
  checkInteger("maxAnswers", config.maxAnswers, 1, 1 << 20);
  checkInteger("maxSteps", config.maxSteps, 2, 65_535);
  checkInteger("maxStreams", config.maxStreams, 1, 4096);
  if (config.packetBytes > config.maxWordsBytes) {
    throw optionError("packetBytes", "no more than maxWordsBytes", config.packetBytes);
  }
  return config;
}
