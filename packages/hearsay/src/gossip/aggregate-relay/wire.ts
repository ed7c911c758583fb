/**
 * The messages of `AggregateRelay`. They travel in datagrams, inside the envelope of `NamedSenders`.
 *
 *     08 63 e2 sender · 08 67 01 to 04                  as in aggregation/protocol/wire.ts
 *     08 63 e2 sender · 08 63 30 [aggregate]            wake       the aggregate has begun to run
 *     08 63 e2 sender · 08 63 31 [[name, address]]      referral   the sender's previous requester
 * @module
 */
import { channelMessage, text } from "../../core/codec/index.ts";
import { registeredChannel, wiring } from "../../core/kernel/index.ts";
import type { Channel, Tenant, TenantWire } from "../../core/kernel/index.ts";
import { AVERAGING_MESSAGES, MAX_AGGREGATE_NAME } from "../aggregation/protocol/index.ts";
import type { AveragingMessage } from "../aggregation/protocol/index.ts";
import type { AddressedOptions } from "../broadcast/addressed.ts";
import { Addressed, NamedSenders } from "../broadcast/index.ts";
import { PEER_ENTRY } from "../overlay/peer-entry.ts";
import type { PeerEntry } from "../overlay/peer-entry.ts";

/** No letter is free, so gossip nodes use that of a baseline that needs a member list. */
const AGGREGATE_CHANNEL: Channel = registeredChannel("coordinated");

interface Wake {
  readonly type: "wake";
  readonly aggregate: string;
}

interface Referral {
  readonly type: "referral";
  readonly peer: PeerEntry;
}

export type AggregateMessage = AveragingMessage | Wake | Referral;

export const AGGREGATE_WIRE: TenantWire<AggregateMessage> = {
  channel: AGGREGATE_CHANNEL,
  messages: [
    ...AVERAGING_MESSAGES,
    channelMessage<Wake>(AGGREGATE_CHANNEL, 0x30, "wake", { aggregate: text(MAX_AGGREGATE_NAME) }),
    channelMessage<Referral>(AGGREGATE_CHANNEL, 0x31, "referral", { peer: PEER_ENTRY }),
  ],
};

/**
 * Names the sender and the receiver of the relay's datagrams. The result claims only the envelopes,
 * because a program can run `Averaging` among its own tenants.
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
