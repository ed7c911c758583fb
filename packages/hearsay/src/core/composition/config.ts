/**
 * Options of the composition: what a node spends on packets, queues and streams.
 * @module
 */
import { checkInteger, checkNames, DAY_MS, HOUR_MS, MINUTE_MS, option } from "../kernel/index.ts";
import { optionTable, SECOND_MS } from "../kernel/index.ts";
import type { OptionTable, QueueLimits } from "../kernel/index.ts";

export interface CompositionConfig {
  /**
   * Bytes of the largest datagram, with label and encryption. 1400 passes every Ethernet path;
   * memberlist calls it UDPBufferSize. Larger broadcasts and datagrams are refused with
   * `ERR_MESSAGE_TOO_LARGE`. @default 1400
   */
  readonly packetBytes: number;
  /**
   * Whether packets use links only, because the network lets no datagrams through. Nodes announce
   * this with the letter `z`. The defaults for links and streams are higher then. @default false
   */
  readonly streamsOnly: boolean;
  /**
   * Limits of each protocol's gossip queue, unless it has its own. @default 4096 messages, 1 MiB
   */
  readonly queue: QueueLimits;
  /** Ms of silence after which a stream ends. @default 10000 */
  readonly streamTimeoutMs: number;
  /** Ms after which a stream ends that is not a link, also if it is busy. @default 120000 */
  readonly streamLifeMs: number;
  /** Streams opened by others, without links. More are closed (`tooManyStreams`). @default 128, or 1024 with `streamsOnly` */
  readonly maxAcceptedStreams: number;
  /** Streams opened from one IP address, without links. More are closed (`tooManyOfOneSource`). @default 96, or 768 with `streamsOnly` */
  readonly maxAcceptedPerSource: number;
  /** Links, also those being opened. More are closed (`tooManyLinks`). @default 1024 */
  readonly maxLinks: number;
  /** Bytes of the largest message on a link. Larger ones are dropped (`frameTooLarge`). @default 1 MiB */
  readonly maxFrameBytes: number;
  /** Bytes of a link that are not sent yet. Further messages are dropped (`linkBacklogFull`). @default 4 MiB */
  readonly maxLinkBacklogBytes: number;
}

// `maxMessages` is Serf's `MaxQueueDepth`.
const QUEUE: QueueLimits = { maxMessages: 4096, maxBytes: 1 << 20 };

export const COMPOSITION_OPTIONS: OptionTable<CompositionConfig> = optionTable<CompositionConfig>(
  {
    // memberlist's `UDPBufferSize`.
    packetBytes: option.integer(256, 65_507, 1400),
    streamsOnly: option.boolean<boolean>(false),
    queue: option.rule(
      "an object with maxMessages and maxBytes",
      (value) => typeof value === "object" && value !== null,
      QUEUE,
    ),
    // memberlist's `TCPTimeout`.
    streamTimeoutMs: option.integer(1, HOUR_MS, 10 * SECOND_MS),
    streamLifeMs: option.integer(1, DAY_MS, 2 * MINUTE_MS),
    // memberlist's `maxPushPullRequests`. One source may take three quarters of them.
    maxAcceptedStreams: option.integer(1, 65_536, 128),
    maxAcceptedPerSource: option.integer(1, 65_536, 96),
    maxLinks: option.integer(0, 65_536, 1024),
    maxFrameBytes: option.integer(1024, 1 << 28, 1 << 20),
    maxLinkBacklogBytes: option.integer(1024, 1 << 30, 4 << 20),
  },
  {
    check({ packetBytes, queue, maxFrameBytes, maxLinkBacklogBytes }) {
      checkNames(queue, QUEUE, "queue");
      checkInteger("queue.maxMessages", queue.maxMessages, 1, 1 << 20);
      checkInteger("queue.maxBytes", queue.maxBytes, packetBytes, 1 << 30);
      checkInteger("maxLinkBacklogBytes", maxLinkBacklogBytes, maxFrameBytes, 1 << 30);
    },
  },
);

/**
 * Fills defaults and checks every rule.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveCompositionConfig(
  partial: Partial<CompositionConfig> = {},
): CompositionConfig {
  if (partial.streamsOnly !== true) return COMPOSITION_OPTIONS.resolve(partial);
  // Eight times as many streams, because the node has a link to every peer that it contacts.
  const { maxAcceptedStreams = 1024, maxAcceptedPerSource = 768 } = partial;
  return COMPOSITION_OPTIONS.resolve({ ...partial, maxAcceptedStreams, maxAcceptedPerSource });
}
