/**
 * The probes that `contacts.ts` sends, and their replies: datagrams on the channel of their
 * overlay.
 *
 *     08 id e0 [number, sender, target?]             probe
 *     08 id e1 [number, sender, busy, referrals]     probeReply
 *
 * The number is random, so only a node that sees the probe can answer it.
 * @module
 */
import { bool, channelMessage, list, optional, text, uint32 } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES } from "../../core/kernel/index.ts";
import type { Channel, MessageType, Instant, Rng } from "../../core/kernel/index.ts";
import { ZONED_ENTRY } from "./peer-entry.ts";
import type { ZonedEntry } from "./peer-entry.ts";

/**
 * The maximum number of peers that the reply to a probe names. A reply with more peers is invalid
 * (`tooMany`).
 */
const MAX_REFERRALS = 5;

interface ContactProbe {
  readonly type: "probe";
  readonly number: number;
  readonly sender: ZonedEntry;
  /** The name of the node that the sender knows at this address. @default any node may answer */
  readonly target?: string | undefined;
}

export interface ProbeReply {
  readonly type: "probeReply";
  readonly number: number;
  readonly sender: ZonedEntry;
  /** Whether the sender gets so many probes that a newcomer should join through a referral. */
  readonly isBusy: boolean;
  /** A random sample drawn from the sender itself and the nodes that have probed it recently. */
  readonly referrals: readonly ZonedEntry[];
}

export type ContactMessage = ContactProbe | ProbeReply;

export function contactMessages(channel: Channel): readonly MessageType<ContactMessage>[] {
  const fields = { number: uint32(), sender: ZONED_ENTRY };
  return [
    channelMessage<ContactProbe>(
      channel,
      0xe0,
      "probe",
      { ...fields, target: optional(text(MAX_NAME_BYTES)) },
      undefined,
      1,
    ),
    channelMessage<ProbeReply>(channel, 0xe1, "probeReply", {
      ...fields,
      isBusy: bool(),
      referrals: list(ZONED_ENTRY, MAX_REFERRALS),
    }),
  ];
}

/**
 * The maximum number of senders of recent probes that a node remembers. Beyond the limit, the
 * oldest sender is forgotten.
 */
const MAX_VISITORS = 1024;
/**
 * The sender of a probe is forgotten after this time, because it is then too likely to have exited.
 */
const VISITOR_MS = 5000;
/**
 * A contact is busy if it has received `MAX_REFERRALS` probes within this time, which covers the
 * random walks of a join.
 */
const BUSY_MS = 500;

/**
 * Answers probes, and introduces their senders to each other. Nodes that share a contact thus meet
 * even if they are in separate overlays, and the contact does not become a hub.
 */
export class Referrals {
  /** The time of the latest probe. @internal */
  probedAt: number = -Infinity;
  readonly #self: ZonedEntry;
  /** The senders of recent probes, ordered from the oldest to the newest probe. */
  private readonly visitors: { readonly entry: ZonedEntry; readonly at: Instant }[] = [];

  constructor({ name, address, zone }: ZonedEntry) {
    this.#self = { name, address, zone };
  }

  answer({ number, sender, target }: ContactProbe, now: Instant, rng: Rng): ProbeReply {
    this.probedAt = now;
    const { visitors } = this;
    while (now - (visitors[0]?.at ?? now) > VISITOR_MS) visitors.shift();
    const referrals = new Set<ZonedEntry>();
    for (let i = 0; i < MAX_REFERRALS; i++) {
      const entry = visitors[rng.below(visitors.length + 1)]?.entry ?? this.#self;
      if (entry.address !== sender.address) referrals.add(entry);
    }
    const isBusy = now - (visitors.at(-MAX_REFERRALS)?.at ?? -Infinity) < BUSY_MS;
    // Do not remember the sender of a probe that was meant for an earlier node at this address,
    // because the sender may belong to an unrelated overlay.
    const isVisitor = target === undefined || target === this.#self.name;
    if (isVisitor && visitors.push({ entry: sender, at: now }) > MAX_VISITORS) visitors.shift();
    return { type: "probeReply", number, sender: this.#self, isBusy, referrals: [...referrals] };
  }
}
