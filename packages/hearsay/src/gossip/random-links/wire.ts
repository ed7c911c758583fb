/**
 * The wire format of random links. Its messages travel only on links.
 *
 *     08 6b 01 [priority]   neighbour    a request, with low or high priority
 *     08 6b 02 []           accepted
 *     08 6b 03 []           refused
 *     08 6b 04 []           disconnect   the sender drops the link
 * @module
 */
import { channelMessage, uint8 } from "../../core/codec/index.ts";
import type { WireMessage } from "../../core/codec/index.ts";
import { registeredChannel } from "../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../core/kernel/index.ts";

export const RANDOM_LINKS_CHANNEL: Channel = registeredChannel("randomLinks");

/**
 * The priority of a request. A node without any neighbour uses `high`, which must not be refused.
 */
export const WANT = { low: 0, high: 1 } as const;

export interface LinkRequest {
  readonly type: "neighbour";
  readonly priority: number;
}

export interface LinkAnswer {
  readonly type: "accepted" | "refused" | "disconnect";
}

export type RandomLinksMessage = LinkRequest | LinkAnswer;

function bare(kind: number, type: LinkAnswer["type"]): WireMessage<LinkAnswer> {
  return channelMessage<LinkAnswer>(RANDOM_LINKS_CHANNEL, kind, type, {});
}

export const RANDOM_LINKS_MESSAGES: readonly MessageType<RandomLinksMessage>[] = [
  channelMessage<LinkRequest>(RANDOM_LINKS_CHANNEL, 1, "neighbour", { priority: uint8() }),
  bare(2, "accepted"),
  bare(3, "refused"),
  bare(4, "disconnect"),
];
