/**
 * The options of the composition layer, which limit a node's packets, queues and streams.
 * @module
 */
import { checkInteger, checkNames, DAY_MS, HOUR_MS, MINUTE_MS, option } from "../kernel/index.ts";
import { optionTable, SECOND_MS } from "../kernel/index.ts";
import type { OptionTable, QueueLimits } from "../kernel/index.ts";

export interface CompositionConfig {
  /**
   * The maximum size of a datagram in bytes, including label and encryption. 1400 fits every
   * Ethernet path; memberlist calls this option UDPBufferSize. Larger broadcasts and datagrams are
   * rejected with `ERR_MESSAGE_TOO_LARGE`.
   * @default 1400
   */
  readonly packetBytes: number;
  /**
   * Whether all packets are sent over TCP links, for networks that block UDP. Nodes announce this
   * mode with the letter `z`. It raises the default limits for links and streams.
   * @default false
   */
  readonly streamsOnly: boolean;
  /**
   * The limits of each protocol's gossip queue, unless the protocol sets its own limits.
   * @default 4096 messages, 1 MiB
   */
  readonly queue: QueueLimits;
  /** The milliseconds of inactivity after which a stream is closed. @default 10000 */
  readonly streamTimeoutMs: number;
  /**
   * The milliseconds after which a stream other than a link is closed, even if it is active.
   * @default 120000
   */
  readonly streamLifeMs: number;
  /**
   * The maximum number of incoming streams, not counting links. Further streams are closed
   * (`tooManyStreams`).
   * @default 128, or 1024 with `streamsOnly`
   */
  readonly maxAcceptedStreams: number;
  /**
   * The maximum number of incoming streams from one IP address, not counting links. Further streams
   * are closed (`tooManyOfOneSource`).
   * @default 96, or 768 with `streamsOnly`
   */
  readonly maxAcceptedPerSource: number;
  /**
   * The maximum number of links, including links that are being opened. Further links are closed
   * (`tooManyLinks`).
   * @default 1024
   */
  readonly maxLinks: number;
  /**
   * The maximum size of a message on a link, in bytes. Larger messages are dropped
   * (`frameTooLarge`).
   * @default 1 MiB
   */
  readonly maxFrameBytes: number;
  /**
   * The maximum number of unsent bytes on a link. Further messages are dropped (`linkBacklogFull`).
   * @default 4 MiB
   */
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
    // memberlist's `maxPushPullRequests`. One IP address may use three quarters of these streams.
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
 * Validates the options and fills in the defaults.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveCompositionConfig(
  partial: Partial<CompositionConfig> = {},
): CompositionConfig {
  if (partial.streamsOnly !== true) return COMPOSITION_OPTIONS.resolve(partial);
  // Allow eight times as many streams, because the node has a link to every peer that it contacts.
  const { maxAcceptedStreams = 1024, maxAcceptedPerSource = 768 } = partial;
  return COMPOSITION_OPTIONS.resolve({ ...partial, maxAcceptedStreams, maxAcceptedPerSource });
}
