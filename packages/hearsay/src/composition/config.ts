/**
 * Options of the composition: what a node spends on packets, queues and streams.
 * @module
 */
import { checkInteger, checkNames, optionError, withDefaults } from "../kernel/index.ts";
import type { LinksConfig } from "./links.ts";
import type { StreamsConfig } from "./streams.ts";
import type { TransmitQueueLimits } from "./transmit-queue.ts";

export interface CompositionConfig extends StreamsConfig, LinksConfig {
  /**
   * Bytes of the largest datagram, with label and encryption. 1400 passes every Ethernet path;
   * memberlist calls it UDPBufferSize. Larger broadcasts and datagrams are refused with
   * `ERR_MESSAGE_TOO_LARGE`. Range 256..65507. @default 1400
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
  readonly queue: TransmitQueueLimits;
}

// `packetBytes` is memberlist's `UDPBufferSize`, `streamTimeoutMs` its `TCPTimeout`, and
// `maxAcceptedStreams` its `maxPushPullRequests`. `queue.maxMessages` is Serf's `MaxQueueDepth`.
// The rest is our choice: higher limits allow larger bursts, and let peers hold more memory and
// sockets. One source may take three quarters of the accepted streams.
const DEFAULTS: CompositionConfig = {
  packetBytes: 1400,
  streamsOnly: false,
  queue: { maxMessages: 4096, maxBytes: 1 << 20 },
  streamTimeoutMs: 10_000,
  streamLifeMs: 120_000,
  maxAcceptedStreams: 128,
  maxAcceptedPerSource: 96,
  maxLinks: 1024,
  maxFrameBytes: 1 << 20,
  maxLinkBacklogBytes: 4 << 20,
};

/** Eight times as many streams, because the node has a link to every peer that it contacts. */
const STREAMS_ONLY_DEFAULTS: CompositionConfig = {
  ...DEFAULTS,
  maxAcceptedStreams: 1024,
  maxAcceptedPerSource: 768,
};

/**
 * Fills defaults and checks every rule.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveCompositionConfig(
  partial: Partial<CompositionConfig> = {},
): CompositionConfig {
  const defaults = partial.streamsOnly === true ? STREAMS_ONLY_DEFAULTS : DEFAULTS;
  const config = withDefaults(defaults, partial);
  if (typeof config.streamsOnly !== "boolean") {
    throw optionError("streamsOnly", "true or false", config.streamsOnly);
  }
  checkInteger("packetBytes", config.packetBytes, 256, 65_507);
  checkNames(config.queue, DEFAULTS.queue, "queue");
  checkInteger("queue.maxMessages", config.queue.maxMessages, 1, 1 << 20);
  checkInteger("queue.maxBytes", config.queue.maxBytes, config.packetBytes, 1 << 30);
  checkInteger("streamTimeoutMs", config.streamTimeoutMs, 1, 3_600_000);
  checkInteger("streamLifeMs", config.streamLifeMs, 1, 86_400_000);
  checkInteger("maxAcceptedStreams", config.maxAcceptedStreams, 1, 65_536);
  checkInteger("maxAcceptedPerSource", config.maxAcceptedPerSource, 1, 65_536);
  checkInteger("maxLinks", config.maxLinks, 0, 65_536);
  checkInteger("maxFrameBytes", config.maxFrameBytes, 1024, 1 << 28);
  checkInteger("maxLinkBacklogBytes", config.maxLinkBacklogBytes, config.maxFrameBytes, 1 << 30);
  return config;
}
