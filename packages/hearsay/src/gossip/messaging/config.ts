/**
 * Options of user messages.
 * @module
 */
import { checkInteger, option, optionTable } from "../../core/kernel/index.ts";
import type { OptionTable, QueueLimits } from "../../core/kernel/index.ts";
import { MAX_USER_MESSAGE_BYTES } from "./wire.ts";

export interface MessagingConfig {
  /**
   * The maximum size of a datagram message in bytes, including its header. It equals `packetBytes`
   * minus 16.
   * @default 1384
   */
  readonly datagramBytes: number;
  /**
   * The maximum size of a reliable message in bytes, up to 20 MiB as in memberlist. A larger
   * message is rejected with `ERR_MESSAGE_TOO_LARGE` when it is sent, or as `tooLarge` when it is
   * received.
   * @default 1 MiB
   */
  readonly reliableBytes: number;
  /**
   * Each node sends a broadcast `retransmitMult * ceil(log10(n + 1))` times, where n is the number
   * of members.
   * @default 4
   */
  readonly retransmitMult: number;
  /**
   * The maximum number of outgoing reliable messages in flight. Further messages are rejected with
   * `ERR_QUEUE_FULL`.
   * @default 64
   */
  readonly maxReliableSends: number;
  /**
   * The maximum total bytes of outgoing reliable messages in flight. Further messages are rejected
   * with `ERR_QUEUE_FULL`.
   * @default 16 MiB, or `reliableBytes` if that is more
   */
  readonly maxOutboundBytes: number;
  /**
   * The maximum total bytes of incoming reliable messages in flight. A message that exceeds the
   * limit is aborted (`receiverFull`), and its sender is notified.
   * @default 16 MiB, or `reliableBytes` if that is more
   */
  readonly maxInboundBytes: number;
  /**
   * The limits of the broadcast queue, which also holds the broadcasts that this node forwards.
   * @default the composition's `queue`
   */
  readonly broadcastQueue: QueueLimits | undefined;
  /**
   * The maximum number of senders whose broadcasts are tracked. At the limit, a sender that has
   * been silent for a minute is replaced (`originGivenUp`); otherwise, broadcasts from new senders
   * are dropped (`tooManyOrigins`).
   * @default 4096
   */
  readonly maxOrigins: number;
}

const BUFFER_BYTES = 16 << 20;

export const MESSAGING_OPTIONS: OptionTable<MessagingConfig> = optionTable<MessagingConfig>(
  {
    // The default is memberlist's `UDPBufferSize` minus 16.
    datagramBytes: option.integer(128, 65_507, 1384),
    reliableBytes: option.integer(1, MAX_USER_MESSAGE_BYTES - 256, 1 << 20),
    // The default is memberlist's `RetransmitMult`.
    retransmitMult: option.integer(1, 32, 4),
    maxReliableSends: option.integer(1, 4096, 64),
    maxOutboundBytes: option.integer(1, 1 << 30, BUFFER_BYTES),
    maxInboundBytes: option.integer(1, 1 << 30, BUFFER_BYTES),
    broadcastQueue: option.rule<QueueLimits | undefined>(
      "an object with maxMessages and maxBytes",
      (value) => typeof value === "object" && value !== null,
      undefined,
    ),
    maxOrigins: option.integer(1, 1 << 20, 4096),
  },
  {
    check({ datagramBytes, reliableBytes, broadcastQueue: queue, ...config }) {
      checkInteger("maxOutboundBytes", config.maxOutboundBytes, reliableBytes, 1 << 30);
      checkInteger("maxInboundBytes", config.maxInboundBytes, reliableBytes, 1 << 30);
      if (queue === undefined) return;
      checkInteger("broadcastQueue.maxMessages", queue.maxMessages, 1, 1 << 20);
      checkInteger("broadcastQueue.maxBytes", queue.maxBytes, datagramBytes, 1 << 30);
    },
  },
);

/**
 * Fills in the defaults and validates the options.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveMessagingConfig(partial: Partial<MessagingConfig> = {}): MessagingConfig {
  const bytes = Math.max(BUFFER_BYTES, partial.reliableBytes ?? 0);
  const { maxOutboundBytes = bytes, maxInboundBytes = bytes } = partial;
  return MESSAGING_OPTIONS.resolve({ ...partial, maxOutboundBytes, maxInboundBytes });
}
