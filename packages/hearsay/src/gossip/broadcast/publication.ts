/**
 * The types and wire fields that all broadcast protocols share.
 *
 *     command  publish { topic, payload }      ──▶  the protocol on the publishing node
 *     event    delivered { topic, … payload }  ◀──  the protocol on every node, publisher included
 *
 * A publication's id consists of its origin (the publisher), the origin's start time, and a
 * sequence number. The id reveals duplicates, and gaps in the numbers reveal missing publications.
 * @module
 */
import { bytes, int, optional, text, uint16, uint32, traceField } from "../../core/codec/index.ts";
import type { Field, RecordTable, Traced } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES, option, Slab } from "../../core/kernel/index.ts";
import type { Command, Instant, NodeEvent, OptionRow } from "../../core/kernel/index.ts";

/** Identifies one publication on all nodes. */
export interface PublicationId {
  /** The name of the publishing node. */
  readonly origin: string;
  /** The origin's start time in seconds since 1970. A restarted origin counts from 1 again. */
  readonly epoch: number;
  /** The origin's sequence number, which starts at 1. */
  readonly number: number;
}

export interface Publication extends PublicationId {
  readonly topic: string;
  readonly payload: Uint8Array | undefined;
}

/** A publication of a gossip node, or a message that carries one. */
export interface Stamped {
  /** The time of publication on the cluster clock. Only gossip nodes set it. */
  readonly stamp?: number | undefined;
}

/** A publication that was fetched after its initial broadcast. */
export interface FetchedPublication extends Publication {
  /** The approximate age of the publication in milliseconds. @default unknown */
  readonly ageMs?: number | undefined;
}

/** Broadcasts a payload. Each node reports its arrival with the event `delivered`. */
export interface PublishCommand extends Command, Traced {
  readonly type: "publish";
  readonly topic: string;
  readonly payload: Uint8Array;
  /**
   * Milliseconds that a node waits for the payload after its announcement, before the node requests
   * it.
   * @default each node's `graftAfterMs`
   */
  readonly askAfterMs?: number | undefined;
}

/** A publication has arrived. The event is emitted once for each publication. */
export interface Delivered extends NodeEvent, Traced {
  readonly type: "delivered";
  readonly topic: string;
  readonly origin: string;
  readonly epoch: number;
  readonly number: number;
  /** The payload, which may be a view into a larger buffer. */
  readonly payload: Uint8Array;
  /** The number of links that the publication has crossed; 0 at its origin. */
  readonly hops: number;
  /** The approximate age of a publication that was fetched after its initial broadcast. */
  readonly ageMs?: number;
}

// The name is kept short because every message carries it.
/**
 * The length of a topic's name in bytes. A longer name is refused, and a received message that
 * contains one is invalid (`tooLarge`).
 */
export const MAX_TOPIC_BYTES = 128;
/**
 * The size of a message on a topic in bytes, which equals the capacity of one link frame. A larger
 * message is refused when published, and invalid when received (`tooLarge`).
 */
export const MAX_PAYLOAD_BYTES: number = 1 << 20;
/**
 * The highest hop count. No useful overlay needs more hops, and the field on the wire has 16 bits.
 */
export const MAX_HOPS = 65_535;

export const PUBLICATION_ID_FIELDS: RecordTable<PublicationId> = {
  origin: text(MAX_NAME_BYTES),
  epoch: uint32(),
  number: uint32(),
};

/**
 * All stored payloads share one slab, because they are freed in roughly the order of their arrival.
 */
export const PAYLOADS: Slab = /* @__PURE__ */ new Slab();

export const PUBLICATION_FIELDS: RecordTable<Publication & { readonly hops: number }> = {
  ...PUBLICATION_ID_FIELDS,
  topic: text(MAX_TOPIC_BYTES),
  hops: uint16(),
  payload: bytes(MAX_PAYLOAD_BYTES, PAYLOADS),
};

/** The publication fields with a trace, which comes last so that it can be omitted. */
export const TRACED_PUBLICATION_FIELDS: RecordTable<
  Publication & Traced & { readonly hops: number }
> = {
  ...PUBLICATION_FIELDS,
  trace: traceField(),
};

/**
 * The greatest stamp. It leaves 12 bits of a safe integer to order publishers with equal stamps.
 */
export const GREATEST_STAMP = 0x1ff_ffff_fffe;

export const STAMP: Field<number | undefined> = optional(int(1, GREATEST_STAMP));

/**
 * Returns a publication's key in a `Map`. The sequence number comes first, because that is where
 * keys usually differ.
 */
export function keyOf({ origin, epoch, number }: PublicationId): string {
  return `${number} ${epoch} ${origin}`;
}

const NO_PAYLOAD = new Uint8Array(0);

export function delivered(
  publication: FetchedPublication & Traced & Stamped,
  hops: number,
): Delivered & Stamped {
  const { topic, origin, epoch, number, payload = NO_PAYLOAD, ageMs, stamp } = publication;
  const event: Delivered & Stamped =
    stamp === undefined
      ? { type: "delivered", topic, origin, epoch, number, payload, hops }
      : { type: "delivered", topic, origin, epoch, number, payload, hops, stamp };
  return withTraceOf(publication, ageMs === undefined ? event : { ageMs, ...event });
}

/**
 * Adds the trace to a copy of `target`. Without a trace, returns `target` itself, which keeps its
 * object shape and takes no extra memory.
 */
export function withTraceOf<T extends object>({ trace }: Traced, target: T): T & Traced {
  return trace === undefined ? target : { trace, ...target };
}

/** A payload above this size can take longer to cross a slow link than a peer waits for it. */
const LARGE_BYTES: number = 16 << 10;

export function isLargePayload(payload: { readonly length: number } | undefined): boolean {
  return payload !== undefined && payload.length > LARGE_BYTES;
}

/** The estimated memory of a stored publication without its payload. */
const OVERHEAD_BYTES = 200;

/** Returns the number of bytes that a stored publication counts toward a memory limit. */
export function storedSizeOf(payload: { readonly length: number } | undefined): number {
  return OVERHEAD_BYTES + (payload?.length ?? 0);
}

/**
 * Returns a publication's age in milliseconds. The age is rounded down, because a message that was
 * published after a topic was opened must not seem to predate that. The age is also capped at the
 * 32 bits of its wire field, which a message in an idle log exceeds after 49 days.
 */
export function ageSince(publishedAt: Instant, now: Instant): number {
  return Math.min(0xffff_ffff, Math.max(0, Math.floor(now - publishedAt)));
}

/**
 * Defines an option that accepts a count that fits in a counter on the wire, or `Infinity` for no
 * limit.
 */
export function countOrInfinity(byDefault: number): OptionRow<number> {
  const { expected, parse } = option.integer<number>(1, 1_000_000, byDefault);
  return option.parsed<number>(
    `${expected}, or Infinity`,
    (name, value) => (value === Infinity ? value : parse(name, value)),
    byDefault,
  );
}
