/**
 * Sends the payloads of large rumors to the peers that request them, on short-lived links.
 *
 *     08 72 06 [[[origin, epoch, number], …]]                     want   in a datagram
 *     08 72 07 [origin, epoch, number, topic, hops, payload, stamp?, age?]      body   on a link
 *
 * @module
 */
import { channelMessage, list, optional, record, uint32 } from "../../core/codec/index.ts";
import { later, LazyMap } from "../../core/kernel/index.ts";
import type { Instant, MessageType, PeerId, TenantEffects } from "../../core/kernel/index.ts";
import { KeptPublications } from "../broadcast/kept.ts";
import {
  ageSince,
  MAX_HOPS,
  PUBLICATION_FIELDS,
  PUBLICATION_ID_FIELDS,
  STAMP,
} from "../broadcast/publication.ts";
import type { Delivered, Publication, PublicationId, Stamped } from "../broadcast/publication.ts";
import { MAX_RUMORS, RUMOR_CHANNEL } from "./wire.ts";

interface Want {
  readonly type: "want";
  readonly ids: readonly PublicationId[];
}

interface Body extends Publication, Stamped {
  readonly type: "body";
  readonly hops: number;
  /** As in a rumor. */
  readonly ageMs?: number | undefined;
}

export type TransferMessage = Want | Body;

type Effects = TenantEffects<TransferMessage>;

export function transferMessages(): readonly MessageType<TransferMessage>[] {
  const ids = list(record<PublicationId>(PUBLICATION_ID_FIELDS), MAX_RUMORS);
  return [
    channelMessage<Want>(RUMOR_CHANNEL, 6, "want", { ids }),
    channelMessage<Body>(
      RUMOR_CHANNEL,
      7,
      "body",
      { ...PUBLICATION_FIELDS, stamp: STAMP, ageMs: optional(uint32()) },
      undefined,
      2,
    ),
  ];
}

/** Peers that concurrently get large rumors. Further requests are dropped (`tooManyTransfers`). */
const MAX_TRANSFERS = 16;
/** Bytes of large rumors that are kept for requests. Beyond the limit, the oldest is removed. */
const MAX_LARGE_RUMOR_BYTES: number = 16 << 20;
/** Back-pressure: bytes that go to a link before it must drain. */
const WINDOW_BYTES: number = 256 << 10;

export class Transfers {
  private readonly kept: KeptPublications<Body>;
  private readonly queued = new LazyMap<PeerId, PublicationId[]>();

  constructor(maxKept: number) {
    this.kept = new KeptPublications(maxKept, MAX_LARGE_RUMOR_BYTES);
  }

  keep(publication: Delivered & Stamped, now: Instant): void {
    const { origin, epoch, number, topic, hops, payload, stamp, ageMs = 0 } = publication;
    const next = Math.min(hops + 1, MAX_HOPS);
    const body: Body = { type: "body", origin, epoch, number, topic, hops: next, payload, stamp };
    this.kept.add(body, later(now, -ageMs));
  }

  onWant(ids: readonly PublicationId[], peer: PeerId, effects: Effects): void {
    const held = ids.filter((id) => this.kept.get(id) !== undefined);
    if (held.length === 0) return effects.drop("wantOfUnknown");
    const queue = this.queued.get(peer);
    const isFull =
      queue === undefined ? this.queued.size >= MAX_TRANSFERS : queue.length >= MAX_RUMORS;
    if (isFull) return effects.drop("tooManyTransfers");
    if (queue !== undefined) return void queue.push(...held);
    this.queued.set(peer, held);
    effects.link(peer);
  }

  /** The link is up, or has drained. */
  sendQueued(peer: PeerId, now: Instant, effects: Effects): void {
    const queue = this.queued.get(peer);
    if (queue === undefined) return;
    for (let bytes = 0; bytes < WINDOW_BYTES && queue.length > 0;) {
      const kept = this.kept.get(queue.shift() as PublicationId);
      if (kept === undefined) continue;
      const { publication: body, since } = kept;
      const ageMs = body.stamp === undefined ? undefined : ageSince(since, now);
      effects.sendLinked(peer, { ...body, ageMs });
      bytes += body.payload?.length ?? 0;
    }
    if (queue.length > 0) return effects.awaitLink(peer);
    this.queued.delete(peer);
    effects.unlink(peer);
  }

  /** The peer asks again when it next receives the rumor. */
  linkDown(peer: PeerId): void {
    this.queued.delete(peer);
  }
}
