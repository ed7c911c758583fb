/**
 * Options of user messages.
 * @module
 */
import { checkInteger, withDefaults } from "../kernel/index.ts";
import type { QueueLimits } from "../kernel/index.ts";
import { MAX_USER_MESSAGE_BYTES } from "./wire.ts";

export interface MessagingConfig {
  /**
   * Bytes of the largest datagram message with its header: `packetBytes` less 16. Range 128..65507.
   * @default 1384
   */
  readonly datagramBytes: number;
  /**
   * Bytes of the largest reliable message, up to 20 MiB as in memberlist. Larger ones are refused
   * with `ERR_MESSAGE_TOO_LARGE`, or aborted if received (`tooLarge`). @default 1 MiB
   */
  readonly reliableBytes: number;
  /**
   * Each node sends a broadcast `retransmitMult * ceil(log10(n + 1))` times. Range 1..32. @default
   * 4
   */
  readonly retransmitMult: number;
  /** Reliable messages being sent. More are refused with `ERR_QUEUE_FULL`. @default 64 */
  readonly maxReliableSends: number;
  /**
   * Bytes of the reliable messages being sent. More are refused with `ERR_QUEUE_FULL`. @default 16
   * MiB, or `reliableBytes` if that is more
   */
  readonly maxOutboundBytes: number;
  /**
   * Bytes of the reliable messages being received. A message beyond it is aborted (`receiverFull`),
   * and its sender informed. @default 16 MiB, or `reliableBytes` if that is more
   */
  readonly maxInboundBytes: number;
  /**
   * Limits of the queue of broadcasts, own ones and those of others. @default the composition's
   * `queue`
   */
  readonly broadcastQueue: QueueLimits | undefined;
  /**
   * Senders whose broadcasts are remembered. One that was silent for a minute is replaced
   * (`originGivenUp`); otherwise broadcasts of new ones are dropped (`tooManyOrigins`). @default
   * 4096
   */
  readonly maxOrigins: number;
}

// `datagramBytes` is memberlist's `UDPBufferSize` less 16, and `retransmitMult` its
// `RetransmitMult`. The limits are our choice: higher ones allow larger bursts, and take more
// memory.
const DEFAULTS: MessagingConfig = {
  datagramBytes: 1384,
  reliableBytes: 1 << 20,
  retransmitMult: 4,
  maxReliableSends: 64,
  maxOutboundBytes: 16 << 20,
  maxInboundBytes: 16 << 20,
  broadcastQueue: undefined,
  maxOrigins: 4096,
};

/**
 * Fills defaults and checks every rule.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveMessagingConfig(partial: Partial<MessagingConfig> = {}): MessagingConfig {
  const reliableBytes = partial.reliableBytes ?? DEFAULTS.reliableBytes;
  const maxInboundBytes = Math.max(DEFAULTS.maxInboundBytes, reliableBytes);
  const maxOutboundBytes = Math.max(DEFAULTS.maxOutboundBytes, reliableBytes);
  const config = withDefaults({ ...DEFAULTS, maxInboundBytes, maxOutboundBytes }, partial);
  checkInteger("datagramBytes", config.datagramBytes, 128, 65_507);
  checkInteger("reliableBytes", config.reliableBytes, 1, MAX_USER_MESSAGE_BYTES - 256);
  checkInteger("retransmitMult", config.retransmitMult, 1, 32);
  checkInteger("maxReliableSends", config.maxReliableSends, 1, 4096);
  checkInteger("maxOutboundBytes", config.maxOutboundBytes, config.reliableBytes, 1 << 30);
  checkInteger("maxInboundBytes", config.maxInboundBytes, config.reliableBytes, 1 << 30);
  const { broadcastQueue: queue } = config;
  if (queue !== undefined) {
    checkInteger("broadcastQueue.maxMessages", queue.maxMessages, 1, 1 << 20);
    checkInteger("broadcastQueue.maxBytes", queue.maxBytes, config.datagramBytes, 1 << 30);
  }
  checkInteger("maxOrigins", config.maxOrigins, 1, 1 << 20);
  return config;
}
