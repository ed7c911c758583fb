/**
 * The messages of `AggregateRelay`. They are sent in datagrams, inside the envelope of
 * `NamedSenders`.
 *
 *     08 63 e2 sender · 08 67 01 to 04                  as in aggregation/protocol/wire.ts
 *     08 63 e2 sender · 08 63 30 [aggregate]            wake       the aggregate has become active
 *     08 63 e2 sender · 08 63 31 [[name, address]]      referral   the sender's previous requester
 *     08 63 e2 sender · 08 63 31 [[name, address], hops]           a random walk of the named node
 * @module
 */
import { channelMessage, int, optional, text } from "../../core/codec/index.ts";
import { registeredChannel, wiring } from "../../core/kernel/index.ts";
import type { Channel, Tenant, TenantWire } from "../../core/kernel/index.ts";
import { AVERAGING_MESSAGES, MAX_AGGREGATE_NAME } from "../aggregation/protocol/index.ts";
import type { AveragingMessage } from "../aggregation/protocol/index.ts";
import type { AddressedOptions } from "../broadcast/addressed.ts";
import { Addressed, NamedSenders } from "../broadcast/index.ts";
import { PEER_ENTRY } from "../overlay/peer-entry.ts";
import type { PeerEntry } from "../overlay/peer-entry.ts";

/**
 * All channel letters are taken, so gossip nodes reuse the channel of the `coordinated` baseline
 * protocol, which needs a member list.
 */
const AGGREGATE_CHANNEL: Channel = registeredChannel("coordinated");

interface Wake {
  readonly type: "wake";
  readonly aggregate: string;
}

/** The length of a random walk that looks for a partner. A message with more hops is invalid. */
export const WALK_HOPS = 32;

export interface Referral {
  readonly type: "referral";
  readonly peer: PeerEntry;
  /**
   * The remaining hops of a random walk that `peer` started; absent in a plain referral. The value
   * 0 marks the reply to `peer` from the last node of the walk.
   */
  readonly hops?: number | undefined;
}

export type AggregateMessage = AveragingMessage | Wake | Referral;

export const AGGREGATE_WIRE: TenantWire<AggregateMessage> = {
  channel: AGGREGATE_CHANNEL,
  messages: [
    ...AVERAGING_MESSAGES,
    channelMessage<Wake>(AGGREGATE_CHANNEL, 0x30, "wake", { aggregate: text(MAX_AGGREGATE_NAME) }),
    channelMessage<Referral>(
      AGGREGATE_CHANNEL,
      0x31,
      "referral",
      { peer: PEER_ENTRY, hops: optional(int(0, WALK_HOPS)) },
      undefined,
      1,
    ),
  ],
};

/**
 * Wraps the relay so that its datagrams carry the names of the sender and the receiver. The
 * returned tenant registers only the envelope messages, because a program can also run `Averaging`
 * as one of its own tenants.
 */
export function enveloped(relay: Tenant, naming: AddressedOptions): Tenant {
  const named: Tenant = new Addressed(new NamedSenders(relay, naming), naming);
  const messages = named.wire.messages.filter((type) => !relay.wire.messages.includes(type));
  return {
    name: named.name,
    wire: wiring({ ...named.wire, messages }),
    get deadline() {
      return named.deadline;
    },
    isForAnother: (message) => named.isForAnother?.(message) === true,
    handle: (input, now, rng, effects) => named.handle(input, now, rng, effects),
  };
}
