/**
 * The wire format of push-sum, whose messages are sent as datagrams.
 *
 *     08 77 01 [name, epoch, cycle, sum, weight]    half    half of the sender's sum and weight
 *
 * @module
 */
import { channelMessage, uint32 } from "../../../../hearsay/src/core/codec/index.ts";
import { registeredChannel } from "../../../../hearsay/src/core/kernel/index.ts";
import type { Channel, Message, MessageType } from "../../../../hearsay/src/core/kernel/index.ts";
import { LARGEST_VALUE } from "../../../../hearsay/src/gossip/aggregation/protocol/limits.ts";
import {
  CYCLE_FIELD,
  AGGREGATE_FIELD,
  VALUE_FIELD,
  floatWithin,
} from "../../../../hearsay/src/gossip/aggregation/protocol/wire.ts";

/** The channel of push-sum. */
export const PUSH_SUM_CHANNEL: Channel = registeredChannel("pushSum");

/** Half of a node's sum and weight. */
export interface Half extends Message {
  readonly type: "half";
  readonly aggregate: string;
  readonly epoch: number;
  readonly cycle: number;
  readonly sum: number;
  readonly weight: number;
}

/** The messages of push-sum. */
export const PUSH_SUM_MESSAGES: readonly MessageType<Half>[] = [
  channelMessage<Half>(PUSH_SUM_CHANNEL, 1, "half", {
    aggregate: AGGREGATE_FIELD,
    epoch: uint32(),
    cycle: CYCLE_FIELD,
    sum: VALUE_FIELD,
    // Negative weights are rejected, because they could change an estimate to any value.
    weight: floatWithin(0, LARGEST_VALUE),
  }),
];
